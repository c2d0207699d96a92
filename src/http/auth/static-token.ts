/** `auth.token`: a static token in a Secret. It is read from the cache on each request, so a rotation applies immediately. */
import { hash, timingSafeEqual } from 'node:crypto'
import type { Secret } from '../../api/builtin/core.ts'
import type { AccessPolicy } from '../../api/v1alpha1/access-policy.ts'
import { POLICY_TOKEN_KEY } from '../../api/v1alpha1/labels.ts'
import { secretText } from '../../kube/secret-data.ts'
import { bearerOf, type CredentialVerifier } from './credential-verifier.ts'

export type SecretReader = (name: string) => Secret | undefined

/** The `{sub}` claim is the policy name. */
export function createStaticTokenVerifier(readSecret: SecretReader): CredentialVerifier {
  return {
    method: 'token',
    missing: (policy) =>
      tokenOf(policy, readSecret) ? undefined : 'the Secret of `auth.token.secretRef` is missing or has no `token`',
    async verify(authorization, policies) {
      const presented = bearerOf(authorization)
      if (presented === undefined) return undefined
      // Compare against every policy, so that timing reveals nothing.
      const matching = policies.filter((policy) => matchesSecret(presented, tokenOf(policy, readSecret)))
      const [policy] = matching
      if (policy === undefined) return undefined
      return { policy, method: 'token', claims: { sub: policy.metadata.name } }
    },
  }
}

const tokenOf = (policy: AccessPolicy, readSecret: SecretReader): string | undefined =>
  credentialText(readSecret, policy.spec.auth.token?.secretRef, POLICY_TOKEN_KEY)

export function credentialText(
  readSecret: SecretReader,
  secretRef: string | undefined,
  key: string,
): string | undefined {
  const text = secretRef === undefined ? undefined : secretText(readSecret(secretRef), key)
  // `echo secret | base64` adds a trailing newline.
  return text?.replace(/\r?\n$/, '')
}

/** In constant time. An empty secret matches nothing. */
export function matchesSecret(presented: string, expected: string | undefined): boolean {
  const same = timingSafeEqual(hash('sha256', presented, 'buffer'), hash('sha256', expected ?? '', 'buffer'))
  return same && expected !== undefined && expected !== ''
}
