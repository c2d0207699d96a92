/** Defaults and validates PersistentVolumeClaims. Claim templates in other kinds use the same spec rules [k8s core/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { equalJson } from '../../schema/json.ts'
import { at, ensureFields, except, type Fields, fieldsAt, isFields, setDefault, textAt } from '../fields.ts'
import { type Field, IMMUTABLE } from '../validation/field.ts'
import { validateSelector } from '../validation/labels.ts'
import { subdomain } from '../validation/syntax.ts'

export const persistentVolumeClaimStrategy: Strategy = {
  prepareForCreate(claim) {
    claim['status'] = { phase: 'Pending' }
  },
  defaults(claim) {
    setDefault(ensureFields(claim, 'spec'), 'volumeMode', 'Filesystem')
    dropUnknownSource(fieldsAt(claim, 'spec'))
    mirrorDataSource(fieldsAt(claim, 'spec'))
  },
  validate(claim) {
    validateClaimSpec(claim.get('spec'))
    validateReferences(claim.onWrite.get('spec'))
  },
  validateUpdate: validateClaimUpdate,
  prepareForStatus: (claim) => setDefault(ensureFields(claim, 'status'), 'phase', 'Pending'),
  validateStatus: validateClaimStatus,
}

/**
 * Drops a `dataSource` that names neither a claim nor a VolumeSnapshot, unless `dataSourceRef` is set too. A stored
 * claim keeps its source, because it has both fields.
 */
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

export function validateClaimSpec(spec: Field): void {
  spec.get('accessModes').required('at least 1 access mode is required')
  validateSelector(spec.get('selector'))
  validateModesAndClass(spec)
  spec.get('resources').with(spec.get('resources.requests').value).entry('storage').required()?.ifSet(validateSize)
  for (const source of spec.present('dataSource', 'dataSourceRef')) {
    const group = source.get('apiGroup')
    const kind = source.get('kind')
    source.get('name').required()
    kind.required()
    if (!group.isEmpty) group.is(subdomain)
    else if (kind.text !== 'PersistentVolumeClaim')
      source.with(kind.text).invalid("must be 'PersistentVolumeClaim' when referencing the default apiGroup")
  }
}

export function validateSize(size: Field): void {
  if (size.amount <= 0) size.invalid('must be greater than zero')
}

export function validateModesAndClass(spec: Field): void {
  const list = spec.get('accessModes')
  const modes = new Set(spec.texts('accessModes'))
  for (const mode of modes) list.with(mode).oneOf('ReadOnlyMany', 'ReadWriteMany', 'ReadWriteOnce', 'ReadWriteOncePod')
  if (modes.has('ReadWriteOncePod') && modes.size > 1)
    list.forbidden('may not use ReadWriteOncePod with other access modes')
  if (!spec.get('storageClassName').isEmpty) spec.get('storageClassName').is(subdomain)
  spec.get('volumeMode').oneOf('Block', 'Filesystem')
}

function validateReferences(spec: Field): void {
  const source = spec.get('dataSource')
  const reference = spec.get('dataSourceRef')
  if (source.isSet && reference.isSet && ['apiGroup', 'kind', 'name'].some((name) => source.differs(reference, name)))
    spec.with({}).invalid('must match dataSourceRef')
  if (!spec.get('volumeAttributesClassName').isEmpty) spec.get('volumeAttributesClassName').is(subdomain)
}

const SIZE = 'spec.resources.requests.storage'
export const ATTRIBUTES = 'spec.volumeAttributesClassName'

function validateClaimUpdate(claim: Field, old: Field): void {
  const isBound = old.get('status.phase').text === 'Bound'
  const unset = ['volumeName', 'storageClassName'].filter((name) => !old.get('spec').get(name).isSet)
  const fixed = ({ value }: Field) => [
    except(at(value, 'spec'), 'resources', ...unset, ...(isBound ? ['volumeAttributesClassName'] : [])),
    except(at(value, 'spec.resources'), 'requests'),
    at(value, 'spec.resources.requests') && except(at(value, 'spec.resources.requests'), 'storage'),
  ]
  if (!equalJson(fixed(claim), fixed(old)) || (!isBound && !Object.is(claim.get(SIZE).amount, old.get(SIZE).amount)))
    claim
      .get('spec')
      .refuse(
        'spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims\n',
      )
  validateReductions(claim, old)
  claim.keeps(old, 'spec.volumeMode', 'volumeMode')
  validateClassAnnotation(claim, old)
}

function validateReductions(claim: Field, old: Field): void {
  const size = claim.get(SIZE).amount || 0n
  // The request may shrink while it stays above the current capacity, so that a failed expansion can be retried with a smaller size.
  if (size < old.get(SIZE).amount && size <= (old.get('status.capacity.storage').amount || 0n))
    claim.get(SIZE).refuse('field can not be less than status.capacity')
  if (
    claim.differs(old, ATTRIBUTES) &&
    claim.get(ATTRIBUTES).isEmpty &&
    old.get('status.currentVolumeAttributesClassName').isSet
  )
    claim.get(ATTRIBUTES).refuse('update to nil is forbidden when status.currentVolumeAttributesClassName is not nil')
}

/**
 * Checks that the legacy storage class annotation does not change. An update may remove it only by moving its value to
 * `spec.storageClassName`.
 */
function validateClassAnnotation(claim: Field, old: Field): void {
  const legacyOf = (owner: Field) => owner.get('metadata.annotations').child('volume.beta.kubernetes.io/storage-class')
  const after = legacyOf(claim)
  const before = legacyOf(old)
  const name = 'spec.storageClassName'
  const hasMoved = !after.isSet && !old.get(name).isSet && claim.get(name).value === before.value
  if (after.text !== before.text && !hasMoved) after.invalid(IMMUTABLE)
}

const RESIZE_STATES = [
  'ControllerResizeInProgress',
  'ControllerResizeInfeasible',
  'NodeResizeInProgress',
  'NodeResizeInfeasible',
  'NodeResizePending',
]

function validateClaimStatus(claim: Field): void {
  const states = claim.get('status.allocatedResourceStatuses')
  for (const key of states.keys()) states.with(states.entry(key).value).oneOf(...RESIZE_STATES)
}
