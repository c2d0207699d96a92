/**
 * Plans the PersistentVolumeClaims of a StatefulSet's pods. It creates missing claims, and sets their owner references,
 * which decide when they are garbage-collected.
 */

import { isDeepStrictEqual } from 'node:util'
import { STATEFUL_SETS, type StatefulSet } from '../../../api/builtin/apps.ts'
import { PODS, type Pod } from '../../../api/builtin/pod.ts'
import { type PersistentVolumeClaim, VOLUME_CLAIMS } from '../../../api/builtin/storage.ts'
import { isDeleting, type OwnerReference } from '../../../api/resource.ts'
import type { Action } from '../engine/plan.ts'
import { controllerRef, ownerReferenceTo } from '../objects/pods.ts'
import { ordinalOf, renderClaims } from './render-pod.ts'

interface ObservedClaims {
  readonly statefulSet: StatefulSet
  readonly claims: readonly PersistentVolumeClaim[]
}

export function createMissingClaims(
  { statefulSet, claims }: ObservedClaims,
  ordinal: number,
): Action<'PersistentVolumeClaim'>[] {
  return renderClaims(statefulSet, ordinal)
    .filter(({ metadata }) => !claims.some((claim) => claim.metadata.name === metadata.name))
    .map((object) => ({ kind: 'Create', type: VOLUME_CLAIMS, object }))
}

/**
 * Reports whether `whenScaled` is Delete and a claim of this ordinal is still owned by an earlier pod. Such a claim is
 * about to be garbage-collected, so a new pod that used it would lose its data.
 */
export function hasDoomedClaim({ statefulSet, claims }: ObservedClaims, ordinal: number): boolean {
  if (statefulSet.spec.persistentVolumeClaimRetentionPolicy?.whenScaled !== 'Delete') return false
  const names = renderClaims(statefulSet, ordinal).map(({ metadata }) => metadata.name)
  return claims.some((claim) => names.includes(claim.metadata.name) && controllerRef(claim)?.kind === PODS.kind)
}

/**
 * Recreates the missing claims of a Pending pod, and updates the owner references through which
 * `persistentVolumeClaimRetentionPolicy` takes effect.
 */
export function planClaimsOf(observed: ObservedClaims, pod: Pod): Action<'PersistentVolumeClaim'>[] {
  const { statefulSet, claims } = observed
  const names = renderClaims(statefulSet, ordinalOf(pod)).map(({ metadata }) => metadata.name)
  const isOurs = ({ uid, kind, name }: OwnerReference): boolean =>
    uid === statefulSet.metadata.uid || (kind === PODS.kind && name === pod.metadata.name)
  const patches = claims
    .filter((claim) => names.includes(claim.metadata.name) && [controllerRef(claim) ?? []].flat().every(isOurs))
    .flatMap((object): Action<'PersistentVolumeClaim'>[] => {
      const { ownerReferences: before = [] } = object.metadata
      const ownerReferences = [...before.filter((owner) => !isOurs(owner)), ...ownersFor(statefulSet, pod)]
      if (isDeepStrictEqual(before, ownerReferences)) return []
      return [{ kind: 'Patch', type: VOLUME_CLAIMS, object, metadata: { ownerReferences } }]
    })
  const waits = pod.status?.phase === 'Pending' && !isDeleting(pod) && isWanted(statefulSet, pod)
  return [...(waits ? createMissingClaims(observed, ordinalOf(pod)) : []), ...patches]
}

function isWanted({ spec }: StatefulSet, pod: Pod): boolean {
  const position = ordinalOf(pod) - (spec.ordinals?.start ?? 0)
  return position >= 0 && position < (spec.replicas ?? 1)
}

function ownersFor(statefulSet: StatefulSet, pod: Pod): OwnerReference[] {
  const { whenDeleted, whenScaled } = statefulSet.spec.persistentVolumeClaimRetentionPolicy ?? {}
  if (whenScaled === 'Delete' && !isWanted(statefulSet, pod)) return [ownerReferenceTo(PODS, pod)]
  return whenDeleted === 'Delete' ? [ownerReferenceTo(STATEFUL_SETS, statefulSet)] : []
}
