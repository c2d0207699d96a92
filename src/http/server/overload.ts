/** Protection against overload and slow clients. */
import type { IncomingHttpHeaders, ServerResponse } from 'node:http'
import type { FastifyInstance } from 'fastify'
import type { HttpLimits } from '../deps.ts'
import { ApiError } from '../errors.ts'

/** Sheds lease requests above the limit before doing any work. Reads, extensions, heartbeats and releases are never shed. */
export function createLeaseRequestGate(limit: number): (response: ServerResponse) => void {
  let inFlight = 0
  return (response) => {
    if (inFlight >= limit) {
      const detail = 'Too many concurrent requests, please retry'
      throw new ApiError('server_busy', { detail, retryAfterSeconds: 1 })
    }
    inFlight += 1
    let left = false
    const leave = (): void => {
      if (!left) inFlight -= 1
      left = true
    }
    // A disconnect emits only `close`; a normal end emits both events.
    response.once('finish', leave)
    response.once('close', leave)
  }
}

/** Responds with 408 and closes the connection if the body does not arrive in time. */
export function installBodyDeadline(app: FastifyInstance, { bodyTimeoutMs }: HttpLimits): void {
  app.addHook('preParsing', async (request, reply, payload) => {
    if (!announcesBody(request.headers)) return payload
    const timer = setTimeout(() => {
      // A complete body has no error listener left.
      if (request.raw.complete) return
      reply.header('connection', 'close')
      payload.emit('error', new ApiError('request_timeout', { field: 'body' }))
    }, bodyTimeoutMs)
    reply.raw.once('close', () => clearTimeout(timer))
    return payload
  })
}

function announcesBody(headers: IncomingHttpHeaders): boolean {
  return headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0
}
