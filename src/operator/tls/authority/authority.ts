/**
 * Parses and renders Kobe's stored CA. The entries have the same names in a directory and in a Secret.
 *
 * | entry | content |
 * |---|---|
 * | `ca.crt` | every CA that clients should trust; the signing CA comes first, because older versions read only the first |
 * | `ca.key` | the key of the signing CA |
 * | `next-ca.key` | the key of the CA that will replace it |
 * | `retire-at` | when the replacement in progress ends |
 * | `rotate` | an administrator's request for a replacement; its value is how long both CAs are trusted |
 */

import { createPrivateKey, X509Certificate } from 'node:crypto'
import { formatTimestamp, parseTimestamp } from '../../../api/timestamp.ts'
import { errorMessage } from '../../../base/error-message.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { ConfigError } from '../../../config.ts'

export const CA_FILE = 'ca.crt'
export const ENTRY_NAMES = ['next-ca.key', CA_FILE, 'ca.key', 'retire-at', 'rotate'] as const
export type Entries = { readonly [name in (typeof ENTRY_NAMES)[number]]?: string }

export interface AuthorityStore {
  /** The name of the directory or Secret that stores the CA, for use in messages. */
  readonly place: string
  read(): Promise<StoredEntries>
}

export interface StoredEntries {
  readonly entries: Entries
  /** Stores the entries. Returns false, and writes nothing, if another replica has written since they were read. */
  replace(next: Entries): Promise<boolean>
}

export interface Ca {
  readonly cert: string
  /** The CA's private key. It is absent if the CA was created by Kobe's first release, which did not store it. */
  readonly key?: string
}

export interface Authority {
  readonly current?: Ca
  readonly successor?: Ca
  /** The previous CA until it retires, and whatever else an administrator has added to `ca.crt`. */
  readonly others: readonly string[]
  readonly retireAt?: number
}

export const endOf = (pem: string): number => new X509Certificate(pem).validToDate.getTime()

export const certificatesIn = (text: string): string[] =>
  (text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []).map((block) => `${block}\n`)

/** Returns when the first CA of a PEM bundle was created, or undefined unless Kobe made it and put that time into its common name. */
export function signingSince(bundle = ''): number | undefined {
  const [first] = certificatesIn(bundle)
  return first === undefined
    ? undefined
    : parseTimestamp(/^CN=kobe (\S+)$/.exec(new X509Certificate(first).subject)?.[1])
}

/**
 * Parses the stored entries. Keys are paired with certificates by public key, so a write that was interrupted between
 * two files is harmless.
 */
export function parseAuthority(entries: Entries, place: string): Authority {
  try {
    const all = certificatesIn(entries[CA_FILE] ?? '')
    const successor = entries['next-ca.key'] === entries['ca.key'] ? undefined : pairOf(all, entries['next-ca.key'])
    const rest = all.filter((cert) => cert !== successor?.cert)
    const current = entries['ca.key'] === undefined && rest[0] ? { cert: rest[0] } : pairOf(rest, entries['ca.key'])
    if (entries[CA_FILE] !== undefined && (current ?? successor) === undefined) {
      throw new Error('ca.crt holds no certificate that belongs to ca.key')
    }
    const others = rest.filter((cert) => cert !== current?.cert)
    return omitUndefined({ current, successor, others, retireAt: parseTimestamp(entries['retire-at']?.trim()) })
  } catch (cause) {
    const why = errorMessage(cause)
    const fix = 'restore ca.crt and ca.key, or delete both to get a new CA'
    throw new ConfigError(`cannot use the CA in ${place}: ${why}; ${fix}`, { cause })
  }
}

function pairOf(certs: readonly string[], key: string | undefined): Ca | undefined {
  const parsed = certs.map((cert) => new X509Certificate(cert))
  if (key === undefined) return undefined
  const cert = certs[parsed.findIndex((one) => one.checkPrivateKey(createPrivateKey(key)))]
  return cert === undefined ? undefined : { cert, key }
}

export const trustBundle = ({ current, successor, others }: Authority, now: number): string =>
  [current?.cert, successor?.cert, ...others].filter((cert) => cert !== undefined && endOf(cert) > now).join('')

export const entriesOf = (authority: Authority, now: number): Entries =>
  omitUndefined({
    [CA_FILE]: trustBundle(authority, now),
    'ca.key': authority.current?.key,
    'next-ca.key': authority.successor?.key,
    'retire-at': authority.retireAt === undefined ? undefined : formatTimestamp(authority.retireAt),
  })
