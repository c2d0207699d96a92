/** Looks up clusters and operations for a caller. An object that the caller may not view appears not to exist. */
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import type { Principal } from '../../core/access/principal.ts'
import { mayOnCluster } from '../../core/access/rule.ts'
import { ApiError } from '../errors.ts'
import type { ClusterServices } from './cluster-services.ts'

type Stores = Pick<ClusterServices, 'clusters' | 'operations'>

/** Returns the named cluster. @throws ApiError `cluster_not_found` if it does not exist or the caller may not view it. */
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

/** Returns the named operation. @throws ApiError `operation_not_found` if it does not exist or the caller may not view its cluster. */
export async function visibleOperation(
  { operations }: Stores,
  principal: Principal,
  name: string,
): Promise<NodeOperation> {
  return requireVisible(await operations.find(name), principal)
}

/**
 * Returns the named operation from the cache, without asking the API server.
 * @throws ApiError `operation_not_found` if it is not cached or the caller may not view its cluster.
 */
export function visibleOperationNow({ operations }: Stores, principal: Principal, name: string): NodeOperation {
  return requireVisible(operations.peek(name), principal)
}

/** Returns the given operation. @throws ApiError `operation_not_found` if it is undefined or the caller may not view its cluster. */
export function requireVisible(operation: NodeOperation | undefined, { rule }: Principal): NodeOperation {
  if (operation !== undefined && mayOnCluster(rule, 'view', operation.spec.clusterRef.name)) return operation
  throw new ApiError('operation_not_found', {
    detail: 'No such operation is visible to you',
    field: 'name',
    hidden: operation !== undefined,
  })
}

/** Returns the operations on the clusters that the caller may view, newest first. */
export function visibleOperations({ operations }: Stores, { rule }: Principal): NodeOperation[] {
  return operations
    .list()
    .filter(({ spec }) => mayOnCluster(rule, 'view', spec.clusterRef.name))
    .sort(newestFirst)
}

/**
 * Returns the key that sorts operations by age. Creation timestamps have whole seconds, so of two operations from the
 * same second, the one that ends later counts as newer.
 */
const ageKey = ({ metadata, status }: NodeOperation): string =>
  [metadata.creationTimestamp, status?.finishedAt ?? 'running', metadata.name].join(' ')

const newestFirst = (a: NodeOperation, b: NodeOperation): number => (ageKey(a) < ageKey(b) ? 1 : -1)
