/**
 * Keeps one caller from stalling or filling the server, by limiting its open requests and the time that their bodies
 * may take to arrive.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { ownerKey } from '../../core/access/owner.ts'
import { ApiError } from '../errors.ts'
import { announcesBody } from './announces-body.ts'
import { routeNotFound } from './error-handler.ts'
import { BEARER } from './openapi.ts'
import type { RouteDeps } from './route-deps.ts'
import { createShares } from './shares.ts'
import { parseStrictJson } from './strict-json.ts'

/** The largest body that is parsed without first yielding to other requests. Parsing this much takes about a millisecond. */
const SMALL_BODY = 16 * 1024

export function installRequestLimits(app: FastifyInstance, route: RouteDeps): void {
  const takeShare = createGate(route)
  // This hook runs after the route's `onRequest` hook, which usually authenticates the caller, and before Fastify parses the body.
  app.addHook('preParsing', async (request, reply, payload) => {
    if (request.is404) throw routeNotFound(request)
    takeShare(request, reply)
    if (!announcesBody(request.headers)) return payload
    const timer = setTimeout(() => {
      // A body that has arrived completely has no error listener left, so emitting an error on it would throw.
      if (request.raw.complete) return
      reply.header('connection', 'close')
      payload.emit('error', new ApiError('request_timeout', { field: 'body' }))
    }, route.limits.bodyTimeoutMs)
    reply.raw.once('close', () => clearTimeout(timer))
    return payload
  })
  acceptJson(app)
}

/**
 * Returns a function that counts a request against its caller's limit on open requests, or throws `server_busy`. Each
 * kind of request has its own limit, so that a caller with many long polls can still extend and release leases.
 */
function createGate({ limits, sessions }: RouteDeps): (request: FastifyRequest, reply: FastifyReply) => void {
  const shares = {
    'lease requests': createShares(limits.leaseRequestsInFlight),
    'requests with a body': createShares(limits.bodiesInFlight),
    'long polls and event streams': createShares(limits.waits),
    'web pages or streams of the overview': createShares(limits.overviewStreams),
    'requests that are not authenticated yet': createShares(limits.bodiesInFlight),
  }
  return (request, { raw }) => {
    const kind = kindOf(request)
    if (kind === undefined) return
    const anonymous = kind === 'requests that are not authenticated yet'
    const free = shares[kind].take(anonymous ? request.ip : ownerKey(sessions.principalOf(request)))
    if (free === undefined) {
      const detail = `You have too many ${kind} open; retry when some have ended`
      throw new ApiError('server_busy', { detail, retryAfterSeconds: 1 })
    }
    // A client that disconnects causes `close` without `finish`, and may already have done so during authentication.
    raw.once('finish', free).once('close', free)
    if (raw.destroyed) free()
  }
}

function kindOf({ method, headers, query, routeOptions: { url, schema } }: FastifyRequest) {
  const hasBody = method !== 'GET' && method !== 'HEAD' && announcesBody(headers)
  if (schema?.security !== BEARER) return hasBody ? 'requests that are not authenticated yet' : undefined
  if (method === 'POST' && url === '/v1/leases') return 'lease requests'
  if (hasBody) return 'requests with a body'
  return kindOfWait(url, query as object)
}

function kindOfWait(url: string | undefined, query: object) {
  if (url === '/v1/overview/events') return 'web pages or streams of the overview'
  return url?.endsWith('/events') || 'wait' in query ? 'long polls and event streams' : undefined
}

/**
 * Makes JSON the only type of body that routes accept by default. An empty body counts as none, because some clients
 * send `Content-Type: application/json` with every request.
 */
function acceptJson(app: FastifyInstance): void {
  // Large bodies that arrive together are parsed one per turn of the event loop, so that other requests run in between.
  let turn = Promise.resolve()
  app.removeContentTypeParser('text/plain')
  app.addContentTypeParser(
    'application/json',
    { parseAs: 'string' },
    async (_request: FastifyRequest, body: string) => {
      if (body.length > SMALL_BODY) {
        turn = turn.then(() => nextTurn())
        await turn
      }
      return body === '' ? undefined : parseStrictJson(body)
    },
  )
}
