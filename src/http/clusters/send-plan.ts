/** Sends a plan, which can take longer than a client or a proxy waits for a silent connection. */

import { Readable } from 'node:stream'
import { setTimeout as pause } from 'node:timers/promises'
import type { FastifyReply } from 'fastify'

const KEEP_ALIVE_MS = 10_000

/**
 * Returns the plan if it is ready in time. Otherwise the response begins with spaces, which JSON allows before a value. Its status is
 * sent by then, so a later error can only cut the connection, after which the client asks again.
 */
export async function keepingAlive<T>(
  reply: FastifyReply,
  planning: Promise<T>,
  everyMs = KEEP_ALIVE_MS,
): Promise<T | Readable> {
  const ended = new AbortController()
  const outcome = planning.finally(() => ended.abort())
  const ready = (): Promise<T | undefined> =>
    Promise.race([outcome, pause(everyMs, undefined, { signal: ended.signal }).catch(() => outcome)])
  const early = await ready()
  if (early !== undefined) return early
  async function* body(): AsyncGenerator<string> {
    for (let plan: T | undefined; ; plan = await ready()) {
      if (plan !== undefined) return yield String(reply.serialize(plan))
      yield ' '
    }
  }
  // The header keeps nginx from holding the spaces back.
  reply.type('application/json').header('x-accel-buffering', 'no')
  return Readable.from(body())
}
