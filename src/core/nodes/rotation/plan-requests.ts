/**
 * Lets the newest rotate request supersede every other rotation. Once the request's operation has locked the cluster,
 * the requested image is stored in the cluster's spec.
 */
import type { NodeOperation } from '../../../api/v1alpha1/node-operation.ts'
import { lockOf } from '../state/held-cluster.ts'
import { hasEnded, isAutomatic } from '../state/operation.ts'
import { imageChanges, requestedRotations } from '../targets/rotate-request.ts'
import { withSettings } from '../targets/store-settings.ts'
import type { RotationAction, RotationObserved } from './model.ts'

/** Whether the operation has neither ended nor been asked to stop. */
export function isActive(operation: NodeOperation): boolean {
  const { spec, metadata } = operation
  return !hasEnded(operation) && !spec.cancel && spec.supersededBy === undefined && !metadata.deletionTimestamp
}

/**
 * Returns true for a rotation or an automatic rollout. Any other operation is somebody's unrelated work, which a rotate
 * request must not cut short.
 */
export const isSupersedable = (operation: NodeOperation): boolean =>
  operation.spec.type === 'Rollout' && (operation.spec.strategy === 'Replace' || isAutomatic(operation))

export function planRequests({ cluster, operations }: RotationObserved): RotationAction[] {
  const active = operations.filter(isActive)
  const [newest] = requestedRotations(active)
  if (newest === undefined) return []
  const { operation, request } = newest
  const supersede = active
    .filter((other) => other !== operation && isSupersedable(other))
    .map((other): RotationAction => ({ kind: 'SupersedeOperation', operation: other, by: operation.metadata.name }))
  const lock = lockOf(cluster)
  if (operation.spec.settingsStored || lock?.uid !== operation.metadata.uid || lock.outcome) return supersede
  const { nodeGroups, problems } = withSettings(cluster.spec.nodeGroups, imageChanges(request))
  if (problems[0] !== undefined) return [{ kind: 'CancelOperation', operation, reason: problems[0].message }]
  return [...supersede, { kind: 'StoreSettings', nodeGroups }, { kind: 'ConfirmSettings', operation }]
}
