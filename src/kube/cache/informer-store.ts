/**
 * The indexed objects of one kind: what the watch has delivered, overlaid with the writes of this process that it has not
 * delivered yet. Reads and indexes include those writes; the returned changes are only those of the watch.
 *
 * An own write needs no timer. It is newer than the watch's position, so an event for its object or a new list must follow.
 */
import type { KubeObject } from '../../api/resource.ts'
import { objectKey } from '../object-key.ts'
import { compareResourceVersions, isNewer } from './resource-version.ts'

export interface Change<T> {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'
  /** For `DELETED` the last state that was seen. */
  readonly object: Readonly<T>
  /** The state that was reported before, if any. */
  readonly old?: Readonly<T>
}

export type IndexFunction<T> = (object: Readonly<T>) => readonly string[]

interface OwnWrite<T> {
  readonly object: T
  readonly isDeleted: boolean
  /** How many lists had been requested when it was recorded. */
  readonly lists: number
}

/** Cached objects are shared, so mutating one must fail immediately. */
function freeze<V>(value: V): V {
  if (typeof value === 'object' && value !== null && !Object.isFrozen(value)) {
    Object.freeze(value)
    for (const key in value) freeze(value[key])
  }
  return value
}

/** Drops managedFields, which is unused here and as large as the rest of the object. */
function slim<T extends KubeObject>(object: T): T {
  if (object.metadata.managedFields !== undefined && !Object.isFrozen(object.metadata))
    delete object.metadata.managedFields
  return object
}

class Index<T> {
  readonly #objects = new Map<string, Map<string, T>>()
  readonly #valuesOf: IndexFunction<T>
  /** The last result of `groups`, and the values that have changed since. */
  #grouped: { readonly groups: ReadonlyMap<string, readonly T[]>; readonly changed: Set<string> } | undefined

  constructor(valuesOf: IndexFunction<T>) {
    this.#valuesOf = valuesOf
  }

  update(key: string, before: T | undefined, after: T | undefined): void {
    const values = after === undefined ? [] : this.#valuesOf(after)
    if (before !== undefined) this.#remove(key, before, values)
    if (after === undefined) return
    for (const value of values) {
      this.#touch(value)
      this.#objects.set(value, (this.#objects.get(value) ?? new Map<string, T>()).set(key, after))
    }
  }

  /** An object keeps its place under the values that it still has. */
  #remove(key: string, object: T, except: readonly string[]): void {
    for (const value of this.#valuesOf(object)) {
      if (except.includes(value)) continue
      const objects = this.#objects.get(value)
      objects?.delete(key)
      this.#touch(value)
      if (objects?.size === 0) this.#objects.delete(value)
    }
  }

  #touch(value: string): void {
    // Values come and go, so the set would grow for as long as nobody asks.
    if ((this.#grouped?.changed.add(value).size ?? 0) > this.#objects.size) this.#grouped = undefined
  }

  groups(): ReadonlyMap<string, readonly T[]> {
    if (this.#grouped?.changed.size === 0) return this.#grouped.groups
    const groups = new Map(this.#grouped?.groups)
    for (const value of this.#grouped?.changed ?? this.#objects.keys()) {
      if (this.#objects.has(value)) groups.set(value, this.get(value))
      else groups.delete(value)
    }
    this.#grouped = { groups, changed: new Set() }
    return groups
  }

  get(value: string): T[] {
    return [...(this.#objects.get(value)?.values() ?? [])]
  }
}

export class InformerStore<T extends KubeObject> {
  readonly #watched = new Map<string, T>()
  readonly #own = new Map<string, OwnWrite<T>>()
  readonly #indexes = new Map<string, Index<T>>()
  #lists = 0
  #snapshot: readonly T[] | undefined

  get(key: string): T | undefined {
    const own = this.#own.size === 0 ? undefined : this.#own.get(key)
    if (own === undefined) return this.#watched.get(key)
    return own.isDeleted ? undefined : own.object
  }

  list(): T[] {
    if (this.#own.size === 0) return this.watched()
    const objects: T[] = []
    for (const [key, object] of this.#watched) if (!this.#own.has(key)) objects.push(object)
    return objects.concat(this.ownWrites())
  }

  snapshot(): readonly T[] {
    this.#snapshot ??= this.list()
    return this.#snapshot
  }

  watched(): T[] {
    return [...this.#watched.values()]
  }

  ownWrites(): T[] {
    return [...this.#own.values()].filter(({ isDeleted }) => !isDeleted).map(({ object }) => object)
  }

  byIndex(name: string, value: string): T[] {
    return this.#index(name).get(value)
  }

  groups(name: string): ReadonlyMap<string, readonly T[]> {
    return this.#index(name).groups()
  }

  #index(name: string): Index<T> {
    const index = this.#indexes.get(name)
    if (index === undefined) throw new RangeError(`the informer has no index ${JSON.stringify(name)}`)
    return index
  }

  addIndex(name: string, valuesOf: IndexFunction<T>): void {
    const index = new Index(valuesOf)
    for (const object of this.list()) index.update(objectKey(object), undefined, object)
    this.#indexes.set(name, index)
  }

  /** `position` is the resourceVersion up to which the watch has delivered every change, or empty before the first list. */
  record(object: T, position: string): void {
    const key = objectKey(object)
    const own = this.#own.get(key)
    const { uid, resourceVersion } = object.metadata
    // Responses can arrive out of order, after their event, and even after the object's deletion.
    if (own?.isDeleted && own.object.metadata.uid === uid) return
    const known = (own?.object ?? this.#watched.get(key))?.metadata.resourceVersion ?? ''
    if ([position, known].some((version) => version !== '' && !isNewer(resourceVersion, version))) return
    this.#update(key, () => this.#own.set(key, { object, isDeleted: false, lists: this.#lists }))
  }

  recordDeletion(deleted: KubeObject): void {
    const key = objectKey(deleted)
    const object = this.get(key)
    if (object === undefined || object.metadata.uid !== deleted.metadata.uid) return
    this.#update(key, () => this.#own.set(key, { object, isDeleted: true, lists: this.#lists }))
  }

  /** Applies one event of a watch. Duplicate and late events change nothing. */
  apply(type: Change<T>['type'], object: T): Change<T>[] {
    const key = objectKey(object)
    return this.#update(key, () => {
      const own = this.#own.get(key)
      if (own !== undefined && supersedes({ type, object }, own)) this.#own.delete(key)
      return this.#applyEvent(key, type, object)
    })
  }

  #applyEvent(key: string, type: Change<T>['type'], object: T): Change<T>[] {
    const held = this.#watched.get(key)
    if (type !== 'DELETED') return held === undefined || isNewerOrUnordered(object, held) ? this.#put(key, object) : []
    if (held === undefined || isNewer(held.metadata.resourceVersion, object.metadata.resourceVersion)) return []
    return [this.#drop(key, held, freeze(object))]
  }

  /** Call before a list is requested. Its result replaces every earlier write, even if a restore has undone that write. */
  beginList(): void {
    this.#lists += 1
  }

  /** Returns the cached copy if the object has not changed, so that a second list does not double the memory. */
  listed(object: T): T {
    const held = this.#watched.get(objectKey(object))
    return held !== undefined && isSame(held, object) ? held : freeze(slim(object))
  }

  /** Applies a full list; objects missing from it were deleted. */
  replaceAll(objects: readonly T[], resourceVersion: string): Change<T>[] {
    const listed = new Map(objects.map((object) => [objectKey(object), object]))
    const ended = [...this.#own].flatMap(([key, own]) => this.#endOwnWrite(own, listed.get(key), resourceVersion))
    const gone = [...this.#watched]
      .filter(([key]) => !listed.has(key))
      .map(([key, held]) => this.#update(key, () => this.#drop(key, held, held)))
    const changed = [...listed]
      .filter(([key, object]) => !isSame(this.#watched.get(key), object))
      .flatMap(([key, object]) => this.#update(key, () => this.#put(key, object)))
    return [...ended, ...gone, ...changed]
  }

  /** Reports the deletion of an object that readers have seen only as an own write, so that they forget it. */
  #endOwnWrite({ object, isDeleted, lists }: OwnWrite<T>, listed: T | undefined, listedAt: string): Change<T>[] {
    const key = objectKey(object)
    const { uid, resourceVersion } = object.metadata
    const isListed = listed?.metadata.uid === uid
    if (lists === this.#lists && (isNewer(resourceVersion, listedAt) || (isDeleted && isListed))) return []
    this.#update(key, () => this.#own.delete(key))
    return isListed || this.#watched.get(key)?.metadata.uid === uid ? [] : [{ type: 'DELETED', object }]
  }

  /** Runs a change of one key, and keeps the indexes in step with what `get` returns for it. */
  #update<R>(key: string, change: () => R): R {
    const before = this.get(key)
    const result = change()
    const after = this.get(key)
    if (after === before) return result
    this.#snapshot = undefined
    for (const index of this.#indexes.values()) index.update(key, before, after)
    return result
  }

  /** A new UID under the same name is reported as a delete and an add. */
  #put(key: string, object: T): Change<T>[] {
    const held = this.#watched.get(key)
    if (held !== undefined && held.metadata.uid !== object.metadata.uid) {
      return [this.#drop(key, held, held), ...this.#put(key, object)]
    }
    this.#watched.set(key, freeze(slim(object)))
    return [held === undefined ? { type: 'ADDED', object } : { type: 'MODIFIED', object, old: held }]
  }

  #drop(key: string, held: T, last: T): Change<T> {
    this.#watched.delete(key)
    return { type: 'DELETED', object: last, old: held }
  }
}

/** Whether the watch has caught up with an own write. */
function supersedes<T extends KubeObject>({ type, object }: Change<T>, own: OwnWrite<T>): boolean {
  const isSameObject = object.metadata.uid === own.object.metadata.uid
  if (isSameObject && (type === 'DELETED' || own.isDeleted)) return type === 'DELETED'
  return !isNewer(own.object.metadata.resourceVersion, object.metadata.resourceVersion)
}

function isNewerOrUnordered(object: KubeObject, held: KubeObject): boolean {
  const order = compareResourceVersions(object.metadata.resourceVersion, held.metadata.resourceVersion)
  return order === undefined || order > 0
}

function isSame(held: KubeObject | undefined, object: KubeObject): boolean {
  return (
    held?.metadata.uid === object.metadata.uid && held?.metadata.resourceVersion === object.metadata.resourceVersion
  )
}
