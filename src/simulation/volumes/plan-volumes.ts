/**
 * Volumes that hold nothing. A claim gets the volume that it names, or a free one of its class, or a new one; sizes and access
 * modes are not compared. The volume is reserved first, so a pass that is cut short is continued by the next.
 */

import type { Pod } from '../../api/builtin/pod.ts'
import {
  PERSISTENT_VOLUMES,
  type PersistentVolume,
  type PersistentVolumeClaim,
  VOLUME_CLAIMS,
} from '../../api/builtin/storage.ts'
import { quantityOf } from '../../api/quantity.ts'
import { type Draft, isDeleting, type KubeObject } from '../../api/resource.ts'
import { NOTHING, only, type Plan } from '../../workload-controllers/engine/plan.ts'
import { planDeletedClaim, unprotectVolume } from '../../workload-controllers/volumes/protection.ts'
import { isSet } from '../annotations.ts'
import { DEFAULT_CLASS_ANNOTATION, VOLUME_DRIVER } from '../initial-objects.ts'

export interface ObservedClaim {
  readonly claim: PersistentVolumeClaim
  readonly volumes: readonly PersistentVolume[]
  readonly classes: readonly KubeObject[]
  /** The pods of the claim's namespace. */
  readonly pods: readonly Pod[]
}

export interface ObservedVolume {
  readonly volume: PersistentVolume
  /** The claim under the name that the volume refers to. */
  readonly claim: PersistentVolumeClaim | undefined
}

export function planClaim({ claim, volumes, classes, pods }: ObservedClaim): Plan {
  if (isDeleting(claim)) return planDeletedClaim({ claim, pods })
  const reserved = volumes.find(({ spec }) => spec.claimRef?.uid === claim.metadata.uid)
  if (reserved !== undefined) return follow(claim, reserved, classes)
  if (claim.status?.phase === 'Bound') return NOTHING
  const free = volumes.find((volume) => fits(volume, claim))
  if (free !== undefined)
    return only({
      kind: 'Patch',
      type: PERSISTENT_VOLUMES,
      object: free,
      spec: { ...free.spec, claimRef: referenceTo(claim) },
    })
  if (!claim.spec?.volumeName && claim.spec?.storageClassName !== '') return provision(claim, classes)
  const message = 'the claim asks for an existing PersistentVolume, and none that matches is free'
  return { actions: [], notes: [{ type: 'Normal', reason: 'FailedBinding', message }] }
}

const sizeOf = (amounts: { readonly storage?: string } = {}): number => quantityOf(amounts.storage)

export const isExpanding = ({ spec, status }: PersistentVolumeClaim): boolean =>
  status?.phase === 'Bound' && sizeOf(spec.resources?.requests) > sizeOf(status.capacity)

/** Binds the claim to its volume. In an expansion, the volume grows first. */
function follow(claim: PersistentVolumeClaim, volume: PersistentVolume, classes: readonly KubeObject[]): Plan {
  const { capacity, accessModes, volumeAttributesClassName, storageClassName } = volume.spec
  const requests = claim.spec.resources?.requests
  const mayGrow = classes.some(
    (one) => one.metadata.name === storageClassName && 'allowVolumeExpansion' in one && one.allowVolumeExpansion,
  )
  if (mayGrow && isExpanding(claim) && sizeOf(requests) > sizeOf(capacity))
    return only({
      kind: 'Patch',
      type: PERSISTENT_VOLUMES,
      object: volume,
      spec: { ...volume.spec, capacity: requests },
    })
  const spec = { ...claim.spec, volumeName: volume.metadata.name }
  return {
    ...(claim.spec.volumeName === spec.volumeName
      ? NOTHING
      : only({ kind: 'Patch', type: VOLUME_CLAIMS, object: claim, spec })),
    status: { phase: 'Bound', capacity, accessModes, currentVolumeAttributesClassName: volumeAttributesClassName },
  }
}

/** A claim without a class first gets the default one. Of several defaults, the newest counts. */
function provision(claim: PersistentVolumeClaim, classes: readonly KubeObject[]): Plan {
  const createdAt = ({ metadata }: KubeObject): string => metadata.creationTimestamp ?? ''
  const [newest] = classes
    .filter((one) => isSet(one, DEFAULT_CLASS_ANNOTATION))
    .toSorted((a, b) => createdAt(b).localeCompare(createdAt(a)))
  if (newest === undefined || claim.spec?.storageClassName !== undefined)
    return only({ kind: 'Create', type: PERSISTENT_VOLUMES, object: renderVolume(claim) })
  const spec = { ...claim.spec, storageClassName: newest.metadata.name }
  return only({ kind: 'Patch', type: VOLUME_CLAIMS, object: claim, spec })
}

function fits(volume: PersistentVolume, { metadata, spec = {} }: PersistentVolumeClaim): boolean {
  const { claimRef, storageClassName = '' } = volume.spec
  if (isDeleting(volume) || claimRef?.uid) return false
  if (spec.volumeName && spec.volumeName !== volume.metadata.name) return false
  if (claimRef !== undefined) return claimRef.name === metadata.name && claimRef.namespace === metadata.namespace
  return storageClassName === (spec.storageClassName ?? '')
}

function referenceTo({ metadata: { name, namespace = '', uid } }: PersistentVolumeClaim) {
  return { apiVersion: 'v1', kind: VOLUME_CLAIMS.kind, name, namespace, uid }
}

function renderVolume(claim: PersistentVolumeClaim): Draft<PersistentVolume> {
  const { accessModes = [], resources, storageClassName = '', volumeMode = 'Filesystem' } = claim.spec ?? {}
  const name = `pvc-${claim.metadata.uid}`
  return {
    metadata: { name },
    spec: {
      accessModes,
      storageClassName,
      volumeMode,
      capacity: { ...resources?.requests },
      claimRef: referenceTo(claim),
      persistentVolumeReclaimPolicy: 'Delete',
      csi: { driver: VOLUME_DRIVER, volumeHandle: name },
    },
  }
}

export function planVolume({ volume, claim }: ObservedVolume): Plan {
  const { claimRef, persistentVolumeReclaimPolicy } = volume.spec
  const inPhase = (phase: string): Plan => ({ ...NOTHING, status: { ...volume.status, phase } })
  if (claimRef?.uid && claimRef.uid === claim?.metadata.uid) return inPhase('Bound')
  const unbound = inPhase(claimRef?.uid ? 'Released' : 'Available')
  if (isDeleting(volume)) return { ...unbound, actions: unprotectVolume(volume).actions }
  const reclaim = claimRef?.uid && persistentVolumeReclaimPolicy === 'Delete'
  return reclaim ? only({ kind: 'Delete', type: PERSISTENT_VOLUMES, object: volume }) : unbound
}
