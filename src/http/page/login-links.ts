/**
 * Issues and redeems one-time links that log a browser in. They are kept in memory, so only `kobe up`, which has one
 * replica, offers them.
 *
 * The browser gets a session token that ends with this process, and never the token that made the link. An open page
 * keeps calling its port after Kobe has stopped, so any local user who then listens there receives what the page holds.
 */
import { hash, randomBytes } from 'node:crypto'
import type { Static } from '@sinclair/typebox'
import type { FastifyInstance, FastifyRequest } from 'fastify'
import { LRUCache } from 'lru-cache'
import { object, text } from '../../api/field.ts'
import type { Clock } from '../../kube/clock.ts'
import { bearerOf } from '../auth/credential-verifier.ts'
import type { LoginLinks } from '../deps.ts'
import { ApiError } from '../errors.ts'
import { errorResponses, routeSchemas } from '../server/openapi.ts'
import type { RouteDeps } from '../server/route-deps.ts'

const LIFE_MS = 15 * 60_000
const MAX_LINKS = 1_000

export function createLoginLinks(clock: Pick<Clock, 'now'>): LoginLinks {
  // Links are keyed by the digest of their code, so that the time of a lookup reveals nothing about the codes.
  const open = new LRUCache<string, { readonly token: string; readonly until: number }>({ max: MAX_LINKS })
  const sessions = new LRUCache<string, string>({ max: MAX_LINKS })
  const tokenOf = (session: string) => sessions.get(hash('sha256', session))
  return {
    tokenOf,
    issue(token) {
      const code = randomBytes(24).toString('base64url')
      open.set(hash('sha256', code), { token: tokenOf(token) ?? token, until: clock.now() + LIFE_MS })
      // The code is put in the URL's fragment, which a browser does not send, so that it appears in no server log.
      return `/#login=${code}`
    },
    redeem(code) {
      const key = hash('sha256', code)
      const link = open.get(key)
      open.delete(key)
      if (link === undefined || clock.now() >= link.until) return undefined
      const session = randomBytes(32).toString('base64url')
      sessions.set(hash('sha256', session), link.token)
      return session
    },
  }
}

const CREATE_SCHEMA = routeSchemas({ tags: ['status'] })('createLoginLink', {
  summary: 'Make a link that logs a browser in once',
  description:
    'The browser that opens the link gets the rights of the bearer token of this request. The link expires after 15 minutes.',
  response: { 201: object('A link.', { path: text('Append it to the endpoint.') }) },
  errors: ['login_links_unavailable', 'rate_limited'],
})

const RedeemBody = object('The secret part of a link.', {
  code: text('The part of the login link after `#login=`.', { maxLength: 200 }),
})
const REDEEM_SCHEMA = {
  tags: ['status'],
  operationId: 'redeemLoginLink',
  summary: 'Exchange a login link for a session token',
  body: RedeemBody,
  response: {
    200: object('A credential.', {
      token: text('A bearer token with the rights of the one that made the link. It ends when Kobe stops.'),
    }),
    ...errorResponses(
      'invalid_json',
      'invalid_request',
      'login_links_unavailable',
      'request_timeout',
      'login_link_invalid',
      'body_too_large',
      'unsupported_media_type',
      'server_busy',
    ),
  },
}

export function loginLinkRoutes(app: FastifyInstance, { deps, sessions }: RouteDeps): void {
  const linksOf = ({ protocol }: FastifyRequest): LoginLinks => {
    // Login links work only on the plain HTTP listener, because it is on loopback and only this machine can reach it.
    if (deps.loginLinks === undefined || protocol !== 'http') throw new ApiError('login_links_unavailable')
    return deps.loginLinks
  }
  app.post('/v1/login/links', { schema: CREATE_SCHEMA, onRequest: sessions.requireCounted }, async (request, reply) => {
    const token = bearerOf(request.headers.authorization)
    if (token === undefined) throw new ApiError('login_links_unavailable')
    return reply.status(201).send({ path: linksOf(request).issue(token) })
  })
  app.post<{ Body: Static<typeof RedeemBody> }>(
    '/v1/login/links/redeem',
    { schema: REDEEM_SCHEMA },
    async (request, reply) => {
      const token = linksOf(request).redeem(request.body.code)
      if (token === undefined) throw new ApiError('login_link_invalid', { detail: 'Run `kobe open` for a new link' })
      return reply.header('cache-control', 'no-store').send({ token })
    },
  )
}
