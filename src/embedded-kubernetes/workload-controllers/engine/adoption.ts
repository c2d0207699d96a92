/**
 * A workload adopts the objects without a controller that its selector matches, and releases its own that no longer match
 * [k8s ControllerRefManager]. Pure.
 */

import { isDeleting, type KubeObject, type ResourceType } from '../../../api/resource.ts'
import { type LabelSelector, selectorMatches } from '../../../base/label-selector.ts'
import { controllerRef, ownerReferenceTo } from '../objects/pods.ts'
import type { Action } from './plan.ts'

export interface Claimant {
  readonly type: ResourceType
  readonly owner: KubeObject
  readonly selector: LabelSelector | undefined
  /** A further condition for an object to belong to the owner. */
  readonly fits?: ((object: KubeObject) => boolean) | undefined
  /** Is added to what it adopts. */
  readonly finalizer?: string
  /** It neither adopts nor releases. */
  readonly isPassive?: boolean
}

export const belongsTo = ({ selector, fits }: Pick<Claimant, 'selector' | 'fits'>, object: KubeObject): boolean =>
  selectorMatches(selector, object.metadata.labels) && (fits?.(object) ?? true)

/** `objects` are the owner's own, and those of its namespace that have no controller. */
export function planAdoption(claimant: Claimant, type: ResourceType, objects: readonly KubeObject[]): Action[] {
  const { owner, finalizer, isPassive } = claimant
  if (isDeleting(owner) || isPassive) return []
  return objects.flatMap((object): Action[] => {
    const isOwned = controllerRef(object) !== undefined
    if (isDeleting(object) || isOwned === belongsTo(claimant, object)) return []
    const others = (object.metadata.ownerReferences ?? []).filter(({ uid }) => uid !== owner.metadata.uid)
    const ownerReferences = isOwned ? others : [...others, ownerReferenceTo(claimant.type, owner)]
    const held = finalizer && !isOwned && { finalizers: [...new Set(object.metadata.finalizers).add(finalizer)] }
    return [{ kind: 'Patch', type, object, metadata: { ownerReferences, ...held } }]
  })
}
