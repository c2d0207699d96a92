/** Derives a snapshot's bucket, folder and credentials from the BackupStorageLocation that its pool names. */
import { SECRETS } from '../../../api/builtin/core.ts'
import { Label } from '../../../api/v1alpha1/labels.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { getIfPresent } from '../../../kube/get-if-present.ts'
import { secretText } from '../../../kube/secret-data.ts'
import type { SnapshotRef } from '../../backend.ts'
import { type SecretKey, SnapshotError, STORAGE_LOCATIONS, type StorageLocation, type VeleroHost } from './model.ts'

export interface Place {
  /** The Secret with the bucket's keys. It is in Velero's namespace on the host. */
  readonly credential: SecretKey
  readonly config: Readonly<Record<string, string>>
  readonly objectStorage: { readonly bucket: string; readonly prefix: string; readonly caCert?: string }
}

/** The credential Secret that `velero install` creates. It is used if the location names none. */
const DEFAULT_CREDENTIAL = { name: 'cloud-credentials', key: 'cloud' }
/**
 * Settings of a location that Kobe refuses. They name files and Secrets of the host's own Velero, which the Velero pod
 * for a member does not have.
 */
const UNSUPPORTED_CONFIG = ['credentialsFile', 'customerKeyEncryptionFile', 'customerKeyEncryptionSecret']

export const wrongNamespace = ({ namespace }: VeleroHost, { settings }: SnapshotRef): string | undefined =>
  settings.veleroNamespace === namespace
    ? undefined
    : `spec.snapshot.veleroNamespace is ${settings.veleroNamespace}. Set it to ${namespace}, the only namespace in which this operator runs Velero`

/**
 * Returns where a snapshot is stored.
 * @throws SnapshotError if the BackupStorageLocation is missing or cannot be used.
 */
export async function findPlace(host: VeleroHost, snapshot: SnapshotRef): Promise<Place> {
  const ref = { namespace: host.namespace, name: snapshot.settings.storageLocation }
  const location = await getIfPresent(host.client, STORAGE_LOCATIONS, ref)
  const subject = `${STORAGE_LOCATIONS.kind} ${ref.namespace}/${ref.name}`
  if (location === undefined)
    throw new SnapshotError(`${subject} does not exist. Create it, or change spec.snapshot.storageLocation`)
  const problem = whyUnusable(location)
  if (problem !== undefined) throw new SnapshotError(`${subject} ${problem}`)
  const { credential = DEFAULT_CREDENTIAL, config = {}, objectStorage } = location.spec
  const { bucket, prefix = '', caCertRef } = objectStorage
  const caCert = caCertRef ? Buffer.from(await readSecretKey(host, caCertRef)).toString('base64') : objectStorage.caCert
  // Snapshots are stored under `plugins`, because a Velero on the host tolerates that folder in its bucket and does not
  // mistake its content for its own backups.
  const folder = trimSlashes(`${trimSlashes(prefix)}/plugins/kobe/${snapshot.uid}`)
  return { credential, config, objectStorage: omitUndefined({ bucket: trimSlashes(bucket), prefix: folder, caCert }) }
}

const trimSlashes = (path: string): string => path.replace(/^\/+|\/+$/g, '')

function whyUnusable({ metadata, spec }: StorageLocation): string | undefined {
  // A location must opt in with a label. Otherwise the author of a pool could use the keys of any location, such as
  // that of the host's own backups.
  if (metadata.labels?.[Label.allowSnapshots] !== 'true')
    return `is not open to Kobe. If pools may use its keys, give it the label ${Label.allowSnapshots}=true`
  if (spec.provider !== 'aws' && spec.provider !== 'velero.io/aws')
    return `has provider ${spec.provider}. Kobe supports only provider aws, with any S3-compatible store`
  if (spec.accessMode === 'ReadOnly') return 'is read-only. Set its accessMode to ReadWrite'
  const setting = UNSUPPORTED_CONFIG.find((key) => spec.config?.[key])
  return setting && `has config.${setting}, which Kobe does not support. Use a location without it`
}

/**
 * Returns the value of a key of a Secret in Velero's namespace.
 * @throws SnapshotError if the Secret or the key is missing.
 */
export async function readSecretKey({ client, namespace }: VeleroHost, { name, key }: SecretKey): Promise<string> {
  const text = secretText(await getIfPresent(client, SECRETS, { namespace, name }), key)
  if (text !== undefined) return text
  throw new SnapshotError(
    `the storage location needs the key ${key} of Secret ${namespace}/${name}. Create it, or set the location's spec.credential`,
  )
}
