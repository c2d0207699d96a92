/**
 * Provisions PersistentVolumes as folders on a node. Each is a `local` volume that belongs to root, so that `fsGroup`
 * matters as it does on a cloud's disk. Under Kobe's own control plane, which lacks Kubernetes' volume binder, claims
 * are also bound here.
 */

import { mkdirSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { DEFAULT_CLASS_ANNOTATION, type PersistentVolume, VOLUME_CLAIMS } from '../../../api/builtin/storage.ts'
import type { ManagerDeps } from '../../../embedded-kubernetes/workload-controllers/engine/deps.ts'
import { NOTHING, only, type Plan } from '../../../embedded-kubernetes/workload-controllers/engine/plan.ts'
import type { ManagedController } from '../../../embedded-kubernetes/workload-controllers/engine/planned-controller.ts'
import {
  createClaimController,
  createVolumeController,
} from '../../../embedded-kubernetes/workload-controllers/volumes/controllers.ts'
import { classOf, SELECTED_NODE } from '../../../embedded-kubernetes/workload-controllers/volumes/matching.ts'
import {
  type ObservedClaim,
  type ObservedVolume,
  planClaim,
  planVolume,
} from '../../../embedded-kubernetes/workload-controllers/volumes/plan-volumes.ts'
import type { Cluster } from './cluster.ts'

const PROVISIONER = 'kobe.kunobi.ninja/host-path'
/** The annotation of a claim that names its provisioner. An external provisioner acts only on claims that name it. */
const WANTED_PROVISIONER = 'volume.kubernetes.io/storage-provisioner'

export const STORAGE_CLASS = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name: 'standard', annotations: { [DEFAULT_CLASS_ANNOTATION]: 'true' } },
  provisioner: PROVISIONER,
  reclaimPolicy: 'Delete',
}

const folderOf = ({ metadata }: PersistentVolume): string => `/var/lib/volumes/${metadata.name}`
const isOwn = (volume: PersistentVolume): boolean => volume.spec.local?.path === folderOf(volume)

/**
 * Plans the binding or provisioning of a claim with a folder on a real node. A volume whose claim has no selected node
 * is placed on `defaultNode`.
 */
export function planRealClaim(observed: ObservedClaim, defaultNode: string): Plan<'PersistentVolume'> {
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
  const matchExpressions = [
    {
      key: 'kubernetes.io/hostname',
      operator: 'In',
      values: [claim.metadata.annotations?.[SELECTED_NODE] ?? defaultNode],
    },
  ]
  const object = {
    // This annotation makes Kubernetes' volume controller leave the deletion of the volume to Kobe's provisioner.
    metadata: { ...volume.metadata, annotations: { 'pv.kubernetes.io/provisioned-by': PROVISIONER } },
    spec: {
      ...volume.spec,
      local: { path: folderOf(volume) },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
      persistentVolumeReclaimPolicy: reclaimPolicy,
    },
  }
  return only({ ...action, object })
}

export function planRealVolume(observed: ObservedVolume): Plan<'PersistentVolume'> {
  const plan = planVolume(observed)
  const isForOthers = plan.actions[0]?.kind === 'Delete' && !isOwn(observed.volume)
  return isForOthers ? { ...NOTHING, status: { ...observed.volume.status, phase: 'Released' } } : plan
}

/**
 * Plans a new volume under the upstream control plane. It acts only on claims whose annotation names Kobe's
 * provisioner, which Kubernetes' binder sets once it has found no free volume.
 */
function planProvision(observed: ObservedClaim, defaultNode: string): Plan<'PersistentVolume'> {
  const { metadata, spec } = observed.claim
  const hasVolume = spec.volumeName || observed.volumes.some((volume) => volume.spec.claimRef?.uid === metadata.uid)
  if (hasVolume || metadata.deletionTimestamp || metadata.annotations?.[WANTED_PROVISIONER] !== PROVISIONER)
    return NOTHING
  return planRealClaim({ ...observed, volumes: [] }, defaultNode)
}

function planReclaim(observed: ObservedVolume): Plan<'PersistentVolume'> {
  const [action] = planRealVolume(observed).actions
  return action?.kind === 'Delete' && observed.volume.status?.phase === 'Released' ? only(action) : NOTHING
}

export function createVolumeControllers(
  deps: ManagerDeps,
  { isUpstream, control, workers }: Cluster,
): ManagedController[] {
  deps.caches.volumes.on(({ type, object }) => {
    const node = object.spec.nodeAffinity?.required?.nodeSelectorTerms[0]?.matchExpressions?.[0]?.values?.[0]
    const { root } = workers.find(({ name }) => name === node) ?? control
    if (isOwn(object)) keepFolder(type, object, root).catch((err: unknown) => deps.log.error({ err }, folderOf(object)))
  })
  const plan = isUpstream ? planProvision : planRealClaim
  return [
    createClaimController(deps, (observed) => plan(observed, (workers[0] ?? control).name)),
    createVolumeController(deps, isUpstream ? planReclaim : planRealVolume),
  ]
}

async function keepFolder(event: string, volume: PersistentVolume, root: string): Promise<void> {
  const folder = join(root, folderOf(volume))
  if (event !== 'DELETED') mkdirSync(folder, { recursive: true, mode: 0o755 })
  if (event === 'DELETED' && volume.spec.persistentVolumeReclaimPolicy === 'Delete')
    await rm(folder, { recursive: true, force: true })
}
