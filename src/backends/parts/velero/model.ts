/** Defines Velero's kinds, with the fields that Kobe uses, and the types that all steps of a backup or restore share. */
import { type KubeObject, kindsOf } from '../../../api/resource.ts'
import type { KubeClient } from '../../../kube/client/client.ts'

export interface VeleroSettings {
  /** The only namespace in which the operator reads storage locations and their keys, and runs Velero. */
  readonly namespace: string
  readonly image: string
  readonly pluginImage: string
}

export interface VeleroHost extends VeleroSettings {
  readonly client: KubeClient
}

export interface SecretKey {
  readonly name: string
  readonly key: string
}

export interface StorageLocation extends KubeObject {
  readonly spec: {
    readonly provider: string
    readonly accessMode?: string
    readonly credential?: SecretKey
    readonly config?: Readonly<Record<string, string>>
    readonly objectStorage: {
      readonly bucket: string
      readonly prefix?: string
      /** The CA certificate of the object store, as base64-encoded PEM. */
      readonly caCert?: string
      readonly caCertRef?: SecretKey
    }
  }
  readonly status?: { readonly phase?: string; readonly message?: string }
}

/** A Velero Backup or Restore. */
export interface VeleroRequest extends KubeObject {
  readonly spec: object
  readonly status?: {
    readonly phase?: string
    readonly failureReason?: string
    readonly validationErrors?: readonly string[]
  }
}

const velero = kindsOf('velero.io')
export const STORAGE_LOCATIONS = velero<StorageLocation>('BackupStorageLocation', 'backupstoragelocations')
export const BACKUPS = velero<VeleroRequest>('Backup', 'backups')
export const RESTORES = velero<VeleroRequest>('Restore', 'restores')

/** An error that makes a backup or restore fail with its message, instead of being retried. */
export class SnapshotError extends Error {
  override readonly name = 'SnapshotError'
}
