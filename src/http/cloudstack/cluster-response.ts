/** Converts a ManagedCluster to CloudStack's `kubernetescluster` object. Undefined fields are left out of the response. */
import { quantityOf } from '../../api/quantity.ts'
import type { ManagedCluster, NodeSettings, NodeType } from '../../api/v1alpha1/managed-cluster.ts'
import { NODE_TYPES } from '../../api/v1alpha1/node-group.ts'
import type { NodeRow } from '../../core/nodes/state/cluster-insight.ts'
import { lockOf, stateOf } from '../../core/nodes/state/held-cluster.ts'
import { cloudStackTime } from '../../net/cloudstack-signature.ts'

/** The `clustertype` of every cluster. CloudStack clients offer to scale, upgrade and stop only clusters of this type. */
export const CLUSTER_TYPE = 'CloudManaged'

export const timeOf = (timestamp: string | undefined): string | undefined =>
  timestamp && cloudStackTime(Date.parse(timestamp))

export function clusterResponse(cluster: ManagedCluster, rows: readonly NodeRow[]): object {
  const { metadata, status: { capacity, lastError, lastOperation, version } = {} } = cluster
  const machines = rows.filter(({ machine }) => machine !== undefined)
  const lock = lockOf(cluster)
  return {
    id: metadata.uid,
    name: metadata.name,
    state: stateOf(cluster),
    clustertype: CLUSTER_TYPE,
    created: timeOf(metadata.creationTimestamp),
    kubernetesversionid: version,
    kubernetesversionname: version,
    cpunumber: capacity && String(capacity.cpu),
    memory: capacity && String(Math.round(quantityOf(capacity.memory) / 2 ** 20)),
    ...Object.assign({}, ...NODE_TYPES.map((type) => typeFields(cluster, type, machines))),
    lasterror: lastError ?? (lastOperation?.phase === 'Cancelled' ? `${lastOperation.name} was cancelled` : undefined),
    virtualmachines: machines.map(({ machineId, name, machine, zone, type }) => ({
      id: machineId,
      name,
      state: machine,
      zonename: zone,
      isetcdnode: type === 'etcd',
    })),
    ...(lock && { jobid: lock.uid, jobstatus: 0 }),
  }
}

function typeFields({ spec, status }: ManagedCluster, type: NodeType, machines: readonly NodeRow[]) {
  const groups = spec.nodeGroups.filter((group) => group.type === type)
  /** Returns the value of a setting that all node groups of this type share, or undefined if they differ. */
  const shared = <T>(read: (settings: NodeSettings) => T): T | undefined => {
    const [value, ...others] = new Set(groups.map(({ settings }) => read(settings)))
    return others.length === 0 ? value : undefined
  }
  // Nodes are counted from the provider's live machines, because the cluster's status lags behind settings that were
  // just stored. The status is used only if the provider reports no machines.
  const live = machines.map((row) => ({
    type: row.type,
    nodes: 1,
    outOfDate: row.lacksOnlyVersion ? 0 : Math.min(row.outOfDate.length, 1),
  }))
  const sum = (field: 'nodes' | 'outOfDate'): number | undefined =>
    (live.length > 0 ? live : status?.groups)
      ?.filter((one) => one.type === type)
      .reduce((total, one) => total + one[field], 0)
  return {
    [type === 'worker' ? 'size' : `${type}nodes`]: sum('nodes'),
    [`${type}nodesoutofdate`]: sum('outOfDate'),
    [`${type}offeringid`]: shared(({ offering }) => offering),
    [`${type}noderootdisksize`]: shared(({ rootDiskSizeGB }) => rootDiskSizeGB),
    [`${type}affinitygroupids`]: shared(({ affinityGroups }) => affinityGroups?.toSorted().join() || undefined),
  }
}
