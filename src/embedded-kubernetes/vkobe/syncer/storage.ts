/** Syncs PersistentVolumeClaims, their placeholder volumes in the guest, and the StorageClasses that the pool allows. */
import {
  PERSISTENT_VOLUMES,
  type PersistentVolume,
  type PersistentVolumeClaim,
  STORAGE_CLASSES,
  type StorageClass,
  VOLUME_CLAIMS,
} from '../../../api/builtin/storage.ts'
import { isSynced } from '../../../core/sync/names.ts'
import { planClaim } from '../../../core/sync/plan-claim.ts'
import { allowedClasses, planStorageClass } from '../../../core/sync/plan-storage-class.ts'
import { enqueueOnChange } from '../../../kube/controller/sources.ts'
import { keyOf, objectKey } from '../../../kube/object-key.ts'
import type { Frame } from './frame.ts'
import type { PairSpec } from './pair-controller.ts'

function claimKeys(volume: PersistentVolume): string[] {
  const { claimRef } = volume.spec
  return claimRef !== undefined && isSynced(volume) ? [keyOf(claimRef.namespace, claimRef.name ?? '')] : []
}

export function claimSync({ guest, host, settings, place }: Frame): PairSpec<PersistentVolumeClaim> {
  const volumes = guest.cache(PERSISTENT_VOLUMES)
  const classes = host.cache(STORAGE_CLASSES)
  volumes.addIndex('claim', claimKeys)
  return {
    type: VOLUME_CLAIMS,
    plan(pair, { namespace, name }) {
      const standIns = volumes.byIndex('claim', keyOf(namespace, name))
      return planClaim({ ...pair, place, standIns, classes: allowedClasses(settings.policy, classes.list()) })
    },
    sources: (controller) => [
      enqueueOnChange(volumes, controller, claimKeys),
      enqueueOnChange(classes, controller, () => guest.cache(VOLUME_CLAIMS).list().map(objectKey)),
    ],
  }
}

export function storageClassSync({ host, settings }: Frame): PairSpec<StorageClass> {
  const classes = host.cache(STORAGE_CLASSES)
  return {
    type: STORAGE_CLASSES,
    plan: (pair) => planStorageClass(pair, allowedClasses(settings.policy, classes.list())),
    // Any change requeues all classes, because a new default class displaces the old one.
    sources: (controller) => [enqueueOnChange(classes, controller, () => classes.list().map(objectKey))],
  }
}
