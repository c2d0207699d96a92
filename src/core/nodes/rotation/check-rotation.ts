/**
 * Checks whether a rotate request can be carried out. The check runs before any operation is superseded, so that a typo
 * in a request does not stop a running rotation.
 */
import type { ManagedCluster } from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { refusal, settingsRefusal } from '../cluster/claim-cluster.ts'
import type { ClusterNode } from '../model.ts'
import { dryRun } from '../preview/dry-run.ts'
import type { RolloutObserved } from '../preview/rollout-plan.ts'
import { obstacleRefusal } from '../replace/obstacles.ts'
import type { Refusal, RotateRequest } from '../state/cluster-insight.ts'
import { stateOf } from '../state/held-cluster.ts'
import { missingData } from '../state/problem.ts'
import { fits } from '../state/run-facts.ts'
import { imageChanges, optionsOf } from '../targets/rotate-request.ts'
import { withSettings } from '../targets/store-settings.ts'
import { isSupersedable } from './plan-requests.ts'

/**
 * Returns the node groups that get the request's image: the groups that the request names, or else all groups that have
 * a selected node.
 */
export function targetGroups(
  { spec }: ManagedCluster,
  members: readonly ClusterNode[],
  { groups, selector }: RotateRequest,
): readonly string[] {
  if (groups !== undefined) return groups
  if (selector === undefined) return spec.nodeGroups.map(({ name }) => name)
  return [...new Set(members.filter((member) => fits(selector, member)).map(({ group }) => group))]
}

export function rotationRefusal(observed: RolloutObserved, request: RotateRequest, now: number): Refusal | undefined {
  const free = afterSuperseding(observed)
  const changes = imageChanges({ image: request.image, groups: targetGroups(free, observed.members, request) })
  const { nodeGroups, problems } = withSettings(free.spec.nodeGroups, changes)
  const cluster = { ...free, spec: { ...free.spec, nodeGroups } }
  const facts = dryRun({ ...observed, cluster }, optionsOf(request), now)
  const asked = facts.observed
  const problem =
    problems[0] ?? missingData(observed) ?? refusal(asked) ?? settingsRefusal(asked) ?? obstacleRefusal(facts)
  if (problem === undefined) return undefined
  const isNew = problem.reason === NodeReason.StateRefused && stateOf(cluster) === 'Created'
  return {
    ...problem,
    temporary:
      isNew ||
      problem.reason === NodeReason.NoData ||
      problem.reason === NodeReason.ClusterBusy ||
      problem.reason === NodeReason.MaintenanceUnfinished,
  }
}

/** Returns the cluster as the new operation will find it, once a running rotation has been superseded or a recovery has finished. */
function afterSuperseding({ cluster, operations }: RolloutObserved): ManagedCluster {
  const { operation: lock, ...status } = cluster.status ?? {}
  const yields = operations.some((operation) => operation.metadata.uid === lock?.uid && isSupersedable(operation))
  return yields || status.state === 'Recovering' ? { ...cluster, status: { ...status, state: 'Running' } } : cluster
}
