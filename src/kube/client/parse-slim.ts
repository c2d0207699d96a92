/** Parses an object without its `managedFields`, which are as long as the rest of it and slower to parse. */
import type { DraftObject } from '../../api/resource.ts'

/** Inside a JSON string the quotes would be escaped, so this matches only a field. Its entries contain no further lists. */
const MANAGED_FIELDS = /,"managedFields":\[[^"[\]]*(?:"[^"\\]*(?:\\.[^"\\]*)*"[^"[\]]*)*\]/
/** The expression keeps a stack that grows with the text. */
const MAX_TEXT_LENGTH = 256 * 1024
const MARK = 0

/**
 * `objectIn` finds the object in the parsed value. Text in another form is parsed whole, and may keep its `managedFields`.
 * @throws SyntaxError
 */
export function parseSlim<V>(text: string, objectIn: (value: V) => Partial<DraftObject> | undefined): V {
  const shorter = text.length > MAX_TEXT_LENGTH ? text : text.replace(MANAGED_FIELDS, `,"managedFields":${MARK}`)
  const value: V = JSON.parse(shorter)
  if (shorter === text) return value
  const object = objectIn(value)
  const { managedFields, ...metadata }: { managedFields?: unknown } = object?.metadata ?? {}
  // The field belonged to something else, such as a template inside the object.
  if (object === undefined || managedFields !== MARK) return JSON.parse(text)
  object.metadata = metadata
  return value
}
