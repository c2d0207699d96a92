/**
 * One pass over the claimed batch. Changes to the batch are stored first, in a write of their own; then every node takes its
 * next step. Steps up to the stop pause while the rest of the cluster is unhealthy or the budget is used up. Nodes that are
 * already down are always brought back.
 */
import { formatTimestamp } from '../../../api/timestamp.ts'
import type { Batch, BatchNode, ManagedClusterStatus, OperationHolder } from '../../../api/v1alpha1/managed-cluster.ts'
import { MAX_BATCH } from '../../../api/v1alpha1/managed-cluster.ts'
import type { Outcome } from '../../../api/v1alpha1/managed-cluster-status.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { setCluster } from '../cluster/held-cluster.ts'
import { rivalOperation } from '../cluster/rival-operation.ts'
import { budgetOf, unavailableIn } from '../limits/budget.ts'
import { preflight } from '../limits/preflight.ts'
import type { Problem } from '../limits/problem.ts'
import { nodeTimeoutOf } from '../limits/timeouts.ts'
import type { Member } from '../model.ts'
import { takesNodeDown } from './action.ts'
import { nodeOf, noteOf, returnedPodsNote, summary } from './batch-report.ts'
import { stepOf } from './node-step.ts'
import { notRestartedAfter } from './not-restarted.ts'
import { isRestart } from './restart.ts'
import { batchDeadline, isServing, type RunFacts } from './run-facts.ts'
import { note, POLL_MS, type Step } from './step.ts'
import type { StepView } from './step-view.ts'

export function planBatch(facts: RunFacts, batch: Batch, nextStepOf = stepOf): Step {
  const rival = rivalOperation(facts.observed)
  const steps = batch.nodes.map((entry) => nextStepOf(facts, entry))
  const views = steps
    .map((view) => withCause(facts, steps, view, withDeadline(facts, view)))
    .map((view) => (rival !== undefined && view.beforeStop ? failed(view, rival.reason, rival.message) : view))
  const failing = views.some(({ entry, change }) => entry.failed !== undefined || change?.failed !== undefined)
  const settled = failing ? views.map(abortWithBatch) : views
  return remember(facts, batch, settled) ?? takeSteps(facts, batch, settled)
}

/** A node whose time is over is given up where it is. */
function withDeadline(facts: RunFacts, view: StepView): StepView {
  const { entry, change, done } = view
  if (entry.failed !== undefined || entry.skipped !== undefined || done || view.gone) return view
  if (change?.failed !== undefined || facts.now < batchDeadline(facts)) return view
  const message = `not done within ${nodeTimeoutOf(facts.spec)}: ${view.step}${view.waits === undefined ? '' : `, ${view.waits}`}`
  return failed(view, NodeReason.NodeTimeout, message)
}

/** A node that runs out of time during a pause fails because of the pause, not because of the step that it had reached. */
function withCause(facts: RunFacts, steps: readonly StepView[], before: StepView, view: StepView): StepView {
  const failure = view.change?.failed
  if (failure === undefined || !(before.beforeStop || failure.reason === NodeReason.DrainFailed)) return view
  const [cause] = preflight(facts, membersOf(steps))
  return cause === undefined ? view : failed(view, cause.reason, `paused: ${cause.message}; ${failure.message}`)
}

const membersOf = (views: readonly StepView[]): Member[] => views.flatMap(({ member }) => member ?? [])

/** The batch has failed: what has not gone down yet does not go down any more. */
function abortWithBatch(view: StepView): StepView {
  if (view.beforeStop !== true || view.change !== undefined) return view
  return failed(view, NodeReason.BatchFailed, 'not taken down, because another node of its batch failed')
}

const failed = ({ entry, member, step }: StepView, reason: NodeReason, message: string): StepView => ({
  entry,
  member,
  step,
  change: { failed: { reason, message: message.slice(0, 500) } },
})

/** Stores changes to the batch, or closes it when it is finished. Undefined if there is nothing to write. */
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

/** The claim, updated for the nodes that leave the batch. */
function withProgress(facts: RunFacts, views: readonly StepView[]): OperationHolder {
  const { holder } = facts
  const done = views.filter((view) => view.done)
  const append = (names: string[] | undefined, more: readonly StepView[]) =>
    more.length === 0 ? names : [...(names ?? []), ...more.map(({ entry }) => entry.name)].slice(0, MAX_BATCH)
  return omitUndefined({
    ...holder,
    done: (holder.done ?? 0) + done.length,
    gone: append(
      holder.gone,
      views.filter(({ gone }) => gone),
    ),
    restarted: append(
      holder.restarted,
      isRestart(facts) ? done.filter(({ member }) => member?.node === undefined) : [],
    ),
  })
}

function write(facts: RunFacts, views: readonly StepView[], holder: OperationHolder): Step {
  const { cluster } = facts.observed
  const notRestarted =
    holder.outcome === undefined ? cluster.status?.notRestarted : notRestartedAfter(facts, holder.batch?.nodes ?? [])
  return {
    actions: [
      setCluster(cluster, omitUndefined<ManagedClusterStatus>({ ...cluster.status, notRestarted, operation: holder })),
    ],
    notes: views.flatMap(noteOf),
    reason: NodeReason.BatchClaimed,
    message: summary(views),
    nodes: views.filter(({ gone }) => !gone).map(nodeOf),
  }
}

function closeBatch(facts: RunFacts, batch: Batch, views: readonly StepView[], kept: readonly StepView[]): Step {
  const { batch: _closed, ...rest } = withProgress(facts, views)
  const { done = 0 } = rest
  const failures = kept.flatMap(({ entry }) =>
    entry.failed === undefined ? [] : { name: entry.name, ...entry.failed },
  )
  const over = { done, lastBatchAt: formatTimestamp(facts.now), batches: (facts.holder.batches ?? 0) + 1 }
  const [first] = failures.filter(({ reason }) => reason !== NodeReason.BatchFailed)
  if (first !== undefined) {
    const message = failures.map((failure) => `${failure.name}: ${failure.message}`).join('; ')
    const restored = failures.some(({ reason }) => reason === NodeReason.Restored)
    const reason = restored ? NodeReason.Restored : first.reason
    const outcome = { phase: 'Failed' as const, reason, message: message.slice(0, 4000) }
    return write(facts, views, { ...rest, batch: remaining(batch, kept), outcome })
  }
  const skipped = [
    ...(facts.holder.skipped ?? []),
    ...kept.map(({ entry }) => ({ name: entry.name, message: (entry.skipped ?? '').slice(0, 250) })),
  ]
  const outcome = tooManySkipped(skipped.length)
  if (outcome !== undefined) return write(facts, views, { ...rest, ...over, outcome })
  const next = write(facts, views, { ...rest, ...over, ...(skipped.length === 0 ? {} : { skipped }) })
  const message = `batch ${over.batches} is over: ${done} node(s) of the run are done`
  return { ...next, notes: [...(next.notes ?? []), note(NodeReason.BatchDone, message)] }
}

export function tooManySkipped(count: number): Outcome | undefined {
  const message = `${count} nodes were skipped, more than ${MAX_BATCH} are not remembered`
  return count > MAX_BATCH ? { phase: 'Failed', reason: NodeReason.TooManySkipped, message } : undefined
}

/** The intent is stored first: an operator that takes over must know that the machine may be about to go down. */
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
      ...hold.map(({ reason, message }) => note(reason, `paused: ${message}`, 'Warning')),
      ...nodes.flatMap(noteOf),
      ...nodes.flatMap(returnedPodsNote),
    ],
    reason: hold[0]?.reason ?? NodeReason.BatchClaimed,
    message: hold.length > 0 ? `paused: ${hold.map(({ message }) => message).join('; ')}` : summary(nodes),
    nodes: nodes.map(nodeOf),
    wakeAt: [batchDeadline(facts), facts.now + POLL_MS],
  }
}

function holdOf(facts: RunFacts, views: readonly StepView[]): Problem[] {
  if (!views.some(({ beforeStop }) => beforeStop === true)) return []
  return preflight(facts, membersOf(views))
}

/** Lets steps through, or says why not. Stops are counted one by one, so that no two of them spend the same place. */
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

/** What is down already costs nothing. */
const costOf = ({ member }: StepView): number => (member !== undefined && isServing(member) ? 1 : 0)

function whyNot(facts: RunFacts, hold: readonly Problem[], view: StepView, stops: number): string | undefined {
  if (hold.length > 0) return `paused: ${hold[0]?.message ?? ''}`
  return takesNodeDown(view.action) && costOf(view) > 0 ? overBudget(facts, view, stops) : undefined
}

/** All nodes of a batch are of one group. */
function overBudget(facts: RunFacts, { member }: StepView, stops: number): string | undefined {
  const group = member?.group ?? ''
  const budget = budgetOf(facts, group)
  const unavailable = unavailableIn(facts, group).length + stops
  return unavailable < budget
    ? undefined
    : `${unavailable} node(s) of ${group} are unavailable, at most ${budget} may be`
}
