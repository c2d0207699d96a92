/** Determines whether a cluster was built from its pool's current template, and words the warning if it was not. */

import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import type { Revision } from '../../api/v1alpha1/pool-revisions.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { describeAddon } from '../pool/addon-workloads.ts'
import { describePause, hasUnobservedChange, revisionOfMember, undoAdvice } from '../pool/revisions/history.ts'

/**
 * Returns why the pool's current template is not known, or undefined if it is. While it is unknown,
 * `status.currentSpecHash` may belong to an earlier template.
 */
export function whyTemplateUnknown(pool: ClusterPool): string | undefined {
  const unreadable = pool.status?.conditions?.find(({ reason }) => reason === Reason.BootstrapUnreadable)
  if (unreadable !== undefined) return unreadable.message
  return hasUnobservedChange(pool) ? 'the pool has just been edited' : undefined
}

export const isOfEarlierTemplate = ({ status }: ClusterPool, specHash: string | undefined): boolean =>
  status?.currentSpecHash !== undefined && specHash !== status.currentSpecHash

/**
 * Returns a message for the lease holder that says why a cluster with this spec hash may be outdated, or undefined if
 * it is known to be current.
 */
export function whyOutdated(pool: ClusterPool, specHash: string | undefined): string | undefined {
  const { name } = pool.metadata
  if (isOfEarlierTemplate(pool, specHash)) {
    if (specHash !== undefined && specHash === pausedHash(pool))
      return `pool ${name} is paused at revision ${pool.status?.pause?.revision}`
    const { trial, lastFailureReason } = pool.status ?? {}
    const failure = trial?.failure ?? lastFailureReason ?? (trial?.workload && describeAddon(trial.workload))
    return `it was built from an earlier template of pool ${name}${failure ? `, whose current one fails: ${failure}` : ''}`
  }
  const unknown = whyTemplateUnknown(pool)
  return unknown && `the current template of pool ${name} is not known: ${unknown}`
}

/** Returns the spec hash of the revision that a paused pool serves. It is undefined unless the pause is holding back a newer template. */
export const pausedHash = ({ status }: ClusterPool): string | undefined => status?.pause && status.fallback?.specHash

export function whyNoneIsFresh(pool: ClusterPool): string | undefined {
  return pausedHash(pool) && describePause(pool.metadata.name, pool.status ?? {})
}

/**
 * Returns a warning for the lease holder if the member's template has never worked and one of its addons had not
 * started when it was leased.
 */
export function unstartedAddon(
  { metadata, status: pool }: ClusterPool,
  { status }: ClusterInstance,
): string | undefined {
  const revision = revisionOfMember(pool, status)
  if (revision === undefined || status?.specHash === pool?.workingSpecHash) return undefined
  const isCurrent = revision.number === pool?.revision
  // A member that is leased as soon as it is Ready has not been checked yet, so what its siblings showed is reported.
  const unstarted = status?.workloads?.notStarted ?? [(isCurrent && pool.trial?.workload) || []].flat()
  const first = unstarted.find(({ addon, workload }) => addon && !pool?.excusedWorkloads?.includes(workload))
  const state = unprovenState(pool, revision)
  if (first === undefined || state === undefined) return undefined
  const undo = isCurrent && pool.trial?.undoTo ? `; ${undoAdvice(metadata.name, pool.trial.undoTo, pool)}` : ''
  return `revision ${revision.number} of pool ${metadata.name} ${state}, and this cluster has it: ${describeAddon(first)}${undo}`
}

/** Describes a revision that has not been shown to work, or returns undefined if no warning is due. */
function unprovenState(pool: ClusterPool['status'], { number, outcome, worked }: Revision): string | undefined {
  const state = outcome === 'Failed' ? 'has failed' : 'has not worked yet'
  if (number !== pool?.revision) return worked ? undefined : state
  return pool.upgrade === undefined && pool.trial?.failure !== undefined ? 'has failed' : state
}
