/**
 * Creates a NodeOperation, after checking that the cluster is free, that its state allows the operation, and that the
 * settings are valid. `begin-operation.ts` then waits for the operation to lock the cluster, validates and stores the
 * settings, and sets `spec.settingsStored`.
 *
 * Any failure before the settings are stored cancels the operation and restores the cluster's state. If this process
 * dies at that point, the operation gives up after `nodeTimeout`, unless a retry with the same idempotency key resumes
 * it.
 */

import { findCondition } from '../../api/v1alpha1/conditions.ts'
import { Annotation, Label, OPERATOR_NAME } from '../../api/v1alpha1/labels.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation, NodeOperationInput } from '../../api/v1alpha1/node-operation.ts'
import { NODE_OPERATIONS } from '../../api/v1alpha1/resources.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { entryOf } from '../../core/nodes/state/cluster-state.ts'
import { stateOf } from '../../core/nodes/state/held-cluster.ts'
import { isKubeError } from '../../kube/errors.ts'
import type { ClusterServices } from '../clusters/cluster-services.ts'
import { acceptedGroups, requireFree } from '../clusters/refusals.ts'
import { requireShownPlan } from '../clusters/rollout-plan-view.ts'
import { ApiError } from '../errors.ts'
import { refusedByServer } from '../server/error-handler.ts'
import type { OperationRequest } from './operation-request.ts'
import { scaleUpgradeFields } from './scale-upgrade-fields.ts'

export type Stores = Pick<ClusterServices, 'deps' | 'clusters' | 'operations' | 'limits' | 'closing'>

/** Returns a new operation, or the existing one with the same idempotency key. @throws ApiError if the request is refused. */
export async function createOperation(
  services: Stores,
  request: OperationRequest,
  cluster: ManagedCluster,
): Promise<{ readonly operation: NodeOperation; readonly created: boolean }> {
  const name = nameFor(services, request)
  if (request.idempotency !== undefined) {
    const earlier = await services.operations.read(name)
    if (earlier !== undefined) return { operation: sameRequest(request, earlier), created: false }
  }
  const current = await fresh(services, cluster)
  requireEnterable(services, request, current)
  // The settings are validated again once the operation has locked the cluster, because the cluster may change until then.
  if (request.settings !== undefined)
    await acceptedGroups(services, current, { settings: request.settings, rollout: true })
  await requirePlan(services, request, current)
  try {
    const operation = await services.deps.client.create(NODE_OPERATIONS, newOperation(services, request, name))
    services.operations.wrote(operation)
    return { operation, created: true }
  } catch (error) {
    if (isKubeError(error, 'AlreadyExists'))
      return { operation: await overtaken(services, request, name), created: false }
    throw refusedByServer(error, 'operation')
  }
}

async function requirePlan({ deps }: Stores, request: OperationRequest, cluster: ManagedCluster): Promise<void> {
  const { principal: _who, cluster: _name, through: _api, idempotency: _key, planDigest, type, ...asked } = request
  if (planDigest !== undefined && (type === 'Rollout' || type === 'Upgrade' || type === 'Scale'))
    requireShownPlan(planDigest, await deps.insight.plan(cluster, { ...asked, type }), cluster)
}

/**
 * Checks that the cluster is free and that its state allows this type of operation, so that a request that cannot
 * succeed leaves no NodeOperation behind.
 */
function requireEnterable(services: Stores, { type }: OperationRequest, cluster: ManagedCluster): void {
  requireFree(services, cluster)
  const state = stateOf(cluster)
  const entry = entryOf(type, state)
  // The state `Recovering` is not refused, because it lasts only a moment and the operation waits for it to pass.
  if (entry.allowed || state === 'Recovering') return
  const cause = state === 'Created' ? findCondition(cluster.status?.conditions, 'Ready')?.message : undefined
  throw new ApiError('cluster_state_refused', {
    detail: cause === undefined ? entry.message : `${entry.message} (${cause})`,
    field: 'cluster',
  })
}

async function fresh({ clusters }: Stores, { metadata }: ManagedCluster): Promise<ManagedCluster> {
  const cluster = await clusters.read(metadata.name)
  if (cluster !== undefined) return cluster
  throw new ApiError('cluster_not_found', { field: 'cluster' })
}

/**
 * Returns the name for a new operation. With an idempotency key the name is derived from the key, so that a duplicate
 * request gets AlreadyExists.
 */
function nameFor({ deps }: Stores, { type, idempotency }: OperationRequest): string {
  return idempotency === undefined
    ? `${type.toLowerCase()}-${deps.random.hex(6)}`
    : `op-${idempotency.keyHash.slice(0, 12)}`
}

function newOperation({ deps }: Stores, request: OperationRequest, name: string): NodeOperation {
  const { principal, cluster, type, settings, maxUnavailable, allowLastWorker, selector, idempotency } = request
  const operation: NodeOperationInput = {
    metadata: {
      name,
      namespace: deps.namespace,
      labels: { [Label.managedBy]: OPERATOR_NAME },
      annotations: omitUndefined({
        [Annotation.requestedBy]: principal.identity,
        [Annotation.requestedThrough]: request.through,
        [Annotation.idempotency]: markOf(idempotency),
      }),
    },
    spec: omitUndefined({
      type,
      clusterRef: { name: cluster },
      allowLastWorker: allowLastWorker ?? false,
      settingsStored: settings === undefined,
      cancel: false,
      ...scaleUpgradeFields(request),
      restart: request.restart,
      groups: request.groups,
      orderBy: request.orderBy,
      overrides: request.overrides,
      maxUnavailable,
      selector,
    }),
  }
  // The cast is safe because the API server applies the defaults and returns a complete NodeOperation.
  return operation as NodeOperation
}

const markOf = (idempotency: OperationRequest['idempotency']): string | undefined =>
  idempotency === undefined ? undefined : `${idempotency.keyHash}.${idempotency.requestHash}`

function sameRequest({ idempotency }: OperationRequest, operation: NodeOperation): NodeOperation {
  if (operation.metadata.annotations?.[Annotation.idempotency] === markOf(idempotency)) return operation
  throw new ApiError('idempotency_mismatch', { field: 'idempotencyKey' })
}

async function overtaken(services: Stores, request: OperationRequest, name: string): Promise<NodeOperation> {
  const operation = await services.operations.read(name)
  // The operation was deleted just after the AlreadyExists error, or a random name collided (1 in 2^48). The client is asked to retry.
  if (operation === undefined || request.idempotency === undefined)
    throw new ApiError('operation_not_started', { retryAfterSeconds: 1 })
  return sameRequest(request, operation)
}
