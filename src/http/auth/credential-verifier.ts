/** An authentication method. To add one, implement this in a new file. */
import type { AccessPolicy } from '../../api/v1alpha1/access-policy.ts'
import type { AuthMethod, Proof } from '../../core/access/principal.ts'

/** An `Authorization` header, or the parameters of a signed request. */
export type Credential = string | URLSearchParams

export interface CredentialVerifier {
  readonly method: AuthMethod
  /**
   * The claims that the `Authorization` header proves, and the first of `policies` that accepts it; or `undefined`. `policies` is
   * sorted by name and holds only policies that use this method.
   */
  verify(authorization: string, policies: readonly AccessPolicy[]): Promise<Proof | undefined>
  /** Like `verify`, for methods that sign the parameters of a request. */
  verifySigned?(params: URLSearchParams, policies: readonly AccessPolicy[]): Proof | undefined
  /** Describes what the policy lacks for this method, if anything. */
  missing?(policy: AccessPolicy): string | undefined
}

/** The token of `Authorization: Bearer <token>`; `undefined` for any other header. The scheme is case-insensitive. */
export function bearerOf(authorization: string | undefined): string | undefined {
  return /^bearer +(\S+) *$/i.exec(authorization ?? '')?.[1]
}
