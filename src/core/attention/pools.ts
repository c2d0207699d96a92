/** What a pool needs a person for. */

import { parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { plural } from '../../base/plural.ts'
import { someOf } from '../../base/some-of.ts'
import { recentQueueTimeouts } from '../pool/queue-timeouts.ts'
import { describePause, describePin, describeReapplied, stallOf, undoCommand } from '../pool/revisions/history.ts'
import { describeChanges, untouchedBy } from '../pool/spec-change.ts'
import { type Attention, MAX_OBJECTS } from './entry.ts'

/** A sound pool has these notices too. */
const ROUTINE: ReadonlySet<string> = new Set([
  Reason.AddonsStarting,
  Reason.AllLeased,
  Reason.AtCeiling,
  Reason.Bootstrapping,
  Reason.CreatesLimited,
  Reason.GateNotReady,
  Reason.Pinned,
  Reason.PoolDeleting,
  Reason.SnapshotNotRequested,
  Reason.SnapshotSaving,
  Reason.SnapshotSlower,
])

/** `instances` is called only if the pool counts a quarantined member. It may also return those of other pools. */
export const poolAttention = (pool: ClusterPool, instances: () => readonly ClusterInstance[]): Attention[] => [
  ...notice(pool),
  ...pinAndPause(pool),
  ...failingJobs(pool),
  ...(pool.status?.quarantined ? quarantine(pool, instances()) : []),
]

function notice(pool: ClusterPool): Attention[] {
  const { status } = pool
  const { name } = pool.metadata
  const stalled = stallOf(pool)
  const condition = stalled ?? findCondition(status?.conditions, ConditionType.Notice)
  if (condition === undefined || ROUTINE.has(condition.reason) || condition.reason === Reason.Quarantined) return []
  const { reason, message: cause, lastTransitionTime } = condition
  if (reason === Reason.UpgradePaused && status?.pause) return []
  const isHeld = findCondition(status?.conditions, ConditionType.Upgrading)?.reason === Reason.UpgradeHeld
  const entry: Attention = {
    ...about(name),
    severity: 'warning',
    title: isHeld ? `The upgrade of pool ${name} is held` : `Pool ${name} has a problem`,
    reason,
    cause,
    // The reason changes between the attempts of a pool whose members fail.
    since: status?.failures?.[0]?.at ?? lastTransitionTime,
    command: `kobe explain pool ${name}`,
  }
  if (stalled) return [asStalled(entry, pool)]
  return [
    reason === Reason.UpgradePaused
      ? { ...entry, severity: 'note', title: `The upgrade of pool ${name} is paused` }
      : entry,
  ]
}

const about = (pool: string, topic = ''): Pick<Attention, 'name' | 'pool' | 'objects'> => ({
  name: `pool/${pool}${topic}`,
  pool,
  objects: [{ kind: 'ClusterPool', name: pool }],
})

function asStalled(entry: Attention, { metadata: { name: pool }, status }: ClusterPool): Attention {
  const undoTo = status?.trial?.undoTo
  const title =
    entry.reason === Reason.UpgradeFailed ? `The upgrade of pool ${pool} has failed` : `Pool ${pool} is stalled`
  const isOfTemplate = entry.reason !== Reason.CrdOutdated && entry.reason !== Reason.FloorNeverSatisfied
  return {
    ...entry,
    severity: 'error',
    title,
    ...(isOfTemplate && undoTo && { command: undoCommand(pool, undoTo, status) }),
  }
}

function pinAndPause({ metadata: { name }, status }: ClusterPool): Attention[] {
  const entries: Attention[] = []
  if (status?.pin)
    entries.push({
      ...about(name, '/pin'),
      severity: 'warning',
      title: `Pool ${name} differs from its manifest`,
      reason: Reason.Pinned,
      cause: describePin(name, status) ?? '',
      since: status.pin.since,
      advice: 'revert or correct the manifest',
      command: `kobe pool status ${name} --wait`,
    })
  if (status?.pause)
    entries.push({
      ...about(name, '/pause'),
      severity: status.pause.problem ? 'warning' : 'note',
      title: `Pool ${name} is paused`,
      reason: Reason.UpgradePaused,
      cause: describePause(name, status) ?? '',
      since: status.pause.since,
      command: `kobe pool resume ${name}`,
    })
  return entries
}

const MIN_JOBS = 10
/** In percentage points. */
const MIN_RISE_OF_FAILURES = 40

/** Callers can report what they like, so the counts only ever lead to this entry. */
function failingJobs({ metadata: { name }, status }: ClusterPool): Attention[] {
  const counted = (status?.revisions ?? []).flatMap(({ jobs, ...revision }) =>
    jobs && jobs.passed + jobs.failed >= MIN_JOBS
      ? { ...revision, failed: jobs.failed, total: jobs.passed + jobs.failed }
      : [],
  )
  const place = counted.findIndex(({ number }) => number === status?.revision)
  const current = counted[place]
  const earlier = counted[place - 1]
  if (current === undefined || earlier === undefined) return []
  // Whole numbers, so that exactly 40 points count.
  if (
    100 * (current.failed * earlier.total - earlier.failed * current.total) <
    MIN_RISE_OF_FAILURES * current.total * earlier.total
  )
    return []
  return [
    {
      ...about(name, '/jobs'),
      severity: 'warning',
      title: `Jobs fail on revision ${current.number} of pool ${name}`,
      reason: Reason.JobsFailing,
      cause: `${current.failed} of ${current.total} jobs have failed, against ${earlier.failed} of ${earlier.total} on revision ${earlier.number}; it changed ${someOf(describeChanges(current))}`,
      since: current.createdAt,
      command: `kobe pool undo ${name} --to ${earlier.number}`,
    },
  ]
}

/** What has happened to a pool lately. These entries end by themselves. */
export const recentAttention = (pool: ClusterPool, now: number): Attention[] => [
  ...reappliedChanges(pool, now),
  ...queueTimeouts(pool, now),
]

/** The owner may have meant to keep the change, so the entry does not stay for good. */
const REAPPLIED_ENTRY_MS = 7 * 86_400_000

function reappliedChanges({ metadata: { name }, status }: ClusterPool, now: number): Attention[] {
  const inUse = (status?.revisions ?? []).filter(({ undone }) => !undone)
  const ending = inUse.findLast(({ reapplied }) => reapplied !== undefined)
  if (ending === undefined || now >= (parseTimestamp(ending.createdAt) ?? 0) + REAPPLIED_ENTRY_MS) return []
  const later = inUse.filter(({ number }) => number > ending.number).flatMap(({ changes = [] }) => changes)
  const remaining = untouchedBy(ending.reapplied ?? [], later)
  const before = inUse.findLast(({ number, worked }) => worked && number < ending.number)
  if (remaining.length === 0) return []
  return [
    omitUndefined({
      ...about(name, '/reapplied'),
      severity: 'warning',
      title: `An undone change is back in pool ${name}`,
      reason: Reason.UndoneChangeReapplied,
      cause: describeReapplied(ending.number, remaining),
      since: ending.createdAt,
      advice: 'unless you meant to keep it, protect the jobs before you correct the manifest',
      command: before ? `kobe pool undo ${name} --to ${before.number}` : `kobe pool history ${name}`,
    }),
  ]
}

function queueTimeouts(pool: ClusterPool, now: number): Attention[] {
  const { name } = pool.metadata
  const timeouts = recentQueueTimeouts(pool, now)
  if (timeouts === undefined) return []
  return [
    {
      ...about(name, '/timeouts'),
      severity: 'warning',
      title: `Leases time out in the queue of pool ${name}`,
      reason: Reason.QueueTimeout,
      cause: `${plural(timeouts.count, 'lease')} got no cluster, the last at ${timeouts.lastAt}`,
      since: timeouts.since,
      command: `kobe pool explain ${name}`,
    },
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
      objects: names.slice(0, MAX_OBJECTS).map((member) => ({ kind: 'ClusterInstance', name: member })),
      since: members.map(({ status }) => status?.quarantine?.since ?? status?.stateSince).sort()[0],
      advice: failed ? 'remove what is left' : 'finish your inspection',
      command: failed ? `kobe quarantine retry ${failed}` : `kobe quarantine release ${names[0]} --reason inspected`,
    }),
  ]
}
