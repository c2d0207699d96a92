/** Lists the nodes of a managed cluster as rows for display. */
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { ClusterNode } from '../../core/nodes/model.ts'
import type { NodeRow } from '../../core/nodes/state/cluster-insight.ts'
import { withGroupImage } from '../../core/nodes/state/ledger.ts'
import { replacementReasons } from '../../core/nodes/state/out-of-date.ts'
import { requestedRestart } from '../../core/nodes/state/restart.ts'
import type { ControllerDeps } from '../deps.ts'
import { type ObserveOptions, observeMembers } from './observe-cluster.ts'

/** Returns one row for each node that is in a node group, sorted by the order of `spec.nodeGroups` and then by name. */
export async function nodeRows(
  deps: ControllerDeps,
  cluster: ManagedCluster,
  options: ObserveOptions,
): Promise<readonly NodeRow[]> {
  const { facts } = await observeMembers(deps, cluster, options)
  const version = cluster.status?.upgrade?.version
  return cluster.spec.nodeGroups.flatMap(({ name, settings }) =>
    facts.members
      .filter(({ group }) => group === name)
      .map((member) => {
        const target = { settings: withGroupImage(facts, name, settings) }
        const row = rowOf(member, replacementReasons(member, { ...target, version }))
        return row.outOfDate.length > 0 && replacementReasons(member, target).length === 0
          ? { ...row, lacksOnlyVersion: true }
          : row
      }),
  )
}

function rowOf(member: ClusterNode, differences: readonly string[]): NodeRow {
  const { name, group, type, zone, machine, node } = member
  return omitUndefined({
    name,
    group,
    type,
    zone,
    machine: machine?.state,
    machineId: machine?.id,
    ready: node?.ready,
    cordon: node?.cordon,
    marked: node?.mark === undefined ? undefined : true,
    outOfDate: differences,
    restartRequired: requestedRestart(member),
  })
}
