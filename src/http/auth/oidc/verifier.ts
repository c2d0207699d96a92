/**
 * Implements `auth.oidc` of an AccessPolicy: the caller sends a JSON Web Token from the issuer that the policy names.
 * The token's `iss` claim only selects among the policies, so a token can never make Kobe fetch keys from another
 * address. The signature is checked before any other claim.
 */
import { errors, type JWTPayload, type JWTVerifyOptions, jwtVerify } from 'jose'
import type { AccessPolicy, OidcAuth } from '../../../api/v1alpha1/access-policy.ts'
import { openRules } from '../../../core/access/public-issuers.ts'
import type { Clock } from '../../../kube/clock.ts'
import { isPrivateChannel } from '../../../net/private-channel.ts'
import { ApiError } from '../../errors.ts'
import { bearerOf, type CredentialVerifier, type PolicyNote, unverifiedClaims } from '../credential-verifier.ts'
import { refuse } from '../refusal.ts'
import type { Issuers, KeySet, Published } from './issuer.ts'

const CLOCK_SKEW_SECONDS = 30

export function createOidcVerifier(issuers: Issuers, clock: Pick<Clock, 'now'>): CredentialVerifier {
  return {
    method: 'oidc',
    async verify(authorization, policies) {
      const token = bearerOf(authorization) ?? ''
      const refusals: ApiError[] = []
      for (const { policy, oidc } of candidatesFor(token, policies)) {
        const claims = await claimsOf(token, oidc, issuers.keys(oidc), clock.now()).catch(asRefusal)
        if (!(claims instanceof ApiError)) return { policy, method: 'oidc', claims }
        refusals.push(claims)
      }
      // An error other than a 401 takes precedence, because a policy whose keys could not be fetched might have accepted the token.
      if (refusals.length > 0) throw refusals.find(({ status }) => status !== 401) ?? refusals[0]
      return undefined
    },
    notes: oidcNotes,
  }
}

export function oidcNotes(policy: AccessPolicy): PolicyNote[] {
  const why = policy.spec.auth.oidc && whyUnusable(policy.spec.auth.oidc)
  if (why !== undefined) return [{ reason: 'SpecIgnored', message: `spec.auth.oidc admits nobody: ${why}` }]
  return openRules(policy).map((message) => ({ reason: 'OpenToEverybody', message }))
}

function candidatesFor(token: string, policies: readonly AccessPolicy[]) {
  const issuer = unverifiedClaims(token)?.iss
  return policies.flatMap((policy) => {
    const { oidc } = policy.spec.auth
    return oidc !== undefined && oidc.issuer === issuer && whyUnusable(oidc) === undefined ? [{ policy, oidc }] : []
  })
}

export function whyUnusable({
  issuer,
  jwksUrl,
  audience,
  authorizedParties,
  algorithms,
}: OidcAuth): string | undefined {
  if (audience.length + authorizedParties.length === 0) return 'it needs `audience` or `authorizedParties`'
  if (algorithms.length === 0) return '`algorithms` is empty'
  return isPrivateChannel(jwksUrl ?? issuer) ? undefined : `\`${jwksUrl ? 'jwksUrl' : 'issuer'}\` must be an https URL`
}

async function claimsOf(token: string, oidc: OidcAuth, keys: Published<KeySet>, now: number): Promise<JWTPayload> {
  const options: JWTVerifyOptions = {
    algorithms: [...oidc.algorithms],
    requiredClaims: ['exp'],
    clockTolerance: CLOCK_SKEW_SECONDS,
    currentDate: new Date(now),
  }
  const claims = await verifyWith(token, keys.get, options).catch((error: unknown) => {
    if (error instanceof errors.JWKSNoMatchingKey) return verifyWith(token, keys.refresh, options)
    if (!(error instanceof errors.JWSSignatureVerificationFailed)) throw error
    // An issuer may replace a key and keep its ID, so a wrong signature is checked again with freshly fetched keys. If
    // they cannot be fetched, the token is refused for its signature.
    return verifyWith(token, () => keys.refresh().catch(() => Promise.reject(error)), options)
  })
  requireOneOf(oidc.audience, claims, 'aud')
  requireOneOf(oidc.authorizedParties, claims, 'azp')
  // An email address that is marked as unverified is dropped from the claims, because many issuers let anybody enter any address.
  const { email: _, ...others } = claims
  return String(claims['email_verified']) === 'false' ? others : claims
}

/**
 * Verifies a token and returns its claims. `keys` is called only after the token's algorithm has been accepted. If
 * several keys fit, as they may for a token without a key ID, each of them is tried.
 */
async function verifyWith(token: string, keys: () => Promise<KeySet>, options: JWTVerifyOptions): Promise<JWTPayload> {
  try {
    return (await jwtVerify(token, async (header) => (await keys())(header), options)).payload
  } catch (error) {
    if (!(error instanceof errors.JWKSMultipleMatchingKeys)) throw error
    for await (const key of error) {
      const verified = await jwtVerify(token, key, options).catch((failure: unknown) => {
        if (!(failure instanceof errors.JWSSignatureVerificationFailed)) throw failure
      })
      if (verified !== undefined) return verified.payload
    }
    throw new errors.JWSSignatureVerificationFailed()
  }
}

function requireOneOf(accepted: readonly string[], claims: JWTPayload, name: 'aud' | 'azp'): void {
  const held: unknown[] = [claims[name] ?? []].flat()
  if (accepted.length === 0 || accepted.some((one) => held.includes(one))) return
  const detail = `No AccessPolicy of this issuer accepts the \`${name}\` ${JSON.stringify(held).slice(0, 120)}. Request a token for Kobe's audience.`
  throw refuse('token_audience', detail)
}

function asRefusal(error: unknown): ApiError {
  if (error instanceof ApiError) return error
  if (error instanceof errors.JOSEAlgNotAllowed)
    return refuse('token_algorithm', 'The token must be signed with one of the `algorithms` of the AccessPolicy.')
  if (error instanceof errors.JWKSNoMatchingKey)
    return refuse('token_key_unknown', 'Get a new token. A key that was published just now is known within 10 s.')
  if (error instanceof errors.JWSSignatureVerificationFailed)
    return refuse('token_signature', 'The token was altered, or was not signed by the issuer that it names.')
  if (error instanceof errors.JWTExpired) return refuse('token_expired', 'Get a new token, or log in again.')
  if (error instanceof errors.JWTClaimValidationFailed && error.claim === 'nbf' && error.reason === 'check_failed')
    return refuse('token_not_yet_valid', 'Compare the clocks of the issuer and of Kobe.')
  // Every other error of the jose library is about the token or a published key, such as an RSA key that is too short.
  return refuse('token_malformed', `It cannot be verified: ${String(error).slice(0, 120)}`)
}
