/**
 * Plans adoption, without side effects. A workload adopts the objects that match its selector and have no controller,
 * and releases its own objects that have stopped matching [k8s ControllerRefManager].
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
  /** A finalizer to add to each object that the owner adopts. */
  readonly finalizer?: string
  /** If true, the owner neither adopts nor releases any object. */
  readonly isPassive?: boolean
}

export const belongsTo = ({ selector, fits }: Pick<Claimant, 'selector' | 'fits'>, object: KubeObject): boolean =>
  selectorMatches(selector, object.metadata.labels) && (fits?.(object) ?? true)

/**
 * Returns the patches that adopt or release objects. `objects` must be those that the owner controls, and those in its
 * namespace that have no controller.
 */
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
