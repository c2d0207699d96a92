/** Parses the authorized and revoked SSH keys in `auth.ssh` of an AccessPolicy. */

import type { SshAuth } from '../../../api/v1alpha1/access-policy.ts'
import { memoize } from '../../../base/memoize.ts'
import { ED25519, fingerprintOf, isEd25519 } from '../../../net/ssh-signature.ts'

export interface AuthorizedKey {
  /** The public key in SSH's wire format. */
  readonly key: Buffer
  readonly fingerprint: string
  readonly comment: string
}

interface Keys {
  /** The authorized keys, indexed by fingerprint. */
  readonly authorized: ReadonlyMap<string, AuthorizedKey>
  readonly revoked: ReadonlySet<string>
  /** One warning for each entry of `authorizedKeys` or `revokedKeys` that cannot be parsed and so has no effect. */
  readonly problems: readonly string[]
}

const LINE = new RegExp(`^${ED25519}[ \\t]+(\\S+)(?:[ \\t]+(.*))?$`)
const FINGERPRINT = /^SHA256:[A-Za-z0-9+/]{43}$/

/** Returns the parsed keys of a policy. The cache replaces a policy's object when it changes, so each version is parsed once. */
export const keysOf = memoize(parseKeys)

function parseKeys({ authorizedKeys, revokedKeys }: SshAuth): Keys {
  const authorized = authorizedKeys.map(parseLine)
  const revoked = revokedKeys.map(revokedBy)
  const ignored = (field: string, values: readonly unknown[], expected: string) =>
    values.flatMap((value, index) =>
      value ? [] : `spec.auth.ssh.${field}[${index}] has no effect: it is not ${expected}`,
    )
  return {
    authorized: new Map(authorized.flatMap((key) => (key ? [[key.fingerprint, key] as const] : []))),
    revoked: new Set(revoked.flat()),
    problems: [
      ...ignored('authorizedKeys', authorized, `one \`${ED25519}\` key without options`),
      ...ignored(
        'revokedKeys',
        revoked.map(([first]) => first),
        `one \`${ED25519}\` key or a \`SHA256:\` fingerprint`,
      ),
    ],
  }
}

/**
 * Parses an Ed25519 line of `authorized_keys`. A line with options such as `from=` is not accepted, because Kobe could
 * not enforce them.
 */
function parseLine(line: string): AuthorizedKey | undefined {
  const [, encoded = '', comment = ''] = LINE.exec(line.trim()) ?? []
  const key = Buffer.from(encoded, 'base64')
  return isEd25519(key) ? { key, fingerprint: fingerprintOf(key), comment } : undefined
}

/**
 * Returns the fingerprints that an entry of `revokedKeys` revokes. Every key and fingerprint in the entry counts,
 * whatever text surrounds it, because overlooking one would leave a lost key in use.
 */
const revokedBy = (entry: string): string[] =>
  (entry.match(/(?:SHA256:)?[A-Za-z0-9+/]{43,}/g) ?? []).flatMap(
    (word) => FINGERPRINT.exec(word)?.[0] ?? parseLine(`${ED25519} ${word}`)?.fingerprint ?? [],
  )
