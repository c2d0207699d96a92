/** Computes the overall health and capacity of a cluster. */

import type { ManagedCluster } from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { plural } from '../../../base/plural.ts'
import type { ClusterFacts, ClusterNode } from '../model.ts'
import { memoryProblem, missingData, named, type Problem } from '../state/problem.ts'
import { hasNode, isRunning, isServing } from '../state/run-facts.ts'
import { isBehind, kubeletIsAt } from '../state/version.ts'
import { etcdUnknown, firstEtcdComplaint } from './quorum.ts'

/**
 * Returns what is wrong with the cluster, or undefined if every machine is running, every node is Ready and etcd is
 * healthy. Missing data counts as a problem.
 */
export function clusterProblem(facts: ClusterFacts): Problem | undefined {
  const wrong = (message: string): Problem => ({ reason: NodeReason.Unhealthy, message })
  if (facts.tooLarge !== undefined) return memoryProblem(facts)
  if (!facts.machinesKnown) return missingData(facts)
  const down = facts.members.filter((member) => !isRunning(member))
  if (down.length > 0) return wrong(`${plural(down.length, 'machine is', 'machines are')} not running: ${named(down)}`)
  if (!facts.nodesKnown) return missingData(facts)
  const notReady = facts.members.filter((member) => hasNode(member) && !isServing(member))
  if (notReady.length > 0)
    return wrong(`${plural(notReady.length, 'node is', 'nodes are')} not Ready: ${named(notReady)}`)
  const hasEtcd = facts.members.some(({ type }) => type !== 'worker')
  if (!hasEtcd) return undefined
  if (facts.etcd === undefined) return wrong(etcdUnknown(facts))
  const sick = facts.etcd.members.filter(({ healthy }) => !healthy)
  if (sick.length > 0)
    return wrong(
      `${plural(sick.length, 'etcd member is', 'etcd members are')} not healthy: ${named(sick)}${firstEtcdComplaint(sick)}`,
    )
  return facts.etcd.ready ? undefined : wrong('etcd does not report ready')
}

/**
 * Returns a problem if an upgrade Job has failed on a node that is still behind, and some kubelet already has the new
 * version. The failed node may be half upgraded, however healthy it looks.
 */
export function halfUpgraded(
  { spec, status }: ManagedCluster,
  members: readonly ClusterNode[],
  failedNodes = status?.failedNodes,
): Problem | undefined {
  const target = status?.upgrade?.version
  if (spec.provider.reboot?.upgrade === undefined || target === undefined) return undefined
  const failed = members.filter((member) => failedNodes?.includes(member.name) && isBehind(member, target))
  if (failed.length === 0 || !members.some((member) => kubeletIsAt(member, target))) return undefined
  return {
    reason: NodeReason.UpgradeUnfinished,
    message: `the upgrade to ${target} failed on ${named(failed)}: resume it`,
  }
}

/** Sums the current cores and memory of the control and worker machines. An operation may change their sizes. */
export function capacityOf(members: readonly ClusterNode[]): { cpu: number; memory: string } {
  let cpu = 0
  let memoryMiB = 0
  for (const { type, machine } of members) {
    if (type === 'etcd') continue
    cpu += machine?.cpu ?? 0
    memoryMiB += machine?.memoryMiB ?? 0
  }
  return { cpu, memory: `${memoryMiB}Mi` }
}

/** Returns what to add to a refusal that is due to the state Alert, so that it names the cause, or '' if the cause is gone. */
export function describeAlert(facts: ClusterFacts): string {
  const problem = clusterProblem(facts)
  return problem === undefined ? '' : ` (${problem.message})`
}
