/** The table of events that interrupt a node's turn before its point of no return, and how each course reacts to them. */

import { Label } from '../../../api/v1alpha1/labels.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { assertNever } from '../../../base/assert-never.ts'
import { memoize } from '../../../base/memoize.ts'
import { heldProblem } from '../availability/blocking-pods.ts'
import { keptProblem } from '../availability/index.ts'
import { jobsProblem } from '../availability/long-jobs.ts'
import { reasonToGiveBack } from '../availability/proof/live-nodes.ts'
import { nodesToDrain } from '../availability/workloads.ts'
import { isRepeat } from '../batches/signals.ts'
import { isLeftover } from '../limits/left-out.ts'
import { dataAtRisk } from '../limits/local-data.ts'
import { reasonToYield } from '../limits/rival-operation.ts'
import type { ClusterNode } from '../model.ts'
import { missedWindow } from '../schedule/gate.ts'
import { isCancelled } from '../state/cancellation.ts'
import { unplannedOutage } from '../state/command.ts'
import { notInService } from '../state/ledger.ts'
import { isGoingDown, isStaying } from '../state/node-progress.ts'
import type { Problem } from '../state/problem.ts'
import { differs, isServing, type RunFacts } from '../state/run-facts.ts'
import { describeHold } from '../state/step.ts'
import { failStep, isEnding, type NextStep, type StepView, skipStep, withStep } from '../state/step-view.ts'
import { growingPool } from './beside-autoscalers.ts'
import type { Course } from './course.ts'
import { describeAbandoned, isAbandoned, isDrainAbandoned } from './drain-step.ts'
import { couldOthersGo } from './drainable-nodes.ts'
import type { Pass } from './store-batch.ts'
import { subjectOfDoubt } from './suspicion.ts'
import { freezesOf } from './wait.ts'

/**
 * - `Pause`: the whole batch waits, and its nodes stay cordoned.
 * - `Withdraw`: the node returns to service unchanged, and a later batch may take it again.
 * - `Postpone`: as `Withdraw`, unless the node is being repaired or its stop has been requested.
 * - `Defer`: as `Withdraw`, but only once its replacement has joined, so that no half-built machine is left behind.
 * - `Skip`: the node returns to service for the rest of the operation, unless its stop has been requested.
 * - `Fail`: the node returns to service, and the operation fails.
 */
type Reaction = 'Ignore' | 'Pause' | 'Withdraw' | 'Postpone' | 'Defer' | 'Skip' | 'Fail'

/** `views` are the next steps of all nodes of the batch, before any interruption. */
type Situation = Pick<Pass, 'facts' | 'course' | 'views' | 'pause'>

/** Returns what has happened. The reason of a problem is needed only where a course fails or pauses. */
type Detect = (situation: Situation, view: StepView) => Problem | string | false | undefined

const row = (
  detect: Detect,
  ...[Returns, Retired, Replaced, ScaledDown]: [Reaction, Reaction, Reaction, Reaction]
) => ({
  detect,
  reactions: { Returns, Retired, Replaced, ScaledDown } satisfies Record<Course['column'], Reaction>,
})

/** The first row that applies decides. The columns are `Returns`, `Retired`, `Replaced` and `ScaledDown`. */
const INTERRUPTIONS = [
  row(targetIsSuspect, 'Withdraw', 'Withdraw', 'Withdraw', 'Withdraw'),
  row(frozenBeforeDrain, 'Ignore', 'Ignore', 'Defer', 'Ignore'),
  row(frozen, 'Ignore', 'Ignore', 'Ignore', 'Pause'),
  row(doNotDisrupt, 'Skip', 'Skip', 'Defer', 'Pause'),
  row(drainAbandoned, 'Skip', 'Skip', 'Ignore', 'Ignore'),
  row(cancelledWhileWaiting, 'Ignore', 'Ignore', 'Defer', 'Ignore'),
  row(podsNeedTheNode, 'Postpone', 'Postpone', 'Withdraw', 'Withdraw'),
  row(longJob, 'Postpone', 'Postpone', 'Defer', 'Withdraw'),
  row(onlyCopy, 'Postpone', 'Postpone', 'Defer', 'Fail'),
  row(blockedBeforeOthers, 'Postpone', 'Postpone', 'Defer', 'Ignore'),
  row(lacksRoom, 'Postpone', 'Postpone', 'Withdraw', 'Ignore'),
  row(maintenanceWindowClosed, 'Ignore', 'Ignore', 'Defer', 'Ignore'),
  row(anotherNodeDied, 'Ignore', 'Ignore', 'Defer', 'Ignore'),
  row(deadNodeRecovered, 'Ignore', 'Ignore', 'Withdraw', 'Ignore'),
  row(anotherNodeWentDown, 'Withdraw', 'Ignore', 'Ignore', 'Ignore'),
  row(mustYield, 'Fail', 'Fail', 'Withdraw', 'Fail'),
  row(anotherNodeFailed, 'Fail', 'Fail', 'Withdraw', 'Fail'),
  row(anotherNodeWithdrawn, 'Ignore', 'Ignore', 'Ignore', 'Withdraw'),
]

const asProblem = (found: Problem | string): Problem =>
  typeof found === 'string' ? { reason: NodeReason.BatchFailed, message: found } : found

/** Returns the step that ends the node's turn, or undefined if no interruption does. */
export function interrupted(situation: Situation, view: StepView): StepView | undefined {
  if (!view.beforeStop) return undefined
  for (const { detect, reactions } of INTERRUPTIONS) {
    const reaction = reactions[situation.course.column]
    // A node that fails or is skipped keeps its own cause. Beside a suspect node, it is not at fault.
    const applies = reaction !== 'Ignore' && reaction !== 'Pause' && (!isEnding(view) || detect === targetIsSuspect)
    const found = applies && detect(situation, view)
    const next = found && react(situation, view, reaction, asProblem(found))
    if (next) return withStep(view, next)
  }
  return undefined
}

function react(
  { facts, pause }: Situation,
  { entry, member, step }: StepView,
  reaction: Exclude<Reaction, 'Ignore' | 'Pause'>,
  { reason, message }: Problem,
): NextStep | false {
  const withdrawal = skipStep(`it returns to service unchanged, because ${message}`, { withdrawn: true })
  const isInTime = entry.stopRequestedAt === undefined
  switch (reaction) {
    case 'Withdraw':
      return withdrawal
    case 'Postpone':
      return isInTime && !isRepeat(facts, member ? [member] : []) && withdrawal
    case 'Defer':
      return (
        !(facts.batch?.surge && (step === 'Provisioning' || pause[0]?.reason === NodeReason.Provisioning)) && withdrawal
      )
    case 'Skip':
      return isInTime && skipStep(message)
    case 'Fail':
      return failStep(reason, message)
    default:
      return assertNever(reaction)
  }
}

export const interruptingPauses = (situation: Situation): Problem[] =>
  INTERRUPTIONS.filter(({ reactions }) => reactions[situation.course.column] === 'Pause').flatMap(({ detect }) =>
    situation.views
      .flatMap((view) => detect(situation, view) || [])
      .slice(0, 1)
      .map(asProblem),
  )

function targetIsSuspect({ facts }: Situation) {
  const { suspicion } = facts.lock
  return suspicion && `${subjectOfDoubt(facts, suspicion.nodes)} is in doubt`
}

function frozen({ facts }: Situation) {
  const [freeze] = freezesOf(facts)
  return freeze && { reason: NodeReason.Frozen, message: describeHold('Frozen', freeze.reason) }
}

/** Provisioning takes minutes, and a freeze during that time keeps the old node in service. Its replacement stays as a spare. */
function frozenBeforeDrain({ facts }: Situation, { entry, member }: StepView) {
  const isDraining = ['draining', 'drained'].includes(member?.node?.labels?.[Label.rotation] ?? '')
  return (
    freezesOf(facts).length > 0 && !isDraining && entry.terminateRequestedAt === undefined && 'the cluster is frozen'
  )
}

function doNotDisrupt({ course }: Situation, { member }: StepView) {
  const message = `${course.together ? member?.name : 'it'} is annotated do-not-disrupt`
  return member?.node?.doNotDisrupt && { reason: NodeReason.DoNotDisrupt, message }
}

function drainAbandoned({ facts }: Situation, { member }: StepView) {
  return member?.node !== undefined && isDrainAbandoned(facts, member) && describeAbandoned(member.drain)
}

/** A cancelled or superseded operation waits neither for a pause to end, nor for pods that may never be Ready. */
function cancelledWhileWaiting({ facts, pause }: Situation, { entry, forPods, action }: StepView) {
  const givesUp = pause.length > 0 || (forPods === true && action === undefined && isAbandoned(facts, entry.name))
  return isCancelled(facts.observed) && givesUp && 'the operation is cancelled'
}

function podsNeedTheNode({ facts }: Situation) {
  const cause = reasonToGiveBack(facts)
  return cause && `pods wait for it and ${cause}`
}

function longJob({ facts }: Situation, { member }: StepView) {
  return member && jobsProblem(facts, [member])
}

function onlyCopy({ facts }: Situation, { member }: StepView) {
  return member && dataAtRisk(facts.observed, [member])
}

const isBlocked = (facts: RunFacts, member: ClusterNode): boolean =>
  keptProblem(facts, member)?.reason === NodeReason.PodMustStay && heldProblem(facts, [member]) !== undefined

/**
 * Detects a pod that must not be evicted and blocks the node's drain, while another node of its group could be drained.
 * The pod may have become a blocker only after the batch started. `heldProblem` has to report the node too, so that the
 * next batch does not simply take it again.
 *
 * It also applies beside other nodes of the batch, whose drains may be waiting for this one. If all are blocked, each
 * may keep a member of a database until the other node is back, so all but the first give way.
 */
function blockedBeforeOthers({ facts }: Situation, { member }: StepView) {
  if (member === undefined || !isBlocked(facts, member)) return false
  const message = 'its drain is blocked, and other nodes can go first'
  const draining = nodesToDrain(facts)
  if (draining[0] !== member || !draining.every((one) => isBlocked(facts, one))) return message
  return couldOthersGo(facts, member.group) && message
}

/**
 * Detects the latest node that still has pods to move while the batch is paused for lack of room. Nodes give way one at a
 * time. One that is alone does so only once, because the room may be misjudged again before each of its turns.
 */
function lacksRoom({ facts, views, pause }: Situation, view: StepView) {
  const { entry, member } = view
  if (member === undefined || facts.batch?.surge || !pause.some(({ reason }) => reason === NodeReason.NoRoom))
    return false
  const latest = views.findLast(
    (one) => one.beforeStop && !isGoingDown(one.entry) && one.member?.drain?.outcome !== 'Drained',
  )
  if (view !== latest || views.some((one) => isStaying(one.entry) && !one.settled)) return false
  if (facts.profile.fate !== 'Removed' && views.some((one) => one !== view && !isStaying(one.entry)))
    return 'the nodes in progress have no room together'
  return (
    !facts.lock.withdrawn?.includes(entry.name) &&
    couldOthersGo(facts, member.group) &&
    'its pods have no room, and other nodes can go first'
  )
}

function maintenanceWindowClosed({ facts }: Situation) {
  return missedWindow(facts) && 'the maintenance window is closed'
}

/** A node of the group that has gone down meanwhile counts against `maxUnavailable`, and only a new batch can replace it. */
function anotherNodeDied({ facts, pause }: Situation, { member }: StepView) {
  const { observed, entries, byGroup, batch } = facts
  if (member === undefined || notInService(observed, member) !== undefined || (batch?.surge && pause.length === 0))
    return false
  const dead = byGroup.get(member.group)?.find((other) => !entries.has(other.name) && isLeftover(facts, other))
  return dead && `${dead.name} is down and goes first`
}

/** Detects a node that was put into the batch only because it was dead. */
function deadNodeRecovered({ facts }: Situation, { entry, member }: StepView) {
  const isSound = member !== undefined && isServing(member) && !differs(facts, member)
  return isSound && !entry.surplus && !facts.batch?.surge && 'it is in service and up to date again'
}

/** These checks read every node of the cluster, and each node of a batch asks for them. */
const clusterProblems = memoize((facts: RunFacts) => {
  const outage = unplannedOutage(facts.observed)
  return { outage, reasonToEnd: reasonToYield(facts.observed) ?? outage ?? growingPool(facts) }
})

/** The run then fails between batches, so that its error names only the node that went down. */
function anotherNodeWentDown({ facts }: Situation) {
  return clusterProblems(facts).outage
}

export function mustYield({ facts }: Pick<Situation, 'facts'>) {
  return clusterProblems(facts).reasonToEnd
}

function anotherNodeFailed({ facts, course, views }: Situation) {
  const hasFailed = facts.lock.freeze ?? views.find(({ entry, change }) => entry.failed ?? change?.failed)
  const message =
    course.column === 'Replaced' ? 'its batch failed' : 'not taken down, because another node of its batch failed'
  return hasFailed && { reason: NodeReason.BatchFailed, message }
}

function anotherNodeWithdrawn({ views }: Situation) {
  const withdrawn = views.find(({ entry }) => entry.withdrawn)
  return withdrawn && `${withdrawn.entry.name} does`
}
