/** `status.upgrade`: the target of an unfinished upgrade, which the next upgrade has to resume. */
import type { ManagedCluster, ManagedClusterStatus } from '../../../api/v1alpha1/managed-cluster.ts'
import type { ClusterFacts, ClusterNode } from '../model.ts'
import { lockOf, stateOf } from '../state/held-cluster.ts'
import { isBehind, sameVersion } from '../state/version.ts'

export const isPartlyUpgraded = (members: readonly ClusterNode[], target: string): boolean =>
  members.some(({ node }) => sameVersion(node?.kubeletVersion, target)) &&
  members.some((member) => isBehind(member, target))

/** The record lapses once the cluster is healthy with all of its nodes at the target, or none: a typo must not block it. */
export function unfinishedUpgrade(
  observed: ClusterFacts & { readonly cluster: ManagedCluster },
): ManagedClusterStatus['upgrade'] {
  const { cluster, members, nodesKnown, machinesKnown } = observed
  const record = cluster.status?.upgrade
  // The provider may still be upgrading a node that was left marked.
  if (record === undefined || members.some(({ node }) => node?.mark !== undefined)) return record
  const isSettled = nodesKnown && machinesKnown && lockOf(cluster) === undefined && stateOf(cluster) === 'Running'
  return isSettled && !isPartlyUpgraded(members, record.version) ? undefined : record
}
