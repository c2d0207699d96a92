/** Shared plumbing for server-sent event streams about one object. */
import type { FastifyReply, FastifyRequest } from 'fastify'
import type { RouteDeps } from './route-deps.ts'

/** Keeps proxies and clients from taking silence for a dead connection. */
const PING_MS = 15_000
/** A reader that takes nothing for this long is disconnected. */
const STALLED_MS = 15_000

export interface Follower {
  /** Resolves true after a change since the last call, false when the stream is over. */
  next(): Promise<boolean>
  /** Makes `next` resolve without a change. */
  wake(): void
  stop(): void
}

interface StreamedEvents {
  /** Subscribes to changes of the object. Returns the unsubscribe function. */
  onChange(listener: () => void): () => void
  /** Yields the events to send, awaiting changes from the follower. The stream ends when it returns. */
  events(follower: Follower): AsyncGenerator<string>
}

/** Formats one event. A reconnecting client sends `id` as `Last-Event-ID`. */
export function eventText(event: string, data: unknown, id?: string): string {
  return `${id === undefined ? '' : `id: ${id}\n`}event: ${event}\ndata: ${JSON.stringify(data)}\n\n`
}

/** Hijacks the response and resolves when it ends. */
export async function streamEvents(
  services: RouteDeps,
  request: FastifyRequest,
  reply: FastifyReply,
  { onChange, events }: StreamedEvents,
): Promise<void> {
  reply.hijack()
  const { raw } = reply
  raw.writeHead(200, {
    'content-type': 'text/event-stream',
    'cache-control': 'no-store',
    // Otherwise nginx holds events back until its buffer is full.
    'x-accel-buffering': 'no',
    'x-request-id': request.id,
  })
  raw.flushHeaders()
  const follower = follow(onChange)
  raw.once('close', follower.stop)
  // The client disconnected during the initial read.
  if (raw.destroyed) follower.stop()
  services.closing.addEventListener('abort', follower.stop, { once: true })
  const cancelPing = ping(services, () => {
    raw.write(': ping\n\n')
    // Each pass of `events` authenticates again, so an idle stream also ends once its credential is gone.
    follower.wake()
  })
  try {
    for await (const event of events(follower)) {
      if (!raw.write(event)) await drained(services, raw)
    }
  } catch (error) {
    // The headers are already sent, so just end the stream and log the cause.
    services.deps.log.warn({ requestId: request.id, err: error }, 'event stream failed')
  } finally {
    cancelPing()
    follower.stop()
    services.closing.removeEventListener('abort', follower.stop)
    raw.end()
  }
}

/** Authenticates again, because policies may have changed. Undefined if access was revoked. */
export async function stillAllowed({ sessions }: RouteDeps, request: FastifyRequest) {
  return (await sessions.find(request))?.principal
}

/** Coalesces changes that arrive while the reader is busy. */
function follow(onChange: StreamedEvents['onChange']): Follower {
  let changed = false
  let stopped = false
  let wake = (): void => undefined
  const onChanged = (): void => {
    changed = true
    wake()
  }
  const unsubscribe = onChange(onChanged)
  return {
    wake: onChanged,
    async next() {
      if (!(changed || stopped)) {
        await new Promise<void>((resolve) => {
          wake = resolve
        })
      }
      changed = false
      return !stopped
    },
    stop() {
      stopped = true
      unsubscribe()
      wake()
    },
  }
}

function ping({ deps }: RouteDeps, send: () => void): () => void {
  let cancel = deps.clock.setTimer(PING_MS, tick)
  function tick(): void {
    send()
    cancel = deps.clock.setTimer(PING_MS, tick)
  }
  return () => cancel()
}

/** Applies backpressure instead of buffering for a slow reader. */
function drained({ deps }: RouteDeps, raw: FastifyReply['raw']): Promise<void> {
  return new Promise((resolve) => {
    const cancelTimer = deps.clock.setTimer(STALLED_MS, () => raw.destroy())
    const finish = (): void => {
      cancelTimer()
      raw.off('drain', finish).off('close', finish)
      resolve()
    }
    raw.on('drain', finish).on('close', finish)
    if (raw.destroyed) finish()
  })
}
