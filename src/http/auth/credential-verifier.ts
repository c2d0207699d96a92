/**
 * Defines the interface of an authentication method. To add a method, implement `CredentialVerifier` in a new file and
 * list it in methods.ts.
 */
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
   * Verifies the `Authorization` header. Returns its claims and the first of `policies` that accepts it, or undefined
   * if no policy does. `policies` is sorted by name and contains only the policies that use this method. The function
   * may be called several times for one request.
   * @throws ApiError from `refusal.ts` if the credential certainly belongs to this method and the caller may know what
   * is wrong with it.
   */
  verify(
    authorization: string,
    policies: readonly AccessPolicy[],
    request: FastifyRequest,
  ): Promise<VerifiedCredential | undefined>
  /** Verifies a request that has its signature in its parameters instead of a header. The result is the same as for `verify`. */
  verifySigned?(params: URLSearchParams, policies: readonly AccessPolicy[]): VerifiedCredential | undefined
  /** Describes what the policy lacks to use this method, such as a Secret. Returns undefined if it lacks nothing. */
  missing?(policy: AccessPolicy): string | undefined
  /** Returns warnings for the administrator about a policy that uses this method, other than a missing credential. */
  notes?(policy: AccessPolicy): PolicyNote[]
}

/** Returns the token of `Authorization: Bearer <token>`, or undefined for any other header. The scheme is case-insensitive. */
export function bearerOf(authorization: string | undefined): string | undefined {
  return /^bearer +(\S+) *$/i.exec(authorization ?? '')?.[1]
}

/** Decodes the claims of a JWT without checking its signature. Returns undefined if the token is not a JWT. */
export function unverifiedClaims(token: string): JWTPayload | undefined {
  if (token.split('.').length !== 3) return undefined
  try {
    return decodeJwt(token)
  } catch {
    return undefined
  }
}
