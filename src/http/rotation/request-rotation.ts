/** Checks a rotate request and creates its operation. The rotation controller does the rest. */
import { hash } from 'node:crypto'
import { Annotation } from '../../api/v1alpha1/labels.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import { NODE_OPERATIONS } from '../../api/v1alpha1/resources.ts'
import { canonicalJson } from '../../base/canonical-json.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { ownerKey } from '../../core/access/owner.ts'
import type { Principal } from '../../core/access/principal.ts'
import { invalidOption } from '../../core/nodes/rotation/validate-request.ts'
import type { RolloutPlan, RotateRequest } from '../../core/nodes/state/cluster-insight.ts'
import { imageChanges, renderRotation } from '../../core/nodes/targets/rotate-request.ts'
import { isKubeError } from '../../kube/errors.ts'
import { requireShownPlan } from '../clusters/rollout-plan-view.ts'
import { ApiError, invalidRequest } from '../errors.ts'
import { refusalError } from '../operations/await-operation.ts'
import type { Stores } from '../operations/create-operation.ts'
import { refusedByServer } from '../server/error-handler.ts'

export interface RotateCall {
  readonly principal: Principal
  readonly request: RotateRequest
  readonly idempotencyKey: string | undefined
  readonly planDigest?: string | undefined
}

const sha256 = (value: unknown): string => hash('sha256', canonicalJson(value))

/** Returns a new operation, or the existing one with the same idempotency key. @throws ApiError if the request is refused. */
export async function requestRotation(
  { deps, operations, clusters }: Stores,
  cluster: ManagedCluster,
  { principal, request, planDigest, idempotencyKey = deps.random.uuid() }: RotateCall,
): Promise<NodeOperation> {
  requireValid(request)
  const mark = `${sha256([ownerKey(principal), idempotencyKey])}.${sha256([cluster.metadata.uid, request])}`
  const name = `rotate-${mark.slice(0, 12)}`
  const earlier = await operations.read(name)
  if (earlier !== undefined) return sameRequest(earlier, mark)
  const { groups, refusal } = await deps.insight.checkRotation(cluster, request)
  if (refusal !== undefined)
    throw (
      refusalError(refusal.reason, refusal.message) ??
      new ApiError('cluster_unreachable', { detail: refusal.message, retryAfterSeconds: 5 })
    )
  if (planDigest !== undefined) {
    const current = (await clusters.read(cluster.metadata.name)) ?? cluster
    requireShownPlan(planDigest, await previewRotation({ deps }, current, request), current)
  }
  const annotations = { [Annotation.requestedBy]: principal.identity, [Annotation.idempotency]: mark }
  try {
    const draft = renderRotation(cluster, { name, annotations }, request, { at: deps.clock.now(), groups })
    const operation = await deps.client.create(NODE_OPERATIONS, draft)
    operations.wrote(operation)
    return operation
  } catch (error) {
    if (isKubeError(error, 'AlreadyExists')) return sameRequest(await operations.read(name), mark)
    throw refusedByServer(error, 'operation')
  }
}

function sameRequest(operation: NodeOperation | undefined, mark: string): NodeOperation {
  if (operation?.metadata.annotations?.[Annotation.idempotency] === mark) return operation
  throw new ApiError('idempotency_mismatch', { field: 'idempotencyKey' })
}

function requireValid(request: RotateRequest): void {
  const invalid = invalidOption(request)
  if (invalid !== undefined) throw invalidRequest(invalid.field, invalid.message)
}

/**
 * Returns the plan of a rotation. Unlike in other plans, a rotation that is already running is no reason for a refusal,
 * because the new one would supersede it.
 * @throws ApiError `invalid_request` if an option is invalid.
 */
export async function previewRotation(
  { deps }: Pick<Stores, 'deps'>,
  cluster: ManagedCluster,
  request: RotateRequest,
): Promise<RolloutPlan> {
  requireValid(request)
  const { image, ...options } = request
  const { groups, refusal } = await deps.insight.checkRotation(cluster, request)
  const plan = await deps.insight.plan(cluster, {
    ...options,
    strategy: 'Replace',
    settings: imageChanges({ image, groups }),
  })
  return omitUndefined({ ...plan, refused: refusal && { reason: refusal.reason, message: refusal.message } })
}
