/** Judges a managed cluster by what its controller has reported, and by what its provider finds in the cloud. */
import { ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../api/v1alpha1/node-reasons.ts'
import type { ProviderObstacle } from '../nodes/provider-facts.ts'
import { error, orOk, type Verdict, warning } from './finding.ts'
import { NO_STATUS } from './pools.ts'

export function judgeCluster({ metadata: { name }, status }: ManagedCluster): Verdict[] {
  const ready = findCondition(status?.conditions, ConditionType.Ready)
  if (ready === undefined) return [NO_STATUS]
  const message = `${status?.state}: ${ready.message}`
  if (ready.reason === NodeReason.NoData || ready.reason === NodeReason.Unsupported)
    return [error(message, `correct spec.connection or spec.provider, or the Secrets that they name`)]
  const problems = [
    ...(findCondition(status?.conditions, ConditionType.Stalled) ? [message] : []),
    ...(status?.damage ?? []).map((one) => `${one.name} has not recovered from an operation, and holds the next one`),
    ...(status?.owedHooks ?? []).map(
      (one) => `${one.name} holds the next operation until these hooks succeed: ${one.hooks.join(', ')}`,
    ),
  ]
  const fix = `repair the cluster; \`kobe cluster show ${name}\` has the details`
  return orOk(
    problems.map((problem) => warning(problem, fix)),
    message,
  )
}

/** An obstacle is repeated for each group or machine that it concerns. */
export function judgeObstacles(obstacles: readonly ProviderObstacle[]): Verdict[] {
  const distinct = new Map(obstacles.map((obstacle) => [obstacle.message, obstacle]))
  const problems = [...distinct.values()].map(({ blocks, message, fix }) => (blocks ? error : warning)(message, fix))
  return orOk(problems, 'its provider finds nothing in the way of replacing its machines')
}
