/**
 * The one loop that takes the nodes in progress through their turns, under every command. Each reconcile does this:
 *
 * 1. It derives each node's next step from the operation's course (`course.ts`).
 * 2. It applies the first interruption (`interruptions.ts`), the node's deadline, and a pause.
 * 3. It stores what has changed, in a write of its own (`max-failed.ts`, `store-batch.ts`).
 * 4. If a place of a window is free, it lets the next nodes begin (`slide-window.ts`).
 * 5. Otherwise it returns the actions that `maxUnavailable` allows.
 *
 * Interruptions and pauses never hold back a node that is past its point of no return.
 */

import { formatTimestamp } from '../../../api/timestamp.ts'
import type { Batch } from '../../../api/v1alpha1/batch-status.ts'
import { OperationPhase } from '../../../api/v1alpha1/node-phases.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { once } from '../../../base/once.ts'
import { plural } from '../../../base/plural.ts'
import type { Note } from '../../plan.ts'
import { preflight } from '../batches/preflight.ts'
import { budgetOf, unavailableIn } from '../limits/budget.ts'
import type { ClusterNode } from '../model.ts'
import { stopsWaiting, waitEnded } from '../state/cancellation.ts'
import { isStaying } from '../state/node-progress.ts'
import { allOf, type Problem } from '../state/problem.ts'
import { deadlineOf, isServing, isStopped, notDoneInTime, type RunFacts } from '../state/run-facts.ts'
import { describeHold, holding, note, POLL_MS, type Step } from '../state/step.ts'
import {
  failStep,
  isEnding,
  type NextStep,
  type StepView,
  skipStep,
  withoutSkipping,
  withStep,
} from '../state/step-view.ts'
import { blamedNodes } from '../state/suspect.ts'
import { uncheckedNotes } from './await-machine.ts'
import { nodeOf, noteOf, returnedPodsNote, summary, unconfirmedPodsNote } from './batch-report.ts'
import type { Course, Supply } from './course.ts'
import { interrupted, interruptingPauses } from './interruptions.ts'
import { recordLostCordons, withCordon } from './lost-cordons.ts'
import { judgeFailure } from './max-failed.ts'
import { withRefusal } from './refused-writes.ts'
import { idlePlaces, reopenFinishedNodes, slideWindow } from './slide-window.ts'
import { keepsFinishedNodes, type Pass, storeBatch } from './store-batch.ts'

export function planBatch(facts: RunFacts, batch: Batch, course: Course): Step {
  const supply = course.supply?.(facts, batch) ?? { actions: [] }
  const planned = stepsOf(facts, batch, course).map((view) => withRefusal(facts, withCordon(facts, view)))
  const pauses = once(() => pausesOf({ facts, batch, course, supply, views: planned }))
  const pause = planned.some(({ beforeStop }) => beforeStop) ? pauses() : []
  const views = planned.map((view) => {
    const next = interrupted({ facts, course, views: planned, pause }, view)
    return sparingLender(
      next ??
        held(withCause(givenUp(facts, view) ?? withDeadline(facts, course, view, pause), pauses, view), pause, supply),
    )
  })
  const pass: Pass = { facts, batch, course, supply, pause, views }
  const judged = judgeFailure(facts, batch, views)
  return (
    recordLostCordons(facts, views) ??
    (judged && { ...shown({ ...pass, views: planned }), ...judged }) ??
    store(pass) ??
    slide(pass) ??
    act({ ...pass, views: withinBudget(facts, views) })
  )
}

/** A node that only lends a pod cannot fail. Whatever has ended its loan holds the next node too, if it matters. */
const sparingLender = (view: StepView): StepView =>
  view.entry.lends && view.change?.failed ? withStep(view, skipStep(view.change.failed.message)) : view

const membersOf = (views: readonly StepView[]): ClusterNode[] => views.flatMap(({ member }) => member ?? [])

const AWAITS_OTHERS: NextStep = { step: 'Draining', waits: 'it waits for the other nodes that are to go' }

function stepsOf(facts: RunFacts, batch: Batch, course: Course): StepView[] {
  const nodes = batch.nodes.map((entry) => {
    const member = course.memberOf ? course.memberOf(facts, entry) : facts.byName.get(entry.name)
    const node = { entry, member }
    const past = isStaying(entry) ? course.cleanUp(facts, member, entry) : course.after(facts, member, entry)
    return past === undefined
      ? { node, ...firstOpenStage(facts, course, node) }
      : { node, next: past, stage: undefined }
  })
  const slowest = Math.min(...nodes.flatMap(({ stage }) => stage ?? []))
  return nodes.map(({ node, next, stage }) => {
    if (stage === undefined) return { ...node, ...next }
    const inStep = stage > slowest ? AWAITS_OTHERS : withoutSkipping(next)
    return { ...node, ...(course.together ? inStep : next), beforeStop: true }
  })
}

function firstOpenStage(
  facts: RunFacts,
  { before, commit }: Course,
  { entry, member }: Pick<StepView, 'entry' | 'member'>,
): { readonly stage: number; readonly next: NextStep } {
  for (const [stage, stepOf] of before.entries()) {
    const next = member && stepOf(facts, member, entry)
    if (next !== undefined) return { stage, next }
  }
  return { stage: before.length, next: commit(facts, member, entry) }
}

function pausesOf({ facts, batch, course, supply, views }: Omit<Pass, 'pause'>): Problem[] {
  if (batch.surge && !batch.window && supply.waits !== undefined)
    return [{ reason: NodeReason.Provisioning, message: supply.waits }]
  return [
    ...interruptingPauses({ facts, course, views, pause: [] }),
    ...(course.pauses?.(facts, batch, views) ??
      preflight(facts, membersOf(views.filter(({ settled, entry }) => !settled || entry.failed)))),
  ]
}

const COMING_BACK: ReadonlySet<NextStep['step']> = new Set(['Starting', 'Restoring', 'Restarting', 'Upgrading'])

/**
 * Fails a node whose return a second cancel no longer waits for. A machine that Kobe has stopped is still started first,
 * and an upgrade on a working node still finishes, so that an impatient user leaves no sound node half changed.
 */
function givenUp(facts: RunFacts, view: StepView): StepView | undefined {
  const { entry, member, step, waits, forPods } = view
  if (!stopsWaiting(facts.observed) || waits === undefined || isStaying(entry)) return undefined
  const isAway = member !== undefined && !isServing(member) && !isStopped(member)
  if (step !== 'Verifying' && !(isAway && COMING_BACK.has(step))) return undefined
  // With this reason, a node that is back without its DaemonSet pods stays out of the load balancers.
  const { reason, message } = waitEnded(waits, forPods ? NodeReason.DaemonSetsNotReady : undefined)
  return withStep(view, failStep(reason, message))
}

/** Fails a node that has passed its deadline, at whatever step it is. */
function withDeadline(facts: RunFacts, course: Course, view: StepView, [pause]: readonly Problem[]): StepView {
  const { entry, beforeStop, done, gone, waits, step } = view
  // Nodes that go together cannot be given back once the first machine is gone, so they then wait without a deadline.
  const isTimed = !isStaying(entry) && !done && !gone && !isEnding(view) && (beforeStop || !course.together)
  // A node that has become suspect at its deadline needs a few more writes to end its turn.
  if (!isTimed || facts.now < deadlineOf(facts, entry.name) || blamedNodes(facts.lock).includes(entry.name)) return view
  const what = beforeStop && pause && isNoFault(pause) ? pause.message : waits
  const { reason, message } = notDoneInTime(facts, what || `it is still at the step ${step}`)
  return withStep(view, failStep(reason, message))
}

/** Withholds the next step of a node that is still up while the batch is paused. */
function held(view: StepView, [pause]: readonly Problem[], supply: Supply): StepView {
  const { entry, beforeStop, action, change, step } = view
  if (pause === undefined || !beforeStop || isEnding(view)) return view
  if (pause.reason === NodeReason.Provisioning)
    return withStep(view, { step: 'Provisioning', waits: supply.waitsByNode?.get(entry.name) ?? pause.message })
  return (action ?? change) === undefined
    ? view
    : withStep(view, { step, waits: describeHold('Paused', pause.message) })
}

const stopsMachine = ({ action }: StepView): boolean =>
  action?.kind === 'StopMachine' || action?.kind === 'RebootMachine'

/**
 * Withholds the stops that `maxUnavailable` forbids. Each stop of this reconcile counts against the next one, because
 * all nodes of a batch are in one group. Stopping a node that is already out of service costs nothing.
 */
function withinBudget(facts: RunFacts, views: readonly StepView[]): StepView[] {
  let stops = 0
  return views.map((view) => {
    const { member, step } = view
    if (!stopsMachine(view) || member === undefined || !isServing(member)) return view
    const budget = budgetOf(facts, member.group)
    const unavailable = unavailableIn(facts, member.group).length + stops
    if (unavailable < budget) {
      stops += 1
      return view
    }
    const waits = `${plural(unavailable, 'node')} of ${member.group} ${unavailable === 1 ? 'is' : 'are'} unavailable, at most ${budget} may be`
    return withStep(view, { step, waits })
  })
}

/**
 * Records `stopRequestedAt` before a stop or reboot is sent, so that an operator that takes over knows that the machine
 * may be about to go down.
 */
const withStopIntent = ({ now }: RunFacts, view: StepView): StepView =>
  stopsMachine(view) && view.entry.stopRequestedAt === undefined
    ? { ...view, change: { stopRequestedAt: formatTimestamp(now) } }
    : view

function store(pass: Pass): Step | undefined {
  const write = storeBatch(pass)
  return write && { ...shown(pass), ...write, notes: [...notesOf(pass), ...write.notes] }
}

function slide(pass: Pass): Step | undefined {
  const step = slideWindow(pass)
  return step && { ...step, ...shown(pass) }
}

function act(pass: Pass): Step {
  const { facts, views, supply } = pass
  const intent = store({ ...pass, views: views.map((view) => withStopIntent(facts, view)) })
  if (intent !== undefined) return intent
  const idle = idlePlaces(pass)
  return {
    ...shown(pass),
    ...(idle && holding('Waiting', idle)),
    actions: [...views.flatMap(({ action }) => action ?? []), ...supply.actions, ...reopenFinishedNodes(facts)],
    notes: [
      ...notesOf(pass),
      ...views.flatMap(returnedPodsNote),
      ...views.flatMap((view) => unconfirmedPodsNote(facts, view)),
      ...membersOf(views).flatMap((member) => uncheckedNotes(facts, member)),
    ],
    wakeAt: [...views.map(({ entry }) => deadlineOf(facts, entry.name)), facts.now + POLL_MS],
  }
}

const notesOf = (pass: Pass): Note[] => [
  ...pass.pause
    .filter(({ reason }) => reason !== NodeReason.Provisioning)
    .map(({ reason, message }) => note(reason, describeHold('Paused', message), 'Warning')),
  // A finished node that stays in its batch would otherwise be announced in every reconcile.
  ...pass.views.filter(({ done }) => !(done && keepsFinishedNodes(pass))).flatMap(noteOf),
]

function shown({ batch, views, pause, supply }: Pass): Step {
  const nodes = views.filter(({ gone, entry }) => !gone && !entry.lends).map(nodeOf)
  const [first] = pause
  if (first === undefined)
    return {
      reason: NodeReason.BatchClaimed,
      message: (views.length > 1 && batch.window ? undefined : supply.waits) ?? summary(views),
      nodes,
    }
  if (first.reason === NodeReason.Provisioning) return { ...first, nodes }
  return {
    ...holding('Paused', allOf(pause)),
    nodes,
    ...(first.reason === NodeReason.Frozen && { phase: OperationPhase.Frozen }),
  }
}

const WAITS_FOR_PODS: ReadonlySet<string> = new Set([NodeReason.PodsNotReady, NodeReason.PodsPending])
const NODE_IS_DOWN: ReadonlySet<string> = new Set([NodeReason.PreflightFailed, NodeReason.NodeSilent])

/** Returns true if the batch is paused although the cluster is healthy. Such a pause is never the reason of a failure. */
const isNoFault = ({ reason }: Problem): boolean => reason === NodeReason.Provisioning || reason === NodeReason.Frozen

/**
 * Replaces the reason of a node's failure if a preflight check fails too. A node that fails while the batch is paused
 * is reported with the cause of the pause, and not with the step that it had reached. `pauses` returns the failing
 * checks, and `planned` is the node's step before its deadline was applied.
 */
function withCause(view: StepView, pauses: () => readonly Problem[], planned: StepView): StepView {
  const failure = view.change?.failed
  if (failure === undefined) return view
  const wasHeld = planned.beforeStop === true && view !== planned
  const isPaused = wasHeld || failure.reason === NodeReason.DrainFailed
  if (!isPaused && !WAITS_FOR_PODS.has(failure.reason)) return view
  // A batch that waits for a replacement after its drain has begun has lost that node, which counts as any node that is down.
  const causes = pauses().flatMap((one) => {
    if (!isNoFault(one)) return one
    return one.reason === NodeReason.Provisioning && !wasHeld ? { ...one, reason: NodeReason.PreflightFailed } : []
  })
  // Outside a pause, a failure over unready pods keeps its own reason, unless another node is down and may explain it.
  const cause = causes.find(({ reason }) => isPaused || NODE_IS_DOWN.has(reason))
  if (cause === undefined) return view
  return withStep(view, failStep(cause.reason, describeHold('Paused', `${cause.message}; ${failure.message}`)))
}
