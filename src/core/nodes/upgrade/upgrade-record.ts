/** `status.upgrade`: the target of an unfinished upgrade, which the next upgrade has to resume. */
import type { ManagedCluster, ManagedClusterStatus } from '../../../api/v1alpha1/managed-cluster.ts'
import type { ClusterFacts, ClusterNode } from '../model.ts'
import { lockOf, stateOf } from '../state/held-cluster.ts'
import { isBehind, kubeletIsAt, sameVersion, withLeadingV } from '../state/version.ts'

/** The record for an upgrade that starts. One that resumes keeps what the earlier attempt reached. */
export const upgradeRecord = ({ status }: ManagedCluster, target: string) => ({
  ...(sameVersion(status?.upgrade?.version, target) && status?.upgrade),
  version: withLeadingV(target),
})

export const isPartlyUpgraded = (members: readonly ClusterNode[], target: string): boolean =>
  members.some((member) => kubeletIsAt(member, target)) && members.some((member) => isBehind(member, target))

/**
 * The record lapses once the cluster is healthy with all of its nodes at the target. It also lapses if neither a node nor the
 * cluster-wide step got there: a typo must not block the cluster.
 */
export function unfinishedUpgrade(
  observed: ClusterFacts & { readonly cluster: ManagedCluster },
): ManagedClusterStatus['upgrade'] {
  const { cluster, members, nodesKnown, machinesKnown } = observed
  const record = cluster.status?.upgrade
  // The provider may still be upgrading a node that was left marked.
  if (record === undefined || members.some(({ node }) => node?.mark !== undefined)) return record
  const isSettled = nodesKnown && machinesKnown && lockOf(cluster) === undefined && stateOf(cluster) === 'Running'
  const isOpen = record.clusterStepDone
    ? members.some((member) => isBehind(member, record.version))
    : isPartlyUpgraded(members, record.version)
  return isSettled && !isOpen ? undefined : record
}
