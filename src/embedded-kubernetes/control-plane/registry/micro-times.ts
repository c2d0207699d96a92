/** The fields of type MicroTime, by kind. Go parses these timestamps only if they have exactly six decimals. */
import { textAt } from '../builtin/fields.ts'
import { badRequest } from '../errors.ts'
import { own } from '../schema/json.ts'
import { cannotBeHandled } from './decode-object.ts'
import type { ResourceDefinition } from './resource-definition.ts'

const MICRO_TIMES: Readonly<Record<string, readonly string[]>> = {
  Event: ['eventTime', 'series.lastObservedTime'],
  Lease: ['spec.acquireTime', 'spec.renewTime'],
}

/**
 * Checks that the MicroTime fields have six decimals. A value that is unchanged from `old` is accepted, because an
 * earlier release of Kobe may have stored it.
 * @throws ApiError 400 if a field has another precision.
 */
export function refuseOtherPrecision(definition: ResourceDefinition, fields: object, old?: object): void {
  for (const path of (definition.origin === 'builtin' && own(MICRO_TIMES, definition.kind)) || []) {
    const text = textAt(fields, path)
    if (text === '' || /\.\d{6}[Z+-]/.test(text) || text === textAt(old, path)) continue
    const [, micros = '', rest] = /^.{19}(\.\d{6})?(.*)$/s.exec(text) ?? []
    const expected = micros === '' ? '.000000' : 'Z07:00'
    const problem = `parsing time "${text}" as "2006-01-02T15:04:05.000000Z07:00": cannot parse "${rest}" as "${expected}"`
    throw badRequest(`${cannotBeHandled(definition)}${problem}`)
  }
}
