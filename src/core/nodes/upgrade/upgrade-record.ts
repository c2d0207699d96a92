/**
 * Maintains `status.upgrade` of a ManagedCluster: the target version of an unfinished upgrade. The next upgrade has to
 * resume that version, unless it sets `allowNewTarget`.
 */
import type { ManagedCluster, ManagedClusterStatus } from '../../../api/v1alpha1/managed-cluster.ts'
import type { ClusterFacts, ClusterNode } from '../model.ts'
import { lockOf, stateOf } from '../state/held-cluster.ts'
import { isBehind, kubeletIsAt, sameVersion, withLeadingV } from '../state/version.ts'

/** Returns `status.upgrade` for an upgrade that starts. If it resumes an upgrade to the same version, the earlier progress is kept. */
export const upgradeRecord = ({ status }: ManagedCluster, target: string) => ({
  ...(sameVersion(status?.upgrade?.version, target) && status?.upgrade),
  version: withLeadingV(target),
})

export const isPartlyUpgraded = (members: readonly ClusterNode[], target: string): boolean =>
  members.some((member) => kubeletIsAt(member, target)) && members.some((member) => isBehind(member, target))

/**
 * Returns `status.upgrade` if the upgrade is still unfinished. Returns undefined once the cluster is idle and Running,
 * and no node is behind the target version. The record is also dropped if neither a node nor the cluster-wide step
 * reached the target, so that a mistyped version does not block the cluster.
 */
export function unfinishedUpgrade(
  observed: ClusterFacts & { readonly cluster: ManagedCluster },
): ManagedClusterStatus['upgrade'] {
  const { cluster, members, nodesKnown, machinesKnown } = observed
  const record = cluster.status?.upgrade
  // The record is kept while a node still has an operation's boot ID annotation, because the provider may still be upgrading that node.
  if (record === undefined || members.some(({ node }) => node?.mark !== undefined)) return record
  const isSettled = nodesKnown && machinesKnown && lockOf(cluster) === undefined && stateOf(cluster) === 'Running'
  const isOpen = record.clusterStepDone
    ? members.some((member) => isBehind(member, record.version))
    : isPartlyUpgraded(members, record.version)
  return isSettled && !isOpen ? undefined : record
}
