/** Converts a ManagedCluster to the form in which the HTTP API returns it. */
import type { ManagedCluster, NodeGroup } from '../../api/v1alpha1/managed-cluster.ts'
import type { OperationNode } from '../../api/v1alpha1/node-operation.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { Principal } from '../../core/access/principal.ts'
import { mayOnCluster } from '../../core/access/rule.ts'
import type { NodeRow } from '../../core/nodes/state/cluster-insight.ts'
import { lockOf, stateOf } from '../../core/nodes/state/held-cluster.ts'
import { rotationFields } from '../rotation/rotation-view.ts'
import type { ClusterDetail, ClusterView } from './cluster-schema.ts'

/** Returns the API's view of a cluster. `sameClusterAs` lists only the clusters that `viewer` may view, and none without a viewer. */
export function clusterView(cluster: ManagedCluster, viewer?: Principal): ClusterView {
  const { metadata, spec, status = {} } = cluster
  const same = status.sameClusterAs?.filter((name) => viewer !== undefined && mayOnCluster(viewer.rule, 'view', name))
  return omitUndefined({
    name: metadata.name,
    uid: metadata.uid,
    createdAt: metadata.creationTimestamp,
    state: stateOf(cluster),
    provider: spec.provider.type,
    sameClusterAs: same?.length ? same : undefined,
    operation: holderView(cluster),
    lastOperation: lastOperation(cluster),
    ...rotationFields(cluster),
    groups: spec.nodeGroups.map((group) => groupView(cluster, group)),
    healthChecks: status.healthChecks?.map(({ specHash: _, ...result }) => result),
    version: status.version,
    upgradingTo: status.upgrade?.version,
    capacity: status.capacity,
    lastError: status.lastError,
    ungrouped: status.ungrouped,
    conditions: status.conditions,
  })
}

function holderView(cluster: ManagedCluster): ClusterView['operation'] {
  const lock = lockOf(cluster)
  return lock === undefined ? undefined : { name: lock.name, type: lock.type, since: lock.startedAt }
}

function lastOperation({ status }: ManagedCluster): ClusterView['lastOperation'] {
  const last = status?.lastOperation
  return last === undefined ? undefined : { name: last.name, phase: last.phase, endedAt: last.finishedAt }
}

function groupView({ status }: ManagedCluster, { name, type, settings, maxUnavailable }: NodeGroup) {
  const { name: _name, type: _type, ...counts } = status?.groups?.find((group) => group.name === name) ?? {}
  return { name, type, ...counts, settings, maxUnavailable }
}

/**
 * Returns the API's view of a cluster with its nodes. `steps` is the progress of each node in the operation that has
 * locked the cluster.
 */
export function clusterDetail(
  cluster: ManagedCluster,
  viewer: Principal,
  rows: readonly NodeRow[],
  steps: readonly OperationNode[],
): ClusterDetail {
  const byName = new Map(steps.map((node) => [node.name, node]))
  return { ...clusterView(cluster, viewer), nodes: rows.map((row) => nodeView(row, byName.get(row.name))) }
}

function nodeView(row: NodeRow, at: OperationNode | undefined): ClusterDetail['nodes'][number] {
  return omitUndefined({
    ...row,
    outOfDate: [...row.outOfDate],
    step: at?.step,
    since: at?.since,
    waitingFor: at?.message,
  })
}
