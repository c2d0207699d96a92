/**
 * The reasons for which a credential is refused. Each key is used as a metric label and as `refusal` in the audit log.
 * Its text is sent as `error` in the response.
 */
import { ApiError } from '../errors.ts'

const REFUSALS = {
  no_credential: 'Unauthorized',
  no_matching_policy: 'Unauthorized',
  no_matching_rule: 'Unauthorized',
  token_malformed: 'The token is malformed',
  token_algorithm: 'The algorithm of the token is not accepted',
  token_key_unknown: 'The issuer does not publish the key of the token',
  token_signature: 'The signature of the token is wrong',
  token_expired: 'The token has expired',
  token_not_yet_valid: 'The token is not valid yet',
  token_audience: 'The token is for another audience',
  signature_malformed: 'The SSH signature is malformed',
  signature_key_unknown: 'The SSH key is not authorized',
  signature_key_revoked: 'The SSH key is revoked',
  signature_stale: 'The SSH signature is not fresh',
  signature_wrong: 'The SSH signature does not match the request',
  signature_body_unsigned: 'The SSH signature does not cover the body',
  signature_replayed: 'The SSH signature was used before',
} as const

type Refusal = keyof typeof REFUSALS
export const REFUSAL_NAMES = [...Object.keys(REFUSALS), 'issuer_unavailable']

export const refuse = (refusal: Refusal, detail: string, policy?: string): ApiError =>
  new ApiError('unauthorized', { error: REFUSALS[refusal], detail, field: 'authorization', refusal, policy })

/**
 * Returns the error for an OIDC issuer that cannot be reached. It is not a 401, because the token may well be valid,
 * and clients give up on a 401.
 */
export const issuerUnavailable = (detail: string): ApiError =>
  new ApiError('issuer_unavailable', { detail, retryAfterSeconds: 5, refusal: 'issuer_unavailable' })
