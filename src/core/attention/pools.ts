/** What a pool needs a person for. */
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { plural } from '../../base/plural.ts'
import { someOf } from '../../base/some-of.ts'
import { type Attention, MOST_OBJECTS } from './entry.ts'

/** A sound pool has these notices too. */
const ROUTINE: ReadonlySet<string> = new Set([
  Reason.AddonsStarting,
  Reason.AllLeased,
  Reason.AtCeiling,
  Reason.Bootstrapping,
  Reason.CreatesLimited,
  Reason.GateNotReady,
  Reason.PoolDeleting,
  Reason.SnapshotNotRequested,
  Reason.SnapshotSaving,
  Reason.SnapshotSlower,
])

/** `instances` is called only if the pool counts a quarantined member. It may also return those of other pools. */
export const poolAttention = (pool: ClusterPool, instances: () => readonly ClusterInstance[]): Attention[] => [
  ...notice(pool),
  ...(pool.status?.quarantined ? quarantine(pool, instances()) : []),
]

function notice({ metadata: { name }, status }: ClusterPool): Attention[] {
  const stalled = findCondition(status?.conditions, ConditionType.Stalled)
  const condition = stalled ?? findCondition(status?.conditions, ConditionType.Notice)
  if (condition === undefined || ROUTINE.has(condition.reason) || condition.reason === Reason.Quarantined) return []
  const { reason, message: cause, lastTransitionTime } = condition
  const isHeld = findCondition(status?.conditions, ConditionType.Upgrading)?.reason === Reason.UpgradeHeld
  const entry: Attention = {
    name: `pool/${name}`,
    pool: name,
    severity: 'warning',
    title: isHeld ? `The upgrade of pool ${name} is held` : `Pool ${name} has a problem`,
    reason,
    cause,
    objects: [{ kind: 'ClusterPool', name }],
    // The reason changes between the attempts of a pool whose members fail.
    since: status?.failures?.[0]?.at ?? lastTransitionTime,
    command: `kobe explain pool ${name}`,
  }
  if (stalled) return [{ ...entry, severity: 'error', title: `Pool ${name} is stalled` }]
  return [
    reason === Reason.UpgradePaused
      ? { ...entry, severity: 'note', title: `The upgrade of pool ${name} is paused` }
      : entry,
  ]
}

function quarantine({ metadata: { name } }: ClusterPool, instances: readonly ClusterInstance[]): Attention[] {
  const members = instances.filter(({ spec, status }) => status?.phase === 'Quarantined' && spec.poolRef?.name === name)
  const names = members.map(({ metadata }) => metadata.name).sort()
  if (names.length === 0) return []
  // A member whose phase was set by hand has no cleanup to retry.
  const failed = members.find(({ status }) => status?.binding?.cleanupMode !== undefined)?.metadata.name
  const left = [...new Set(members.flatMap(({ status }) => status?.quarantine?.subjects ?? []))]
  return [
    omitUndefined({
      name: `pool/${name}/quarantine`,
      pool: name,
      severity: 'warning',
      title: `Pool ${name} has ${plural(names.length, 'quarantined member')}`,
      reason: Reason.Quarantined,
      cause: failed ? `the cleanup could not be verified: ${someOf(left)}` : 'the phase was set by hand',
      objects: names.slice(0, MOST_OBJECTS).map((member) => ({ kind: 'ClusterInstance', name: member })),
      since: members.map(({ status }) => status?.quarantine?.since ?? status?.stateSince).sort()[0],
      advice: failed ? 'remove what is left' : 'finish your inspection',
      command: failed ? `kobe quarantine retry ${failed}` : `kobe quarantine release ${names[0]} --reason inspected`,
    }),
  ]
}
