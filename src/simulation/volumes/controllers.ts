/** The controllers of volume claims and volumes. */

import type { PersistentVolume, PersistentVolumeClaim } from '../../api/builtin/storage.ts'
import { isDeleting } from '../../api/resource.ts'
import { BY_NAMESPACE } from '../../workload-controllers/engine/caches.ts'
import type { ManagerDeps } from '../../workload-controllers/engine/deps.ts'
import {
  createPlannedController,
  type ManagedController,
  onChange,
  wakeAll,
} from '../../workload-controllers/engine/planned-controller.ts'
import { claimKeysOf } from '../../workload-controllers/volumes/controllers.ts'
import type { Checked } from '../checks/obstacle.ts'
import { isExpanding, type ObservedClaim, type ObservedVolume, planClaim, planVolume } from './plan-volumes.ts'

const component = 'persistentvolume-controller'

export function createClaimController(deps: ManagerDeps & Checked): ManagedController {
  const { claims, volumes, storageClasses, pods } = deps.caches
  return createPlannedController<PersistentVolumeClaim, ObservedClaim>(
    deps,
    {
      name: 'claim',
      component,
      subjects: claims,
      observe(claim) {
        if (claim.status?.phase === 'Bound' && !isDeleting(claim) && !isExpanding(claim)) return undefined
        const near = pods.byIndex(BY_NAMESPACE, claim.metadata.namespace ?? '')
        return {
          claim,
          volumes: volumes.list(),
          classes: storageClasses.list(),
          pods: near,
          strict: deps.checks?.strict === true,
        }
      },
      plan: planClaim,
      dependents: [volumes],
      sources: [
        wakeAll(volumes, claims, (_volume, claim) => claim.status?.phase !== 'Bound' || isExpanding(claim)),
        wakeAll(storageClasses, claims, (_class, claim) => claim.status?.phase !== 'Bound'),
        onChange(pods, claimKeysOf),
      ],
    },
    [storageClasses, pods],
  )
}

export function createVolumeController(deps: ManagerDeps): ManagedController {
  const { claims, volumes } = deps.caches
  return createPlannedController<PersistentVolume, ObservedVolume>(
    deps,
    {
      name: 'volume',
      component,
      subjects: volumes,
      observe(volume) {
        const { claimRef } = volume.spec
        return { volume, claim: claimRef && claims.get(claimRef.namespace, claimRef.name ?? '') }
      },
      plan: planVolume,
      sources: [wakeAll(claims, volumes, (claim, volume) => volume.spec.claimRef?.uid === claim.metadata.uid)],
    },
    [claims],
  )
}
