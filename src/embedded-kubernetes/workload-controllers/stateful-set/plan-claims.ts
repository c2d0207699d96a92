/** The claims of a StatefulSet's pods: which are missing, and what they are deleted with. */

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

/** Whether a claim is about to go with an earlier pod of this ordinal. A new pod would lose its data. */
export function hasDoomedClaim({ statefulSet, claims }: ObservedClaims, ordinal: number): boolean {
  if (statefulSet.spec.persistentVolumeClaimRetentionPolicy?.whenScaled !== 'Delete') return false
  const names = renderClaims(statefulSet, ordinal).map(({ metadata }) => metadata.name)
  return claims.some((claim) => names.includes(claim.metadata.name) && controllerRef(claim)?.kind === PODS.kind)
}

/** A pod that waits gets a deleted claim again. The retention policy works through owner references. */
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
