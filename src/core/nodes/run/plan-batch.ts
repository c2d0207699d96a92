/**
 * One pass over the claimed batch. Changes to the batch are stored first, in a write of their own; then every node takes its
 * next step. Steps up to the stop pause while the rest of the cluster is unhealthy or the budget is used up. Nodes that are
 * already down are always brought back.
 */
import { formatTimestamp } from '../../../api/timestamp.ts'
import type { Batch, BatchNode, OperationHolder } from '../../../api/v1alpha1/managed-cluster.ts'
import { MAX_BATCH } from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { someOf } from '../../drain/blockers.ts'
import type { Note } from '../../plan.ts'
import { setHolder } from '../cluster/held-cluster.ts'
import { rivalOperation } from '../cluster/rival-operation.ts'
import { budgetOf, unavailableIn } from '../limits/budget.ts'
import { type Problem, preflight } from '../limits/preflight.ts'
import type { NodeAction } from './action.ts'
import { takesNodeDown } from './action.ts'
import { stepOf } from './node-step.ts'
import { isRestart } from './restart.ts'
import { batchDeadline, isServing, type RunFacts } from './run-facts.ts'
import { aboutNode, note, POLL_MS, type Step } from './step.ts'
import type { StepView } from './step-view.ts'
import { truncate } from './step-view.ts'

export function planBatch(facts: RunFacts, batch: Batch, nextStepOf = stepOf): Step {
  const rival = rivalOperation(facts.observed)
  const views = batch.nodes
    .map((entry) => withDeadline(facts, nextStepOf(facts, entry)))
    .map((view) => (rival !== undefined && view.beforeStop ? failed(view, rival.reason, rival.message) : view))
  const failing = views.some(({ entry, change }) => entry.failed !== undefined || change?.failed !== undefined)
  const settled = failing ? views.map(abortWithBatch) : views
  return remember(facts, batch, settled) ?? takeSteps(facts, settled)
}

/** A node whose time is over is given up where it is. */
function withDeadline(facts: RunFacts, view: StepView): StepView {
  const { entry, change, done } = view
  if (entry.failed !== undefined || entry.skipped !== undefined || done || view.gone) return view
  if (change?.failed !== undefined || facts.now < batchDeadline(facts)) return view
  const message = `not done within ${facts.spec.nodeTimeout}: ${view.step}${view.waits === undefined ? '' : `, ${view.waits}`}`
  return failed(view, NodeReason.NodeTimeout, message)
}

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

const remaining = (batch: Batch, kept: readonly StepView[]): Batch => ({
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
  return {
    actions: [setHolder(facts.observed.cluster, holder)],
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
  if (skipped.length > MAX_BATCH) {
    const message = `${skipped.length} nodes were skipped, more than ${MAX_BATCH} are not remembered`
    const outcome = { phase: 'Failed' as const, reason: NodeReason.TooManySkipped, message }
    return write(facts, views, { ...rest, ...over, outcome })
  }
  const next = write(facts, views, { ...rest, ...over, ...(skipped.length === 0 ? {} : { skipped }) })
  const message = `batch ${over.batches} is over: ${done} node(s) of the run are done`
  return { ...next, notes: [...(next.notes ?? []), note(NodeReason.BatchDone, message)] }
}

function takeSteps(facts: RunFacts, views: readonly StepView[]): Step {
  const hold = holdOf(facts, views)
  const nodes = gated(facts, hold, views)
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
  return preflight(
    facts,
    views.flatMap(({ member }) => member ?? []),
  )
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

const REASONS: Partial<Record<NodeAction['kind'], NodeReason>> = {
  MarkNode: NodeReason.Marking,
  CordonNode: NodeReason.Cordoning,
  DrainNode: NodeReason.Draining,
  StopMachine: NodeReason.Stopping,
  RebootMachine: NodeReason.Restarting,
  UpgradeCluster: NodeReason.Upgrading,
  UpgradeMachine: NodeReason.Upgrading,
  ApplySettings: NodeReason.Changing,
  StartMachine: NodeReason.Starting,
  ReleaseNode: NodeReason.Uncordoning,
}

function returnedPodsNote({ entry, member }: StepView): Note[] {
  const pods = member?.drain?.returned ?? []
  if (pods.length === 0) return []
  const message = `${entry.name}: ${someOf(pods)} came back after eviction despite the cordon, and will go down with the node`
  return [note(NodeReason.PodsReturned, message, 'Warning', aboutNode(entry.name, member?.node?.uid))]
}

function noteOf({ entry, member, step, action, waits, change, done, gone }: StepView): Note[] {
  const about = aboutNode(entry.name, member?.node?.uid)
  const say = (reason: NodeReason, message: string, level: Note['level']) => [
    note(reason, `${entry.name}: ${message}`, level, about),
  ]
  if (done) return [note(NodeReason.NodeDone, `${entry.name} is done`, 'Info', about)]
  if (gone) return say(NodeReason.NodeGone, 'deleted with its machine; continuing without it', 'Warning')
  if (change?.failed !== undefined) return say(change.failed.reason as NodeReason, change.failed.message, 'Warning')
  if (change?.skipped !== undefined) return say(NodeReason.DrainSkipped, change.skipped, 'Warning')
  if (change?.restoreCause !== undefined) return say(NodeReason.Restoring, change.restoreCause, 'Warning')
  if (action === undefined) return waits === undefined ? [] : say(NodeReason.Verifying, `${step}: ${waits}`, 'Debug')
  const reason = step === 'Restoring' ? NodeReason.Restoring : REASONS[action.kind]
  return say(reason ?? NodeReason.Verifying, step, 'Info')
}

function nodeOf({ entry, member, step, waits, change }: StepView): Omit<NonNullable<Step['nodes']>[number], 'since'> {
  const message =
    change?.failed?.message ?? change?.skipped ?? entry.failed?.message ?? entry.skipped ?? (waits && truncate(waits))
  const shown = change?.failed === undefined ? (change?.skipped === undefined ? step : 'Skipped') : 'Failed'
  return omitUndefined({
    name: entry.name,
    group: member?.group ?? 'unknown',
    step: shown,
    message,
  })
}

function summary(views: readonly StepView[]): string {
  const counts = new Map<string, number>()
  for (const { step } of views) counts.set(step, (counts.get(step) ?? 0) + 1)
  const steps = [...counts].map(([step, number]) => `${number} ${step}`).join(', ')
  return `${views.length} node(s) in progress: ${steps}`
}
