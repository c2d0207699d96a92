/** Executes the actions of `planRotation`. */
import { CONFIG_MAPS } from '../../api/builtin/core.ts'
import { Annotation } from '../../api/v1alpha1/labels.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation, NodeOperationSpec } from '../../api/v1alpha1/node-operation.ts'
import { MANAGED_CLUSTERS, NODE_OPERATIONS } from '../../api/v1alpha1/resources.ts'
import { assertNever } from '../../base/assert-never.ts'
import type { RotationAction } from '../../core/nodes/rotation/model.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { fencedPatch, fenceOf } from '../../kube/fenced-patch.ts'
import type { ControllerDeps } from '../deps.ts'

export async function executeRotation(
  deps: ControllerDeps,
  cluster: ManagedCluster,
  action: RotationAction,
): Promise<void> {
  const { client, caches } = deps
  switch (action.kind) {
    case 'CreateOperation':
      return caches.operations.record(await client.create(NODE_OPERATIONS, action.operation))
    case 'SupersedeOperation':
      return await patchOperation(deps, action.operation, { supersededBy: action.by })
    case 'CancelOperation':
      return await patchOperation(
        deps,
        action.operation,
        { cancel: true },
        { [Annotation.cancelReason]: action.reason },
      )
    case 'ConfirmSettings':
      return await patchOperation(deps, action.operation, { settingsStored: true })
    case 'StoreSettings': {
      const patch = fencedPatch(cluster, { spec: { ...cluster.spec, nodeGroups: action.nodeGroups } })
      if (patch !== undefined) caches.clusters.record(await client.patch(MANAGED_CLUSTERS, refOf(cluster), patch))
      return
    }
    case 'RecordTrigger': {
      const metadata = { ...fenceOf(action.trigger), annotations: { [Annotation.triggerStatus]: action.status } }
      await client.patch(CONFIG_MAPS, refOf(action.trigger), { type: 'merge', body: { metadata } })
      return
    }
    default:
      return assertNever(action)
  }
}

async function patchOperation(
  { client, caches }: ControllerDeps,
  operation: NodeOperation,
  spec: Partial<NodeOperationSpec>,
  annotations: Readonly<Record<string, string>> = {},
): Promise<void> {
  const body = { metadata: { ...fenceOf(operation), annotations }, spec }
  caches.operations.record(await client.patch(NODE_OPERATIONS, refOf(operation), { type: 'merge', body }))
}
