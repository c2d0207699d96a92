/** `auth.cloudstack`: requests to `/client/api`, signed with a key pair from a Secret. */

import type { AccessPolicy } from '../../api/v1alpha1/access-policy.ts'
import { API_KEY, SECRET_KEY } from '../../api/v1alpha1/cloudstack-settings.ts'
import type { Clock } from '../../kube/clock.ts'
import { cloudStackSignature } from '../../net/cloudstack-signature.ts'
import type { CredentialVerifier } from './credential-verifier.ts'
import { credentialText, matchesSecret, type SecretReader } from './static-token.ts'

/** Names are case-insensitive. */
export const parameter = (params: URLSearchParams, name: string): string | undefined =>
  [...params].find(([sent]) => sent.toLowerCase() === name)?.[1]

/** The `{sub}` claim is the policy name. */
export function createCloudStackVerifier(readSecret: SecretReader, clock: Clock): CredentialVerifier {
  const keysOf = ({ spec }: AccessPolicy) =>
    [API_KEY, SECRET_KEY].map((key) => credentialText(readSecret, spec.auth.cloudstack?.secretRef, key))
  return {
    method: 'cloudstack',
    missing: (policy) =>
      keysOf(policy).every(Boolean)
        ? undefined
        : 'the Secret of `auth.cloudstack.secretRef` lacks `api-key` or `secret-key`',
    // A signature covers one command, so it is never accepted in a header.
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

/** CloudStack ignores `expires` without version 3; a client that sends it surely means it. */
function hasExpired(params: URLSearchParams, now: number): boolean {
  const expires = parameter(params, 'expires')
  if (expires === undefined) return parameter(params, 'signatureversion') === '3'
  return !(/^\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-]\d\d:?\d\d)$/.test(expires) && Date.parse(expires) >= now)
}
