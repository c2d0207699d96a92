/**
 * Copies a guest's PersistentVolumeClaim to the host. Once the host's claim is bound, the guest's claim is bound to a
 * stand-in: a placeholder PersistentVolume that reveals nothing about the real storage. PersistentVolumes that a guest
 * creates never reach the host, because they could name a path on a node.
 */

import {
  PERSISTENT_VOLUMES,
  type PersistentVolume,
  type PersistentVolumeClaim,
  VOLUME_CLAIMS,
} from '../../api/builtin/storage.ts'
import { quantityOf } from '../../api/quantity.ts'
import { isDeleting } from '../../api/resource.ts'
import { type AllowList, allowed, type Findings, keep, keepIf, refuse, skip } from './allow-list.ts'
import { type HostPlace, hostMetadata, hostName, SYNCED_LABEL } from './names.ts'
import { type Action, ignored, isHostCopy, NOTHING, type Pair, type Plan, removeFromHost, warning } from './plan.ts'

export interface ObservedClaim extends Pair<PersistentVolumeClaim> {
  /** The placeholder PersistentVolumes in the guest whose `claimRef` has this claim's name. */
  readonly standIns: readonly PersistentVolume[]
  /** The StorageClasses that the pool allows. The first is the default. */
  readonly classes: readonly string[]
  readonly place: HostPlace
}

const OWN_VOLUME = refuse('a claim cannot choose its volume')
const SOURCE = {
  ...keep('name'),
  kind: keepIf((kind) => kind === 'PersistentVolumeClaim', 'only another claim can be the source'),
  '*': refuse('only a claim in the same namespace can be the source'),
}
const CLAIM_FIELDS: AllowList = {
  ...keep('accessModes volumeMode'),
  ...skip('storageClassName'),
  resources: keep('requests limits'),
  volumeName: OWN_VOLUME,
  selector: OWN_VOLUME,
  dataSource: SOURCE,
  dataSourceRef: SOURCE,
}

/** A placeholder volume always has the reclaim policy Delete, because the host's claim is deleted together with the guest's. */
const RECLAIM = { persistentVolumeReclaimPolicy: 'Delete' }
const NOT_RETAINED = warning(
  'NotRetained',
  "The volume's reclaim policy was set back to Delete, because deleting this claim always deletes the host's claim. Copy the data out before you delete it.",
)

const standInName = ({ metadata }: PersistentVolumeClaim): string => `pvc-${metadata.uid}`
const sizeOf = ({ spec }: PersistentVolumeClaim): string | undefined => spec.resources?.requests?.['storage']

export function planClaim(observed: ObservedClaim): Plan {
  const { guest, host, standIns } = observed
  const released = standIns.filter(({ spec }) => spec.claimRef?.uid !== guest?.metadata.uid).flatMap(release)
  const isLeftOver = host !== undefined && !isHostCopy(host, guest)
  if (guest === undefined || isLeftOver) return { actions: [...removeFromHost(VOLUME_CLAIMS, host), ...released] }
  const plan = host === undefined ? planWithoutHost(observed, guest) : planBinding(observed, guest, host)
  return { ...plan, actions: [...plan.actions, ...released] }
}

/**
 * Deletes a placeholder volume. Its phase is set to Released first, because the guest's controller manager keeps the
 * protection finalizer on a volume that is Bound.
 */
function release(object: PersistentVolume): Action[] {
  const write = { side: 'guest', type: PERSISTENT_VOLUMES, object } as const
  const status: Action = { ...write, kind: 'PatchStatus', status: { ...object.status, phase: 'Released' } }
  return isDeleting(object) ? [status] : [status, { ...write, kind: 'Delete' }]
}

function planWithoutHost({ classes, place, standIns }: ObservedClaim, guest: PersistentVolumeClaim): Plan {
  if (isDeleting(guest) || guest.status?.phase === 'Lost') return NOTHING
  // The claim was bound before, so its host copy has been deleted. It is marked Lost instead of being copied again,
  // because a new copy would silently replace its data with an empty volume.
  if ([guest.spec.volumeName, ...standIns.map(({ metadata }) => metadata.name)].includes(standInName(guest))) {
    return {
      actions: [{ kind: 'PatchStatus', side: 'guest', type: VOLUME_CLAIMS, object: guest, status: { phase: 'Lost' } }],
      notes: [
        warning('ClaimLost', 'The claim was deleted on the host cluster. Delete it here too, and create it again.'),
      ],
    }
  }
  const findings: Findings = { dropped: [], refused: [] }
  const kept = allowed(guest.spec, CLAIM_FIELDS, 'spec', findings) as Record<string, { name?: string } | undefined>
  const storageClassName = guest.spec.storageClassName || classes[0] || ''
  if (!classes.includes(storageClassName)) {
    findings.refused.push(`the StorageClass "${storageClassName}" (the pool allows: ${classes.join(', ') || 'none'})`)
  }
  if (findings.refused.length > 0) {
    return {
      actions: [],
      notes: [warning('Refused', `A claim in this cluster may not use ${findings.refused.join(', ')}.`)],
    }
  }
  const { dataSource, dataSourceRef = dataSource, ...plain } = kept
  const name = dataSourceRef?.name && hostName(guest.metadata.namespace ?? '', dataSourceRef.name)
  const spec = { ...plain, storageClassName, ...(name && { dataSource: { kind: 'PersistentVolumeClaim', name } }) }
  // The host claim gets no owner, so that its data survives a deletion of the ConfigMap that owns the other host
  // copies. It is still deleted with the host namespace.
  const object = { metadata: { ...hostMetadata(guest, place), ownerReferences: [] }, spec }
  return { actions: [{ kind: 'Create', side: 'host', type: VOLUME_CLAIMS, object }], notes: ignored(findings.dropped) }
}

function planBinding({ standIns }: ObservedClaim, guest: PersistentVolumeClaim, host: PersistentVolumeClaim): Plan {
  const { phase, accessModes, capacity, conditions } = host.status ?? {}
  if (phase !== 'Bound' && phase !== 'Lost') return NOTHING
  const volumeName = standInName(guest)
  const standIn = standIns.find(({ metadata }) => metadata.name === volumeName)
  const size = (capacity as object | undefined) ?? { storage: sizeOf(host) }
  if (standIn === undefined) {
    const object = renderStandIn(guest, host, size)
    return { actions: [{ kind: 'Create', side: 'guest', type: PERSISTENT_VOLUMES, object }] }
  }
  const volume = { side: 'guest', type: PERSISTENT_VOLUMES, object: standIn } as const
  const claim = { side: 'guest', type: VOLUME_CLAIMS, object: guest } as const
  const { storageClassName = host.spec.storageClassName } = guest.spec
  const resources = { ...host.spec.resources, requests: { storage: sizeOf(guest) } }
  const grow = { kind: 'Patch', side: 'host', type: VOLUME_CLAIMS, object: host } as const
  return {
    actions: [
      { ...volume, kind: 'Patch', spec: { ...standIn.spec, ...RECLAIM, capacity: size } },
      { ...volume, kind: 'PatchStatus', status: { ...standIn.status, phase: 'Bound' } },
      { ...claim, kind: 'Patch', spec: { ...guest.spec, volumeName, storageClassName } },
      { ...claim, kind: 'PatchStatus', status: { phase, accessModes, capacity, conditions } },
      ...(quantityOf(sizeOf(guest)) > quantityOf(sizeOf(host)) ? [{ ...grow, spec: { ...host.spec, resources } }] : []),
    ],
    notes: standIn.spec.persistentVolumeReclaimPolicy === 'Retain' ? [NOT_RETAINED] : [],
  }
}

function renderStandIn(guest: PersistentVolumeClaim, host: PersistentVolumeClaim, capacity: object) {
  const { namespace, name, uid } = guest.metadata
  const { accessModes, volumeMode, storageClassName } = host.spec
  return {
    metadata: { name: standInName(guest), labels: { [SYNCED_LABEL]: 'true' } },
    spec: {
      accessModes,
      volumeMode,
      storageClassName,
      capacity,
      claimRef: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name, uid },
      ...RECLAIM,
      csi: { driver: 'vkobe.kobe.kunobi.ninja', volumeHandle: host.metadata.name },
    },
  }
}
