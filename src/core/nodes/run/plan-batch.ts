/**
 * Plans one reconcile of the running batch. Changes to the batch are stored first, in a write of their own, and then
 * every node takes its next step. The steps before a machine's stop pause while the rest of the cluster is unhealthy,
 * and the stop itself also waits while `maxUnavailable` is reached. Neither holds back a node that is already down.
 */

import { byCause } from '../../../api/causes.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import {
  type Batch,
  type BatchNode,
  MAX_BATCH,
  type ManagedClusterStatus,
  type OperationLock,
} from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { plural } from '../../../base/plural.ts'
import { withChanged } from '../availability/proof/soak-record.ts'
import { preflight } from '../batches/preflight.ts'
import { budgetOf, unavailableIn } from '../limits/budget.ts'
import { notRestartedAfter } from '../limits/not-restarted.ts'
import { reasonToYield } from '../limits/rival-operation.ts'
import type { ClusterNode } from '../model.ts'
import { takesNodeDown } from '../state/action.ts'
import { isCancelled } from '../state/cancellation.ts'
import { unplannedOutage } from '../state/command.ts'
import { setCluster } from '../state/held-cluster.ts'
import { fitStatus } from '../state/outcome.ts'
import type { Problem } from '../state/problem.ts'
import { allOf, storedAs } from '../state/problem.ts'
import { batchDeadline, isServing, notDoneInTime, type RunFacts } from '../state/run-facts.ts'
import { describeHold, holding, note, POLL_MS, type Step } from '../state/step.ts'
import { failStep, type StepView } from '../state/step-view.ts'
import { uncheckedNotes } from './await-machine.ts'
import { nodeOf, noteOf, returnedPodsNote, summary, unconfirmedPodsNote } from './batch-report.ts'
import { growingPool } from './beside-autoscalers.ts'
import { withCause } from './failure-cause.ts'
import { givenBack, withdrawn } from './give-back.ts'
import { recordLostCordons, withCordon } from './lost-cordons.ts'
import { stepOf } from './node-step.ts'
import { withRefusal } from './refused-writes.ts'

export function planBatch(facts: RunFacts, batch: Batch, nextStepOf = stepOf): Step {
  const fatal = reasonToYield(facts.observed) ?? unplannedOutage(facts.observed) ?? growingPool(facts)
  const steps = batch.nodes.map((entry) => withRefusal(facts, withCordon(facts, nextStepOf(facts, entry))))
  const pauses = (): Problem[] => preflight(facts, membersOf(steps))
  const views = steps
    .map(
      (view) =>
        givenBack(facts, view) ??
        withdrawn(facts, view) ??
        withCause(withDeadline(facts, view), pauses, view.beforeStop),
    )
    .map((view) => (fatal !== undefined && view.beforeStop ? failed(view, fatal) : view))
  const failing = views.some(({ entry, change }) => entry.failed !== undefined || change?.failed !== undefined)
  const settled = failing ? views.map(abortWithBatch) : views
  return recordLostCordons(facts, settled) ?? remember(facts, batch, settled) ?? takeSteps(facts, batch, settled)
}

/** Fails a node that has passed its deadline, at whatever step it is. */
function withDeadline(facts: RunFacts, view: StepView): StepView {
  const { entry, change, done } = view
  if (entry.failed !== undefined || entry.skipped !== undefined || done || view.gone) return view
  if (
    change?.failed !== undefined ||
    (change?.skipped && isCancelled(facts.observed)) ||
    facts.now < batchDeadline(facts)
  )
    return view
  return failed(view, notDoneInTime(facts, view.waits || `it is still at the step ${view.step}`))
}

const membersOf = (views: readonly StepView[]): ClusterNode[] => views.flatMap(({ member }) => member ?? [])

/** Fails a node that is still up after another node of its batch has failed, so that it is not taken down. */
function abortWithBatch(view: StepView): StepView {
  if (view.beforeStop !== true || view.change !== undefined) return view
  return failed(view, {
    reason: NodeReason.BatchFailed,
    message: 'not taken down, because another node of its batch failed',
  })
}

const failed = ({ entry, member, step }: StepView, { reason, message }: Problem): StepView => ({
  ...failStep(reason, message),
  entry,
  member,
  step,
})

/**
 * Returns a step that stores changes to the batch, or closes the batch if it is finished. Returns undefined if there is
 * nothing to write.
 */
function remember(facts: RunFacts, batch: Batch, views: readonly StepView[]): Step | undefined {
  const kept = views.filter(({ done, gone }) => !done && !gone)
  if (kept.every(({ settled }) => settled)) return closeBatch(facts, batch, views, kept)
  if (kept.length === views.length && kept.every(({ change }) => change === undefined)) return undefined
  return write(facts, views, { ...withProgress(facts, views), batch: remaining(batch, kept) })
}

export const remaining = (batch: Batch, kept: readonly StepView[]): Batch => ({
  ...batch,
  nodes: kept.map(({ entry, change }): BatchNode => ({ ...entry, ...change })),
})

/** Returns the operation's lock, updated with the nodes that leave the batch because they are done or were deleted. */
function withProgress(facts: RunFacts, views: readonly StepView[]): OperationLock {
  const { lock } = facts
  const done = views.filter((view) => view.done)
  const gone = views.filter((view) => view.gone)
  const withoutNode = facts.profile.recordsRestarts ? done.filter(({ member }) => member?.node === undefined) : []
  const append = (names: string[] | undefined, more: readonly StepView[]) =>
    more.length === 0 ? names : [...(names ?? []), ...more.map(({ entry }) => entry.name)].slice(0, MAX_BATCH)
  return omitUndefined({
    ...withChanged(
      lock,
      done.flatMap(({ member }) => member?.node?.name ?? []),
    ),
    done: (lock.done ?? 0) + done.length,
    gone: append(lock.gone, gone),
    restarted: append(lock.restarted, withoutNode),
  })
}

function write(facts: RunFacts, views: readonly StepView[], lock: OperationLock): Step {
  const { cluster } = facts.observed
  const notRestarted =
    lock.outcome === undefined ? cluster.status?.notRestarted : notRestartedAfter(facts, lock.batch?.nodes ?? [])
  return {
    actions: [
      setCluster(cluster, omitUndefined<ManagedClusterStatus>({ ...cluster.status, notRestarted, operation: lock })),
    ],
    notes: views.flatMap(noteOf),
    reason: NodeReason.BatchClaimed,
    message: summary(views),
    nodes: views.filter(({ gone }) => !gone).map(nodeOf),
  }
}

function closeBatch(facts: RunFacts, batch: Batch, views: readonly StepView[], kept: readonly StepView[]): Step {
  const lock = withProgress(facts, views)
  const failures = kept.flatMap(({ entry }) =>
    entry.failed === undefined ? [] : { name: entry.name, ...entry.failed },
  )

  const [first] = failures.filter(({ reason }) => reason !== NodeReason.BatchFailed)
  if (first !== undefined) {
    const message = byCause(failures).join('; ')
    const restored = failures.some(({ reason }) => reason === NodeReason.Restored)
    const cause = restored ? { reason: NodeReason.Restored } : first
    const outcome = { phase: 'Failed' as const, ...storedAs(cause, fitStatus(message)) }
    return write(facts, views, { ...lock, batch: remaining(batch, kept), outcome })
  }
  const finished = finishBatch(lock, lock.suspicion === undefined ? kept : [], facts.now)
  const next = write(facts, views, finished)
  if (finished.outcome !== undefined) return next
  const message = `batch ${finished.batches} is over: ${plural(finished.done ?? 0, 'node of the run is', 'nodes of the run are')} done`
  return { ...next, notes: [...(next.notes ?? []), note(NodeReason.BatchDone, message)] }
}

const MAX_SKIP_MESSAGE = 250

/** Returns the operation's lock without its batch. The lock records the skipped nodes, and gets a failed outcome if there are too many. */
export function finishBatch(
  { batch: _closed, ...lock }: OperationLock,
  views: readonly StepView[],
  now: number,
): OperationLock {
  const skipped = [
    ...(lock.skipped ?? []),
    ...views.flatMap(({ entry: { name, skipped: why, withdrawn: goesAgain } }) =>
      why === undefined || goesAgain ? [] : { name, message: why.slice(0, MAX_SKIP_MESSAGE) },
    ),
  ]
  const message = `${skipped.length} nodes were skipped, more than ${MAX_BATCH} are not remembered`
  return omitUndefined<OperationLock>({
    ...lock,
    batches: (lock.batches ?? 0) + 1,
    lastBatchAt: formatTimestamp(now),
    skipped: skipped.length === 0 ? undefined : skipped.slice(0, MAX_BATCH),
    outcome: skipped.length > MAX_BATCH ? { phase: 'Failed', reason: NodeReason.TooManySkipped, message } : undefined,
  })
}

/**
 * Records `stopRequestedAt` before a stop or reboot is sent, so that an operator that takes over knows that the machine
 * may be about to go down.
 */
function withStopIntent({ now }: RunFacts, view: StepView): StepView {
  const stops = view.action?.kind === 'StopMachine' || view.action?.kind === 'RebootMachine'
  if (!stops || view.entry.stopRequestedAt !== undefined) return view
  return { ...view, change: { stopRequestedAt: formatTimestamp(now) } }
}

function takeSteps(facts: RunFacts, batch: Batch, views: readonly StepView[]): Step {
  const hold = holdOf(facts, views)
  const nodes = gated(facts, hold, views).map((view) => withStopIntent(facts, view))
  const intent = remember(facts, batch, nodes)
  if (intent !== undefined) return intent
  const actions = nodes.flatMap(({ action }) => action ?? [])
  return {
    actions,
    notes: [
      ...hold.map(({ reason, message }) => note(reason, describeHold('Paused', message), 'Warning')),
      ...nodes.flatMap(noteOf),
      ...nodes.flatMap(returnedPodsNote),
      ...nodes.flatMap((view) => unconfirmedPodsNote(facts, view)),
      ...membersOf(nodes).flatMap((member) => uncheckedNotes(facts, member)),
    ],
    ...(hold.length > 0
      ? holding('Paused', allOf(hold))
      : { reason: NodeReason.BatchClaimed, message: summary(nodes) }),
    nodes: nodes.map(nodeOf),
    wakeAt: [batchDeadline(facts), facts.now + POLL_MS],
  }
}

function holdOf(facts: RunFacts, views: readonly StepView[]): Problem[] {
  if (!views.some(({ beforeStop }) => beforeStop === true)) return []
  return preflight(facts, membersOf(views))
}

/**
 * Removes the actions that a pause or `maxUnavailable` forbids. Each stop in this reconcile counts against
 * `maxUnavailable` for the next one.
 */
function gated(facts: RunFacts, hold: readonly Problem[], views: readonly StepView[]): StepView[] {
  let stops = 0
  return views.map((view) => {
    const closed = view.beforeStop === true && view.action !== undefined ? whyNot(facts, hold, view, stops) : undefined
    if (closed !== undefined) {
      const { action: _not, ...waiting } = view
      return { ...waiting, waits: closed }
    }
    if (takesNodeDown(view.action)) stops += costOf(view)
    return view
  })
}

/** Returns how much taking the node down counts against `maxUnavailable`: 1, or 0 if the node is already out of service. */
const costOf = ({ member }: StepView): number => (member !== undefined && isServing(member) ? 1 : 0)

function whyNot(facts: RunFacts, hold: readonly Problem[], view: StepView, stops: number): string | undefined {
  if (hold[0] !== undefined) return describeHold('Paused', hold[0].message)
  return takesNodeDown(view.action) && costOf(view) > 0 ? overBudget(facts, view, stops) : undefined
}

/**
 * Returns a message if stopping the node would exceed its group's `maxUnavailable`. All `stops` of this reconcile
 * count, because all nodes of a batch are in one group.
 */
function overBudget(facts: RunFacts, { member }: StepView, stops: number): string | undefined {
  const group = member?.group ?? ''
  const budget = budgetOf(facts, group)
  const unavailable = unavailableIn(facts, group).length + stops
  return unavailable < budget
    ? undefined
    : `${plural(unavailable, 'node')} of ${group} ${unavailable === 1 ? 'is' : 'are'} unavailable, at most ${budget} may be`
}
