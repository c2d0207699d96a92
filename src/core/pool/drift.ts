/** Whether a pool member was created from a template other than the current one. */

import type { KnownHash } from './observed.ts'
import { LOCAL_CHART_HASH_VERSION } from './spec-hash.ts'

export interface Stamp {
  readonly hash?: string
  /** The version of the hash algorithm. Defaults to the current one. */
  readonly version?: number
}

/**
 * `current`: same template. `drifted`: another template. `incomparable`: stamped by another algorithm with the same template, or by an
 * algorithm of a later release; the member is stamped again and never replaced for that. `unstamped`: the template is unknown.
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
