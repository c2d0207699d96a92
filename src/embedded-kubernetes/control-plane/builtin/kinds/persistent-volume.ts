/** Defaults and validates PersistentVolumes [k8s core/v1]. */

import { posix } from 'node:path'
import type { Strategy } from '../../registry/resource-definition.ts'
import { tooLongError } from '../../schema/field-error.ts'
import { equalJson } from '../../schema/json.ts'
import { at, ensureFields, except, isFields, setDefault, textAt } from '../fields.ts'
import { exactlyOne, type Field } from '../validation/field.ts'
import { absolutePath, dnsLabel, noBacksteps, subdomain } from '../validation/syntax.ts'
import { ATTRIBUTES, validateModesAndClass, validateSize } from './persistent-volume-claim.ts'
import { validateNodeSelector } from './pod/scheduling.ts'

export const persistentVolumeStrategy: Strategy = {
  prepareForCreate(volume) {
    volume['status'] = { phase: 'Pending', lastPhaseTransitionTime: volume.metadata.creationTimestamp }
  },
  defaults(volume) {
    const spec = ensureFields(volume, 'spec')
    setDefault(spec, 'persistentVolumeReclaimPolicy', 'Retain')
    setDefault(spec, 'volumeMode', 'Filesystem')
    const hostPath = spec['hostPath']
    if (isFields(hostPath)) setDefault(hostPath, 'type', '')
  },
  validate: validatePersistentVolume,
  validateUpdate: validateVolumeUpdate,
  prepareForStatus(volume, old, { time }) {
    const status = ensureFields(volume, 'status')
    const since = textAt(old, 'status.lastPhaseTransitionTime', time)
    setDefault(status, 'phase', 'Pending')
    setDefault(status, 'lastPhaseTransitionTime', since)
    if (status['phase'] !== at(old, 'status.phase') && status['lastPhaseTransitionTime'] === since)
      status['lastPhaseTransitionTime'] = time
  },
}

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
/** The fields of a PersistentVolume's spec that are not volume sources. Every other field, such as `csi` or `nfs`, is a source. */
const VOLUME_SETTINGS = [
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

const SECRETS = ['controllerPublish', 'controllerExpand', 'nodePublish', 'nodeExpand'].map((step) => `${step}SecretRef`)

function validatePersistentVolume(volume: Field): void {
  const spec = volume.get('spec')
  const capacity = spec.get('capacity')
  const affinity = spec.get('nodeAffinity')
  spec.get('accessModes').required()
  validateModesAndClass(spec)
  if (capacity.keys().join() !== 'storage') capacity.required()?.oneOf('storage')
  validateSize(capacity.entry('storage'))
  const policy = spec.get('persistentVolumeReclaimPolicy')
  const attributes = spec.get('volumeAttributesClassName')
  policy.oneOf('Delete', 'Recycle', 'Retain')
  if (policy.text === 'Recycle' && posix.normalize(spec.get('hostPath.path').text) === '/')
    policy.onWrite.refuse("may not be 'recycle' for a hostPath mount of '/'")
  if (affinity.isSet)
    affinity.get('required').required('must specify required node constraints')?.ifSet(validateNodeSelector)
  exactlyOne(
    spec,
    spec.keys().filter((key) => !VOLUME_SETTINGS.includes(key)),
    'volume',
  )
  validateDiskSource(spec)
  if (spec.get('csi').isSet) spec.get('csi.volumeHandle').required()
  if (attributes.isSet) {
    spec.get('csi').required('has to be specified when using volumeAttributesClassName')
    attributes.onWrite.required('an empty string is disallowed')?.is(subdomain)
  }
  for (const secret of spec.onWrite.get('csi').present(...SECRETS)) {
    secret.get('name').required()?.is(subdomain)
    secret.get('namespace').required()?.is(dnsLabel)
  }
  if (spec.get('local').isSet) affinity.required('Local volume requires node affinity')
}

/** Validates the `hostPath`, `local`, `nfs` and `csi` sources of a pod's volume or of a PersistentVolume. */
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

function validateVolumeUpdate(volume: Field, old: Field): void {
  const addable = ['controllerExpandSecretRef'].filter((name) => !old.get('spec.csi').get(name).isSet)
  const sourceOf = ({ value }: Field) => ({
    ...except(at(value, 'spec'), ...VOLUME_SETTINGS),
    csi: except(at(value, 'spec.csi'), ...addable),
  })
  if (!equalJson(sourceOf(volume), sourceOf(old)))
    volume.get('spec.persistentvolumesource').refuse('spec.persistentvolumesource is immutable after creation\n')
  volume.keeps(old, 'spec.volumeMode', 'volumeMode')
  if (old.get('spec.nodeAffinity').isSet) volume.keeps(old, 'spec.nodeAffinity', 'nodeAffinity')
  if (old.get(ATTRIBUTES).isSet && !volume.get(ATTRIBUTES).isSet)
    volume.get(ATTRIBUTES).refuse('update from non-nil value to nil is forbidden')
}
