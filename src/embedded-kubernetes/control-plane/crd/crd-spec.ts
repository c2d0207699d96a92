/**
 * Reads the fields of a CustomResourceDefinition without assuming that it is valid. A missing or mistyped field yields
 * an empty value or undefined.
 */
import { equalJson, isObject, type JsonObject, own } from '../schema/json.ts'

export function objectAt(object: JsonObject | undefined, field: string): JsonObject | undefined {
  const value = object === undefined ? undefined : own(object, field)
  return isObject(value) ? value : undefined
}

export function textAt(object: JsonObject | undefined, field: string): string {
  const value = object === undefined ? undefined : own(object, field)
  return typeof value === 'string' ? value : ''
}

export function objectsAt(object: JsonObject | undefined, field: string): JsonObject[] {
  const value = object === undefined ? undefined : own(object, field)
  return Array.isArray(value) ? value.map((item) => (isObject(item) ? item : {})) : []
}

export function textsAt(object: JsonObject | undefined, field: string): string[] {
  const value = object === undefined ? undefined : own(object, field)
  return Array.isArray(value) ? value.filter((item) => typeof item === 'string') : []
}

export function specOf(crd: unknown): JsonObject {
  return isObject(crd) ? (objectAt(crd, 'spec') ?? {}) : {}
}

export function versionsOf(crd: unknown): JsonObject[] {
  return objectsAt(specOf(crd), 'versions')
}

export function schemaOf(version: JsonObject): JsonObject | undefined {
  return objectAt(objectAt(version, 'schema'), 'openAPIV3Schema')
}

/**
 * Reports whether all versions of a CRD have the same value for `field`, which is always so for a single version.
 * kube-apiserver reports errors in such a field once, under a legacy name directly below `spec`.
 */
export function isShared(versions: readonly JsonObject[], field: string): boolean {
  const first = versions[0]
  return first !== undefined && versions.every((version) => equalJson(own(version, field), own(first, field)))
}
