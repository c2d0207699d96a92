/** Identifies the items of a mergeable list. */
import { isObject, type JsonObject } from '../schema/json.ts'
import { keyElement, type PathElement, valueElement } from './path-element.ts'
import type { ListType } from './value-type.ts'

/** Thrown if the items of a list cannot be identified as its schema demands, for example because an item lacks all of its key fields. */
export class FieldsError extends Error {
  override readonly name = 'FieldsError'
}

/**
 * Returns the path element that identifies a list item: its key fields, or its value if the list is a set.
 * @throws FieldsError if the item cannot be identified that way.
 */
export function itemElement(list: ListType, item: unknown): PathElement {
  return list.keys.length === 0 ? setElement(item) : keyedElement(list, item)
}

function keyedElement(list: ListType, item: unknown): PathElement {
  if (!isObject(item)) {
    const found = item === null ? 'a null element' : 'non-map elements'
    throw new FieldsError(`associative list with keys may not have ${found}`)
  }
  const fields = keyFields(list, item)
  if (fields.length > 0) return keyElement(fields)
  const names = list.keys.map((key) => JSON.stringify(key)).join(' ')
  throw new FieldsError(
    `associative list with keys has an element that omits all key fields [${names}] (and doesn't have default values for any key fields)`,
  )
}

/**
 * Returns the names and values of an item's key fields. An omitted key field takes its default from the schema, and is
 * left out if it has no default.
 */
function keyFields(list: ListType, item: JsonObject): Array<readonly [string, unknown]> {
  const fields: Array<readonly [string, unknown]> = []
  for (const key of list.keys) {
    const value = Object.hasOwn(item, key) ? item[key] : list.items.map?.defaultOf(key)
    if (value !== undefined) fields.push([key, value])
  }
  return fields
}

function setElement(item: unknown): PathElement {
  if (item === null) throw new FieldsError("associative list without keys has an element that's an explicit null")
  if (Array.isArray(item)) throw new FieldsError('not supported: associative list with lists as elements')
  if (isObject(item)) throw new FieldsError("associative list without keys has an element that's a map type")
  return valueElement(item)
}

/**
 * Groups the items of a list by the path element that identifies them.
 * @throws FieldsError if an item cannot be identified.
 */
export function itemsByElement(list: ListType, items: readonly unknown[]): Map<PathElement, unknown[]> {
  return Map.groupBy(items, (item) => itemElement(list, item))
}
