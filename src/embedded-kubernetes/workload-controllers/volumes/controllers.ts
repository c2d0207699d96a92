/** The controllers that create, bind, protect and reclaim claims and volumes. */

import type { Pod } from '../../../api/builtin/pod.ts'
import { isDeleting } from '../../../api/resource.ts'
import { BY_NAMESPACE } from '../engine/caches.ts'
import type { ManagerDeps } from '../engine/deps.ts'
import { createPlannedController, type ManagedController, onChange, wakeAll } from '../engine/planned-controller.ts'
import { isExpanding, type planClaim, planVolume } from './plan-volumes.ts'
import { claimNamesOf, planEphemeralClaims } from './pod-claims.ts'
import { planDeletedClaim, unprotectVolume } from './protection.ts'

const claimKeysOf = (pod: Pod): string[] => claimNamesOf(pod).map((name) => `${pod.metadata.namespace}/${name}`)

export function createEphemeralVolumeController(deps: ManagerDeps): ManagedController {
  const { claims, pods } = deps.caches
  return createPlannedController(deps, {
    name: 'ephemeralvolume',
    component: 'ephemeral-volume-controller',
    subjects: pods,
    observe: (pod) => ({ pod, claimNamed: (name) => claims.get(pod.metadata.namespace, name) }),
    plan: planEphemeralClaims,
    createsOrDeletes: { PersistentVolumeClaim: claims },
  })
}

/**
 * Creates the controller that removes the protection finalizer from deleted claims, for clusters in which another
 * controller binds claims. An unscheduled pod does not keep a claim. It cannot start with a deleted claim, so the pod
 * and the claim would otherwise wait for each other forever.
 */
export function createClaimProtection(deps: ManagerDeps): ManagedController {
  const { claims, pods } = deps.caches
  const scheduledIn = (namespace = ''): Pod[] =>
    pods.byIndex(BY_NAMESPACE, namespace).filter(({ spec }) => spec.nodeName)
  return createPlannedController(deps, {
    name: 'claimprotection',
    component: 'pvc-protection-controller',
    subjects: claims,
    observe: (claim) => (isDeleting(claim) ? { claim, pods: scheduledIn(claim.metadata.namespace) } : undefined),
    plan: planDeletedClaim,
    sources: [onChange(pods, claimKeysOf)],
    reads: [pods],
  })
}

/**
 * Creates the controller that removes the protection finalizer from deleted volumes that are not Bound, for clusters in
 * which another controller sets their phase.
 */
export function createVolumeProtection(deps: ManagerDeps): ManagedController {
  return createPlannedController(deps, {
    name: 'volumeprotection',
    component: 'pv-protection-controller',
    subjects: deps.caches.volumes,
    observe: (volume) => (isDeleting(volume) && volume.status?.phase !== 'Bound' ? volume : undefined),
    plan: unprotectVolume,
  })
}

export function createClaimController(deps: ManagerDeps, plan: typeof planClaim): ManagedController {
  const { claims, volumes, storageClasses, pods } = deps.caches
  return createPlannedController(deps, {
    name: 'claim',
    component: 'persistentvolume-controller',
    subjects: claims,
    observe(claim) {
      if (claim.status?.phase === 'Bound' && !isDeleting(claim) && !isExpanding(claim)) return undefined
      const near = pods.byIndex(BY_NAMESPACE, claim.metadata.namespace ?? '')
      return { claim, volumes: volumes.list(), classes: storageClasses.list(), pods: near }
    },
    plan,
    createsOrDeletes: { PersistentVolume: volumes },
    sources: [
      wakeAll(volumes, claims, (_volume, claim) => claim.status?.phase !== 'Bound' || isExpanding(claim)),
      wakeAll(storageClasses, claims, (_class, claim) => claim.status?.phase !== 'Bound'),
      onChange(pods, claimKeysOf),
    ],
    reads: [storageClasses, pods],
  })
}

export function createVolumeController(deps: ManagerDeps, plan = planVolume): ManagedController {
  const { claims, volumes } = deps.caches
  return createPlannedController(deps, {
    name: 'volume',
    component: 'persistentvolume-controller',
    subjects: volumes,
    observe(volume) {
      const { claimRef } = volume.spec
      return { volume, claim: claimRef && claims.get(claimRef.namespace, claimRef.name ?? '') }
    },
    plan,
    createsOrDeletes: { PersistentVolume: volumes },
    sources: [wakeAll(claims, volumes, (claim, volume) => volume.spec.claimRef?.uid === claim.metadata.uid)],
    reads: [claims],
  })
}
