/** Defaults and validates Events of the core group and of `events.k8s.io`, which requires more fields. */

import { RENAMED } from '../../registry/event-versions.ts'
import type { Strategy } from '../../registry/resource-definition.ts'
import { setDefault } from '../fields.ts'
import { type Field, IMMUTABLE } from '../validation/field.ts'
import { qualifiedName } from '../validation/syntax.ts'

/** The strategy of core/v1 Events. Their timestamps are always serialized, as null if unset. */
export const eventStrategy: Strategy = {
  defaults(event) {
    for (const name of ['firstTimestamp', 'lastTimestamp', 'eventTime']) setDefault(event, name, null)
  },
  validate(event) {
    const isNew = event.get('eventTime').isSet
    if (isNew) validateReporter(event)
    // An Event must be in the namespace of its object, or in `default` if the object is cluster-scoped. An Event with
    // an `eventTime` may also be in `kube-system`, or in any namespace if its object is namespaced.
    const namespace = event.get('metadata.namespace').text
    const about = event.get('involvedObject.namespace')
    const isFree = isNew && (!about.isEmpty || namespace === 'kube-system')
    if (!isFree && namespace !== (about.text || 'default')) about.invalid('does not match event.namespace')
  },
}

export const newEventStrategy: Strategy = {
  defaults(event) {
    for (const name of ['deprecatedFirstTimestamp', 'deprecatedLastTimestamp']) setDefault(event, name, null)
  },
  validate: validateNewEvent,
  validateCreate: refuseDeprecated,
  validateUpdate: validateEventUpdate,
}

function validateReporter(event: Field): void {
  for (const name of ['reportingComponent', 'reportingInstance', 'action', 'reason']) event.get(name).required()
  event.onWrite.get('reportingComponent').or('').is(qualifiedName)
  validateLength(event.onWrite.get('message'), MAX_LENGTHS.note)
}

function validateLength(field: Field, max: number): void {
  if (Buffer.byteLength(field.text) > max) field.with('').invalid(`can have at most ${max} characters`)
}

const MAX_LENGTHS = { reportingInstance: 128, action: 128, reason: 128, note: 1024 }

function validateNewEvent(event: Field): void {
  const controller = event.get('reportingController')
  const type = event.get('type')
  controller.required()
  controller.or('').is(qualifiedName)
  for (const name of ['reportingInstance', 'action', 'reason']) event.get(name).required()
  for (const [name, max] of Object.entries(MAX_LENGTHS)) validateLength(event.get(name), max)
  event.get('series.count').atLeast(2, 'should be at least 2')
  if (type.text !== 'Normal' && type.text !== 'Warning') type.with('').invalid(`has invalid value: ${type.text}`)
}

/**
 * Checks that an update of an `events.k8s.io` Event changes only `series` and the metadata. Errors mostly use the field
 * names of core/v1 Events.
 */
function validateEventUpdate(event: Field, old: Field): void {
  const keep = (name: string, reported = name): void => {
    if (event.differs(old, name)) event.get(reported).with(event.get(name).value).invalid(IMMUTABLE)
  }
  for (const name of ['action', 'eventTime', 'reason', 'related', 'reportingInstance', 'type']) keep(name)
  for (const [core, name] of RENAMED) keep(name, name === 'reportingController' ? name : core)
}

/** Rejects a new `events.k8s.io` Event that sets a `deprecated*` field. Errors use the field names of core/v1 Events. */
function refuseDeprecated(event: Field): void {
  for (const [core, name] of RENAMED.filter(([, one]) => one.startsWith('deprecated'))) {
    const field = event.get(name)
    if (field.keys().length > 0 || field.text !== '' || field.number > 0)
      event.get(core).with('').invalid('needs to be unset')
  }
}
