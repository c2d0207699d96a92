/** The controllers of volume claims and volumes. */

import type { PersistentVolume, PersistentVolumeClaim } from '../../api/builtin/storage.ts'
import type { WorldDeps } from '../engine/deps.ts'
import { createPlannedController, type WorldController, wakeAll } from '../engine/planned-controller.ts'
import { type ObservedClaim, type ObservedVolume, planClaim, planVolume } from './plan-volumes.ts'

const component = 'persistentvolume-controller'

export function createClaimController(deps: WorldDeps): WorldController {
  const { claims, volumes } = deps.caches
  return createPlannedController<PersistentVolumeClaim, ObservedClaim>(deps, {
    name: 'claim',
    component,
    subjects: claims,
    observe: (claim) => (claim.status?.phase === 'Bound' ? undefined : { claim, volumes: volumes.list() }),
    plan: planClaim,
    dependents: [volumes],
    sources: [wakeAll(volumes, claims, (_volume, claim) => claim.status?.phase !== 'Bound')],
  })
}

export function createVolumeController(deps: WorldDeps): WorldController {
  const { claims, volumes } = deps.caches
  return createPlannedController<PersistentVolume, ObservedVolume>(
    deps,
    {
      name: 'volume',
      component,
      subjects: volumes,
      observe(volume) {
        const { claimRef } = volume.spec
        return { volume, claim: claimRef && claims.get(claimRef.namespace, claimRef.name) }
      },
      plan: planVolume,
      sources: [wakeAll(claims, volumes, (claim, volume) => volume.spec.claimRef?.uid === claim.metadata.uid)],
    },
    [claims],
  )
}
