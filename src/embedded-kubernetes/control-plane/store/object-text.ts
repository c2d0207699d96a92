/** Serializes an object to the JSON text that is stored. */

import { atOnce, type Steps, step } from '../../../base/steps.ts'
import type { StoredObject } from '../registry/resource-definition.ts'

/**
 * The two parts of an object's JSON that can be large: `managedFields`, and the fields outside the metadata. Each is a
 * text such as `,"spec":{}` that can be appended inside a JSON object.
 */
interface LargeParts {
  readonly managedFields: string
  readonly fields: string
}

const prepared = new WeakMap<StoredObject, LargeParts>()

/**
 * Serializes the large parts of an object in advance, with pauses, because the write that then calls `objectText`
 * cannot pause.
 * IMPORTANT: until that call, only metadata other than `managedFields` may change.
 */
export function* prepareText(object: StoredObject): Steps<LargeParts> {
  const parts = yield* largeParts(object)
  prepared.set(object, parts)
  return parts
}

export function objectText(object: StoredObject): string {
  const { managedFields, fields } = prepared.get(object) ?? atOnce(largeParts(object))
  prepared.delete(object)
  const { apiVersion, kind, metadata } = object
  const head = JSON.stringify({ apiVersion, kind, metadata: { ...metadata, managedFields: undefined } })
  return [head.slice(0, -'}}'.length), managedFields, '}', fields, '}'].join('')
}

function* largeParts({ apiVersion: _apiVersion, kind: _kind, metadata, ...fields }: StoredObject): Steps<LargeParts> {
  return {
    managedFields: yield* step(members({ managedFields: metadata.managedFields })),
    fields: yield* step(members(fields)),
  }
}

function members(object: object): string {
  const text = JSON.stringify(object)
  return text === '{}' ? '' : `,${text.slice(1, -1)}`
}
