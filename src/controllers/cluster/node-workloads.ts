/** Adds a summary of its pods to each node of a cluster. */

import type { TrimmedPod } from '../../api/builtin/pod.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import { memoize } from '../../base/memoize.ts'
import { lastAttempts } from '../../core/drain/last-attempts.ts'
import { workloadOf } from '../../core/nodes/limits/workload.ts'
import type { ClusterFacts, ClusterNode, WorkloadFacts } from '../../core/nodes/model.ts'
import { lockOf } from '../../core/nodes/state/held-cluster.ts'
import { BY_NODE } from './session-caches.ts'
import type { ClusterSession } from './sessions.ts'

/**
 * Returns the nodes with a summary of the pods on each. During a batch, reconciles are frequent, so only the batch's
 * nodes get a summary, unless others may join it.
 */
export function withWorkloads(
  cluster: ManagedCluster,
  session: ClusterSession | undefined,
  { members, scheduling }: Pick<ClusterFacts, 'members' | 'scheduling'>,
  now: number,
): readonly ClusterNode[] {
  if (session === undefined || session.tooLarge) return members
  const batch = lockOf(cluster)?.batch
  const claimed = batch && new Set(batch.nodes.map(({ name }) => name))
  const byNode = session.pods.groups(BY_NODE)
  const awaited = scheduling && lastAttempts(scheduling)
  // A pod can become the last attempt of its Job without any change of its own, so the summary of its node is not cached.
  const withAwaited = new Set(awaited?.values().map(({ spec }) => spec?.nodeName))
  return members.map((member) => {
    const isClaimed = claimed?.has(member.name)
    if (isClaimed === false && batch?.window === undefined) return member
    const pods = byNode.get(member.name) ?? []
    return {
      workload:
        isClaimed || withAwaited.has(member.name)
          ? workloadOf(cluster.spec, pods, { isInBatch: isClaimed === true, now, lastAttempts: awaited })
          : idleWorkload(cluster, pods, now),
      ...member,
    }
  })
}

const idleWorkloads = new WeakMap<readonly TrimmedPod[], { readonly rules: string; readonly workload: WorkloadFacts }>()
const rulesOf = memoize(({ spec }: ManagedCluster) => JSON.stringify([spec.order, spec.drain]))

/**
 * Returns the summary of a node's pods, cached until the pods, `spec.order` or `spec.drain` change. A summary with
 * protected pods is not cached, because their protection can expire with time.
 */
function idleWorkload(cluster: ManagedCluster, pods: readonly TrimmedPod[], now: number): WorkloadFacts {
  const known = idleWorkloads.get(pods)
  const rules = rulesOf(cluster)
  if (known?.rules === rules) return known.workload
  const workload = workloadOf(cluster.spec, pods, { isInBatch: false, now })
  if (!workload.protectedPods?.length) idleWorkloads.set(pods, { rules, workload })
  return workload
}
