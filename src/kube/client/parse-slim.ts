/** Parses an object's JSON without its `managedFields`, which can be as long as the rest of the object and are slow to parse. */
import type { DraftObject } from '../../api/resource.ts'

/**
 * Matches a `managedFields` array in compact JSON. It cannot match inside a JSON string, where the quotes would be
 * escaped. It can stop at the first `]` outside a string, because the entries contain no arrays.
 */
const MANAGED_FIELDS = /,"managedFields":\[[^"[\]]*(?:"[^"\\]*(?:\\.[^"\\]*)*"[^"[\]]*)*\]/
/** Longer text is parsed in full, because the regular expression's backtracking stack grows with the text. */
const MAX_TEXT_LENGTH = 256 * 1024
const MARK = 0

const ALL_MANAGED_FIELDS = new RegExp(MANAGED_FIELDS, 'g')

/**
 * Parses a page of a built-in kind without any `managedFields`. Only a custom resource could have another field of that name.
 * @throws SyntaxError if the text cannot be parsed.
 */
export const parseSlimPage = (text: string): unknown => JSON.parse(text.replace(ALL_MANAGED_FIELDS, ''))

/**
 * Parses JSON, and leaves out the `metadata.managedFields` of the object that `objectIn` selects from the parsed value.
 * This is only an optimization: the result may keep its `managedFields`, for example if the text is very long or not
 * compact.
 * @throws SyntaxError if the text cannot be parsed.
 */
export function parseSlim<V>(text: string, objectIn: (value: V) => Partial<DraftObject> | undefined): V {
  const shorter = text.length > MAX_TEXT_LENGTH ? text : text.replace(MANAGED_FIELDS, `,"managedFields":${MARK}`)
  const value: V = JSON.parse(shorter)
  if (shorter === text) return value
  const object = objectIn(value)
  const { managedFields, ...metadata }: { managedFields?: unknown } = object?.metadata ?? {}
  // The `managedFields` that was cut out belonged to something else, such as a template inside the object, so the
  // original text is parsed instead.
  if (object === undefined || managedFields !== MARK) return JSON.parse(text)
  object.metadata = metadata
  return value
}
