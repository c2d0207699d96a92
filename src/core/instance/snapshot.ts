/**
 * Plans saving and restoring snapshots. A golden member is built only to be saved as its pool's snapshot, and never
 * enters the Ready phase. Once it is saved, its cluster is destroyed, and its ClusterInstance stays in phase Snapshot
 * to represent the snapshot. When that ClusterInstance is recycled, its finalizer keeps it until the snapshot is
 * deleted.
 */
import { formatTimestamp, parseTimestamp } from '../../api/timestamp.ts'
import type { InstanceStatus } from '../../api/v1alpha1/cluster-instance.ts'
import type { PoolSpec } from '../../api/v1alpha1/cluster-pool.ts'
import { InstancePhase } from '../../api/v1alpha1/phases.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { type Cause, settle, statusOf } from './instance-status.ts'
import type { InstanceObserved } from './observed.ts'
import { note, pollCopy, type Step, type TemplateSources, templateSpec, toFailed, toRecycling } from './step.ts'

/**
 * Returns the addons and bootstraps to install in a member. A member that is restored from a snapshot needs only the
 * bootstraps with `everyMember`. The golden member, from which the snapshot is saved, runs such a bootstrap only if an
 * ordinary bootstrap follows and may depend on it.
 */
export function installsOf(observed: TemplateSources): Pick<PoolSpec, 'addons' | 'bootstraps'> {
  const { addons, bootstraps } = templateSpec(observed)
  const { golden, restore } = statusOf(observed.instance)
  if (restore !== undefined) return { addons: [], bootstraps: bootstraps.filter(({ everyMember }) => everyMember) }
  if (golden === undefined) return { addons, bootstraps }
  return { addons, bootstraps: bootstraps.slice(0, bootstraps.findLastIndex(({ everyMember }) => !everyMember) + 1) }
}

/**
 * Plans restoring the pool's snapshot into the member. It returns undefined if the member does not start from a
 * snapshot, or has already been restored.
 */
export function planRestore(observed: InstanceObserved, now: number): Step | undefined {
  const { instance, evidence } = observed
  const before = statusOf(instance)
  const { restore } = before
  if (restore === undefined || restore.restoredAt !== undefined) return undefined
  const { copy } = evidence
  const action = { kind: 'RestoreSnapshot' } as const
  if (copy === undefined) return { actions: [action] }
  const from = `from the snapshot of ${restore.from.name}`
  if (copy.state === 'Failed')
    return toFailed(
      observed,
      { reason: Reason.SnapshotFailed, message: `cannot restore ${from}: ${copy.message}` },
      now,
    )
  if (copy.state === 'Copying') {
    const cause = { reason: Reason.Restoring, message: `restoring ${from}: ${copy.message}` }
    return { ...pollCopy(action, copy, now), status: settle(instance, before, cause, now) }
  }
  // Setting `provisioned` keeps the backend from recreating the cluster, without the restored content, if it is lost after this point.
  const status = { ...before, provisioned: true, restore: { ...restore, restoredAt: formatTimestamp(now) } }
  const cause = { reason: Reason.Restoring, message: `restored ${from}` }
  return { status: settle(instance, status, cause, now), notes: [note(cause)] }
}

const SAVED: Cause = { reason: Reason.SnapshotSaved, message: 'holds the snapshot that members are restored from' }

/** Plans saving a golden member as the pool's snapshot, once the member has passed its readiness gates. */
export function planSave(observed: InstanceObserved, golden: NonNullable<InstanceStatus['golden']>, now: number): Step {
  const { instance, evidence } = observed
  const { activeBootstrap: _done, ...before } = statusOf(instance)
  const { copy } = evidence
  if (copy?.state === 'Failed')
    return toFailed(observed, { reason: Reason.SnapshotFailed, message: `cannot be saved: ${copy.message}` }, now)
  const status = { ...readyAfter(observed, now), ...before, provisioned: true, bootstrapped: true }
  if (copy?.state === 'Done') {
    const at = formatTimestamp(now)
    const saved = { ...status, phase: InstancePhase.Snapshot, stateSince: at, golden: { ...golden, savedAt: at } }
    return { status: settle(instance, saved, SAVED, now), notes: [note(SAVED)] }
  }
  const message = copy === undefined ? 'saving the snapshot' : `saving the snapshot: ${copy.message}`
  return {
    ...pollCopy({ kind: 'SaveSnapshot' }, copy, now),
    status: settle(instance, status, { reason: Reason.SnapshotSaving, message }, now),
  }
}

/**
 * Plans the Snapshot phase, in which the saved member's cluster is destroyed. `provisioned` then becomes false, so that
 * the member stops counting towards the pool's member limit.
 */
export function planSaved(observed: InstanceObserved, now: number): Step {
  const { instance, evidence } = observed
  const before = statusOf(instance)
  if (before.phase !== InstancePhase.Snapshot || before.golden?.savedAt === undefined) {
    const message = `its phase was changed to ${before.phase}: recycling`
    return toRecycling(observed, { reason: Reason.StatusChanged, message }, now)
  }
  if (!before.provisioned) return {}
  const { shutdown } = evidence
  if (shutdown?.gone) return { status: settle(instance, { ...before, provisioned: false }, SAVED, now) }
  const message = `the cluster of the golden member cannot be destroyed; retrying: ${shutdown?.error}`
  const notes = shutdown?.error === undefined ? [] : [note({ reason: Reason.DestroyFailed, message }, 'Warning')]
  return { ...pollCopy({ kind: 'ShutDownGolden' }, shutdown, now), notes }
}

/**
 * Returns how long the member took to become Ready, if its pool reports on snapshots. `creationTimestamp` has only
 * whole seconds, so the start is the time at which the operator first saw the member. That time is too late if the
 * operator has restarted, so it is capped at one second after `creationTimestamp`.
 */
export function readyAfter(observed: InstanceObserved, now: number): Pick<InstanceStatus, 'readyAfterMillis'> {
  const { instance, pool, watchingSince } = observed
  if (pool.state !== 'found' || pool.pool.status?.snapshot === undefined) return {}
  const created = parseTimestamp(instance.metadata.creationTimestamp) ?? watchingSince
  return { readyAfterMillis: Math.max(0, Math.round(now - Math.min(watchingSince, created + 1000))) }
}
