/** The plan of a rollout on the wire. */
import type { PlannedBatch, RolloutPlan } from '../../core/nodes/state/cluster-insight.ts'
import { noteView } from '../server/note-schema.ts'
import type { RolloutPlanView } from './rollout-plan-schema.ts'

/** Copies the arrays, because the schema's types are mutable. */
export function rolloutPlanView(plan: RolloutPlan): RolloutPlanView {
  return {
    ...plan,
    groups: [...plan.groups],
    batches: plan.batches.map(batchView),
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
