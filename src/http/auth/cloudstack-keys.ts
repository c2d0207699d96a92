/** Implements `auth.cloudstack` of an AccessPolicy: requests to `/client/api` are signed with a key pair from a Secret. */

import type { AccessPolicy } from '../../api/v1alpha1/access-policy.ts'
import { API_KEY, SECRET_KEY } from '../../api/v1alpha1/cloudstack-settings.ts'
import { parseDate } from '../../base/calendar-day.ts'
import type { Clock } from '../../kube/clock.ts'
import { cloudStackSignature } from '../../net/cloudstack-signature.ts'
import type { CredentialVerifier } from './credential-verifier.ts'
import { credentialText, matchesSecret, type SecretReader } from './static-token.ts'

/** Returns the value of a request parameter, whatever the case of the name that was sent. `name` must be in lower case. */
export const parameter = (params: URLSearchParams, name: string): string | undefined =>
  [...params].find(([sent]) => sent.toLowerCase() === name)?.[1]

/** Creates the verifier for signed CloudStack requests. It uses the name of the matching policy as the caller's `{sub}` claim. */
export function createCloudStackVerifier(readSecret: SecretReader, clock: Clock): CredentialVerifier {
  const keysOf = ({ spec }: AccessPolicy) =>
    [API_KEY, SECRET_KEY].map((key) => credentialText(readSecret, spec.auth.cloudstack?.secretRef, key))
  return {
    method: 'cloudstack',
    missing: (policy) =>
      keysOf(policy).every(Boolean)
        ? undefined
        : 'the Secret of `auth.cloudstack.secretRef` lacks `api-key` or `secret-key`',
    // This method accepts no `Authorization` header, because a signature covers only the parameters of one command.
    verify: () => Promise.resolve(undefined),
    verifySigned(params, policies) {
      if (hasExpired(params, clock.now())) return undefined
      const [sentKey = '', signature = ''] = [parameter(params, 'apikey'), parameter(params, 'signature')]
      const signed = [...params].filter(([name]) => name.toLowerCase() !== 'signature')
      const policy = policies.find((one) => {
        const [apiKey, secretKey] = keysOf(one)
        return (
          matchesSecret(sentKey, apiKey) &&
          secretKey &&
          matchesSecret(signature, cloudStackSignature(signed, secretKey))
        )
      })
      return policy && { policy, method: 'cloudstack', claims: { sub: policy.metadata.name } }
    },
  }
}

/**
 * Reports whether a request's `expires` has passed, is malformed, or is missing although `signatureversion=3` requires
 * it. CloudStack itself ignores `expires` without version 3, but Kobe enforces it whenever a client sends it.
 */
function hasExpired(params: URLSearchParams, now: number): boolean {
  const expires = parameter(params, 'expires')
  if (expires === undefined) return parameter(params, 'signatureversion') === '3'
  return !(/^\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-]\d\d:?\d\d)$/.test(expires) && parseDate(expires) >= now)
}
