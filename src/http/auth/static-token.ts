/** `auth.token`: a static token in a Secret. It is read from the cache on each request, so a rotation applies immediately. */

import { hash, timingSafeEqual } from 'node:crypto'
import type { Secret } from '../../api/builtin/core.ts'
import type { AccessPolicy } from '../../api/v1alpha1/access-policy.ts'
import { POLICY_TOKEN_KEY } from '../../api/v1alpha1/labels.ts'
import { memoize } from '../../base/memoize.ts'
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
      const digest = digestOf(presented)
      // Compare against every policy, so that timing reveals nothing.
      const [policy] = policies.filter(({ spec }) => {
        const secret = spec.auth.token && readSecret(spec.auth.token.secretRef)
        return timingSafeEqual(digest, secret === undefined ? NO_TOKEN : tokenDigest(secret))
      })
      if (policy === undefined) return undefined
      return { policy, method: 'token', claims: { sub: policy.metadata.name } }
    },
  }
}

const digestOf = (text: string): Buffer => hash('sha256', text, 'buffer')

/** No text is known to have this digest. */
const NO_TOKEN = Buffer.alloc(32)

/** A changed Secret is a new object in the cache, so its digest is computed again. */
const tokenDigest = memoize((secret: Secret): Buffer => {
  const token = textOf(secret, POLICY_TOKEN_KEY)
  return token ? digestOf(token) : NO_TOKEN
})

const tokenOf = (policy: AccessPolicy, readSecret: SecretReader): string | undefined =>
  credentialText(readSecret, policy.spec.auth.token?.secretRef, POLICY_TOKEN_KEY)

export function credentialText(
  readSecret: SecretReader,
  secretRef: string | undefined,
  key: string,
): string | undefined {
  return secretRef === undefined ? undefined : textOf(readSecret(secretRef), key)
}

/** `echo secret | base64` adds a trailing newline. */
const textOf = (secret: Secret | undefined, key: string): string | undefined =>
  secretText(secret, key)?.replace(/\r?\n$/, '')

/** In constant time. An empty secret matches nothing. */
export function matchesSecret(presented: string, expected: string | undefined): boolean {
  const same = timingSafeEqual(digestOf(presented), digestOf(expected ?? ''))
  return same && expected !== undefined && expected !== ''
}
