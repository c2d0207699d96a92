/** The counters in the status of workloads and disruption budgets. */
import type { Field } from './field.ts'

/** Left out when they are zero. */
const REPLICA_COUNTS = ['updatedReplicas', 'readyReplicas', 'availableReplicas']

export function validateCounters(object: Field): void {
  const status = object.get('status')
  for (const field of status.present(...status.keys())) if (typeof field.value === 'number') field.atLeast(0)
  const parts = REPLICA_COUNTS.map((name) => status.get(name))
  for (const part of parts)
    part.with(part.value ?? 0).atMost(status.get('replicas').number || 0, 'cannot be greater than status.replicas')
}
