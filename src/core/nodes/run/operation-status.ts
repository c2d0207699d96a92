/**
 * Builds the `status` of a NodeOperation. To keep it small, only nodes that are in progress, failed or skipped are
 * listed by name, and the rest are counted.
 */

import { isIncomplete } from '../../../api/node-outcomes.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { type Condition, ConditionType } from '../../../api/v1alpha1/conditions.ts'
import { MAX_BATCH } from '../../../api/v1alpha1/managed-cluster.ts'
import type {
  NodeOperation,
  NodeOperationStatus,
  OperationCounts,
  OperationNode,
} from '../../../api/v1alpha1/node-operation.ts'
import { OperationPhase } from '../../../api/v1alpha1/node-phases.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { OperationHold } from '../../../api/v1alpha1/operation-result.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { type Finding, withFindings } from '../../findings.ts'
import { sameStatus } from '../../status-equality.ts'
import { deletedPods } from '../availability/records/forced-pods.ts'
import { queuedNodes, workOf } from '../batches/pick-batch.ts'
import { finalGaps } from '../gaps/report-gaps.ts'
import { isCancelled } from '../state/cancellation.ts'
import { stateOf } from '../state/held-cluster.ts'
import { isFailedReplacement, isLaunchedSince, predecessorOf, replacementRecordOf } from '../state/ledger.ts'
import { isStaying, lenderOf, turnsOf } from '../state/node-progress.ts'
import { ENDS } from '../state/operation.ts'
import { fitStatus } from '../state/outcome.ts'
import { deadlineOf, hasMachine, type RunFacts } from '../state/run-facts.ts'
import type { Step } from '../state/step.ts'
import { bounded } from '../state/stored-lists.ts'
import { blamedNodes } from '../state/suspect.ts'
import { scaleCounts } from '../targets/scale-progress.ts'
import { failedEntries, failedFallenNodes } from './blame.ts'
import { formerSettings } from './former-settings.ts'
import { estimateOf } from './turns.ts'

export const isUnfinished = ({ step }: OperationNode): boolean => step === 'Failed' || step === 'Skipped'

interface StatusInput {
  readonly operation: NodeOperation
  readonly step: Step
  readonly now: number
  /** The facts of the running operation. They are absent if the operation has not locked its cluster. */
  readonly facts?: RunFacts
}

export function operationStatus(input: StatusInput): NodeOperationStatus {
  const { operation, facts, now } = input
  const status = progressOf(input)
  const gaps = facts?.observed.gaps ?? operation.status?.gaps
  if (gaps === undefined) return status
  if (status.finishedAt !== undefined) return { ...status, gaps: finalGaps(gaps, now) }
  // If only `gaps.watchedUntil` has changed, the stored value is kept, so that the passing of time alone causes no status write.
  const unchanged = { ...status, gaps: { ...gaps, watchedUntil: operation.status?.gaps?.watchedUntil ?? '' } }
  return sameStatus(operation.status ?? {}, unchanged) ? unchanged : { ...status, gaps }
}

function progressOf(input: StatusInput): NodeOperationStatus {
  const { operation, step, now, facts } = input
  const before = operation.status ?? {}
  const phase = step.phase ?? activePhase(facts)
  const ended = ENDS.has(phase)
  const shown = step.nodes ?? (ended ? before.nodes?.filter(isUnfinished) : undefined) ?? []
  const nodes = nodesOf(before.nodes ?? [], shown, now)
  return omitUndefined({
    observedGeneration: operation.metadata.generation ?? before.observedGeneration,
    phase,
    ...(facts === undefined ? unheld(before) : held(facts, before, phase)),
    finishedAt: ended ? (before.finishedAt ?? formatTimestamp(now)) : undefined,
    nodes: nodes.length === 0 ? undefined : nodes,
    message: fitStatus(step.message),
    hold: holdOf(input),
    forcedPods: forcedPodsOf(facts, before),
    result: step.result,
    conditions: conditionsOf(input, phase),
  })
}

function holdOf({ operation, step: { hold }, now, facts }: StatusInput): OperationHold | undefined {
  if (hold === undefined) return undefined
  const before = operation.status?.hold
  return omitUndefined<OperationHold>({
    ...hold,
    cause: fitStatus(hold.cause),
    since: before?.kind === hold.kind ? before.since : formatTimestamp(now),
    // A frozen rotation refuses other kinds of rollout, so only another rotation can take it back.
    formerSettings:
      facts?.lock.freeze &&
      bounded((formerSettings(facts) ?? []).flatMap(({ group, image }) => (image ? { group, image } : []))),
  })
}

const forcedPodsOf = (facts: RunFacts | undefined, before: NodeOperationStatus): NodeOperationStatus['forcedPods'] =>
  facts === undefined ? before.forcedPods : bounded(deletedPods(facts))

const activePhase = (facts: RunFacts | undefined): OperationPhase =>
  facts === undefined ? OperationPhase.Pending : OperationPhase.Running

type Progress = Pick<NodeOperationStatus, 'state' | 'startedAt' | 'counts' | 'eta' | 'secondsLeft' | 'deadline'>

const unheld = ({ state, startedAt, counts }: NodeOperationStatus): Progress =>
  omitUndefined({ state, startedAt, counts })

function held(facts: RunFacts, before: NodeOperationStatus, phase: OperationPhase): Progress {
  // The previous counts are kept while nodes or machines cannot be read, because those nodes would drop out of the counts.
  const { machinesKnown, nodesKnown } = facts.observed
  if (before.counts !== undefined && facts.profile.rollsGroups && !(machinesKnown && nodesKnown)) return unheld(before)
  const counts = facts.lock.type === 'Destroy' ? countsOfDestroy(facts, before.counts) : countsOf(facts)
  return omitUndefined({
    state: stateOf(facts.observed.cluster),
    startedAt: facts.lock.startedAt,
    counts,
    ...estimate(facts, phase),
    deadline: ENDS.has(phase) ? undefined : cancelDeadline(facts),
  })
}

const MINUTE_MS = 60_000

/** Returns when the last node of a cancelled operation times out. It is rounded up, because some waits move it with every reconcile. */
function cancelDeadline(facts: RunFacts): string | undefined {
  if (!isCancelled(facts.observed) || facts.entries.size === 0) return undefined
  const latest = Math.max(...[...facts.entries.keys()].map((name) => deadlineOf(facts, name)))
  return formatTimestamp(Math.ceil(latest / MINUTE_MS) * MINUTE_MS)
}

function nodesOf(before: OperationNode[], present: NonNullable<Step['nodes']>, now: number): OperationNode[] {
  const known = new Map(before.map((node) => [node.name, node]))
  return present.slice(0, MAX_BATCH).map((node) => {
    const same = known.get(node.name)
    return { ...node, since: same?.step === node.step ? same.since : formatTimestamp(now) }
  })
}

/**
 * Counts the old nodes that this operation has removed, and whose replacement has failed. They are not done, because
 * that replacement is still to be replaced, or is being replaced now.
 */
function countUnreplaced({ observed, profile, lock, entries }: RunFacts): number {
  if (!profile.launchesMachines) return 0
  const failed = observed.members.filter((member) => {
    const record = replacementRecordOf(observed, member)
    const isOrphan = record !== undefined && predecessorOf(observed, record) === undefined
    return isOrphan && isFailedReplacement(observed, member) && isLaunchedSince(member, lock.startedAt)
  })
  const retried = (observed.cluster.status?.replacements ?? []).filter(({ replaces }) => entries.get(replaces)?.surplus)
  return new Set([...failed.map(({ name }) => name), ...retried.map(({ replaces }) => replaces)]).size
}

/** A replacement and its predecessor count as one node, if the predecessor is among these nodes or in the batch. */
function countOnce({ observed, byName, entries }: RunFacts, nodes: readonly { name: string }[]): number {
  const names = new Set(nodes.map(({ name }) => name))
  return nodes.filter(({ name }) => {
    const member = byName.get(name)
    const replaces = member && replacementRecordOf(observed, member)?.replaces
    // A cloud may give a replacement the name of its predecessor.
    return replaces === undefined || replaces === name || !(names.has(replaces) || entries.has(replaces))
  }).length
}

function countsOf(facts: RunFacts): OperationCounts {
  if (facts.lock.scale !== undefined) return scaleCounts(facts, facts.lock.scale)
  const work = workOf(facts)
  const { leftOut } = work
  const entries = turnsOf(facts.batch)
  // Nodes that are blamed for failing pods count as failed. New and staying nodes do not, because they are not part of
  // the work.
  const blamed = facts.profile.fate === 'Returns' ? blamedNodes(facts.lock) : []
  // A node that is left out stays in its batch until that closes, and must not be counted twice.
  const failures = failedEntries(facts)
  const fallen = failedFallenNodes(facts).length
  const open = entries.filter((entry) => !failures.includes(entry) && !leftOut.some(({ name }) => name === entry.name))
  const inFlight = open.filter((entry) => !isStaying(entry)).length
  const failed = failures.length + blamed.length + fallen
  const waiting = queuedNodes(work).filter(
    ({ name }) =>
      (!facts.entries.has(name) || lenderOf(facts.batch) === name) && !facts.lock.suspicion?.nodes.includes(name),
  )
  // Blamed nodes that were counted as done are subtracted again. In a command-line run that applies to all of them,
  // because its count includes the nodes from before a resume.
  const done =
    Math.max(0, (facts.lock.done ?? 0) - countUnreplaced(facts)) -
    fallen -
    blamed.filter((name) => facts.profile.countsEarlierParts || facts.lock.changed?.includes(name)).length
  const outOfDate = countOnce(facts, [...waiting, ...open])
  return omitUndefined({
    total: done + outOfDate + failed + leftOut.length,
    done,
    outOfDate,
    inFlight,
    failed,
    skipped: leftOut.length,
    batches: facts.lock.batches,
  })
}

/** Returns the counts of a Destroy. The provider does not list terminated machines, so their number is derived from the earlier total. */
function countsOfDestroy({ observed }: RunFacts, before: OperationCounts | undefined): OperationCounts {
  const left = observed.members.filter(hasMachine)
  const total = Math.max(before?.total ?? 0, left.length)
  const inFlight = left.filter(({ machine }) => machine?.state === 'Terminating').length
  return { total, done: total - left.length, outOfDate: left.length, inFlight, failed: 0, skipped: 0 }
}

/** A frozen operation has no end yet, so it says how long the rest will take. */
function estimate(facts: RunFacts, phase: OperationPhase): Pick<Progress, 'eta' | 'secondsLeft'> {
  const { since, leftMs } = (!ENDS.has(phase) && estimateOf(facts)) || {}
  if (since === undefined || leftMs === undefined) return {}
  return phase === OperationPhase.Frozen
    ? { secondsLeft: Math.round(leftMs / 1000) }
    : { eta: formatTimestamp(since + leftMs) }
}

function conditionsOf({ operation, step, now }: StatusInput, phase: OperationPhase): Condition[] {
  const of = (status: Finding['status']): Finding => ({ status, reason: step.reason, message: fitStatus(step.message) })
  const failed = phase === OperationPhase.Failed
  const over = ENDS.has(phase)
  // Argo CD, Flux and `kubectl wait` read only the conditions, and would take the phase for a plain success.
  const isLeft = isIncomplete({ phase, result: step.result })
  const stalled = isLeft ? { ...of('True'), reason: NodeReason.NodesLeftOut } : undefined
  return withFindings(
    operation.status?.conditions,
    [
      [ConditionType.Ready, of(over && !failed && !isLeft ? 'True' : 'False')],
      [ConditionType.Reconciling, over ? undefined : of('True')],
      [ConditionType.Stalled, failed ? of('True') : stalled],
    ],
    { generation: operation.metadata.generation, now },
  )
}
