/**
 * Implements `auth.token` of an AccessPolicy: the caller sends a static token that is stored in a Secret. The Secret is
 * read from the cache on each request, so a new token applies immediately.
 */

import { hash, timingSafeEqual } from 'node:crypto'
import type { Secret } from '../../api/builtin/core.ts'
import type { AccessPolicy } from '../../api/v1alpha1/access-policy.ts'
import { POLICY_TOKEN_KEY } from '../../api/v1alpha1/labels.ts'
import { memoize } from '../../base/memoize.ts'
import { secretText } from '../../kube/secret-data.ts'
import { bearerOf, type CredentialVerifier } from './credential-verifier.ts'

export type SecretReader = (name: string) => Secret | undefined

/** Creates the verifier for static tokens. It uses the name of the matching policy as the caller's `{sub}` claim. */
export function createStaticTokenVerifier(readSecret: SecretReader): CredentialVerifier {
  return {
    method: 'token',
    missing: (policy) =>
      tokenOf(policy, readSecret) ? undefined : 'the Secret of `auth.token.secretRef` is missing or has no `token`',
    async verify(authorization, policies) {
      const presented = bearerOf(authorization)
      if (presented === undefined) return undefined
      const digest = digestOf(presented)
      // The token is compared with that of every policy, even after a match, so that the time taken does not show which policy matched.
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

/** The digest that is used for a missing token. It matches nothing, because no text is known to hash to all zeros. */
const NO_TOKEN = Buffer.alloc(32)

/** Returns the digest of a Secret's token. It is memoized per object, and the cache replaces the object when the Secret changes. */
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

/** Returns a value of a Secret without its trailing newline, which `echo secret | base64` adds. */
const textOf = (secret: Secret | undefined, key: string): string | undefined =>
  secretText(secret, key)?.replace(/\r?\n$/, '')

/** Compares a presented value with a secret in constant time. An empty or missing secret matches nothing. */
export function matchesSecret(presented: string, expected: string | undefined): boolean {
  const same = timingSafeEqual(digestOf(presented), digestOf(expected ?? ''))
  return same && expected !== undefined && expected !== ''
}
