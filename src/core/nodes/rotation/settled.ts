/** Since when a cluster has been on target and healthy: the start of its bake time. */
import { formatTimestamp } from '../../../api/timestamp.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { holderOf } from '../cluster/held-cluster.ts'
import { clusterProblem } from '../limits/health.ts'
import type { Problem } from '../limits/problem.ts'
import { foreseenHealth } from '../preview/foreseen-health.ts'
import type { Drift } from './drift.ts'
import type { RotationObserved } from './model.ts'

export function healthProblem(observed: RotationObserved): Problem | undefined {
  const problem = clusterProblem(observed)
  if (problem !== undefined) return problem
  if (observed.members.length === 0) return { reason: NodeReason.Unhealthy, message: 'no node matches a group' }
  const failing = foreseenHealth(observed).filter(({ passes }) => passes === 0)
  const check = failing.find(({ pending }) => !pending) ?? failing[0]
  if (check === undefined) return undefined
  const reason = check.pending ? NodeReason.NoData : NodeReason.HealthCheckFailing
  return { reason, message: `health check ${check.name}: ${check.message}` }
}

export function settledSince(observed: RotationObserved, drifts: readonly Drift[], now: number): string | undefined {
  const { cluster, nodesError, machinesError } = observed
  const before = cluster.status?.policy?.settledSince
  // Some node is always about to age out or to request a restart, which says nothing about the target.
  if (drifts.some(({ cause }) => cause !== 'age' && cause !== 'restart')) return undefined
  if ((nodesError ?? machinesError) !== undefined) return undefined
  const problem = healthProblem(observed)
  // An operation takes nodes down on purpose, and a restarted operator has no results yet. Neither restarts a bake of days.
  if (holderOf(cluster) !== undefined || problem?.reason === NodeReason.NoData) return before
  return problem === undefined ? (before ?? formatTimestamp(now)) : undefined
}
