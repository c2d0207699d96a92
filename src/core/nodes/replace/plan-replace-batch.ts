/**
 * Plans one reconcile of a batch of a rotation. It does the first of these that applies: store a new failure, store
 * changes to the batch, close the batch, or take each node's next step. After a failure, nodes that are still up return
 * to service and the batch closes, so that they do not stay cordoned while the rotation is frozen.
 */

import { formatTimestamp } from '../../../api/timestamp.ts'
import type { Batch, BatchNode } from '../../../api/v1alpha1/batch-status.ts'
import { Label } from '../../../api/v1alpha1/labels.ts'
import type { ManagedClusterStatus } from '../../../api/v1alpha1/managed-cluster-status.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { isPostponed } from '../availability/long-jobs.ts'
import { reasonToGiveBack } from '../availability/proof/live-nodes.ts'
import { preflight } from '../batches/preflight.ts'
import { isLeftover } from '../limits/left-out.ts'
import { dataAtRisk } from '../limits/local-data.ts'
import { reasonToYield } from '../limits/rival-operation.ts'
import type { ClusterNode } from '../model.ts'
import { withFailure } from '../run/auto-freeze.ts'
import { nodeOf, noteOf, summary } from '../run/batch-report.ts'
import { withCause } from '../run/failure-cause.ts'
import { finishBatch, remaining } from '../run/plan-batch.ts'
import { withRefusal } from '../run/refused-writes.ts'
import { releaseHeldNodes } from '../run/release.ts'
import { freezesOf } from '../run/wait.ts'
import { missedWindow } from '../schedule/gate.ts'
import { cancellation, isCancelled } from '../state/cancellation.ts'
import { setCluster, setLock } from '../state/held-cluster.ts'
import { afterTerminations, baseSize, isAlive, notInService, scalingGroupOf, settledLedger } from '../state/ledger.ts'
import { end } from '../state/outcome.ts'
import { missingData, named, type Problem, storedAs } from '../state/problem.ts'
import { batchDeadline, differs, isProviderLost, isServing, notDoneInTime, type RunFacts } from '../state/run-facts.ts'
import { holding, note, POLL_MS, type Step } from '../state/step.ts'
import type { StepView } from '../state/step-view.ts'
import { launchProblem, othersInGroup, type Supply, supplyOf } from './new-machines.ts'
import { isStaying, oldNodeStep } from './old-node-step.ts'

export function planReplaceBatch(facts: RunFacts, batch: Batch): Step {
  const unreadable = missingData(facts.observed)
  if (unreadable !== undefined) return withoutData(facts, unreadable)
  const supply = supplyOf(facts, batch)
  const steps = batch.nodes.map((entry) => withRefusal(facts, oldNodeStep(facts, entry)))
  const hold = holdOf(facts, batch, steps, supply)
  const views = steps.map((view) => withCause(restrain(facts, view, hold, supply), () => causesOf(hold)))
  const failure = isStopping(facts) ? undefined : failureOf(facts, views, supply, hold)
  const step = {
    ...(hold ?? { reason: NodeReason.BatchClaimed, message: supply.waits ?? summary(views) }),
    nodes: views.map(nodeOf),
    notes: views.filter(({ done }) => !done).flatMap(noteOf),
  }
  const updated = updatedBatch(batch, views, drainClock(facts, batch, supply, hold))
  if (failure !== undefined || updated !== undefined) {
    const lock = failure === undefined ? facts.lock : withFailure(facts, failure)
    return { ...step, actions: [setLock(facts.observed.cluster, { ...lock, batch: updated ?? batch })] }
  }
  return { ...step, wakeAt: [batchDeadline(facts), facts.now + POLL_MS], ...advance(facts, views, supply) }
}

/** Returns true if the rotation has failed or suspects its new nodes, so that the batch only cleans up. */
const isStopping = ({ lock }: RunFacts): boolean => (lock.freeze ?? lock.suspicion) !== undefined

const isOverdue = (facts: RunFacts): boolean => facts.now >= batchDeadline(facts)

function withoutData(facts: RunFacts, problem: Problem): Step {
  const { observed, lock, now } = facts
  const step = { ...holding('Paused', problem), wakeAt: [now + POLL_MS] }
  if (isCancelled(observed) && isProviderLost(facts))
    return end(facts, cancellation(observed, `while ${problem.message}`))
  if (lock.freeze === undefined)
    return isOverdue(facts) ? { ...step, actions: [setLock(observed.cluster, withFailure(facts, problem))] } : step
  return isProviderLost(facts) ? { ...step, actions: releaseHeldNodes(facts) } : step
}

/** Returns the reason why no node of the batch may take another step towards its termination, or undefined if they may. */
function holdOf(facts: RunFacts, batch: Batch, views: readonly StepView[], supply: Supply): Step | undefined {
  if (!views.some(({ beforeStop }) => beforeStop)) return undefined
  if (batch.surge && supply.waits !== undefined) return { reason: NodeReason.Provisioning, message: supply.waits }
  // A replacement that is still booting is treated as part of the batch, so that it and its terminated predecessor
  // count as one unavailable node.
  const vacancies = batch.surge ? 0 : views.filter(({ member }) => !isAlive(member)).length
  const others = othersInGroup(facts, batch)
  const booting = others.filter((member) => !isServing(member) && !differs(facts, member)).slice(0, vacancies)
  const [problem] = [
    ...preflight(facts, [...views.flatMap(({ member }) => member ?? []), ...booting]),
    ...belowSize(facts, batch.group, others.length - booting.length + views.length),
  ]
  return problem && holding('Paused', problem)
}

/** A batch that waits for a replacement after its drain has begun has lost that node, which counts as any node that is down. */
function causesOf(step: Step | undefined): Problem[] {
  if (step === undefined) return []
  const { reason, message, hold } = step
  return [hold ? { reason, message: hold.cause } : { reason: NodeReason.PreflightFailed, message }]
}

/** Returns a problem if a scaling group has fewer machines than its normal size, because the missing machines count as unavailable too. */
export function belowSize({ observed }: RunFacts, name: string, machines: number): Problem[] {
  const group = scalingGroupOf(observed, name)
  return group !== undefined && machines < baseSize(observed, group) ? [launchProblem(group)] : []
}

/** Adjusts the next step of a node whose machine is still up: the node is withdrawn from the batch, or waits while `hold` is set. */
function restrain(facts: RunFacts, view: StepView, hold: Problem | undefined, supply: Supply): StepView {
  const { entry, member, step } = view
  // A node is not at fault for a deadline that has passed because its pods fail on a suspect node.
  const hasFailed = view.change?.failed !== undefined && facts.lock.suspicion === undefined
  if (member === undefined || !isAlive(member) || isStaying(entry) || hasFailed) return view
  const withdrawn = { entry, member, step, change: { withdrawn: true } }
  if (!view.beforeStop) return isStopping(facts) && isOverdue(facts) ? withdrawn : view
  if (hasRecovered(facts, entry, member) || mustWithdraw(facts, member, hold)) return withdrawn
  return hold === undefined ? view : held(view, hold, supply)
}

function held({ entry, member, step }: StepView, hold: Problem, supply: Supply): StepView {
  if (hold.reason !== NodeReason.Provisioning) return { entry, member, step, waits: hold.message }
  return { entry, member, step: 'Provisioning', waits: supply.waitsByNode?.get(entry.name) ?? hold.message }
}

/** Returns true if the node was put into the batch only because it was dead, and is in service and up to date again. */
const hasRecovered = (facts: RunFacts, entry: BatchNode, member: ClusterNode): boolean =>
  !entry.surplus && !facts.batch?.surge && isServing(member) && !differs(facts, member)

function mustWithdraw(facts: RunFacts, member: ClusterNode, hold: Problem | undefined): boolean {
  const { observed, batch } = facts
  if (isStopping(facts) || (reasonToYield(observed) ?? reasonToGiveBack(facts)) !== undefined) return true
  // The reasons below do not withdraw a node while its replacement is being provisioned, because that would leave a
  // half-built machine behind.
  if (hold?.reason === NodeReason.Provisioning && batch?.surge) return false
  if (
    member.node?.doNotDisrupt ||
    dataAtRisk(observed, [member]) ||
    isFrozenBeforeDrain(facts, member) ||
    isPostponed(facts, member) ||
    missedWindow(facts) ||
    (hold !== undefined && isCancelled(observed))
  )
    return true
  return (!batch?.surge || hold !== undefined) && yieldsToDeadNode(facts, member)
}

/**
 * Returns true if a freeze exists and the node's drain has not begun. Provisioning takes minutes, and a freeze during
 * that time keeps the old node in service. Its replacement stays as a spare.
 */
function isFrozenBeforeDrain(facts: RunFacts, { name, node }: ClusterNode): boolean {
  const isDraining = ['draining', 'drained'].includes(node?.labels?.[Label.rotation] ?? '')
  return freezesOf(facts).length > 0 && !isDraining && facts.entries.get(name)?.terminateRequestedAt === undefined
}

/**
 * Returns true if this healthy node must leave the batch because another node of its group has gone down meanwhile.
 * That node counts against `maxUnavailable`, and only a new batch can replace it.
 */
function yieldsToDeadNode(facts: RunFacts, member: ClusterNode): boolean {
  const { observed, entries } = facts
  if (notInService(observed, member) !== undefined) return false
  return (facts.byGroup.get(member.group) ?? []).some((other) => !entries.has(other.name) && isLeftover(facts, other))
}

function failureOf(
  facts: RunFacts,
  views: readonly StepView[],
  supply: Supply,
  hold: Problem | undefined,
): Problem | undefined {
  for (const { entry, change } of views) {
    if (change?.failed) return storedAs(change.failed, `${entry.name}: ${change.failed.message}`)
  }
  if (supply.failure !== undefined || !isOverdue(facts)) return supply.failure
  const open = views.find(
    ({ done, entry, member, change }) => !done && !(isStaying({ ...entry, ...change }) && isAlive(member)),
  )
  const what = open === undefined ? supply.waits : `${open.entry.name}: ${open.waits ?? open.step}`
  if (what === undefined) return undefined
  const reason = hold === undefined || hold.reason === NodeReason.Provisioning ? NodeReason.NodeTimeout : hold.reason
  return notDoneInTime(facts, what, reason)
}

/**
 * Returns the batch with its `paused` flag or the start of its drain updated, or undefined if neither changes. The
 * drain's clock restarts after a pause, because a forced drain would otherwise delete pods that it never tried to
 * evict.
 */
function drainClock({ now }: RunFacts, batch: Batch, supply: Supply, hold: Problem | undefined): Batch | undefined {
  const { paused, ...running } = batch
  const isProvisioning = batch.surge && batch.drainStartedAt === undefined
  if (hold !== undefined) return paused || isProvisioning ? undefined : { ...batch, paused: true }
  const isSupplied = supply.waits === undefined && supply.failure === undefined
  return paused || (isProvisioning && isSupplied) ? { ...running, drainStartedAt: formatTimestamp(now) } : undefined
}

/** Returns the batch with the changes from this reconcile applied, or undefined if there are none. */
function updatedBatch(batch: Batch, views: readonly StepView[], retimed: Batch | undefined): Batch | undefined {
  if (retimed !== undefined) return remaining(retimed, views)
  return views.some(({ change }) => change !== undefined) ? remaining(batch, views) : undefined
}

function advance(facts: RunFacts, views: readonly StepView[], supply: Supply): Pick<Step, 'actions' | 'notes'> {
  const givesUp = isStopping(facts) && isOverdue(facts)
  const open = views.filter(({ done, settled, member }) => !done && !settled && (!givesUp || isAlive(member)))
  if (open.length > 0 || (supply.waits !== undefined && !givesUp))
    return { actions: [...open.flatMap(({ action }) => action ?? []), ...supply.actions] }
  return closeBatch(facts, views)
}

function closeBatch(facts: RunFacts, views: readonly StepView[]): Pick<Step, 'actions' | 'notes'> {
  const { cluster } = facts.observed
  const { lock, now } = facts
  const replaced = views.filter((view) => view.done && !view.entry.surplus)
  const operation = finishBatch({ ...lock, done: (lock.done ?? 0) + replaced.length }, views, now)
  // The recorded surge is reduced by the terminated machines. A machine that an autoscaler added during the batch would
  // otherwise be taken for leftover surge.
  const terminated = views.filter(({ entry, member }) => entry.terminateRequestedAt !== undefined && !isAlive(member))
  const machineIds = terminated.flatMap(({ entry }) => entry.machineId ?? [])
  const ledger = settledLedger(afterTerminations(facts.observed, lock.batch?.group ?? '', machineIds))
  const status = omitUndefined<ManagedClusterStatus>({ ...cluster.status, ...ledger, operation })
  const message = `batch ${operation.batches} is over: ${named(replaced.map(({ entry }) => entry)) || 'no node'} terminated, ${operation.done} in total`
  return { actions: [setCluster(cluster, status)], notes: [note(NodeReason.BatchDone, message)] }
}
