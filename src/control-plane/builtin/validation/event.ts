/** Validates new Events in `events.k8s.io`, which requires more fields than the core group. */

import { RENAMED } from '../../registry/event-versions.ts'
import type { Field } from './field.ts'
import { qualifiedName } from './syntax.ts'

const MAX_LENGTHS = { reportingInstance: 128, action: 128, reason: 128, note: 1024 }

export function validateNewEvent(event: Field): void {
  const [controller, type] = [event.get('reportingController'), event.get('type')]
  controller.required()
  controller.with(controller.text).is(qualifiedName)
  for (const name of ['reportingInstance', 'action', 'reason']) event.get(name).required()
  for (const [name, max] of Object.entries(MAX_LENGTHS)) {
    if (Buffer.byteLength(event.get(name).text) > max)
      event.get(name).with('').invalid(`can have at most ${max} characters`)
  }
  event.get('series.count').atLeast(2, 'should be at least 2')
  if (type.text !== 'Normal' && type.text !== 'Warning') type.with('').invalid(`has invalid value: ${type.text}`)
}

/** Only the series may change. Errors name the fields as the core group does. */
export function validateEventUpdate(event: Field, old: Field): void {
  for (const name of ['action', 'eventTime', 'reason', 'related', 'reportingInstance', 'type']) event.keeps(old, name)
  for (const [core, name] of RENAMED) event.keeps(old, name, name === 'reportingController' ? name : core)
}

/** An Event of the core group counts as a new one if it has an `eventTime`. */
export function validateReporter(event: Field): void {
  if (!event.get('eventTime').isSet) return
  for (const name of ['reportingComponent', 'reportingInstance', 'action', 'reason']) event.get(name).required()
}
