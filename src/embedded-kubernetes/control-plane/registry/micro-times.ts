/** The times that Go reads with exactly six decimals. What an earlier release stored in another form may stay. */
import { textAt } from '../builtin/fields.ts'
import { badRequest } from '../errors.ts'
import { own } from '../schema/json.ts'
import { cannotBeHandled } from './decode-object.ts'
import type { ResourceDefinition } from './resource-definition.ts'

const MICRO_TIMES: Readonly<Record<string, readonly string[]>> = {
  Event: ['eventTime', 'series.lastObservedTime'],
  Lease: ['spec.acquireTime', 'spec.renewTime'],
}

/** @throws ApiError 400 */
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
