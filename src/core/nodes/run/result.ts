/** Builds what an operation reports when it ends: its result, its message, and the `lastError` of its cluster. */

import { accountOfLeftOut, describeCauses } from '../../../api/node-outcomes.ts'
import type { Outcome } from '../../../api/v1alpha1/managed-cluster-status.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { MAX_LISTED, type OperationResult } from '../../../api/v1alpha1/operation-result.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { plural } from '../../../base/plural.ts'
import { podName } from '../../drain/pod.ts'
import { schedulingFailureOf } from '../../placement/pending-pods.ts'
import { displacedPods } from '../availability/evicted-pods.ts'
import { describeClosedFailures, describeUnsoundNodes } from '../availability/proof/watched-nodes.ts'
import { damageAfter } from '../availability/records/damage.ts'
import { describeDeletedPods } from '../availability/records/forced-pods.ts'
import { endedJobs, lostEmptyDirs, notAwaited, titled } from '../availability/records/interruptions.ts'
import { disturbedWorkloads, workloadHealth } from '../availability/workload-health.ts'
import { findWorkload, nameWithKind } from '../availability/workloads.ts'
import { workOf } from '../batches/pick-batch.ts'
import { unreadyHint } from '../batches/preflight.ts'
import { describeGaps, namesOfOngoingGaps } from '../gaps/report-gaps.ts'
import { isWorthNaming, type LeftOut } from '../limits/left-out.ts'
import { hasDisruptedService } from '../limits/repair.ts'
import type { ClusterNode } from '../model.ts'
import { excludingDaemons } from '../neighbours/guards.ts'
import { activeChecks } from '../state/checks.ts'
import { describeLedger, isUnclear, settledLedger } from '../state/ledger.ts'
import { isHeld } from '../state/node-progress.ts'
import { fitStatus } from '../state/outcome.ts'
import { overridesOf } from '../state/overrides.ts'
import { named } from '../state/problem.ts'
import type { Profile } from '../state/profile.ts'
import { isServing, isStopped, type RunFacts } from '../state/run-facts.ts'
import { truncate } from '../state/step-view.ts'
import { bounded } from '../state/stored-lists.ts'
import { blamedNodes, isSuspect } from '../state/suspect.ts'
import { describeClosedSpares } from './beside-autoscalers.ts'
import { deletedNodes } from './chosen-nodes.ts'
import { alsoBlocked } from './drainable-nodes.ts'
import { formerSettings } from './former-settings.ts'
import { nameWithPods } from './lost-cordons.ts'
import { unlistedMachines } from './plan-next.ts'
import { describeRefusedWrites } from './refused-writes.ts'
import {
  isChangeInDoubt,
  missingProof,
  neverTried,
  sameChange,
  serviceAlarm,
  untestedFailures,
} from './trial-result.ts'
import { unrepairedNodes } from './unrepaired.ts'

export const resultOf = (facts: RunFacts, outcome: Outcome): OperationResult =>
  omitUndefined<OperationResult>({
    summary: outcome.message,
    cause: outcome.phase === 'Succeeded' ? undefined : causeOf(facts, outcome),
    obstacle: outcome.obstacle,
    headline: headline(facts, outcome),
    judgedBy: judgedBy(facts, outcome),
    suspects: bounded(suspects(facts), MAX_LISTED),
    isChangeInDoubt: isChangeInDoubt(facts) || undefined,
    formerSettings: outcome.phase === 'Failed' || outcome.phase === 'Cancelled' ? formerSettings(facts) : undefined,
    leftOut: bounded(
      leftOut(facts, outcome)
        .toSorted((a, b) => urgencyOf(b) - urgencyOf(a))
        .map((one) => ({ ...one, message: truncate(one.message) })),
      MAX_LISTED,
    ),
    deleted: bounded(deletedNodes(facts), MAX_LISTED),
    preempted: bounded(preemptedWorkloads(facts), MAX_LISTED),
    endedJobs: bounded(endedJobs(facts), MAX_LISTED),
  })

/** The list in a result is cut, and excluded nodes must not push out the one that makes it no plain success. */
function urgencyOf(one: LeftOut): number {
  const { isLeft, outcome } = accountOfLeftOut(one)
  return isLeft ? 1 + Number(outcome !== 'Pending') : 0
}

const judgedBy = (facts: RunFacts, { phase }: Outcome): string[] | undefined =>
  phase === 'Succeeded' && hasDisruptedService(facts) ? activeChecks(facts).map(({ name }) => name) : undefined

/**
 * Returns the workloads and Services that are down now. It adds those that an earlier operation took down, because the
 * record of a command-line run does not take over their gaps.
 */
function downNow(facts: RunFacts): string[] {
  const { gaps, cluster } = facts.observed
  const earlier = (cluster.status?.damage ?? [])
    .flatMap(({ uid }) => findWorkload(facts, uid) ?? [])
    .filter((workload) => workload.wanted > 0 && workloadHealth(facts, workload).ready.length === 0)
  return [...new Set([...namesOfOngoingGaps(gaps), ...earlier.map(({ name }) => name)])]
}

const suspects = ({ lock, observed }: RunFacts): string[] => [
  ...new Set([...blamedNodes(lock), ...observed.members.filter(isSuspect).map(({ name }) => name)]),
]

const alarms = (facts: RunFacts): string[] =>
  Object.entries({ Down: downNow(facts), Suspect: suspects(facts) })
    .filter(([, names]) => names.length > 0)
    .map(([title, names]) => `${title}: ${named(names)}`)

function headline(facts: RunFacts, outcome: Outcome): string | undefined {
  const { length } = leftOut(facts, outcome)
  const service = serviceAlarm(facts, outcome.phase === 'Succeeded' ? undefined : outcome.reason)
  return (
    [...alarms(facts), ...service, ...(length === 0 ? [] : [`${plural(length, 'node')} left out`])].join('. ') ||
    undefined
  )
}

/**
 * Returns a sentence about the nodes that are still unrepaired after an earlier failure. They stay in `lastError`, and
 * keep an alert open, even if this operation did not fail.
 */
export function remainingFailure(facts: RunFacts): string[] {
  const nodes = unrepairedNodes(facts)
  return nodes.length === 0
    ? []
    : [`not repaired since an earlier operation failed: ${named(nodes)} (still down, outdated or due for a restart)`]
}

export const finalMessage = (facts: RunFacts, outcome: Outcome): string =>
  [alarms(facts).length > 0 && headline(facts, outcome), details(facts, outcome, describeInterruptions(facts))]
    .filter(Boolean)
    .join('. ')

/**
 * Returns the text of `result.cause`. It leaves out the outages of workloads, which clients list from `status.gaps`,
 * unless that list is incomplete.
 */
function causeOf(facts: RunFacts, outcome: Outcome): string {
  const { omitted, unwatched, stopped } = facts.observed.gaps ?? {}
  const isComplete = !omitted && !unwatched && !stopped
  return fitStatus(details(facts, outcome, isComplete ? otherInterruptions(facts) : describeInterruptions(facts)))
}

export const NOT_RECOVERED = 'Not recovered yet, which holds the next operation'

function details(facts: RunFacts, outcome: Outcome, interruptions: readonly string[]): string {
  const error = lastError(facts, outcome)
  const short = (outcome.phase === 'Cancelled' && damageAfter(facts, outcome)?.map(({ name }) => name)) || []
  return [
    outcome.phase === 'Failed' ? undefined : outcome.message,
    // A long error must not push the outages beyond the limit of the message.
    error && fitStatus(error, 0.6),
    ...(outcome.phase === 'Failed' ? [] : remainingFailure(facts)),
    ...interruptions,
    missingProof(facts, outcome),
    ...neverTried(facts, outcome),
    ...sameChange(facts),
    ...describeClosedSpares(facts),
    ...list(NOT_RECOVERED, short),
    ...list('Still down', outcome.phase === 'Succeeded' && facts.lock.repairs ? stillDown(facts) : []),
    ...list('Deleted during the rollout', deletedNodes(facts)),
  ]
    .filter((part) => part !== undefined)
    .join('. ')
}

const stillDown = ({ observed }: RunFacts): string[] =>
  observed.members.filter((member) => !isServing(member)).map(({ name }) => name)

export const isDeleted = ({ observed }: RunFacts): boolean => observed.cluster.metadata.deletionTimestamp !== undefined

const MAX_ERROR = 8_000

/**
 * Returns the cluster's `lastError` after this operation. If the operation has failed, its error replaces the earlier
 * one. Otherwise the earlier error is kept until its nodes are repaired. It then comes second, so that it does not hide
 * what this operation leaves behind.
 */
export function errorAfter(facts: RunFacts, outcome: Outcome, earlier: string | undefined): string | undefined {
  const own = lastError(facts, outcome)
  if (earlier === undefined || outcome.phase === 'Failed' || remainingFailure(facts).length === 0) return own
  return own === undefined || earlier.includes(own) ? earlier : `${own}. Earlier: ${earlier}`.slice(0, MAX_ERROR)
}

/**
 * Returns a message with the operation's failure, the nodes that it left out and the nodes that need attention, or
 * undefined if there are none.
 */
export function lastError(facts: RunFacts, outcome: Outcome): string | undefined {
  const parts = [
    ...(outcome.phase === 'Failed' ? [`${outcome.reason}: ${outcome.message}${failedRepairHint(facts)}`] : []),
    ...describeCauses(leftOut(facts, outcome).filter(isWorthNaming).map(accountOfLeftOut)),
    ...list('blocked too', alsoBlocked(facts, outcome)),
    ...list(
      isDeleted(facts) || hasUnclearSurge(facts) ? 'left to you' : 'left for the next rotation',
      facts.profile.launchesMachines ? describeLedger(facts.observed) : [],
    ),
    ...list('Needs attention', [
      ...(facts.profile.onlyCountsNodes ? [] : leftBehind(facts)),
      ...excludedNodes(facts),
      ...describeClosedFailures(facts),
      ...(outcome.phase === 'Cancelled' ? describeUnsoundNodes(facts) : []),
      ...(outcome.phase === 'Succeeded' ? [] : untestedFailures(facts, outcome)),
      ...(outcome.reason === NodeReason.NodeWriteRefused ? [] : describeRefusedWrites(facts)),
    ]),
  ]
  return parts.length === 0 ? undefined : parts.join('. ').slice(0, MAX_ERROR)
}

const hasUnclearSurge = ({ observed }: RunFacts): boolean => settledLedger(observed).surges?.some(isUnclear) ?? false

const list = (title: string, parts: readonly string[]): string[] =>
  parts.length === 0 ? [] : [`${title}: ${parts.join('; ')}`]

function leftOut(facts: RunFacts, { phase }: Outcome): LeftOut[] {
  if (phase === 'Cancelled' || phase === 'Superseded') return []
  const unlisted = facts.profile.rollsGroups && facts.observed.machinesKnown ? unlistedMachines(facts) : []
  return [
    ...workOf(facts).leftOut,
    ...unlisted.map(({ name }) => ({
      name,
      reason: NodeReason.NoData,
      message: 'the provider does not list its machine',
    })),
  ]
}

/** Returns a hint at `repair.unreadyWorkers` if a restart began with a dead worker, failed on it, and so never reached the other nodes. */
function failedRepairHint(facts: RunFacts): string {
  const dead = [...facts.entries.keys()]
    .flatMap((name) => facts.byName.get(name) ?? [])
    .filter((one) => !isServing(one))
  const isFirst = facts.lock.repairs === (facts.lock.batches ?? 0) + 1 && !facts.profile.launchesMachines
  return isFirst && dead.length > 0 ? unreadyHint(facts, dead) : ''
}

const excludedNodes = (facts: RunFacts): string[] =>
  facts.observed.members.flatMap((member) =>
    excludingDaemons(facts, member).map(
      (set) =>
        `${member.name}: it takes pods, but stays out of the load balancers until ${nameWithKind('DaemonSet', set)} is Ready on it`,
    ),
  )

/** Describes the nodes that are still cordoned or marked by Kobe, and the nodes of the batch that are stopped. */
const leftBehind = (facts: RunFacts): string[] =>
  facts.observed.members.flatMap((member) => describeLeft(facts, member))

const UNTIL_MENDED: Readonly<Record<Profile['fate'], string>> = {
  Returns: 'a repeat has changed it again, or you uncordon it',
  Replaced: 'the next rotation replaces it, or you uncordon it',
  Removed: 'you uncordon it',
}

function describeLeft(facts: RunFacts, member: ClusterNode): string[] {
  const { node, name } = member
  if (isSuspect(member)) return [`${name}: it stays cordoned until ${UNTIL_MENDED[facts.profile.fate]}`]
  const entry = facts.entries.get(name)
  const held = node !== undefined && isHeld(node)
  if (!held && !(entry !== undefined && isStopped(member))) return []
  const state = member.machine?.state
  const machine = state === 'Error' ? 'broken' : (state?.toLowerCase() ?? 'not listed by its provider')
  // Readiness is mentioned only for a running machine. The Node of a stopped machine stays Ready for a while, which would only confuse.
  const readiness = state === 'Running' && node?.ready !== true ? ', but its Node is not Ready' : ''
  return [`the machine of ${name} is ${machine}${readiness}${held ? ', and the node stays cordoned' : ''}`]
}

/** Returns sentences about what the cluster's users may have noticed, such as outages, deleted pods and interrupted Jobs. */
export const describeInterruptions = (facts: RunFacts): string[] => [
  ...describeGaps(facts.observed.gaps, facts.now),
  ...titled('Probably without a Ready pod in that time', unseenGaps(facts)),
  ...otherInterruptions(facts),
]

/** Returns the moved workloads for which the plan foresaw a gap that was not recorded, if Kobe has not watched all the time. */
function unseenGaps(facts: RunFacts): string[] {
  const { unwatched, forecast = [], items = [] } = facts.observed.gaps ?? {}
  return (unwatched?.length ? disturbedWorkloads(facts) : [])
    .map(({ workload }) => workload.name)
    .filter((name) => forecast.includes(name) && !items.some((gap) => gap.name === name))
}

const otherInterruptions = (facts: RunFacts): string[] => [
  ...describeDeletedPods(facts),
  ...titled('Ended while running', endedJobs(facts)),
  ...titled('Data lost', lostEmptyDirs(facts)),
  ...titled('Data left behind in hostPath folders or unclaimed volumes', facts.lock.hostFolders ?? []),
  ...titled('Preempted', preemptedWorkloads(facts)),
  ...titled('Pending for lack of room', strandedPods(facts)),
  ...titled('Uncordoned too early by somebody else', facts.lock.lostCordons?.map(nameWithPods) ?? []),
  ...titled(
    'DaemonSet pods that could not be stopped first',
    facts.lock.unstoppedDaemons?.map(({ name }) => name) ?? [],
  ),
  ...titled('Not waited for', notAwaited(facts)),
]

/** Returns the pods that an override has let the operation leave without a node. Otherwise they would be its failure. */
const strandedPods = (facts: RunFacts): string[] =>
  overridesOf(facts.observed).allowNoRoom ? displacedPods(facts).filter(schedulingFailureOf).map(podName) : []

const preemptedWorkloads = ({ lock }: RunFacts): string[] => [...new Set(lock.preempted?.map(({ name }) => name))]
