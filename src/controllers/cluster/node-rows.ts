/** Lists the nodes of a managed cluster as rows for display. */
import { formatTimestamp } from '../../api/timestamp.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { ClusterNode } from '../../core/nodes/model.ts'
import type { NodeRow } from '../../core/nodes/state/cluster-insight.ts'
import { withGroupImage } from '../../core/nodes/state/ledger.ts'
import { replacementReasons } from '../../core/nodes/state/out-of-date.ts'
import { missingData } from '../../core/nodes/state/problem.ts'
import { requestedRestart } from '../../core/nodes/state/restart.ts'
import type { ControllerDeps } from '../deps.ts'
import { type ObserveOptions, observeMembers } from './observe-cluster.ts'

/** Returns one row for each node that is in a node group, sorted by the order of `spec.nodeGroups` and then by name. */
export async function nodeRows(
  deps: ControllerDeps,
  cluster: ManagedCluster,
  options: ObserveOptions,
): Promise<readonly NodeRow[]> {
  const { facts, link } = await observeMembers(deps, cluster, { ...options, orLastMachines: true })
  const listedAt = link?.lastListed && formatTimestamp(deps.clock.now() - deps.clock.monotonic() + link.lastListed.at)
  const cause = facts.machinesKnown ? undefined : missingData({ ...facts, nodesKnown: true })?.message
  const unread =
    cause === undefined ? undefined : omitUndefined<NonNullable<NodeRow['unread']>>({ cause, knownAt: listedAt })
  const version = cluster.status?.upgrade?.version
  return cluster.spec.nodeGroups.flatMap(({ name, settings }) =>
    facts.members
      .filter(({ group }) => group === name)
      .map((member) => {
        const target = { settings: withGroupImage(facts, name, settings) }
        const row = rowOf(member, replacementReasons(member, { ...target, version }), unread)
        return row.outOfDate.length > 0 && replacementReasons(member, target).length === 0
          ? { ...row, lacksOnlyVersion: true }
          : row
      }),
  )
}

function rowOf(member: ClusterNode, differences: readonly string[], unread: NodeRow['unread']): NodeRow {
  const { name, group, type, zone, machine, node } = member
  return omitUndefined({
    name,
    group,
    type,
    zone,
    machine: unread ? undefined : machine?.state,
    unread,
    machineId: machine?.id,
    ready: node?.ready,
    cordon: node?.cordon,
    marked: node?.mark === undefined ? undefined : true,
    outOfDate: differences,
    restartRequired: requestedRestart(member),
  })
}
