/** Judges whether a cluster is healthy, for the decisions of its fleet. */
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { FleetState } from '../../../api/v1alpha1/rotation-policy.ts'
import { foreseenHealth } from '../limits/foreseen-health.ts'
import { clusterProblem } from '../limits/health.ts'
import type { NodesObserved } from '../model.ts'
import type { Problem } from '../state/problem.ts'

export function healthProblem(observed: Omit<NodesObserved, 'operation'>): Problem | undefined {
  const problem = clusterProblem(observed)
  if (problem !== undefined) return problem
  if (observed.members.length === 0) return { reason: NodeReason.Unhealthy, message: 'no node matches a group' }
  const failing = foreseenHealth(observed).filter(({ passes }) => passes === 0)
  const check = failing.find(({ pending }) => !pending) ?? failing[0]
  if (check === undefined) return undefined
  const reason = check.pending ? NodeReason.NoData : NodeReason.HealthCheckFailing
  return { reason, message: `health check ${check.name}: ${check.message}` }
}

export function healthOf(observed: Omit<NodesObserved, 'operation'>): FleetState {
  const problem = healthProblem(observed)
  if (problem === undefined) return 'Healthy'
  const hasError = (observed.nodesError ?? observed.machinesError) !== undefined
  return problem.reason === NodeReason.NoData && !hasError ? 'Unknown' : 'Unhealthy'
}
