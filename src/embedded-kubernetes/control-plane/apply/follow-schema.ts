/**
 * When a schema makes a field atomic, the owners of its parts become owners of the whole field.
 * This happens only on the next apply, whereas kube-apiserver does it on any write.
 */
import type { JsonObject } from '../schema/json.ts'
import { type FieldSet, isEmptySet, LEAF } from './field-set.ts'
import type { Managers } from './managed-fields.ts'
import { fieldNameOf, type PathElement } from './path-element.ts'
import type { ValueType } from './value-type.ts'
import type { Versions } from './versions.ts'

/**
 * Adjusts each manager's fields to the current schema, and drops the managers whose API version no longer exists.
 * Returns the same map if nothing changes.
 * @throws VersionError if `live` cannot be converted to the API version of one of the managers.
 */
export function followSchema(managers: Managers, versions: Versions, live: JsonObject = {}): Managers {
  let changed: Managers | undefined
  for (const [key, manager] of managers) {
    const version = versions(manager.apiVersion)
    version?.convert(live)
    const set = version === undefined ? undefined : follow(version.type, manager.set, true)
    if (set === manager.set) continue
    changed ??= new Map(managers)
    if (set === undefined) changed.delete(key)
    else changed.set(key, manager.withSet(set))
  }
  return changed ?? managers
}

function follow(type: ValueType | undefined, set: FieldSet, isRoot = false): FieldSet {
  if (type === undefined || set.children === undefined) return set
  if (!isRoot && isAtomic(type)) return LEAF
  let children: Map<PathElement, FieldSet> | undefined
  for (const [element, child] of set.children) {
    const followed = follow(typeOf(type, element), child)
    if (followed === child || isEmptySet(followed)) continue
    children ??= new Map(set.children)
    children.set(element, followed)
  }
  return children === undefined ? set : { member: set.member, children }
}

/** A field without a type is never treated as atomic. */
function isAtomic({ scalar, list, map }: ValueType): boolean {
  if (scalar !== undefined) return false
  return map === undefined ? list?.atomic === true : map.atomic
}

function typeOf(type: ValueType, element: PathElement): ValueType | undefined {
  const name = fieldNameOf(element)
  if (name !== undefined) return type.map?.declared(name) ?? type.map?.rest
  return type.list?.items
}
