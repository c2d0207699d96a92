/** Writes an operation's two mutable fields. Each only changes to true, so the writes are idempotent. */

import type { ObjectMeta } from '../../api/resource.ts'
import { Annotation } from '../../api/v1alpha1/labels.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import { NODE_OPERATIONS } from '../../api/v1alpha1/resources.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { hasEnded } from '../../core/nodes/run/operation-status.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { isKubeError } from '../../kube/errors.ts'
import { fenceOf } from '../../kube/fenced-patch.ts'
import type { ClusterServices } from '../clusters/cluster-services.ts'
import { ApiError } from '../errors.ts'

type Stores = Pick<ClusterServices, 'deps' | 'operations'>

const ATTEMPTS = 8
const MAX_REASON = 1_000

/** `why` is recorded on the operation. @throws ApiError `operation_not_found`, `operation_ended`, `conflict_retryable` */
export const cancelOperation = (services: Stores, operation: NodeOperation, why: string): Promise<NodeOperation> =>
  setTrue(services, operation, {
    field: 'cancel',
    annotations: { [Annotation.cancelReason]: why.slice(0, MAX_REASON) },
  })

/** @throws ApiError `operation_not_found`, `operation_ended`, `conflict_retryable` */
export const confirmSettings = (services: Stores, operation: NodeOperation): Promise<NodeOperation> =>
  setTrue(services, operation, { field: 'settingsStored' })

interface Change {
  readonly field: 'cancel' | 'settingsStored'
  readonly annotations?: Readonly<Record<string, string>>
}

async function setTrue(
  services: Stores,
  operation: NodeOperation,
  { field: what, annotations }: Change,
): Promise<NodeOperation> {
  const { name, uid } = operation.metadata
  let current: NodeOperation | undefined = operation
  for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
    // A different UID means a different operation.
    if (current === undefined || current.metadata.uid !== uid) throw new ApiError('operation_not_found')
    if (hasEnded(current)) throw endedAlready(current)
    if (current.spec[what]) return current
    const written = await tryWrite(services, current, omitUndefined({ spec: { [what]: true }, annotations }))
    if (written !== undefined) return written
    current = await services.operations.read(name)
  }
  throw new ApiError('conflict_retryable', {
    error: 'The operation is changing too fast',
    detail: `${ATTEMPTS} attempts conflicted with other writers; retry the request`,
  })
}

export function endedAlready({ metadata, status }: NodeOperation): ApiError {
  const why = status?.message === undefined ? '' : `: ${status.message}`
  return new ApiError('operation_ended', {
    detail: `Operation ${metadata.name} is ${status?.phase}${why}`,
    field: 'name',
  })
}

/** Undefined on a write conflict. */
async function tryWrite(
  { deps, operations }: Stores,
  current: NodeOperation,
  { spec, annotations }: { readonly spec: object; readonly annotations?: Record<string, string> },
): Promise<NodeOperation | undefined> {
  try {
    const body = { metadata: omitUndefined<ObjectMeta>({ ...fenceOf(current), annotations }), spec }
    const written = await deps.client.patch(NODE_OPERATIONS, refOf(current), { type: 'merge', body })
    operations.wrote(written)
    return written
  } catch (error) {
    if (isKubeError(error, 'NotFound')) throw new ApiError('operation_not_found')
    if (isKubeError(error, 'Conflict')) return undefined
    throw error
  }
}
