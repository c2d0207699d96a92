/** Whether a pool member was created from a template other than the current one. */

export interface Stamp {
  readonly hash?: string
  /** The version of the hash algorithm. Defaults to the current one. */
  readonly version?: number
}

/**
 * `current`: same template. `drifted`: another template. `incomparable`: stamped by another algorithm, so the member is stamped again and
 * never replaced for that. `unstamped`: the template is unknown.
 */
export type Drift = 'current' | 'drifted' | 'incomparable' | 'unstamped'

export function driftOf(stamp: Stamp, present: { readonly hash: string; readonly version: number }): Drift {
  if (stamp.hash === undefined) return 'unstamped'
  if ((stamp.version ?? present.version) !== present.version) return 'incomparable'
  return stamp.hash === present.hash ? 'current' : 'drifted'
}
