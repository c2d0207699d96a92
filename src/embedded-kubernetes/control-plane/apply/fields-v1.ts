/**
 * FieldsV1, how `managedFields` writes a set of fields: nested objects whose names are path elements. `{}` is a member
 * with nothing below, `.` inside of an object makes that object's own path a member too.
 */

import type { Steps } from '../../../base/steps.ts'
import { isObject, type JsonObject, MAX_DEPTH } from '../schema/json.ts'
import { type FieldSet, LEAF, sortedElements } from './field-set.ts'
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

const ELEMENTS_PER_STEP = 1000

/** The canonical form: names in the order of the path elements, `.` first. */
export function* toFieldsV1(set: FieldSet): Steps<JsonObject> {
  const root: JsonObject = {}
  // The loop extends this list, because a generator for each node would cost more than the node.
  const open: Unfilled[] = [{ set, node: root }]
  let count = 0
  for (const { set: parent, node } of open) {
    for (const element of sortedElements(parent)) {
      count += 1
      if (count % ELEMENTS_PER_STEP === 0) yield
      node[element] = startNode(parent.children?.get(element) ?? LEAF, open)
    }
  }
  return root
}

interface Unfilled {
  readonly set: FieldSet
  readonly node: JsonObject
}

/** Stored objects are never changed, so all of them share one leaf. */
const EMPTY: JsonObject = Object.freeze({})

/** Returns the node of a set, and adds it to `open` if its children are still missing. */
function startNode(set: FieldSet, open: Unfilled[]): JsonObject {
  if (set instanceof StoredNode) return set.json
  if (!set.children?.size) return EMPTY
  const node = set.member ? { '.': EMPTY } : {}
  open.push({ set, node })
  return node
}
