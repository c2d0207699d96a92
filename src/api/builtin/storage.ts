import { type KubeObject, kindsOf } from '../resource.ts'
import type { NodeSelectorTerms } from './pod.ts'

interface StorageSpec {
  readonly accessModes?: readonly string[]
  readonly storageClassName?: string
  readonly volumeMode?: string
  readonly volumeAttributesClassName?: string
}

export interface PersistentVolumeClaim extends KubeObject {
  spec: StorageSpec & { readonly volumeName?: string; readonly resources?: { readonly requests?: object } }
  status?: { readonly phase?: string; readonly capacity?: object }
}

export interface PersistentVolume extends KubeObject {
  spec: StorageSpec & {
    readonly capacity?: object
    readonly claimRef?: { readonly namespace: string; readonly name: string; readonly uid?: string }
    readonly persistentVolumeReclaimPolicy?: string
    readonly nodeAffinity?: { readonly required?: NodeSelectorTerms }
    readonly local?: object
    readonly hostPath?: object
    readonly csi?: { readonly driver?: string; readonly volumeHandle?: string }
  }
  status?: { readonly phase?: string; readonly message?: string }
}

export interface VolumeAttachment extends KubeObject {
  readonly spec?: { readonly nodeName?: string; readonly source?: { readonly persistentVolumeName?: string } }
}

export interface CsiNode extends KubeObject {
  readonly spec?: {
    readonly drivers?: readonly { readonly name: string; readonly allocatable?: { readonly count?: number } }[] | null
  }
}

const core = kindsOf('')
const storage = kindsOf('storage.k8s.io')

export const VOLUME_CLAIMS = core<PersistentVolumeClaim>('PersistentVolumeClaim', 'persistentvolumeclaims')
export const PERSISTENT_VOLUMES = core<PersistentVolume>('PersistentVolume', 'persistentvolumes', false)
export const STORAGE_CLASSES = storage('StorageClass', 'storageclasses', false)
export const VOLUME_ATTACHMENTS = storage<VolumeAttachment>('VolumeAttachment', 'volumeattachments', false)
export const CSI_NODES = storage<CsiNode>('CSINode', 'csinodes', false)
