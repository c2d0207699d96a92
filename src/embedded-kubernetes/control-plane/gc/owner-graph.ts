/** An index of dependents by owner, updated on every event so that the store need not be scanned. */
import type { StoredObject } from '../registry/resource-definition.ts'
import type { Entry, StoreEvent } from '../store/entry.ts'

/** Identifies a stored object by its resource and key, separated by a space. */
export type Address = string

export function addressOf(resource: string, key: string): Address {
  return `${resource} ${key}`
}

export function splitAddress(address: Address): { resource: string; key: string } {
  const space = address.indexOf(' ')
  return { resource: address.slice(0, space), key: address.slice(space + 1) }
}

export type OwnerReference = NonNullable<StoredObject['metadata']['ownerReferences']>[number]

/**
 * Returns an object's owner references. It searches the JSON text first, which avoids parsing the majority of objects
 * that have no owner.
 */
export function ownersOf(entry: Entry | undefined): readonly OwnerReference[] {
  if (entry === undefined || !entry.text.includes('"ownerReferences"')) return []
  return entry.object.metadata.ownerReferences ?? []
}

export class OwnerGraph {
  readonly #dependents = new Map<string, Set<Address>>()
  /** The UIDs of deleted objects that are still referenced as owners. */
  readonly #gone = new Set<string>()

  /** Returns the addresses of the objects that name this UID as an owner. */
  dependentsOf(uid: string): readonly Address[] {
    return [...(this.#dependents.get(uid) ?? [])]
  }

  /** Reports whether the object with this UID was seen to be deleted. The deletion is remembered only while the object has dependents. */
  isGone(uid: string): boolean {
    return this.#gone.has(uid)
  }

  apply({ type, resource, entry, previous }: StoreEvent): void {
    if (type === 'DELETED') this.#markGone(entry)
    const address = addressOf(resource, entry.key)
    const before = ownersOf(previous)
    const now = type === 'DELETED' ? [] : ownersOf(entry)
    if (before.length === 0 && now.length === 0) return
    for (const { uid } of before) this.#remove(uid, address)
    for (const { uid } of now) this.#add(uid, address)
  }

  #markGone(entry: Entry): void {
    if (this.#dependents.size === 0) return
    const { uid } = entry.object.metadata
    if (this.#dependents.has(uid)) this.#gone.add(uid)
  }

  #add(uid: string, address: Address): void {
    this.#dependents.getOrInsert(uid, new Set()).add(address)
  }

  #remove(uid: string, address: Address): void {
    const known = this.#dependents.get(uid)
    known?.delete(address)
    if (known === undefined || known.size > 0) return
    this.#dependents.delete(uid)
    this.#gone.delete(uid)
  }
}
