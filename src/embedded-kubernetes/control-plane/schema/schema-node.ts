/**
 * A CRD schema as the client sent it: unvalidated JSON. As in kube-apiserver, most keywords count as absent if they are
 * null, an empty string, false, or an empty list or object.
 */
import { isObject, type JsonObject, own } from './json.ts'

export type SchemaNode = JsonObject

export const JUNCTORS = ['anyOf', 'allOf', 'oneOf'] as const

export function isSet(value: unknown): boolean {
  if (value === undefined || value === null || value === '' || value === false) return false
  return typeof value !== 'object' || Object.keys(value).length > 0
}

/** Returns the subschema under a keyword such as `items`, or undefined if it is absent or not an object. */
export function childNode(node: SchemaNode, field: string): SchemaNode | undefined {
  const child = own(node, field)
  return isObject(child) ? child : undefined
}

/** Returns the subschemas in a list such as `anyOf`. */
export function childNodes(node: SchemaNode, field: string): SchemaNode[] {
  const children = own(node, field)
  return Array.isArray(children) ? children.map((child) => (isObject(child) ? child : {})) : []
}

/** Returns the names and subschemas in a map such as `properties`. */
export function namedNodes(node: SchemaNode, field = 'properties'): Array<[string, SchemaNode]> {
  return Object.entries(childNode(node, field) ?? {}).map(([name, child]) => [name, isObject(child) ? child : {}])
}

/** Returns the schemas directly under `properties`, `items`, `additionalProperties`, `allOf`, `anyOf`, `oneOf` and `not`. */
export function subschemas(node: SchemaNode): SchemaNode[] {
  const single = ['items', 'not', 'additionalProperties'].map((field) => childNode(node, field))
  return [
    ...single.filter((child) => child !== undefined),
    ...JUNCTORS.flatMap((junctor) => childNodes(node, junctor)),
    ...namedNodes(node).map(([, child]) => child),
  ]
}

export function textOf(node: SchemaNode, field: string): string {
  const value = own(node, field)
  return typeof value === 'string' ? value : ''
}

export function isTrue(node: SchemaNode, field: string): boolean {
  return own(node, field) === true
}

/** Returns the strings in a list such as `required`. */
export function namesOf(node: SchemaNode, field: string): string[] {
  const value = own(node, field)
  return Array.isArray(value) ? value.filter((name) => typeof name === 'string') : []
}
