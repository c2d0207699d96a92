/**
 * FieldsV1, how `managedFields` writes a set of fields: nested objects whose names are path elements. `{}` is a member
 * with nothing below, `.` inside of an object makes that object's own path a member too.
 */

import { isObject, type JsonObject, MAX_DEPTH } from '../schema/json.ts'
import type { Steps } from '../turns.ts'
import { type FieldSet, LEAF, NO_FIELDS, sortedChildren } from './field-set.ts'
import { canonicalElement, type PathElement } from './path-element.ts'

/** Stored fields are already canonical. Fields that a client sent must be normalized. */
export type Origin = 'stored' | 'sent'

/** Throws a SyntaxError for invalid FieldsV1. */
export function parseFieldsV1(fields: unknown, origin: Origin): FieldSet {
  return { ...parseNode(fields, origin, 0), member: false }
}

function parseNode(value: unknown, origin: Origin, depth: number): FieldSet {
  if (!isObject(value)) throw new SyntaxError('a set of fields is no object')
  if (depth > MAX_DEPTH) throw new SyntaxError(`a set of fields nests deeper than ${MAX_DEPTH} levels`)
  const children = parseChildren(value, origin, depth)
  if (children === undefined) return LEAF
  const member = Object.hasOwn(value, '.')
  return origin === 'stored' ? new StoredNode(member, children, value) : { member, children }
}

function parseChildren(value: JsonObject, origin: Origin, depth: number): FieldSet['children'] {
  let children: Map<PathElement, FieldSet> | undefined
  for (const text in value) {
    if (text === '.') continue
    const element = origin === 'stored' ? text : canonicalElement(text)
    if (element === undefined) continue
    children ??= new Map()
    children.set(element, parseNode(value[text], origin, depth + 1))
  }
  return children
}

/** Keeps the JSON that it was read from, so that a write renders only the branches that it changes. */
class StoredNode implements FieldSet {
  readonly member: boolean
  readonly children: FieldSet['children']
  readonly #json: JsonObject

  constructor(member: boolean, children: FieldSet['children'], json: JsonObject) {
    this.member = member
    this.children = children
    this.#json = json
  }

  get json(): JsonObject {
    return this.#json
  }
}

/** The canonical form: names in the order of the path elements, `.` first. */
export function* toFieldsV1(set: FieldSet): Steps<JsonObject> {
  return yield* toNode({ ...NO_FIELDS, children: set.children })
}

/** Wider nodes are written in several steps. */
const WIDE = 1000

function* toNode(set: FieldSet): Steps<JsonObject> {
  const node: JsonObject = set.member ? { '.': {} } : {}
  const children = sortedChildren(set)
  for (const [element, child] of children) {
    if (children.length > WIDE) yield
    if (child instanceof StoredNode) node[element] = child.json
    else node[element] = child.children?.size ? yield* toNode(child) : {}
  }
  return node
}
