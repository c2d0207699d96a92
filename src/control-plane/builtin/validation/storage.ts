/** Claims, persistent volumes, storage classes and drivers. */

import { tooLongError } from '../../schema/field-error.ts'
import { labelSelector } from '../strategies/checks.ts'
import { exactlyOne, type Field } from './field.ts'
import { validateNodeSelector } from './scheduling.ts'
import { absolutePath, noBacksteps, qualifiedName, subdomain } from './syntax.ts'

const HOST_PATH_TYPES = [
  '',
  'BlockDevice',
  'CharDevice',
  'Directory',
  'DirectoryOrCreate',
  'File',
  'FileOrCreate',
  'Socket',
]
/** Every other field of a persistent volume's spec is a source. */
export const VOLUME_SETTINGS = [
  'accessModes',
  'capacity',
  'claimRef',
  'mountOptions',
  'nodeAffinity',
  'persistentVolumeReclaimPolicy',
  'storageClassName',
  'volumeAttributesClassName',
  'volumeMode',
]

export function validateClaimSpec(spec: Field): void {
  spec.get('accessModes').required('at least 1 access mode is required')
  spec.get('selector').check(labelSelector)
  validateShared(spec)
  spec.get('resources').with(spec.get('resources.requests').value).entry('storage').required()?.ifSet(validateSize)
  for (const source of spec.present('dataSource', 'dataSourceRef')) {
    const [group, kind] = [source.get('apiGroup'), source.get('kind')]
    source.get('name').required()
    kind.required()
    if (!group.isEmpty) group.is(subdomain)
    else if (kind.text !== 'PersistentVolumeClaim')
      source.with(kind.text).invalid("must be 'PersistentVolumeClaim' when referencing the default apiGroup")
  }
}

function validateSize(size: Field): void {
  if (size.amount <= 0) size.invalid('must be greater than zero')
}

function validateShared(spec: Field): void {
  const list = spec.get('accessModes')
  const modes = new Set(spec.items('accessModes').map(({ text }) => text))
  for (const mode of modes) list.with(mode).oneOf('ReadOnlyMany', 'ReadWriteMany', 'ReadWriteOnce', 'ReadWriteOncePod')
  if (modes.has('ReadWriteOncePod') && modes.size > 1)
    list.forbidden('may not use ReadWriteOncePod with other access modes')
  if (!spec.get('storageClassName').isEmpty) spec.get('storageClassName').is(subdomain)
  spec.get('volumeMode').oneOf('Block', 'Filesystem')
}

export function validatePersistentVolume(volume: Field): void {
  const spec = volume.get('spec')
  const [capacity, affinity] = [spec.get('capacity'), spec.get('nodeAffinity')]
  spec.get('accessModes').required()
  validateShared(spec)
  if (capacity.keys().join() !== 'storage') capacity.required()?.oneOf('storage')
  validateSize(capacity.entry('storage'))
  spec.get('persistentVolumeReclaimPolicy').oneOf('Delete', 'Recycle', 'Retain')
  if (affinity.isSet)
    affinity.get('required').required('must specify required node constraints')?.ifSet(validateNodeSelector)
  exactlyOne(
    spec,
    spec.keys().filter((key) => !VOLUME_SETTINGS.includes(key)),
    'volume',
  )
  validateDiskSource(spec)
  if (spec.get('csi').isSet) spec.get('csi.volumeHandle').required()
  if (spec.get('volumeAttributesClassName').isSet)
    spec.get('csi').required('has to be specified when using volumeAttributesClassName')
  if (spec.get('local').isSet) affinity.required('Local volume requires node affinity')
}

/** The sources that pods and persistent volumes have in common. */
export function validateDiskSource(volume: Field): void {
  for (const source of volume.present('hostPath', 'local')) source.get('path').required()?.is(noBacksteps)
  volume.get('hostPath.type').oneOf(...HOST_PATH_TYPES)
  volume.get('nfs').ifSet((nfs) => {
    nfs.get('server').required()
    nfs.get('path').required()?.is(absolutePath)
  })
  volume.get('csi.driver').ifSet((driver) => {
    if (driver.text.length > 63) driver.add(tooLongError(driver.path, 63))
    driver.required()?.is((name) => subdomain(name.toLowerCase()))
  })
  volume.get('csi.nodePublishSecretRef').ifSet((secret) => secret.get('name').required()?.is(subdomain))
}

export function validateStorageClass(storageClass: Field): void {
  storageClass
    .get('provisioner')
    .required()
    ?.is((name) => qualifiedName(name.toLowerCase()))
  if (!storageClass.get('reclaimPolicy').isEmpty) storageClass.get('reclaimPolicy').oneOf('Delete', 'Retain')
  storageClass.get('volumeBindingMode').oneOf('Immediate', 'WaitForFirstConsumer')
}

export function validateCsiDriver(driver: Field): void {
  driver.get('spec.fsGroupPolicy').oneOf('File', 'None', 'ReadWriteOnceWithFSType')
  driver.get('spec.nodeAllocatableUpdatePeriodSeconds').atLeast(10)
  if (!driver.get('spec.tokenRequests').isSet)
    driver
      .get('spec.serviceAccountTokenInSecrets')
      .ifSet((field) => field.invalid('serviceAccountTokenInSecrets is set but no tokenRequests are specified'))
  const modes = 'spec.volumeLifecycleModes'
  for (const { value } of driver.items(modes)) driver.get(modes).with(value).oneOf('Persistent', 'Ephemeral')
}
