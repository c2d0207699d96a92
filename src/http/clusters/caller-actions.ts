/**
 * Changes a cluster on behalf of a request's caller, for both `/v1` and the CloudStack API. Each function checks the
 * caller's permission and writes to the audit log.
 */
import type { FastifyRequest } from 'fastify'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import type { SettingsChanges } from '../../core/nodes/state/cluster-insight.ts'
import { requireVerbs, verbsFor } from '../auth/cluster-access.ts'
import { beginOperation } from '../operations/begin-operation.ts'
import { createOperation } from '../operations/create-operation.ts'
import type { OperationRequest } from '../operations/operation-request.ts'
import { cancelOperation, endWait } from '../operations/operation-writes.ts'
import type { ClusterServices } from './cluster-services.ts'
import { visibleCluster } from './find-cluster.ts'
import { recordChange } from './record-change.ts'
import { keepSettings } from './store-settings.ts'

export async function startAsCaller(
  services: ClusterServices,
  request: FastifyRequest,
  asked: OperationRequest,
): Promise<NodeOperation> {
  const cluster = await visibleCluster(services, asked.principal, asked.cluster)
  const { type, settings, overrides } = asked
  requireVerbs(asked.principal, asked.cluster, ...verbsFor(type, (settings ?? overrides) !== undefined))
  const { operation, created } = await createOperation(services, asked, cluster)
  const { name } = operation.metadata
  if (created)
    recordChange(services, request, { ManagedCluster: asked.cluster, NodeOperation: name, change: type, overrides })
  return await beginOperation(services, operation, settings)
}

export async function cancelAsCaller(
  services: ClusterServices,
  request: FastifyRequest,
  operation: NodeOperation,
  stopWaiting = false,
): Promise<NodeOperation> {
  const { clusterRef, type } = operation.spec
  const principal = services.sessions.principalOf(request)
  requireVerbs(principal, clusterRef.name, ...verbsFor(type))
  const cancelled = await cancelOperation(services, operation, `asked for by ${principal.identity}`)
  const { name } = operation.metadata
  recordChange(services, request, { ManagedCluster: clusterRef.name, NodeOperation: name, change: 'cancel' })
  return stopWaiting ? await endWait(services, cancelled) : cancelled
}

export async function storeAsCaller(
  services: ClusterServices,
  request: FastifyRequest,
  cluster: ManagedCluster,
  settings: SettingsChanges,
): Promise<ManagedCluster> {
  const { name } = cluster.metadata
  requireVerbs(services.sessions.principalOf(request), name, 'set')
  const stored = await keepSettings(services, cluster, settings)
  recordChange(services, request, { ManagedCluster: name, change: 'set' })
  return stored
}
