/**
 * Handles writes to a Node that the API server keeps refusing, for example because of an admission policy. The
 * operation then ends and reports the refusal, instead of retrying forever.
 */

import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { RefusedWrite } from '../model.ts'
import type { NodeAction } from '../state/action.ts'
import { isCancelled } from '../state/cancellation.ts'
import { isStaying } from '../state/node-progress.ts'
import { fail } from '../state/outcome.ts'
import type { Problem } from '../state/problem.ts'
import { deadlineOf, nodeTimeoutMs, notDoneInTime, type RunFacts } from '../state/run-facts.ts'
import { holding, type Step } from '../state/step.ts'
import { failStep, type StepView, withStep } from '../state/step-view.ts'

/** How long an operation that is ending keeps retrying a refused write, in case somebody is just editing the admission policy. */
const CLEANUP_PATIENCE_MS = 10_000

const refusalOf = ({ observed }: RunFacts, action: NodeAction | undefined): RefusedWrite | undefined =>
  action && 'node' in action
    ? observed.refusedWrites?.find(({ kind, node }) => kind === action.kind && node === action.node)
    : undefined

const describeRefusal = ({ kind, message }: RefusedWrite): string =>
  `the cluster refuses to ${kind === 'ReleaseNode' ? 'uncordon' : 'update'} its Node: ${message}`

const isFinal = (refusal: RefusedWrite | undefined): boolean =>
  refusal !== undefined && refusal.lastAt - refusal.since >= CLEANUP_PATIENCE_MS

/** Returns the actions of a cleanup without those that have been refused for `CLEANUP_PATIENCE_MS`. */
export const withoutRefused = (facts: RunFacts, actions: readonly NodeAction[]): NodeAction[] =>
  actions.filter((action) => !isFinal(refusalOf(facts, action)))

/** Returns a sentence for each write that a cleanup has given up. */
export const describeRefusedWrites = ({ observed }: RunFacts): string[] =>
  (observed.refusedWrites ?? []).filter(isFinal).map((refusal) => `${refusal.node}: ${describeRefusal(refusal)}`)

/**
 * Adjusts a node's step if its write is being refused. The node keeps retrying until its deadline, and then
 * fails. A node that has already failed or was skipped is left as it is after `CLEANUP_PATIENCE_MS`.
 */
export function withRefusal(facts: RunFacts, view: StepView): StepView {
  const { entry, member, step } = view
  const refusal = refusalOf(facts, view.action)
  if (refusal === undefined) return view
  const waits = describeRefusal(refusal)
  if (isStaying(entry)) return isFinal(refusal) ? { entry, member, step, settled: true } : { ...view, waits }
  if (facts.now < deadlineOf(facts, entry.name)) return { ...view, waits }
  return withStep(view, failStep(NodeReason.NodeWriteRefused, notDoneInTime(facts, waits).message))
}

/**
 * Makes the operation wait if a write to a Node is refused between batches, and fails it after `nodeTimeout`. An
 * operation that is cancelled or has a suspect node fails after `CLEANUP_PATIENCE_MS`.
 */
export function withRefusedWrites(facts: RunFacts, step: Step): Step {
  const { batch, lock, now } = facts
  const [refusal] =
    batch || lock.outcome ? [] : (step.actions ?? []).flatMap((action) => refusalOf(facts, action) ?? [])
  if (refusal === undefined) return step
  const problem: Problem = {
    reason: NodeReason.NodeWriteRefused,
    message: `${refusal.node}: ${describeRefusal(refusal)}`,
  }
  const patienceMs = isCancelled(facts.observed) || lock.suspicion ? CLEANUP_PATIENCE_MS : nodeTimeoutMs(facts)
  if (now - refusal.since >= patienceMs) return fail(facts, problem)
  return { ...step, ...holding('Waiting', problem, 'Warning') }
}
