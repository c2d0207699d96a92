/** Determines whether a pool member was created from a template other than the current one, by comparing spec hashes. */

import type { KnownHash } from './observed.ts'
import { LOCAL_CHART_HASH_VERSION } from './spec-hash.ts'

export interface Stamp {
  readonly hash?: string
  /** The version of the hash algorithm. Defaults to the current one. */
  readonly version?: number
}

/**
 * The result of comparing a member's spec hash with the pool's:
 * - `current`: the member has the current template.
 * - `drifted`: the member has another template.
 * - `incomparable`: the hash comes from another version of the algorithm, and either stands for the same template or
 *   was written by a later release. The member gets a new hash and is not replaced.
 * - `unstamped`: the member has no hash, so its template is unknown.
 */
export type Drift = 'current' | 'drifted' | 'incomparable' | 'unstamped'

type Present = Pick<KnownHash, 'hash' | 'version' | 'formerHash'>

export function driftOf({ hash, version: stamped }: Stamp, present: Present): Drift {
  if (hash === undefined) return 'unstamped'
  const version = stamped ?? present.version
  if (version === present.version) return hash === present.hash ? 'current' : 'drifted'
  const isSame = hash === present.hash || (version < present.version && hash === present.formerHash?.())
  return isSame || version > LOCAL_CHART_HASH_VERSION ? 'incomparable' : 'drifted'
}
