/** Looks up clusters and operations. Those the caller may not view appear not to exist. */
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import type { Principal } from '../../core/access/principal.ts'
import { mayOnCluster } from '../../core/access/rule.ts'
import { ApiError } from '../errors.ts'
import type { ClusterServices } from './cluster-services.ts'

type Stores = Pick<ClusterServices, 'clusters' | 'operations'>

/** @throws ApiError `cluster_not_found` */
export async function visibleCluster({ clusters }: Stores, { rule }: Principal, name: string): Promise<ManagedCluster> {
  const mayView = mayOnCluster(rule, 'view', name)
  const cluster = mayView ? await clusters.find(name) : undefined
  if (cluster !== undefined) return cluster
  throw new ApiError('cluster_not_found', {
    detail: 'No such cluster is visible to you',
    field: 'name',
    hidden: !mayView,
  })
}

export function visibleClusters({ clusters }: Stores, { rule }: Principal): ManagedCluster[] {
  return clusters
    .list()
    .filter(({ metadata }) => mayOnCluster(rule, 'view', metadata.name))
    .sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1))
}

/** @throws ApiError `operation_not_found` */
export async function visibleOperation(
  { operations }: Stores,
  principal: Principal,
  name: string,
): Promise<NodeOperation> {
  return requireVisible(await operations.find(name), principal)
}

/** Like `visibleOperation`, from the cache only. */
export function visibleOperationNow({ operations }: Stores, principal: Principal, name: string): NodeOperation {
  return requireVisible(operations.peek(name), principal)
}

/** @throws ApiError `operation_not_found` */
export function requireVisible(operation: NodeOperation | undefined, { rule }: Principal): NodeOperation {
  if (operation !== undefined && mayOnCluster(rule, 'view', operation.spec.clusterRef.name)) return operation
  throw new ApiError('operation_not_found', {
    detail: 'No such operation is visible to you',
    field: 'name',
    hidden: operation !== undefined,
  })
}

/** Newest first. */
export function visibleOperations({ operations }: Stores, { rule }: Principal): NodeOperation[] {
  return operations
    .list()
    .filter(({ spec }) => mayOnCluster(rule, 'view', spec.clusterRef.name))
    .sort(newestFirst)
}

/** Timestamps have whole seconds. Of two operations from the same second, the one that ends later is the newer. */
const ageKey = ({ metadata, status }: NodeOperation): string =>
  [metadata.creationTimestamp, status?.finishedAt ?? 'running', metadata.name].join(' ')

const newestFirst = (a: NodeOperation, b: NodeOperation): number => (ageKey(a) < ageKey(b) ? 1 : -1)
