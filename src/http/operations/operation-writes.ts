/** Sets `cancel`, `stopWaiting` and `settingsStored` in a NodeOperation's spec. Each only changes to true, so the writes are idempotent. */

import type { ObjectMeta } from '../../api/resource.ts'
import { Annotation } from '../../api/v1alpha1/labels.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import { NODE_OPERATIONS } from '../../api/v1alpha1/resources.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { hasEnded } from '../../core/nodes/state/operation.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { fenceOf } from '../../kube/fenced-patch.ts'
import type { ClusterServices } from '../clusters/cluster-services.ts'
import { ApiError } from '../errors.ts'
import { updateWithRetry } from '../server/update-with-retry.ts'

type Stores = Pick<ClusterServices, 'deps' | 'operations'>

const MAX_REASON = 1_000

/**
 * Asks an operation to cancel, and records `why` in an annotation.
 * @throws ApiError `operation_not_found` or `operation_ended`, or `conflict_retryable` after too many conflicts.
 */
export const cancelOperation = (services: Stores, operation: NodeOperation, why: string): Promise<NodeOperation> =>
  setTrue(services, operation, {
    field: 'cancel',
    annotations: { [Annotation.cancelReason]: why.slice(0, MAX_REASON) },
  })

/**
 * Tells a cancelled operation to stop waiting for nodes that do not come back or join.
 * @throws ApiError `operation_not_found` or `operation_ended`, or `conflict_retryable` after too many conflicts.
 */
export const endWait = (services: Stores, operation: NodeOperation): Promise<NodeOperation> =>
  setTrue(services, operation, { field: 'stopWaiting' })

/**
 * Tells an operation that its settings are stored on the cluster, so that it may proceed.
 * @throws ApiError `operation_not_found` or `operation_ended`, or `conflict_retryable` after too many conflicts.
 */
export const confirmSettings = (services: Stores, operation: NodeOperation): Promise<NodeOperation> =>
  setTrue(services, operation, { field: 'settingsStored' })

interface Change {
  readonly field: 'cancel' | 'stopWaiting' | 'settingsStored'
  readonly annotations?: Readonly<Record<string, string>>
}

function setTrue({ deps, operations }: Stores, operation: NodeOperation, change: Change): Promise<NodeOperation> {
  const { field, annotations } = change
  const tooFast = 'The operation is changing too fast'
  return updateWithRetry(
    { read: operations.read, notFound: 'operation_not_found', tooFast },
    operation,
    async (current) => {
      if (hasEnded(current)) throw endedAlready(current)
      if (current.spec[field]) return current
      const body = {
        metadata: omitUndefined<ObjectMeta>({ ...fenceOf(current), annotations }),
        spec: { [field]: true },
      }
      const written = await deps.client.patch(NODE_OPERATIONS, refOf(current), { type: 'merge', body })
      operations.wrote(written)
      return written
    },
  )
}

export function endedAlready({ metadata, status }: NodeOperation): ApiError {
  const why = status?.message === undefined ? '' : `: ${status.message}`
  return new ApiError('operation_ended', {
    detail: `Operation ${metadata.name} is ${status?.phase}${why}`,
    field: 'name',
  })
}
