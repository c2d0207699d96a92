/** The authenticated caller of each request. */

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

/** Maps requests to principals. Routes put `require` in their `onRequest` hooks, so that it runs before the body is read. */
export interface Sessions {
  /** Throws `ApiError` `unauthorized`. */
  require(request: FastifyRequest): Promise<void>
  /** `require` plus the principal's rate limit, for expensive requests. Throws `rate_limited`. */
  requireCounted(request: FastifyRequest): Promise<void>
  /** `requireCounted` for a request whose parameters are signed. */
  requireSigned(request: FastifyRequest, params: URLSearchParams): Promise<Principal>
  /** For routes that also allow anonymous callers. */
  find(request: FastifyRequest): Promise<Session | undefined>
  /** The caller of a request that went through `require`. */
  principalOf(request: FastifyRequest): Principal
  /** The caller of any request, if it has been authenticated. */
  knownPrincipal(request: FastifyRequest): Principal | undefined
}

export function createSessions(
  authenticator: Authenticator,
  rate: RateLimit,
  notReady: HttpDeps['notReady'],
): Sessions {
  const sessions = new WeakMap<FastifyRequest, Session>()
  const enter = async (request: FastifyRequest, credential: Credential = request): Promise<Session> => {
    // Without the policies every credential would look wrong, and a 401 makes clients give up.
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
