/** Remembers the authenticated caller of each request. */

import type { FastifyRequest } from 'fastify'
import { ownerKey } from '../../core/access/owner.ts'
import type { AuthMethod, Principal } from '../../core/access/principal.ts'
import type { HttpDeps } from '../deps.ts'
import { ApiError } from '../errors.ts'
import type { RateLimit } from '../server/rate-limit.ts'
import type { Authenticator } from './authenticator.ts'
import type { Credential } from './credential-verifier.ts'

export interface Session {
  readonly principal: Principal
  readonly method: AuthMethod
}

/**
 * Authenticates requests and remembers their callers. Routes put `require` in their `onRequest` hooks, so that it runs
 * before the body is parsed.
 */
export interface Sessions {
  /** Authenticates the request and remembers its caller. @throws ApiError `unauthorized` if the credential is missing or refused. */
  require(request: FastifyRequest): Promise<void>
  /**
   * Authenticates an expensive request and counts it against the caller's rate limit.
   * @throws ApiError `rate_limited` if the caller is over the limit.
   */
  requireCounted(request: FastifyRequest): Promise<void>
  /** Authenticates a request by its signed parameters, and counts it against the caller's rate limit. */
  requireSigned(request: FastifyRequest, params: URLSearchParams): Promise<Principal>
  /** Returns the session of a request, or undefined if it has no valid credential. Routes that allow anonymous callers use this. */
  find(request: FastifyRequest): Promise<Session | undefined>
  /** Returns the caller of a request that has passed one of the `require` methods, and throws for any other request. */
  principalOf(request: FastifyRequest): Principal
  /** Returns the caller of a request that has passed one of the `require` methods, and otherwise undefined. */
  knownPrincipal(request: FastifyRequest): Principal | undefined
}

export function createSessions(
  authenticator: Authenticator,
  rate: RateLimit,
  notReady: HttpDeps['notReady'],
): Sessions {
  const sessions = new WeakMap<FastifyRequest, Session>()
  const enter = async (request: FastifyRequest, credential: Credential = request): Promise<Session> => {
    // While the operator is starting, the answer is `starting`. Until the AccessPolicies are loaded, every credential
    // would get a 401, on which clients give up.
    const missing = notReady?.()
    if (missing !== undefined) throw new ApiError('starting', { detail: missing, retryAfterSeconds: 1 })
    const session = await authenticator.authenticate(credential)
    sessions.set(request, session)
    return session
  }
  return {
    async require(request) {
      await enter(request)
    },
    async requireCounted(request) {
      rate.take(ownerKey((await enter(request)).principal))
    },
    async requireSigned(request, params) {
      const { principal } = await enter(request, params)
      rate.take(ownerKey(principal))
      return principal
    },
    async find(request) {
      try {
        return request.headers.authorization === undefined ? undefined : await authenticator.authenticate(request)
      } catch (error) {
        if (error instanceof ApiError && error.reason === 'unauthorized') return undefined
        throw error
      }
    },
    knownPrincipal: (request) => sessions.get(request)?.principal,
    principalOf(request) {
      const session = sessions.get(request)
      if (session === undefined) throw new Error('the route does not require a session')
      return session.principal
    },
  }
}
