/** Binds claims as a strict simulation does. A new volume of Kobe's provisioner is a folder of the node; others are left to their own. */
import { chmodSync, mkdirSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { type PersistentVolume, VOLUME_CLAIMS } from '../api/builtin/storage.ts'
import { DEFAULT_CLASS_ANNOTATION } from '../simulation/initial-objects.ts'
import { classOf } from '../simulation/volumes/matching.ts'
import { type ObservedClaim, type ObservedVolume, planClaim, planVolume } from '../simulation/volumes/plan-volumes.ts'
import { BY_NAMESPACE } from '../workload-controllers/engine/caches.ts'
import type { ManagerDeps } from '../workload-controllers/engine/deps.ts'
import { NOTHING, only, type Plan } from '../workload-controllers/engine/plan.ts'
import {
  createPlannedController,
  type ManagedController,
  wakeAll,
} from '../workload-controllers/engine/planned-controller.ts'

const PROVISIONER = 'kobe.kunobi.ninja/host-path'
/** An external provisioner acts only on claims that name it here. */
const WANTED_PROVISIONER = 'volume.kubernetes.io/storage-provisioner'

export const STORAGE_CLASS = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name: 'standard', annotations: { [DEFAULT_CLASS_ANNOTATION]: 'true' } },
  provisioner: PROVISIONER,
  reclaimPolicy: 'Delete',
  volumeBindingMode: 'Immediate',
}

const folderOf = ({ metadata }: PersistentVolume): string => `/var/lib/volumes/${metadata.name}`
const isOwn = (volume: PersistentVolume): boolean => volume.spec.hostPath?.path === folderOf(volume)

export function planRealClaim(observed: ObservedClaim): Plan {
  const { claim, classes } = observed
  const plan = planClaim({ ...observed, strict: true })
  const [action] = plan.actions
  const storageClass = classOf(claim, classes)
  if (action?.kind !== 'Create' || storageClass === undefined) return plan
  const { provisioner, reclaimPolicy = 'Delete' } = storageClass
  if (provisioner !== PROVISIONER) {
    const annotations = { ...claim.metadata.annotations, [WANTED_PROVISIONER]: provisioner }
    const message = `waiting for the provisioner ${provisioner}; if it is not installed, use the class standard`
    return {
      actions: [{ kind: 'Patch', type: VOLUME_CLAIMS, object: claim, metadata: { annotations } }],
      notes: [{ type: 'Normal', reason: 'ExternalProvisioning', message }],
    }
  }
  if (claim.spec.volumeMode === 'Block' || (claim.spec.dataSource ?? claim.spec.dataSourceRef) !== undefined) {
    const message = `${PROVISIONER} creates only empty folders, so it supports neither volumeMode Block nor a data source`
    return { actions: [], notes: [{ type: 'Warning', reason: 'ProvisioningFailed', message }] }
  }
  const volume = action.object as PersistentVolume
  const { csi: _simulated, ...spec } = volume.spec
  const hostPath = { path: folderOf(volume), type: 'Directory' }
  const object = { ...volume, spec: { ...spec, hostPath, persistentVolumeReclaimPolicy: reclaimPolicy } }
  return only({ ...action, object })
}

export function planRealVolume(observed: ObservedVolume): Plan {
  const plan = planVolume(observed)
  const isForOthers = plan.actions[0]?.kind === 'Delete' && !isOwn(observed.volume)
  return isForOthers ? { ...NOTHING, status: { ...observed.volume.status, phase: 'Released' } } : plan
}

export function createVolumeControllers(deps: ManagerDeps): ManagedController[] {
  const { claims, volumes, storageClasses, pods } = deps.caches
  const component = 'persistentvolume-controller'
  volumes.on(({ type, object }) => {
    if (isOwn(object)) keepFolder(type, object).catch((err: unknown) => deps.log.error({ err }, folderOf(object)))
  })
  const binder = createPlannedController(
    deps,
    {
      name: 'claim',
      component,
      subjects: claims,
      observe: (claim): ObservedClaim => ({
        claim,
        volumes: volumes.list(),
        classes: storageClasses.list(),
        pods: pods.byIndex(BY_NAMESPACE, claim.metadata.namespace ?? ''),
      }),
      plan: planRealClaim,
      dependents: [volumes],
      sources: [wakeAll(volumes, claims, () => true), wakeAll(storageClasses, claims, () => true)],
    },
    [storageClasses, pods],
  )
  const reclaimer = createPlannedController(deps, {
    name: 'volume',
    component,
    subjects: volumes,
    observe: (volume): ObservedVolume => ({
      volume,
      claim: claims.get(volume.spec.claimRef?.namespace, volume.spec.claimRef?.name ?? ''),
    }),
    plan: planRealVolume,
    sources: [wakeAll(claims, volumes, ({ metadata }, { spec }) => spec.claimRef?.uid === metadata.uid)],
  })
  return [binder, reclaimer]
}

async function keepFolder(event: string, volume: PersistentVolume): Promise<void> {
  const folder = folderOf(volume)
  // The kubelet applies no fsGroup to a host path, so every user may write.
  if (event !== 'DELETED' && mkdirSync(folder, { recursive: true }) !== undefined) chmodSync(folder, 0o777)
  if (event === 'DELETED' && volume.spec.persistentVolumeReclaimPolicy === 'Delete')
    await rm(folder, { recursive: true, force: true })
}
