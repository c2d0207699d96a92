/** Validates new Events in `events.k8s.io`, which requires more fields than the core group. */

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
