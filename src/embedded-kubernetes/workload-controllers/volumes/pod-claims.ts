/** Finds the claims that a pod uses, and creates those for its generic ephemeral volumes. */

import { PODS, type Pod, type Volume } from '../../../api/builtin/pod.ts'
import { type PersistentVolumeClaim, VOLUME_CLAIMS } from '../../../api/builtin/storage.ts'
import type { Action, Plan } from '../engine/plan.ts'
import { isActive, ownerReferenceTo } from '../objects/pods.ts'

export interface ObservedPodClaims {
  readonly pod: Pod
  readonly claimNamed: (name: string) => PersistentVolumeClaim | undefined
}

const ephemeralName = ({ metadata }: Pod, { name }: Volume): string => `${metadata.name}-${name}`

export function claimNamesOf(pod: Pod): string[] {
  return (pod.spec.volumes ?? []).flatMap((volume) =>
    volume.ephemeral === undefined ? (volume.persistentVolumeClaim?.claimName ?? []) : ephemeralName(pod, volume),
  )
}

/** Creates the missing claims for the pod's generic ephemeral volumes. The pod owns them, so they are deleted with it. */
export function planEphemeralClaims({ pod, claimNamed }: ObservedPodClaims): Plan<'PersistentVolumeClaim'> {
  const volumes = isActive(pod) ? (pod.spec.volumes ?? []) : []
  const actions = volumes.flatMap((volume): Action<'PersistentVolumeClaim'>[] => {
    const template = volume.ephemeral?.volumeClaimTemplate
    const name = ephemeralName(pod, volume)
    if (template === undefined || claimNamed(name) !== undefined) return []
    const { labels = {}, annotations = {} } = template.metadata ?? {}
    const ownerReferences = [ownerReferenceTo(PODS, pod)]
    const metadata = { name, namespace: pod.metadata.namespace ?? '', labels, annotations, ownerReferences }
    const object = { metadata, spec: template.spec }
    return [{ kind: 'Create', type: VOLUME_CLAIMS, object }]
  })
  return { actions, notes: [] }
}
