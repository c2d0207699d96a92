/**
 * Stores and indexes an informer's objects. It holds what the watch has delivered, overlaid with "own writes": the
 * writes of this process that the watch has not delivered yet. Reads and indexes include own writes, but the returned
 * changes come only from watch events and lists.
 *
 * An own write needs no timeout. It is newer than the watch's position, so an event for its object or a new list must
 * follow and replace it.
 */
import type { KubeObject } from '../../api/resource.ts'
import { objectKey } from '../object-key.ts'
import { compareResourceVersions, isNewer } from './resource-version.ts'

export interface Change<T> {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'
  /** The object after the change. For `DELETED`, it is the last state that was seen. */
  readonly object: Readonly<T>
  /** The previously reported state of the object, if there is one. */
  readonly old?: Readonly<T>
}

export type IndexFunction<T> = (object: Readonly<T>) => readonly string[]

interface OwnWrite<T> {
  readonly object: T
  readonly isDeleted: boolean
  /** The number of list requests that had begun when this write was recorded. A list that begins later always replaces the write. */
  readonly lists: number
}

/** Freezes an object deeply. Cached objects are shared between readers, so an attempt to modify one must fail immediately. */
function freeze<V>(value: V): V {
  if (typeof value === 'object' && value !== null && !Object.isFrozen(value)) {
    Object.freeze(value)
    for (const key in value) freeze(value[key])
  }
  return value
}

/** Removes `managedFields`, which readers of the cache do not use and which can be as large as the rest of the object. */
function slim<T extends KubeObject>(object: T): T {
  if (object.metadata.managedFields !== undefined && !Object.isFrozen(object.metadata))
    delete object.metadata.managedFields
  return object
}

class Index<T> {
  readonly #objects = new Map<string, Map<string, T>>()
  readonly #valuesOf: IndexFunction<T>
  /** The cached results of `get`. Without them, reconciling each of the n objects under one value would copy n squared entries. */
  readonly #lists = new Map<string, readonly T[]>()
  /** The cached result of `groups`, and the index values whose objects have changed since it was computed. */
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

  /** Removes the object from its index entries, except those in `except`. It keeps its position in the entries that it still belongs to. */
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
    this.#lists.delete(value)
    // Drop the cached groups once more values have changed than the index has. Otherwise `changed` would grow without
    // limit while nobody calls `groups`.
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

  get(value: string): readonly T[] {
    const objects = this.#objects.get(value)
    if (objects === undefined) return []
    const list = this.#lists.get(value) ?? [...objects.values()]
    this.#lists.set(value, list)
    return list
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

  byIndex(name: string, value: string): readonly T[] {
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

  /**
   * Records an object that this process has written or read directly, so that reads return it until the watch catches
   * up. `position` is the resourceVersion up to which the watch has delivered every change, or empty before the first
   * list.
   */
  record(object: T, position: string): void {
    const key = objectKey(object)
    const own = this.#own.get(key)
    const { uid, resourceVersion } = object.metadata
    // A stale response is ignored. Responses can arrive out of order, after their watch event, and even after the object's deletion.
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

  /**
   * Applies one event of a watch, and returns the changes. An event is ignored if the watch has already delivered a
   * newer state of the object and that state is still cached. Deletions that the watch has delivered are not
   * remembered, so a late ADDED or MODIFIED event puts a deleted object back.
   */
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

  /**
   * Notes that a list is about to be requested. That list's result will replace every write that was recorded earlier,
   * even a write with a newer resourceVersion, which a restore from backup may have undone.
   */
  beginList(): void {
    this.#lists += 1
  }

  /**
   * Returns the object to keep for an item of a list. This is the cached copy if the object has not changed, so that a
   * relist does not double the memory.
   */
  listed(object: T): T {
    const held = this.#watched.get(objectKey(object))
    return held !== undefined && isSame(held, object) ? held : freeze(slim(object))
  }

  /** Replaces the contents with a full list, and returns the changes. Objects that the list lacks are reported as deleted. */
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

  /**
   * Drops a write of this process if a list has made it obsolete. If readers knew the object only from that write and
   * the list lacks it, this returns a `DELETED` change so that they forget it.
   */
  #endOwnWrite({ object, isDeleted, lists }: OwnWrite<T>, listed: T | undefined, listedAt: string): Change<T>[] {
    const key = objectKey(object)
    const { uid, resourceVersion } = object.metadata
    const isListed = listed?.metadata.uid === uid
    if (lists === this.#lists && (isNewer(resourceVersion, listedAt) || (isDeleted && isListed))) return []
    this.#update(key, () => this.#own.delete(key))
    return isListed || this.#watched.get(key)?.metadata.uid === uid ? [] : [{ type: 'DELETED', object }]
  }

  /** Runs `change`, which modifies the entry for `key`, and then updates the indexes to match what `get` returns for that key. */
  #update<R>(key: string, change: () => R): R {
    const before = this.get(key)
    const result = change()
    const after = this.get(key)
    if (after === before) return result
    this.#snapshot = undefined
    for (const index of this.#indexes.values()) index.update(key, before, after)
    return result
  }

  /** Stores an object from the API server. If it has a new UID under a known name, the change is reported as a deletion and an addition. */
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

/** Reports whether a watch event has caught up with a write of this process, so that the recorded write can be dropped. */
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
