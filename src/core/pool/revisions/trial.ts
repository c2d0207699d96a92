/** Evaluates a current template that has not worked yet: whether it has failed, is untried, or is still being tried. */

import { formatDuration } from '../../../api/duration.ts'
import { formatTimestamp, parseTimestamp } from '../../../api/timestamp.ts'
import type { TrialStatus } from '../../../api/v1alpha1/pool-revisions.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { awaitedWorkloads, describeWorkload, holdsForAddons } from '../addon-workloads.ts'
import type { PoolFacts, Trial } from '../facts.ts'
import { isOfCurrentRevision, type Member } from '../member.ts'
import { FAILING_AFTER } from '../phase.ts'
import { currentRevision, hasNewGates, undoTarget, workingRevisions } from './history.ts'

type Facts = Omit<PoolFacts, 'trial'>

/** Returns the progress of trying out the current template, or undefined once the template has worked. */
export function revisionTrialOf(facts: Facts): Trial | undefined {
  const { observed, proof, history, members, failures, options } = facts
  if (proof.hasWorked) return undefined
  const { status } = observed.pool
  const isUpgrade =
    currentRevision(history)?.source !== 'Initial' ||
    status?.upgrade !== undefined ||
    members.some(({ drifted }) => drifted)
  const found = findingsOf(facts)
  const since = parseTimestamp(found.unstartedSince)
  const hasSetback = failures.consecutive > 0 || (since ?? found.failure) !== undefined
  return omitUndefined({
    ...found,
    undoTo: helpfulUndo(facts),
    isUpgrade,
    isUntried: !hasSetback && hasNothingToTry(facts),
    isRetried: isUpgrade && hasSetback && history.pause === undefined,
    deadline: since && since + options.creatingTimeoutMs,
  })
}

function findingsOf(facts: Facts): TrialStatus {
  const { pool, specHash } = facts.observed
  if (specHash.state !== 'known') return pool.status?.trial ?? {}
  const isSameRevision = specHash.hash === pool.status?.currentSpecHash && !hasNewGates(pool.status, specHash)
  const before = isSameRevision ? pool.status?.trial : undefined
  // If only the readiness gates have changed, the addons are not checked, because they have already started with this template.
  const tried = specHash.hash === facts.proof.workingSpecHash ? [] : facts.members
  const unstarted = tried.filter((one) => one.specHash === specHash.hash && whyUnstarted(facts, one))
  const unstartedSince = before?.unstartedSince ?? (unstarted.length > 0 ? formatTimestamp(facts.now) : undefined)
  const failure = before?.failure ?? failedMembers(facts) ?? overdueAddon(facts, unstarted, unstartedSince)
  return omitUndefined({ unstartedSince, failure })
}

function failedMembers({ failures: { consecutive, lastReason } }: Facts): string | undefined {
  return consecutive < FAILING_AFTER
    ? undefined
    : `${consecutive} members in a row have failed, the last one ${lastReason}`
}

function whyUnstarted({ observed: { pool }, proof }: Facts, { workloads }: Member): string | undefined {
  const [first] = awaitedWorkloads(pool.spec, workloads, proof.excused)
  if (first !== undefined) return `addon ${first.addon}: ${describeWorkload(first)}`
  return workloads?.error && holdsForAddons(pool.spec) ? `the workloads cannot be read: ${workloads.error}` : undefined
}

/**
 * Returns a failure message if an addon has still not started `creatingTimeout` after it was first seen unstarted. A
 * member that has been leased may have an old result, so its result is dated to the time at which the member became
 * Ready.
 */
function overdueAddon(facts: Facts, unstarted: readonly Member[], since: string | undefined): string | undefined {
  const { now, options } = facts
  const deadline = (parseTimestamp(since) ?? now) + options.creatingTimeoutMs
  const seenAt = ({ bucket, readySince = 0 }: Member): number =>
    bucket === 'ready' || bucket === 'creating' ? now : readySince
  const member = unstarted.find((one) => seenAt(one) >= deadline)
  return member && `after ${formatDuration(options.creatingTimeoutMs)}, ${whyUnstarted(facts, member)}`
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
  const { unstartedSince, failure, undoTo } = trial ?? {}
  return (unstartedSince ?? failure ?? undoTo) === undefined
    ? undefined
    : omitUndefined({ unstartedSince, failure, undoTo })
}
