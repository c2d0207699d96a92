/** An authentication method. To add one, implement this in a new file. */
import type { FastifyRequest } from 'fastify'
import { decodeJwt, type JWTPayload } from 'jose'
import type { AccessPolicy } from '../../api/v1alpha1/access-policy.ts'
import type { AuthMethod, VerifiedCredential } from '../../core/access/principal.ts'

/** A request with an `Authorization` header, or the parameters of a signed request. */
export type Credential = FastifyRequest | URLSearchParams

export interface PolicyNote {
  readonly reason: 'CredentialMissing' | 'OpenToEverybody' | 'SharedIdentity' | 'SpecIgnored'
  readonly message: string
}

export interface CredentialVerifier {
  readonly method: AuthMethod
  /**
   * The claims that the `Authorization` header proves, and the first of `policies` that accepts it; or `undefined`. `policies` is
   * sorted by name and holds only policies that use this method. It may be called several times for one request.
   * @throws ApiError from `refusal.ts`, if the credential is certainly of this method and the caller may know what is wrong with it
   */
  verify(
    authorization: string,
    policies: readonly AccessPolicy[],
    request: FastifyRequest,
  ): Promise<VerifiedCredential | undefined>
  /** Like `verify`, for methods that sign the parameters of a request. */
  verifySigned?(params: URLSearchParams, policies: readonly AccessPolicy[]): VerifiedCredential | undefined
  /** Describes what the policy lacks for this method, if anything. */
  missing?(policy: AccessPolicy): string | undefined
  /** What else an administrator should know about a policy that uses this method. */
  notes?(policy: AccessPolicy): PolicyNote[]
}

/** The token of `Authorization: Bearer <token>`; `undefined` for any other header. The scheme is case-insensitive. */
export function bearerOf(authorization: string | undefined): string | undefined {
  return /^bearer +(\S+) *$/i.exec(authorization ?? '')?.[1]
}

/** Undefined if the token is not a JWT. */
export function unverifiedClaims(token: string): JWTPayload | undefined {
  if (token.split('.').length !== 3) return undefined
  try {
    return decodeJwt(token)
  } catch {
    return undefined
  }
}
