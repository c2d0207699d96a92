/** Lists the problems of a pool that need a person's attention. */

import { parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { plural } from '../../base/plural.ts'
import { someOf } from '../../base/some-of.ts'
import { recentQueueTimeouts } from '../pool/queue-timeouts.ts'
import {
  describePause,
  describePin,
  describeReapplied,
  isFailedRevision,
  isStallOfTemplate,
  stallOf,
  undoCommand,
} from '../pool/revisions/history.ts'
import { ignoredWindows } from '../pool/schedule.ts'
import { describeChanges, untouchedBy } from '../pool/spec-change.ts'
import { type Attention, MAX_OBJECTS } from './entry.ts'

/** The reasons of the Notice condition that also occur in a healthy pool. `notice` creates no attention entry for these reasons. */
const ROUTINE: ReadonlySet<string> = new Set([
  Reason.AddonsStarting,
  Reason.AllLeased,
  Reason.AtCeiling,
  Reason.Bootstrapping,
  Reason.CheckingIsolation,
  Reason.CreatesLimited,
  Reason.GateNotReady,
  Reason.Pinned,
  Reason.PoolDeleting,
  Reason.SnapshotNotRequested,
  Reason.SnapshotSaving,
  Reason.SnapshotSlower,
])

/** The reasons that get an entry of their own, which names all affected members whatever else is wrong with the pool. */
const LISTED_BY_MEMBER: ReadonlySet<string> = new Set([Reason.Quarantined, Reason.NotAnswering])

/**
 * Returns the attention entries for a pool. `instances` is called only if the pool's status counts a leased or
 * quarantined member, and it may also return members of other pools.
 */
export const poolAttention = (pool: ClusterPool, instances: () => readonly ClusterInstance[]): Attention[] => [
  ...notice(pool),
  ...ignoredSchedule(pool),
  ...pinAndPause(pool),
  ...failingJobs(pool),
  ...(pool.status?.leased ? silentClusters(pool, instances()) : []),
  ...(pool.status?.quarantined ? quarantine(pool, instances()) : []),
]

function notice(pool: ClusterPool): Attention[] {
  const { status } = pool
  const { name } = pool.metadata
  const stalled = stallOf(pool)
  const condition = stalled ?? findCondition(status?.conditions, ConditionType.Notice)
  if (condition === undefined || ROUTINE.has(condition.reason) || LISTED_BY_MEMBER.has(condition.reason)) return []
  const { reason, message: cause, lastTransitionTime } = condition
  if (reason === Reason.UpgradePaused && status?.pause) return []
  const isHeld = findCondition(status?.conditions, ConditionType.Upgrading)?.reason === Reason.UpgradeHeld
  const entry: Attention = {
    ...about(name),
    severity: 'warning',
    title: isHeld ? `The upgrade of pool ${name} waits for a working member` : `Pool ${name} has a problem`,
    reason,
    cause,
    // Prefer the time of the first recorded failure. While members keep failing, the Notice condition's reason changes
    // between attempts, which resets its `lastTransitionTime`.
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

/**
 * Reports the windows of a schedule that have no effect, unless the pool's notice does. A pool has only one notice, and
 * a routine one, such as that all members are leased, would hide the very reason why the pool is too small.
 */
function ignoredSchedule({ metadata: { name }, spec, status }: ClusterPool): Attention[] {
  const windows = ignoredWindows(spec)
  const isNoticed = findCondition(status?.conditions, ConditionType.Notice)?.reason === Reason.SpecIgnored
  if (windows.length === 0 || isNoticed) return []
  return [
    {
      ...about(name, '/schedule'),
      severity: 'warning',
      title: `Pool ${name} does not follow all of its schedule`,
      reason: Reason.SpecIgnored,
      cause: windows.join('; '),
      command: `kobe explain pool ${name}`,
    },
  ]
}

const about = (pool: string, topic = ''): Pick<Attention, 'name' | 'pool' | 'objects'> => ({
  name: `pool/${pool}${topic}`,
  pool,
  objects: [{ kind: 'ClusterPool', name: pool }],
})

function asStalled(entry: Attention, { metadata: { name: pool }, status }: ClusterPool): Attention {
  const undoTo = status?.trial?.undoTo
  const failed = entry.reason === Reason.UpgradeFailed ? 'upgrade' : 'template'
  const title = isFailedRevision(entry.reason) ? `The ${failed} of pool ${pool} has failed` : `Pool ${pool} is stalled`
  return {
    ...entry,
    severity: 'error',
    title,
    ...(isStallOfTemplate(entry.reason) && undoTo && { command: undoCommand(pool, undoTo, status) }),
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
/** By how many percentage points the job failure rate must exceed that of an earlier revision before it is reported. */
const MIN_RISE_OF_FAILURES = 40

/**
 * Warns if jobs fail much more often on the current revision than on an earlier one. Lease holders report the results
 * themselves and could lie, so Kobe only warns and never acts on the counts.
 */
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
  // The rates are compared by cross-multiplying integers, so that rounding cannot hide a rise of exactly 40 points.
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

/** Returns the entries for recent events in a pool. These entries expire without anyone's action. */
export const recentAttention = (pool: ClusterPool, now: number): Attention[] => [
  ...reappliedChanges(pool, now),
  ...queueTimeouts(pool, now),
]

/**
 * How long Kobe reports that an undone change was applied again. The entry expires because the pool's owner may have
 * meant to keep the change.
 */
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

/** Names the leased members that do not answer. It leaves out their leases, which not every user of the pool may see. */
function silentClusters({ metadata: { name } }: ClusterPool, instances: readonly ClusterInstance[]): Attention[] {
  const silent = instances.flatMap(({ metadata, spec, status }) => {
    const found = spec.poolRef?.name === name ? findCondition(status?.conditions, ConditionType.Notice) : undefined
    return found?.reason === Reason.NotAnswering ? { ...found, member: metadata.name } : []
  })
  const [first] = silent.sort((a, b) =>
    `${a.lastTransitionTime}${a.member}`.localeCompare(`${b.lastTransitionTime}${b.member}`),
  )
  if (first === undefined) return []
  return [
    {
      name: `pool/${name}/silent`,
      pool: name,
      severity: 'warning',
      title: `Pool ${name} has ${plural(silent.length, 'leased cluster that does', 'leased clusters that do')} not answer`,
      reason: Reason.NotAnswering,
      cause: `${first.member}: ${first.message}`,
      objects: silent.slice(0, MAX_OBJECTS).map(({ member }) => ({ kind: 'ClusterInstance', name: member })),
      since: first.lastTransitionTime,
      advice: 'check the load of its host, or have its holder release it',
      command: `kobe explain pool ${name}`,
    },
  ]
}

function quarantine({ metadata: { name } }: ClusterPool, instances: readonly ClusterInstance[]): Attention[] {
  const members = instances.filter(({ spec, status }) => status?.phase === 'Quarantined' && spec.poolRef?.name === name)
  const names = members.map(({ metadata }) => metadata.name).sort()
  if (names.length === 0) return []
  // Only a verified cleanup can be retried. A member without `cleanupMode` in its binding has none, so it is taken to
  // have been quarantined by hand.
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
