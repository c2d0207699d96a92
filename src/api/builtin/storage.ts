import { type KubeObject, kindsOf } from '../resource.ts'
import type * as k8s from './generated/types.ts'

export type PersistentVolumeClaim = k8s.PersistentVolumeClaim
export type PersistentVolume = k8s.PersistentVolume
export type VolumeAttachment = k8s.VolumeAttachment
export type CsiNode = k8s.CSINode
export type StorageClass = k8s.StorageClass

const core = kindsOf('')
const storage = kindsOf('storage.k8s.io')

export const VOLUME_CLAIMS = core<PersistentVolumeClaim, 'PersistentVolumeClaim'>(
  'PersistentVolumeClaim',
  'persistentvolumeclaims',
)
export const PERSISTENT_VOLUMES = core<PersistentVolume, 'PersistentVolume'>(
  'PersistentVolume',
  'persistentvolumes',
  false,
)
export const STORAGE_CLASSES = storage<StorageClass>('StorageClass', 'storageclasses', false)
export const VOLUME_ATTACHMENTS = storage<VolumeAttachment>('VolumeAttachment', 'volumeattachments', false)
export const CSI_NODES = storage<CsiNode>('CSINode', 'csinodes', false)
export const CSI_DRIVERS = storage<KubeObject & { readonly spec?: { attachRequired?: boolean } }>(
  'CSIDriver',
  'csidrivers',
  false,
)

export const DEFAULT_CLASS_ANNOTATION = 'storageclass.kubernetes.io/is-default-class'
