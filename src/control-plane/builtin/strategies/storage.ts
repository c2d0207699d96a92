/** Claims, volumes, their classes and the objects of CSI drivers. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { forbiddenError } from '../../schema/field-error.ts'
import { equalJson } from '../../schema/json.ts'
import { at, ensureFields, type Fields, fieldsAt, isFields, listAt, setDefault, textAt } from '../fields.ts'
import { checking, comparing, errorsOf } from '../validation/field.ts'
import {
  validateClaimSpec,
  validateCsiDriver,
  validatePersistentVolume,
  validateStorageClass,
} from '../validation/storage.ts'
import {
  validateClaimStatus,
  validateClaimUpdate,
  validateCsiNodeUpdate,
  validateVolumeUpdate,
} from '../validation/storage-updates.ts'
import { unchanged } from './checks.ts'

export const persistentVolumeClaimStrategy: Strategy = {
  prepareForCreate(claim) {
    claim['status'] = { phase: 'Pending' }
  },
  defaults(claim) {
    setDefault(ensureFields(claim, 'spec'), 'volumeMode', 'Filesystem')
    dropUnknownSource(fieldsAt(claim, 'spec'))
    mirrorDataSource(fieldsAt(claim, 'spec'))
  },
  validate: (claim) => errorsOf(validateClaimSpec, claim['spec'], 'spec'),
  validateUpdate: comparing(validateClaimUpdate),
  prepareForStatus: (claim) => setDefault(ensureFields(claim, 'status'), 'phase', 'Pending'),
  validateStatus: checking(validateClaimStatus),
}

/** On its own, `dataSource` can name only a claim or a snapshot. A stored claim has both fields. */
function dropUnknownSource(spec: Fields): void {
  const source = `${textAt(spec, 'dataSource.apiGroup')}/${textAt(spec, 'dataSource.kind')}`
  const isKnown = source === '/PersistentVolumeClaim' || source === 'snapshot.storage.k8s.io/VolumeSnapshot'
  if (!isKnown && spec['dataSourceRef'] === undefined) delete spec['dataSource']
}

/** Keeps `dataSource` and `dataSourceRef` in sync. A cross-namespace reference appears only in `dataSourceRef`. */
function mirrorDataSource(spec: Fields): void {
  if (isFields(spec['dataSource'])) setDefault(spec, 'dataSourceRef', { ...spec['dataSource'] })
  for (const source of [spec['dataSource'], spec['dataSourceRef']].filter(isFields))
    setDefault(source, 'apiGroup', null)
  const reference = spec['dataSourceRef']
  if (isFields(reference) && reference['namespace'] === undefined) setDefault(spec, 'dataSource', { ...reference })
}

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
  validate: (volume) => errorsOf(validatePersistentVolume, volume),
  validateUpdate: comparing(validateVolumeUpdate),
  prepareForStatus(volume, old, { time }) {
    const [status, since] = [ensureFields(volume, 'status'), textAt(old, 'status.lastPhaseTransitionTime', time)]
    setDefault(status, 'phase', 'Pending')
    setDefault(status, 'lastPhaseTransitionTime', since)
    if (status['phase'] !== at(old, 'status.phase') && status['lastPhaseTransitionTime'] === since)
      status['lastPhaseTransitionTime'] = time
  },
}

export const storageClassStrategy: Strategy = {
  defaults(storageClass) {
    setDefault(storageClass, 'reclaimPolicy', 'Delete')
    setDefault(storageClass, 'volumeBindingMode', 'Immediate')
  },
  validate: (storageClass) => errorsOf(validateStorageClass, storageClass),
  validateUpdate: (next, old) => [
    ...unchanged(next, old, ['provisioner', 'reclaimPolicy', 'volumeBindingMode']),
    ...(equalJson(next['parameters'], old['parameters'])
      ? []
      : [forbiddenError('parameters', 'updates to parameters are forbidden.')]),
  ],
}

export const csiDriverStrategy: Strategy = {
  defaults(driver) {
    const spec = ensureFields(driver, 'spec')
    setDefault(spec, 'attachRequired', true)
    setDefault(spec, 'podInfoOnMount', false)
    setDefault(spec, 'storageCapacity', false)
    setDefault(spec, 'fsGroupPolicy', 'ReadWriteOnceWithFSType')
    setDefault(spec, 'volumeLifecycleModes', ['Persistent'])
    setDefault(spec, 'requiresRepublish', false)
    setDefault(spec, 'seLinuxMount', false)
  },
  validate: (driver) => errorsOf(validateCsiDriver, driver),
  // Unlike other kinds, a driver has no generation until its first change.
  prepareForUpdate({ metadata, spec }, old) {
    if (!equalJson(spec, old['spec'])) metadata.generation = (old.metadata.generation ?? 0) + 1
  },
  validateUpdate: comparing((driver, old) => {
    driver.keeps(old, 'spec.attachRequired', 'spec.attachedRequired')
    driver.keeps(old, 'spec.volumeLifecycleModes')
  }),
}

export const volumeAttributesClassStrategy: Strategy = {
  validateUpdate: (next, old) =>
    ['driverName', 'parameters']
      .filter((name) => !equalJson(next[name], old[name]))
      .map((name) => forbiddenError(name, `updates to ${name} are forbidden.`)),
}

export const volumeAttachmentStrategy: Strategy = {
  validate: checking((attachment) => {
    const source = attachment.get('spec.source')
    if (source.keys().length !== 1)
      source.missing('must specify exactly one of inlineVolumeSpec and persistentVolumeName')
  }),
  validateUpdate: (next, old) => unchanged(next, old, ['spec']),
  validateStatus: checking((attachment) => {
    for (const error of attachment.present('status.attachError', 'status.detachError'))
      error.get('errorCode').atLeast(0)
  }),
}

export const csiNodeStrategy: Strategy = {
  defaults(node) {
    for (const driver of listAt(node, 'spec.drivers').filter(isFields)) setDefault(driver, 'topologyKeys', null)
  },
  validate: checking((node) => {
    for (const driver of node.items('spec.drivers')) driver.get('allocatable.count').atLeast(0)
  }),
  validateUpdate: comparing(validateCsiNodeUpdate),
}

export const storageCapacityStrategy: Strategy = {
  validateUpdate: (next, old) => unchanged(next, old, ['nodeTopology', 'storageClassName']),
}
