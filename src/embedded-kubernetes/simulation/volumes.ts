/**
 * Binds claims to simulated volumes, which store no data. Unless the cluster is strict, a claim that would stay Pending
 * on a real cluster gets a volume and a warning. It still stays Pending if it asks for an existing volume and none that
 * matches is free.
 */

import type { PersistentVolume, PersistentVolumeClaim } from '../../api/builtin/storage.ts'
import { isDeleting } from '../../api/resource.ts'
import { only, type Plan } from '../workload-controllers/engine/plan.ts'
import {
  type ObservedClaim,
  planClaim,
  provision,
  reserve,
  stuck,
} from '../workload-controllers/volumes/plan-volumes.ts'
import { wouldNotStart } from './checks/obstacle.ts'
import { VOLUME_DRIVER } from './initial-objects.ts'

export function planSimulatedClaim(observed: ObservedClaim): Plan<'PersistentVolume'> {
  const exact = planClaim({ ...observed, driver: VOLUME_DRIVER })
  const [obstacle] = exact.notes
  if (observed.strict || obstacle === undefined) return exact
  const loose = planLoosely(observed)
  return loose.actions.length === 0 ? loose : { ...loose, notes: [wouldNotStart(obstacle)] }
}

function planLoosely({ claim, volumes }: ObservedClaim): Plan<'PersistentVolume'> {
  const free = volumes.find((volume) => fits(volume, claim))
  if (free !== undefined) return only(reserve(free, claim))
  if (!claim.spec.volumeName && claim.spec.storageClassName !== '') return provision(claim, VOLUME_DRIVER)
  return stuck(
    'Normal',
    'FailedBinding',
    'the claim asks for an existing PersistentVolume, and none that matches is free',
  )
}

function fits(volume: PersistentVolume, { metadata, spec = {} }: PersistentVolumeClaim): boolean {
  const { claimRef, storageClassName = '' } = volume.spec
  if (isDeleting(volume) || claimRef?.uid) return false
  if (spec.volumeName && spec.volumeName !== volume.metadata.name) return false
  if (claimRef !== undefined) return claimRef.name === metadata.name && claimRef.namespace === metadata.namespace
  return storageClassName === (spec.storageClassName ?? '')
}
