/** Converts a rollout plan to the form in which the HTTP API returns it. */

import { hash } from 'node:crypto'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../api/v1alpha1/node-reasons.ts'
import { canonicalJson } from '../../base/canonical-json.ts'
import { someOf } from '../../base/some-of.ts'
import type { PlannedBatch, RolloutPlan, RolloutRequest } from '../../core/nodes/state/cluster-insight.ts'
import { ApiError } from '../errors.ts'
import { noteView } from '../server/note-schema.ts'
import type { RolloutPlanView } from './rollout-plan-schema.ts'

/**
 * Returns a digest of what a user approves in a plan: the nodes, their changes, the cluster's node groups, the workloads
 * that go down, and whether drains are forced. The order of the nodes and the destinations of evicted pods are left out,
 * because they change all the time.
 */
function digestOf(
  { batches, gaps = [], forcesDrainAfter = '' }: RolloutPlan,
  { metadata, spec }: ManagedCluster,
): string {
  const changes = batches.flatMap(({ nodes }) => nodes.map(({ name, reasons }) => [name, ...reasons].join()))
  const harm = [forcesDrainAfter, ...new Set(gaps.map(({ workload }) => workload).sort())]
  return hash('sha256', canonicalJson([metadata.uid, changes.sort(), spec.nodeGroups, harm])).slice(0, 16)
}

/** New settings are refused while the provider cannot validate them. A rollout without any begins, and waits. */
const waitsForData = (asked: RolloutRequest | undefined): boolean =>
  asked !== undefined && asked.settings === undefined && (asked.type ?? 'Rollout') === 'Rollout'

function effectOf({ notes, settingsChanges }: RolloutPlan): string | undefined {
  const released = notes.flatMap(({ reason, about }) => (reason === NodeReason.LeftoverReleased && about?.name) || [])
  const effects = [
    released.length > 0 && `${someOf(released)} ${released.length === 1 ? 'is' : 'are'} put back in use`,
    settingsChanges && `the stored settings change: ${settingsChanges.join('; ')}`,
  ].filter(Boolean)
  return effects.length === 0 ? undefined : effects.join(', and ')
}

export function requireShownPlan(digest: string, plan: RolloutPlan, cluster: ManagedCluster): void {
  if (digest !== digestOf(plan, cluster)) throw new ApiError('plan_changed', { field: 'planDigest' })
}

/** Returns the API's view of a plan. Its read-only arrays are copied, because the response schema's types are mutable. */
export function rolloutPlanView(plan: RolloutPlan, cluster: ManagedCluster, asked?: RolloutRequest): RolloutPlanView {
  const effect = plan.totalNodes === 0 ? effectOf(plan) : undefined
  return {
    ...plan,
    canStart: plan.refused === undefined || (plan.refused.reason === NodeReason.NoData && waitsForData(asked)),
    ...(effect && { effect }),
    digest: digestOf(plan, cluster),
    groups: [...plan.groups],
    batches: plan.batches.map(batchView),
    gaps: [...(plan.gaps ?? [])],
    leftOut: [...plan.leftOut],
    notes: plan.notes.map(noteView),
  }
}

const batchView = (batch: PlannedBatch): RolloutPlanView['batches'][number] => ({
  ...batch,
  waitsFor: [...batch.waitsFor],
  nodes: batch.nodes.map(({ findings, reasons, ...node }) => ({
    ...node,
    reasons: [...reasons],
    findings: findings.map(({ pods, budgets, ...finding }) => ({ ...finding, pods: [...pods], budgets: [...budgets] })),
  })),
})
