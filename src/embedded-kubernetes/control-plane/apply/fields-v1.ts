/**
 * Reads and writes FieldsV1, the format in which `managedFields` stores a set of fields: nested objects whose keys are
 * path elements. `{}` is a member of the set without children. A key `.` means that the enclosing object's own path is
 * a member too.
 */

import type { Steps } from '../../../base/steps.ts'
import { isObject, type JsonObject, MAX_DEPTH } from '../schema/json.ts'
import { type FieldSet, LEAF, sortedElements } from './field-set.ts'
import { canonicalElement, type PathElement } from './path-element.ts'

/** Where a FieldsV1 value comes from. A stored value is already canonical, whereas one that a client sent must be normalized. */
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

/**
 * A node of a set that was read from a stored object. It keeps its JSON, so that a write has to serialize only the
 * branches that it changes.
 */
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

/** Serializes a set as canonical FieldsV1, in which `.` comes first and the other keys are sorted as path elements. */
export function* toFieldsV1(set: FieldSet): Steps<JsonObject> {
  const root: JsonObject = {}
  // This is a queue of nodes to fill, which grows while the loop runs. Recursion would need a generator for each node,
  // which costs more than filling the node.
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

/** The `{}` that is used for every leaf. It can be shared because stored objects are never changed. */
const EMPTY: JsonObject = Object.freeze({})

/** Returns the JSON object for a set, and queues it in `open` if its children still have to be filled in. */
function startNode(set: FieldSet, open: Unfilled[]): JsonObject {
  if (set instanceof StoredNode) return set.json
  if (!set.children?.size) return EMPTY
  const node = set.member ? { '.': EMPTY } : {}
  open.push({ set, node })
  return node
}
