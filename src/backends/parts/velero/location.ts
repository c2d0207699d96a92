/** Turns the BackupStorageLocation that a pool names into the place of one snapshot. */
import { SECRETS } from '../../../api/builtin/core.ts'
import { Label } from '../../../api/v1alpha1/labels.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { getIfPresent } from '../../../kube/get-if-present.ts'
import { secretText } from '../../../kube/secret-data.ts'
import type { SnapshotRef } from '../../backend.ts'
import { type SecretKey, SnapshotError, STORAGE_LOCATIONS, type StorageLocation, type VeleroHost } from './model.ts'

export interface Place {
  /** The Secret with the bucket's keys, in Velero's namespace of the host. */
  readonly credential: SecretKey
  readonly config: Readonly<Record<string, string>>
  readonly objectStorage: { readonly bucket: string; readonly prefix: string; readonly caCert?: string }
}

/** What `velero install` creates. */
const DEFAULT_CREDENTIAL = { name: 'cloud-credentials', key: 'cloud' }
/** These name files and Secrets of the host's Velero, which the pod of a member does not have. */
const UNSUPPORTED_CONFIG = ['credentialsFile', 'customerKeyEncryptionFile', 'customerKeyEncryptionSecret']

export const wrongNamespace = ({ namespace }: VeleroHost, { settings }: SnapshotRef): string | undefined =>
  settings.veleroNamespace === namespace
    ? undefined
    : `spec.snapshot.veleroNamespace is ${settings.veleroNamespace}. Set it to ${namespace}, the only namespace in which this operator runs Velero`

/** @throws SnapshotError */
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
  // A Velero on the host accepts the folder `plugins` in its bucket, and takes nothing in it for a backup of its own.
  const folder = trimSlashes(`${trimSlashes(prefix)}/plugins/kobe/${snapshot.uid}`)
  return { credential, config, objectStorage: omitUndefined({ bucket: trimSlashes(bucket), prefix: folder, caCert }) }
}

const trimSlashes = (path: string): string => path.replace(/^\/+|\/+$/g, '')

function whyUnusable({ metadata, spec }: StorageLocation): string | undefined {
  // The author of a pool must not get to use the keys of just any location, such as that of the host's own backups.
  if (metadata.labels?.[Label.allowSnapshots] !== 'true')
    return `is not open to Kobe. If pools may use its keys, give it the label ${Label.allowSnapshots}=true`
  if (spec.provider !== 'aws' && spec.provider !== 'velero.io/aws')
    return `has provider ${spec.provider}. Kobe supports only provider aws, with any S3-compatible store`
  if (spec.accessMode === 'ReadOnly') return 'is read-only. Set its accessMode to ReadWrite'
  const setting = UNSUPPORTED_CONFIG.find((key) => spec.config?.[key])
  return setting && `has config.${setting}, which Kobe does not support. Use a location without it`
}

/** @throws SnapshotError */
export async function readSecretKey({ client, namespace }: VeleroHost, { name, key }: SecretKey): Promise<string> {
  const text = secretText(await getIfPresent(client, SECRETS, { namespace, name }), key)
  if (text !== undefined) return text
  throw new SnapshotError(
    `the storage location needs the key ${key} of Secret ${namespace}/${name}. Create it, or set the location's spec.credential`,
  )
}
