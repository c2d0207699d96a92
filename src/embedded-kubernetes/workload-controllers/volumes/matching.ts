/**
 * Matches claims with volumes as Kubernetes does, and checks whether a claim's StorageClass can provision one. Every
 * provisioner is assumed to be installed.
 */

import type { PersistentVolume, PersistentVolumeClaim, StorageClass } from '../../../api/builtin/storage.ts'
import { quantityOf } from '../../../api/quantity.ts'
import { isDeleting } from '../../../api/resource.ts'
import { isMet, selectorMatches } from '../../../base/label-selector.ts'
import type { PlacementNode } from '../../../core/placement/model.ts'
import { termMatches } from '../../../core/placement/node-affinity.ts'

/** The annotation in which the scheduler records the chosen node on a claim that waits for its first consumer. */
export const SELECTED_NODE = 'volume.kubernetes.io/selected-node'
const NO_PROVISIONER = 'kubernetes.io/no-provisioner'

export const sizeOf = (amounts: { readonly storage?: string } = {}): number => quantityOf(amounts.storage)

export const classNameOf = (object: PersistentVolume | PersistentVolumeClaim): string =>
  object.metadata.annotations?.['volume.beta.kubernetes.io/storage-class'] ?? object.spec.storageClassName ?? ''

export const classOf = (claim: PersistentVolumeClaim, classes: readonly StorageClass[]): StorageClass | undefined =>
  classes.find(({ metadata }) => metadata.name === classNameOf(claim))

export const waitsForConsumer = (claim: PersistentVolumeClaim, classes: readonly StorageClass[]): boolean =>
  !claim.spec.volumeName && classOf(claim, classes)?.volumeBindingMode === 'WaitForFirstConsumer'

/** Returns why the volume does not satisfy the claim, if it does not. */
export function mismatch(volume: PersistentVolume, claim: PersistentVolumeClaim): string | undefined {
  const has = volume.spec
  const wants = claim.spec
  const differences = {
    'requested PV is too small': sizeOf(has.capacity) < sizeOf(wants.resources?.requests),
    'storageClassName does not match': classNameOf(volume) !== classNameOf(claim),
    'volumeAttributesClassName does not match':
      (has.volumeAttributesClassName ?? '') !== (wants.volumeAttributesClassName ?? ''),
    'incompatible volumeMode': (has.volumeMode ?? 'Filesystem') !== (wants.volumeMode ?? 'Filesystem'),
    'incompatible accessMode': wants.accessModes?.some((mode) => !has.accessModes?.includes(mode)),
  }
  return Object.entries(differences).find(([, differs]) => differs)?.[0]
}

export const isPromisedTo = ({ spec: { claimRef } }: PersistentVolume, { metadata }: PersistentVolumeClaim): boolean =>
  claimRef?.name === metadata.name &&
  claimRef.namespace === metadata.namespace &&
  (claimRef.uid || metadata.uid) === metadata.uid

/** Returns a large enough volume whose `claimRef` names the claim, or else the smallest unbound volume that satisfies the claim. */
export function bestVolume(
  claim: PersistentVolumeClaim,
  volumes: readonly PersistentVolume[],
): PersistentVolume | undefined {
  const { selector, resources } = claim.spec
  const usable = volumes.filter((volume) => !isDeleting(volume))
  const promised = usable.find(
    (one) => isPromisedTo(one, claim) && sizeOf(one.spec.capacity) >= sizeOf(resources?.requests),
  )
  const [smallest] = usable
    .filter((volume) => volume.spec.claimRef === undefined && mismatch(volume, claim) === undefined)
    .filter(({ metadata }) => selector === undefined || selectorMatches(selector, metadata.labels))
    .toSorted((a, b) => sizeOf(a.spec.capacity) - sizeOf(b.spec.capacity))
  return promised ?? smallest
}

export const isReachableFrom = (node: PlacementNode, { spec }: PersistentVolume): boolean =>
  spec.nodeAffinity?.required?.nodeSelectorTerms.some((term) => termMatches(term, node)) ?? true

export function canProvisionOn(
  { metadata }: PlacementNode,
  { provisioner, allowedTopologies = [] }: StorageClass,
): boolean {
  const allows = ({ matchLabelExpressions = [] }: (typeof allowedTopologies)[number]): boolean =>
    matchLabelExpressions.every((one) => isMet({ ...one, operator: 'In' }, metadata.labels ?? {}))
  return provisioner !== NO_PROVISIONER && (allowedTopologies.length === 0 || allowedTopologies.some(allows))
}

/** Returns the reason why the claim's StorageClass cannot provision a volume for it, or undefined if it can. */
export function provisioningProblem(
  claim: PersistentVolumeClaim,
  classes: readonly StorageClass[],
): string | undefined {
  const found = classOf(claim, classes)
  if (found === undefined) return `storageclass.storage.k8s.io "${classNameOf(claim)}" not found`
  if (found.provisioner === NO_PROVISIONER) return `no volume plugin matched name: ${NO_PROVISIONER}`
  const failed = `failed to provision volume with StorageClass "${found.metadata.name}"`
  return claim.spec.selector === undefined ? undefined : `${failed}: claim Selector is not supported`
}
