/**
 * Binds claims to volumes. A claim gets the volume that it names, a free volume that satisfies it, or a new one.
 * Otherwise it stays Pending, and an Event says why. The volume's `claimRef` is written first, so the next reconcile
 * can complete a binding that was interrupted.
 */

import type { Pod } from '../../../api/builtin/pod.ts'
import {
  DEFAULT_CLASS_ANNOTATION,
  PERSISTENT_VOLUMES,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type StorageClass,
  VOLUME_CLAIMS,
} from '../../../api/builtin/storage.ts'
import { type Draft, isDeleting, type KubeObject } from '../../../api/resource.ts'
import { type Action, NOTHING, type Note, only, type Plan } from '../engine/plan.ts'
import {
  bestVolume,
  classNameOf,
  isPromisedTo,
  mismatch,
  provisioningProblem,
  SELECTED_NODE,
  sizeOf,
  waitsForConsumer,
} from './matching.ts'
import { planDeletedClaim, unprotectVolume } from './protection.ts'

export interface ObservedClaim {
  readonly claim: PersistentVolumeClaim
  readonly volumes: readonly PersistentVolume[]
  readonly classes: readonly StorageClass[]
  /** If true, a claim whose class has `WaitForFirstConsumer` waits until the scheduler has chosen a node. Otherwise it is bound at once. */
  readonly strict?: boolean | undefined
  /** The CSI driver of new volumes. Without it, new volumes have no volume source, and the caller must add one. */
  readonly driver?: string
  /** The pods of the claim's namespace. */
  readonly pods: readonly Pod[]
}

export interface ObservedVolume {
  readonly volume: PersistentVolume
  /** The claim with the name in the volume's `claimRef`, if there is one. Its UID may differ from that in `claimRef`. */
  readonly claim: PersistentVolumeClaim | undefined
}

export function planClaim(observed: ObservedClaim): Plan<'PersistentVolume'> {
  const { claim, volumes, classes, pods } = observed
  if (isDeleting(claim)) return planDeletedClaim({ claim, pods })
  const reserved = volumes.find(({ spec }) => spec.claimRef?.uid === claim.metadata.uid)
  if (reserved !== undefined) return follow(claim, reserved, classes)
  if (claim.status?.phase === 'Bound') return NOTHING
  return claim.spec.volumeName ? planNamed(observed) : planUnnamed(observed)
}

export const stuck = (type: Note['type'], reason: string, message: string): Plan => ({
  actions: [],
  notes: [{ type, reason, message }],
})

export const reserve = (volume: PersistentVolume, claim: PersistentVolumeClaim): Action => ({
  kind: 'Patch',
  type: PERSISTENT_VOLUMES,
  object: volume,
  spec: { ...volume.spec, claimRef: referenceTo(claim) },
})

function planNamed({ claim, volumes }: ObservedClaim): Plan {
  const name = claim.spec.volumeName
  const volume = volumes.find((one) => one.metadata.name === name && !isDeleting(one))
  if (volume === undefined) return stuck('Normal', 'FailedBinding', `volume "${name}" not found`)
  if (isPromisedTo(volume, claim)) return only(reserve(volume, claim))
  if (volume.spec.claimRef !== undefined)
    return stuck('Warning', 'FailedBinding', `volume "${name}" already bound to a different claim.`)
  const why = mismatch(volume, claim)
  return why === undefined
    ? only(reserve(volume, claim))
    : stuck('Warning', 'VolumeMismatch', `Cannot bind to requested volume "${name}": ${why}`)
}

function planUnnamed({ claim, volumes, classes, strict, driver }: ObservedClaim): Plan<'PersistentVolume'> {
  const isDelayed = strict && waitsForConsumer(claim, classes)
  const free = bestVolume(claim, isDelayed ? volumes.filter((volume) => isPromisedTo(volume, claim)) : volumes)
  if (free !== undefined) return only(reserve(free, claim))
  if (isDelayed && claim.metadata.annotations?.[SELECTED_NODE] === undefined)
    return stuck('Normal', 'WaitForFirstConsumer', 'waiting for first consumer to be created before binding')
  if (classNameOf(claim) === '')
    return (
      withDefaultClass(claim, classes) ??
      stuck('Normal', 'FailedBinding', 'no persistent volumes available for this claim and no storage class is set')
    )
  const problem = provisioningProblem(claim, classes)
  return problem === undefined ? provision(claim, driver) : stuck('Warning', 'ProvisioningFailed', problem)
}

export const provision = (claim: PersistentVolumeClaim, driver?: string): Plan<'PersistentVolume'> =>
  only({ kind: 'Create', type: PERSISTENT_VOLUMES, object: renderVolume(claim, driver) })

export const isExpanding = ({ spec, status }: PersistentVolumeClaim): boolean =>
  status?.phase === 'Bound' && sizeOf(spec.resources?.requests) > sizeOf(status.capacity)

/** Binds the claim to the volume that is reserved for it. If the claim is being expanded, the volume's capacity is raised first. */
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

/**
 * Returns a plan that gives the default StorageClass to a claim without `storageClassName`, or undefined if that does
 * not apply. If several classes are marked as the default, the newest is used.
 */
function withDefaultClass(claim: PersistentVolumeClaim, classes: readonly KubeObject[]): Plan | undefined {
  const createdAt = ({ metadata }: KubeObject): string => metadata.creationTimestamp ?? ''
  const [newest] = classes
    .filter(({ metadata }) => metadata.annotations?.[DEFAULT_CLASS_ANNOTATION] === 'true')
    .toSorted((a, b) => createdAt(b).localeCompare(createdAt(a)))
  if (newest === undefined || claim.spec?.storageClassName !== undefined) return undefined
  const spec = { ...claim.spec, storageClassName: newest.metadata.name }
  return only({ kind: 'Patch', type: VOLUME_CLAIMS, object: claim, spec })
}

function referenceTo({ metadata: { name, namespace = '', uid } }: PersistentVolumeClaim) {
  return { apiVersion: 'v1', kind: VOLUME_CLAIMS.kind, name, namespace, uid }
}

function renderVolume(claim: PersistentVolumeClaim, driver?: string): Draft<PersistentVolume> {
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
      ...(driver && { csi: { driver, volumeHandle: name } }),
    },
  }
}

export function planVolume({ volume, claim }: ObservedVolume): Plan<'PersistentVolume'> {
  const { claimRef, persistentVolumeReclaimPolicy } = volume.spec
  const inPhase = (phase: string): Plan<'PersistentVolume'> => ({ ...NOTHING, status: { ...volume.status, phase } })
  if (claimRef?.uid && claimRef.uid === claim?.metadata.uid) return inPhase('Bound')
  const unbound = inPhase(claimRef?.uid ? 'Released' : 'Available')
  if (isDeleting(volume)) return { ...unbound, actions: unprotectVolume(volume).actions }
  const reclaim = claimRef?.uid && persistentVolumeReclaimPolicy === 'Delete'
  return reclaim ? only({ kind: 'Delete', type: PERSISTENT_VOLUMES, object: volume }) : unbound
}
