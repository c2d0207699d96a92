/**
 * Reads the body of an SSH-signed request before the caller is authenticated, because the signature covers the body.
 * Fastify's parser gets the same bytes afterwards.
 */
import { Readable } from 'node:stream'
import type { FastifyInstance, FastifyRequest } from 'fastify'
import type { HttpLimits } from '../../deps.ts'
import { ApiError } from '../../errors.ts'
import { createShares } from '../../server/shares.ts'

const bodies = new WeakMap<FastifyRequest, Buffer>()

export function installEarlyBodies(app: FastifyInstance): void {
  app.addHook('preParsing', async (request, _reply, payload) => {
    const body = bodies.get(request)
    return body === undefined ? payload : Readable.from([body], { objectMode: false })
  })
}

/**
 * Returns a function that reads a request's body before authentication. It limits the size, the reading time and the
 * number of open bodies, as for any other request.
 */
export function createBodyReader(limits: HttpLimits): (request: FastifyRequest) => Promise<Buffer> {
  const shares = createShares(limits.bodiesInFlight)
  return async (request) => {
    const free = shares.take(request.ip)
    if (free === undefined) {
      const detail = 'You have too many signed requests with a body open; retry when some have ended'
      throw new ApiError('server_busy', { detail, retryAfterSeconds: 1 })
    }
    const body = await read(request.raw, limits).finally(free)
    bodies.set(request, body)
    return body
  }
}

/**
 * Reads a body within the size and time limits. After a failure the stream stays open and the rest of the body is
 * discarded, so that the error response still reaches the caller.
 */
function read(stream: Readable, { bodyBytes, bodyTimeoutMs }: HttpLimits): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = []
    let size = 0
    const fail = (reason: ApiError['reason']): void => {
      clearTimeout(timer)
      stream.off('data', add)
      chunks.length = 0
      reject(new ApiError(reason, { field: 'body' }))
    }
    const add = (chunk: Buffer): void => {
      chunks.push(chunk)
      size += chunk.length
      if (size > bodyBytes) fail('body_too_large')
    }
    const timer = setTimeout(fail, bodyTimeoutMs, 'request_timeout')
    stream.on('data', add).on('error', () => fail('bad_request'))
    stream.once('end', () => {
      clearTimeout(timer)
      resolve(Buffer.concat(chunks))
    })
  })
}
