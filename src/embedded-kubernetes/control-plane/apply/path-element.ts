/**
 * One step of a field path, as FieldsV1 writes it: `f:name` (a field), `k:{...}` (a list item by its keys), `v:...` (an
 * item of a set by its value) or `i:0` (an item by its index). Each step has one canonical string, so steps can be
 * compared as strings.
 */
import { parseExactJson } from '../schema/exact-integer.ts'
import { isObject } from '../schema/json.ts'

export type PathElement = string

/**
 * A cache from field names to their `f:name` strings. Most names recur in every write, and a newly concatenated string
 * would have to be hashed again before each use as a Map key.
 */
const knownElements = new Map<string, PathElement>()
const KNOWN = { names: 2000, length: 64 }

export function fieldElement(name: string): PathElement {
  const known = knownElements.get(name)
  if (known !== undefined) return known
  const element = `f:${name}`
  if (knownElements.size >= KNOWN.names) knownElements.clear()
  if (name.length <= KNOWN.length) knownElements.set(name, element)
  return element
}

/** Returns the `k:{...}` element for a list item's key fields. The fields may be given in any order, and are written sorted by name. */
export function keyElement(fields: ReadonlyArray<readonly [name: string, value: unknown]>): PathElement {
  const sorted = fields.length > 1 ? [...fields].sort(([left], [right]) => compareTexts(left, right)) : fields
  return `k:{${sorted.map(([name, value]) => `${JSON.stringify(name)}:${jsonOf(value)}`).join(',')}}`
}

export function valueElement(value: unknown): PathElement {
  return `v:${jsonOf(value)}`
}

/** Returns the field name of an `f:` element, or undefined for any other element. */
export function fieldNameOf(element: PathElement): string | undefined {
  return element.startsWith('f:') ? element.slice(2) : undefined
}

export function isKeyElement(element: PathElement): boolean {
  return element.startsWith('k:')
}

const HTML = /[<>&\u2028\u2029]/g

/** Serializes a value as Go's JSON encoder does, which escapes the characters that are special in HTML. */
function jsonOf(value: unknown): string {
  return escapeHtml(JSON.stringify(value))
}

export function escapeHtml(json: string): string {
  return json.replace(HTML, escapeUnit)
}

export function escapeUnit(unit: string): string {
  return `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`
}

/**
 * Returns the canonical form of a path element. Returns undefined if its type prefix is unknown, as one from a newer
 * Kubernetes could be, and the caller then drops the element.
 * @throws SyntaxError if the element has no type prefix, or if a `k:` or `v:` element is malformed.
 */
export function canonicalElement(text: string): PathElement | undefined {
  switch (text.slice(0, 2)) {
    case 'f:':
      return text
    case 'v:':
      return valueElement(parseExactJson(text.slice(2)))
    case 'k:':
      return keyElement(Object.entries(keysOf(text)))
    case 'i:':
      return `i:${Number.parseInt(text.slice(2), 10)}`
    default:
      if (text[1] === ':') return undefined
      throw new SyntaxError(`"${text}" is no element of a field path: it lacks a type such as "f:"`)
  }
}

function keysOf(element: PathElement): Record<string, unknown> {
  const keys: unknown = parseExactJson(element.slice(2))
  if (!isObject(keys)) throw new SyntaxError(`"${element}" is no element of a field path: its keys are no object`)
  return keys
}

const KINDS = 'fkvi'

/** Orders path elements: fields (`f:`) first, then list items identified by keys (`k:`), by value (`v:`) and by index (`i:`). */
export function compareElements(left: PathElement, right: PathElement): number {
  if (left.startsWith('f:') && right.startsWith('f:')) return left < right ? -1 : Number(left !== right)
  const byKind = KINDS.indexOf(left.charAt(0)) - KINDS.indexOf(right.charAt(0))
  if (byKind !== 0) return byKind
  switch (left.charAt(0)) {
    case 'k':
      return compareKeys(keysOf(left), keysOf(right))
    case 'v':
      return compareValues(parseExactJson(left.slice(2)), parseExactJson(right.slice(2)))
    case 'i':
      return Number(left.slice(2)) - Number(right.slice(2))
    default:
      return compareTexts(left, right)
  }
}

function compareKeys(left: Record<string, unknown>, right: Record<string, unknown>): number {
  const names = Object.keys(left).sort()
  const others = Object.keys(right).sort()
  for (const [index, name] of names.entries()) {
    const other = others[index]
    if (other === undefined) return 1
    const order = compareTexts(name, other) || compareValues(left[name], right[other])
    if (order !== 0) return order
  }
  return names.length - others.length
}

const RANKS: Readonly<Record<string, number>> = { number: 0, string: 1, boolean: 2 }

/** Orders values by type (numbers, strings, booleans, then all others), and by value within a type. */
function compareValues(left: unknown, right: unknown): number {
  const byType = (RANKS[typeof left] ?? 3) - (RANKS[typeof right] ?? 3)
  if (byType !== 0) return byType
  if (typeof left === 'number') return left - Number(right)
  if (typeof left === 'boolean') return Number(left) - Number(right)
  return typeof left === 'string' ? compareTexts(left, String(right)) : compareTexts(jsonOf(left), jsonOf(right))
}

export function compareTexts(left: string, right: string): number {
  if (left === right) return 0
  return left < right ? -1 : 1
}

/** Formats a path for error messages, for example `.spec.ports[port=80,protocol="TCP"].name`. */
export function pathText(path: readonly PathElement[]): string {
  return path.map(elementText).join('')
}

function elementText(element: PathElement): string {
  const rest = element.slice(2)
  switch (element.charAt(0)) {
    case 'k':
      return `[${Object.entries(keysOf(element))
        .map(([name, value]) => `${name}=${JSON.stringify(value)}`)
        .join(',')}]`
    case 'v':
      return `[=${JSON.stringify(parseExactJson(rest))}]`
    case 'i':
      return `[${rest}]`
    default:
      return `.${rest}`
  }
}
