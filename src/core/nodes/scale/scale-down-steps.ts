/** Contains the steps that both phases of a scale-down share. */

import { byCause } from '../../../api/causes.ts'
import type { Batch, BatchNode } from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { plural } from '../../../base/plural.ts'
import type { ClusterNode } from '../model.ts'
import { nodeOf, noteOf, summary } from '../run/batch-report.ts'
import { drainStep } from '../run/drain-step.ts'
import { beforeCordon } from '../run/hook-steps.ts'
import { markAndCordon } from '../run/node-step.ts'
import { fail } from '../state/outcome.ts'
import { storedAs } from '../state/problem.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { POLL_MS, type Step } from '../state/step.ts'
import { type NextStep, type StepView, withoutSkipping } from '../state/step-view.ts'

/**
 * Returns the next step of cordoning and draining the node, or undefined once it is empty. A scale-down cannot skip a
 * node, so `onTimeout: Skip` fails the node instead.
 */
export function emptying(facts: RunFacts, entry: BatchNode, member: ClusterNode | undefined): NextStep | undefined {
  if (member?.node === undefined) return undefined
  const next = beforeCordon(facts, member) ?? markAndCordon(facts, entry, member.node) ?? drainStep(facts, member)
  return next && withoutSkipping(next)
}

export const hasFailed = ({ change }: StepView): boolean => change?.failed !== undefined

export const progress = (facts: RunFacts, reason: NodeReason, views: readonly StepView[]): Step => ({
  actions: views.flatMap(({ action }) => action ?? []),
  notes: views.flatMap(noteOf),
  reason,
  message: summary(views),
  nodes: views.map(nodeOf),
  wakeAt: [facts.now + POLL_MS],
})

/**
 * Fails the scale-down. The nodes are kept in the batch, from which the cleanup in `release.ts` learns that they never
 * went down and may be uncordoned.
 */
export function failBatch(facts: RunFacts, batch: Batch, views: readonly StepView[]): Step {
  const bystander = { reason: NodeReason.BatchFailed, message: 'kept, because another node could not be drained' }
  const nodes = views.map(({ entry, change }) => ({ ...entry, failed: change?.failed ?? bystander }))
  const causes = nodes.filter(({ failed }) => failed !== bystander)
  const details = byCause(causes.map(({ name, failed }) => ({ name, ...failed }))).join('; ')
  const step = fail(
    { ...facts, lock: { ...facts.lock, batch: { ...batch, nodes } } },
    storedAs(causes[0]?.failed ?? bystander, `${plural(facts.lock.done ?? 0, 'node')} removed; ${details}`),
  )
  return { ...step, notes: views.filter(hasFailed).flatMap(noteOf) }
}
