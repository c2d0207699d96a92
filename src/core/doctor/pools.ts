/** Judges a pool by what its controller has reported, and by what its backend needs from the host. */

import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import { poolAttention } from '../attention/pools.ts'
import { error, ok, unchecked, type Verdict, verdictOf, warning } from './finding.ts'

export const NO_STATUS = unchecked(
  'the operator has not reported on it yet',
  'run the command again in a moment, or mend the findings about the operator',
)

export function judgePool(pool: ClusterPool, members: readonly ClusterInstance[] = []): Verdict[] {
  const { spec, status } = pool
  if (status?.conditions === undefined) return [NO_STATUS]
  const problems = poolAttention(pool, () => members).map(verdictOf)
  const notice = findCondition(status.conditions, ConditionType.Notice)
  if (problems.length > 0) return problems
  if (notice === undefined) return [ok(`its backend ${spec.backend.type} reports no problem`)]
  return [{ result: 'note', message: `${notice.reason}: ${notice.message}` }]
}

/** The host's response to a dry run that creates a privileged workload in the namespace of k3s members. */
export interface PrivilegedTrial {
  readonly warnings: readonly string[]
  readonly refusal?: 'NoNamespace' | 'NoPrivileges'
}

export function judgeMemberNamespace(namespace: string, { warnings, refusal }: PrivilegedTrial): Verdict[] {
  const label = `\`kubectl label --overwrite namespace ${namespace} pod-security.kubernetes.io/enforce=privileged\``
  if (refusal === 'NoPrivileges')
    return [
      error(
        "the host's API server refuses all privileged pods",
        'start it with --allow-privileged, or use the backend vkobe',
      ),
    ]
  if (refusal === 'NoNamespace') return [error(`namespace ${namespace} does not exist`, `create it, and run ${label}`)]
  const level = warnings.map((text) => /would violate PodSecurity "(\w+)/.exec(text)?.[1]).find(Boolean)
  if (level === undefined) return [ok(`Pod Security admits privileged pods in namespace ${namespace}`)]
  // This is only a warning, because the dry run gets the same response whether Pod Security enforces the level or only warns about it.
  const message = `namespace ${namespace} has the Pod Security level ${level}; if that is enforced, no k3s member can start`
  return [warning(message, `run ${label}, or choose another namespace in spec.backend.k3s.namespace`)]
}

export const judgeClusterApi = (isInstalled: boolean): Verdict[] => [
  isInstalled
    ? ok('Cluster API is installed')
    : error('Cluster API is not installed on the host', 'install it and a provider with `clusterctl init`'),
]

export const judgeSnapshotStorage = (problem: string | undefined): Verdict[] => [
  problem === undefined
    ? ok('the bucket of its snapshots can be listed')
    : warning(`its snapshots cannot be stored: ${problem}`, 'remove that cause; until then, its members start fresh'),
]
