/** The JSON text under which an object is stored. */

import { atOnce, type Steps, step } from '../../../base/steps.ts'
import type { StoredObject } from '../registry/resource-definition.ts'

/** The two parts that can be large, each as members to append to an object. */
interface LargeParts {
  readonly managedFields: string
  readonly fields: string
}

const prepared = new WeakMap<StoredObject, LargeParts>()

/**
 * Does most of the work of the next `objectText` ahead, in steps, because the write itself cannot pause.
 * IMPORTANT: until then, only metadata other than `managedFields` may change.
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
