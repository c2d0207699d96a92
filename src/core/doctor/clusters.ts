/** Judges a managed cluster by what its controller has reported, and by what its provider finds in the cloud. */

import { ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import { clusterAttention } from '../attention/clusters.ts'
import type { ProviderObstacle } from '../nodes/provider-facts.ts'
import { error, orOk, type Verdict, verdictOf, warning } from './finding.ts'
import { NO_STATUS } from './pools.ts'

export function judgeCluster(cluster: ManagedCluster, latest: NodeOperation | undefined, now: number): Verdict[] {
  const ready = findCondition(cluster.status?.conditions, ConditionType.Ready)
  if (ready === undefined) return [NO_STATUS]
  return orOk(clusterAttention(cluster, latest, now).map(verdictOf), `${cluster.status?.state}: ${ready.message}`)
}

/**
 * Returns one verdict for each distinct obstacle, that is, each thing that would make the cloud refuse or undo the
 * replacement of a machine. Providers repeat an obstacle for every group or machine that it affects.
 */
export function judgeObstacles(obstacles: readonly ProviderObstacle[]): Verdict[] {
  const distinct = new Map(obstacles.map((obstacle) => [obstacle.message, obstacle]))
  const problems = [...distinct.values()].map(({ blocks, message, fix }) => (blocks ? error : warning)(message, fix))
  return orOk(problems, 'its provider finds nothing in the way of replacing its machines')
}
