/** Evaluates a current template that has not worked yet: whether it has failed, is untried, or is still being tried. */

import { formatDuration } from '../../../api/duration.ts'
import { formatTimestamp, parseTimestamp } from '../../../api/timestamp.ts'
import type { UnstartedWorkload, Workloads } from '../../../api/v1alpha1/cluster-instance.ts'
import type { TrialStatus } from '../../../api/v1alpha1/pool-revisions.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { awaitedWorkloads, describeAddon, holdsForAddons } from '../addon-workloads.ts'
import { FAILING_AFTER } from '../creation-limit.ts'
import type { PoolFacts, Trial } from '../facts.ts'
import { isOfCurrentRevision, type Member } from '../member.ts'
import { currentRevision, hasNewGates, undoTarget, workingRevisions } from './history.ts'

type Facts = Omit<PoolFacts, 'trial'>

/** Returns the progress of trying out the current template, or undefined once the template has worked. */
export function revisionTrialOf(facts: Facts): Trial | undefined {
  const { observed, proof, history, members, by, options } = facts
  if (proof.hasWorked) return undefined
  const isUpgrade =
    currentRevision(history)?.source !== 'Initial' ||
    observed.pool.status?.upgrade !== undefined ||
    members.some(({ drifted }) => drifted)
  const found = findingsOf(facts)
  const first = firstMark(facts)
  const isSetBack = hasSetback(facts, found, isUpgrade)
  const isUntried = !isSetBack && hasNothingToTry(facts)
  const unstartedSince = isUntried ? undefined : found.unstartedSince
  const since = parseTimestamp(unstartedSince)
  // A leased member can prove a first template, so a pool that is started for one job gets no second member for that.
  const needsResult = isUpgrade || ((first ?? found.failure) !== undefined && by.leased.length === 0)
  return omitUndefined({
    ...found,
    first,
    unstartedSince,
    undoTo: helpfulUndo(facts),
    isUpgrade,
    isUntried,
    isRetried: needsResult && isSetBack && history.pause === undefined,
    deadline: since && since + options.creatingTimeoutMs,
  })
}

/** The addons of a first template may merely have been slower than a job, so there only a fault that was seen counts. */
const hasSetback = ({ failures }: Facts, found: TrialStatus, isUpgrade: boolean): boolean =>
  failures.consecutive > 0 ||
  (found.failure ?? found.workload) !== undefined ||
  (isUpgrade && found.unstartedSince !== undefined)

/**
 * Returns true for a pool that this release has known from its start, and that has no template that has worked. A pool
 * that has a phase but not this mark comes from an earlier release, which may have reported it as Ready.
 */
function firstMark({ observed: { pool }, history, proof }: Facts): boolean | undefined {
  if (pool.status?.phase !== undefined) return pool.status.trial?.first
  return (proof.workingSpecHash === undefined && !history.revisions?.some(({ worked }) => worked)) || undefined
}

function findingsOf(facts: Facts): TrialStatus {
  const { pool, specHash } = facts.observed
  if (specHash.state !== 'known') return pool.status?.trial ?? {}
  const isSameRevision = specHash.hash === pool.status?.currentSpecHash && !hasNewGates(pool.status, specHash)
  const before = (isSameRevision && pool.status?.trial) || {}
  // If only the readiness gates have changed, the addons are not checked, because they have already started with this template.
  const tried = specHash.hash === facts.proof.workingSpecHash ? [] : facts.members
  const unstarted = tried.filter((one) => one.specHash === specHash.hash && whyUnstarted(facts, one))
  const unstartedSince = before.unstartedSince ?? (unstarted.length > 0 ? formatTimestamp(facts.now) : undefined)
  const overdue = overdueMember(facts, unstarted, unstartedSince)
  const workload = failingWorkloadOf(facts, before, unstarted, overdue)
  return omitUndefined({ unstartedSince, workload, failure: failureOf(facts, before, workload, overdue) })
}

/**
 * Returns the workload to remember as the template's fault. One with a known cause is preferred, because a member that
 * was checked right after its start shows only that its pod is not ready.
 */
function failingWorkloadOf(
  { observed: { pool }, proof }: Facts,
  { workload: before }: TrialStatus,
  unstarted: readonly Member[],
  overdue: Member | undefined,
): UnstartedWorkload | undefined {
  const awaited = (workloads: Workloads | undefined) => awaitedWorkloads(pool.spec, workloads, proof.excused)
  // The stored workload is dropped once its addon no longer holds upgrades, which is an edit that makes no new revision.
  const stored = awaited(before && { notStarted: [before] })
  const known = [...stored, ...unstarted.flatMap(({ workloads }) => awaited(workloads))].find(({ reason }) => reason)
  return known ?? stored[0] ?? awaited(overdue?.workloads)[0]
}

/** Returns why the template has failed. The stored message stays, unless the cause of an addon's failure is only now known. */
function failureOf(
  facts: Facts,
  before: TrialStatus,
  workload: UnstartedWorkload | undefined,
  overdue: Member | undefined,
): string | undefined {
  const after = `after ${formatDuration(facts.options.creatingTimeoutMs)}`
  const ofAddon = overdue && `${after}, ${workload ? describeAddon(workload) : whyUnstarted(facts, overdue)}`
  const hasNewCause = workload?.reason !== undefined && before.workload?.reason === undefined
  return (hasNewCause ? ofAddon : undefined) ?? before.failure ?? failedMembers(facts) ?? ofAddon
}

function failedMembers({ failures: { consecutive, lastReason } }: Facts): string | undefined {
  return consecutive < FAILING_AFTER
    ? undefined
    : `${consecutive} members in a row have failed, the last one ${lastReason}`
}

function whyUnstarted({ observed: { pool }, proof }: Facts, { workloads }: Member): string | undefined {
  const [first] = awaitedWorkloads(pool.spec, workloads, proof.excused)
  if (first !== undefined) return describeAddon(first)
  return workloads?.error && holdsForAddons(pool.spec) ? `the workloads cannot be read: ${workloads.error}` : undefined
}

/**
 * Returns a member whose addon has still not started `creatingTimeout` after it was first seen unstarted. A
 * member that has been leased may have an old result, so its result is dated to the time at which the member became
 * Ready.
 */
function overdueMember(facts: Facts, unstarted: readonly Member[], since: string | undefined): Member | undefined {
  const { now, options } = facts
  const deadline = (parseTimestamp(since) ?? now) + options.creatingTimeoutMs
  const seenAt = ({ bucket, readySince = 0 }: Member): number =>
    bucket === 'ready' || bucket === 'creating' ? now : readySince
  return unstarted.find((one) => seenAt(one) >= deadline)
}

function hasNothingToTry({ observed: { specHash }, members, by, options, queueDepth }: Facts): boolean {
  if (specHash.state !== 'known' || members.some((one) => isOfCurrentRevision(one) && one.bucket !== 'recycling'))
    return false
  return options.warm + queueDepth === 0 || by.leased.length >= options.ceiling
}

/**
 * Returns the revision that an undo should return to, or undefined if an undo would not help. If the current template
 * itself worked before a restart or a Kobe upgrade, an older template is unlikely to be the remedy.
 */
function helpfulUndo({ observed: { specHash, templates }, history }: Facts): number | undefined {
  const target = undoTarget(history, specHash.state === 'known' ? currentRevision(history) : undefined)
  return target && target === workingRevisions(history)[0] && templates.read(target).state === 'usable'
    ? target.number
    : undefined
}

export function trialStatus(trial: Trial | undefined): TrialStatus | undefined {
  const { first, unstartedSince, workload, failure, undoTo } = trial ?? {}
  const status = omitUndefined<TrialStatus>({ first, unstartedSince, workload, failure, undoTo })
  return Object.keys(status).length === 0 ? undefined : status
}
