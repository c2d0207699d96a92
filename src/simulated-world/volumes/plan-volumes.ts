/**
 * Volumes that hold nothing. A claim gets the volume that it names, or a free one of its class, or a new one; sizes and access
 * modes are not compared. The volume is reserved first, so a pass that is cut short is continued by the next.
 */

import {
  PERSISTENT_VOLUMES,
  type PersistentVolume,
  type PersistentVolumeClaim,
  VOLUME_CLAIMS,
} from '../../api/builtin/storage.ts'
import type { Draft } from '../../api/resource.ts'
import { type Action, NOTHING, type Plan } from '../engine/plan.ts'
import { VOLUME_DRIVER } from '../initial-objects.ts'
import { isTerminating } from '../objects/pods.ts'

export interface ObservedClaim {
  readonly claim: PersistentVolumeClaim
  readonly volumes: readonly PersistentVolume[]
}

export interface ObservedVolume {
  readonly volume: PersistentVolume
  /** The claim under the name that the volume refers to. */
  readonly claim: PersistentVolumeClaim | undefined
}

const only = (action: Action): Plan => ({ actions: [action], notes: [] })

export function planClaim({ claim, volumes }: ObservedClaim): Plan {
  if (isTerminating(claim)) return NOTHING
  const reserved = volumes.find(({ spec }) => spec.claimRef?.uid === claim.metadata.uid)
  if (reserved !== undefined) {
    const { capacity, accessModes } = reserved.spec
    const spec = { ...claim.spec, volumeName: reserved.metadata.name }
    return {
      ...only({ kind: 'Patch', type: VOLUME_CLAIMS, object: claim, spec }),
      status: { phase: 'Bound', capacity, accessModes },
    }
  }
  const free = volumes.find((volume) => fits(volume, claim))
  if (free !== undefined)
    return only({
      kind: 'Patch',
      type: PERSISTENT_VOLUMES,
      object: free,
      spec: { ...free.spec, claimRef: referenceTo(claim) },
    })
  if (!claim.spec?.volumeName && claim.spec?.storageClassName !== '')
    return only({ kind: 'Create', type: PERSISTENT_VOLUMES, object: renderVolume(claim) })
  const message = 'the claim asks for an existing PersistentVolume, and none that matches is free'
  return { actions: [], notes: [{ type: 'Normal', reason: 'FailedBinding', message }] }
}

function fits(volume: PersistentVolume, { metadata, spec = {} }: PersistentVolumeClaim): boolean {
  const { claimRef, storageClassName = '' } = volume.spec
  if (claimRef?.uid || (spec.volumeName && spec.volumeName !== volume.metadata.name)) return false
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
  if (!claimRef?.uid) return inPhase('Available')
  if (claimRef.uid === claim?.metadata.uid) return inPhase('Bound')
  const reclaim = persistentVolumeReclaimPolicy === 'Delete' && !isTerminating(volume)
  return reclaim ? only({ kind: 'Delete', type: PERSISTENT_VOLUMES, object: volume }) : inPhase('Released')
}
