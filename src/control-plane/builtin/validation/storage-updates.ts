/** What may change in claims, volumes and CSINodes. */
import { equalJson } from '../../schema/json.ts'
import { at, except } from '../fields.ts'
import { type Field, IMMUTABLE } from './field.ts'
import { VOLUME_SETTINGS } from './storage.ts'

const SIZE = 'spec.resources.requests.storage'
const ATTRIBUTES = 'spec.volumeAttributesClassName'

export function validateClaimUpdate(claim: Field, old: Field): void {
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
}

function validateReductions(claim: Field, old: Field): void {
  const size = claim.get(SIZE).amount || 0n
  // An expansion that has failed may be tried again with less.
  if (size < old.get(SIZE).amount && size <= (old.get('status.capacity.storage').amount || 0n))
    claim.get(SIZE).refuse('field can not be less than status.capacity')
  if (
    claim.differs(old, ATTRIBUTES) &&
    claim.get(ATTRIBUTES).isEmpty &&
    old.get('status.currentVolumeAttributesClassName').isSet
  )
    claim.get(ATTRIBUTES).refuse('update to nil is forbidden when status.currentVolumeAttributesClassName is not nil')
}

const RESIZE_STATES = [
  'ControllerResizeInProgress',
  'ControllerResizeInfeasible',
  'NodeResizeInProgress',
  'NodeResizeInfeasible',
  'NodeResizePending',
]

export function validateClaimStatus(claim: Field): void {
  const states = claim.get('status.allocatedResourceStatuses')
  for (const key of states.keys()) states.with(states.entry(key).value).oneOf(...RESIZE_STATES)
}

export function validateVolumeUpdate(volume: Field, old: Field): void {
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

export function validateCsiNodeUpdate(node: Field, old: Field): void {
  const known = new Map(old.items('spec.drivers').map((driver) => [driver.get('name').text, driver]))
  for (const driver of node.items('spec.drivers')) {
    const before = known.get(driver.get('name').text) ?? driver
    if (driver.differs(before, 'nodeID') || driver.differs(before, 'topologyKeys'))
      node.get('spec.drivers').with(driver.value).invalid(IMMUTABLE)
  }
}
