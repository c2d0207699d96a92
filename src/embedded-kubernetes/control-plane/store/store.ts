/**
 * All objects of one control plane under one counter of revisions.
 *
 * A write is: persist, change the index, then tell the listeners. Everything is synchronous, so a caller that reads,
 * decides and writes without awaiting cannot be interleaved; `expected` guards the callers that do await.
 */

import type { StoredObject } from '../registry/resource-definition.ts'
import { Collection } from './collection.ts'
import { DamagedObjects } from './damaged-objects.ts'
import { Entry, type StoreEvent } from './entry.ts'
import { objectText } from './object-text.ts'
import type { Persistence } from './persistence.ts'
import { StorageLimit } from './storage-limit.ts'

/** Each resource bounds its own history, but there can be any number of resources. */
const ALL_HISTORY_BYTES = 128 * 1024 * 1024

export type StoreListener = (event: StoreEvent) => void

interface StoreOptions {
  readonly persistence: Persistence
  /** Past events kept per resource. */
  readonly watchHistory: number
  /** For `putWithinLimit`. Default: no limit. */
  readonly limitBytes?: number | undefined
  readonly onError: (error: unknown, context: string) => void
}

/** The entry that a write was computed from is no longer current. */
export class StaleEntryError extends Error {
  override readonly name = 'StaleEntryError'
}

export class Store {
  /** Objects that cannot be read, but must not be treated as deleted. */
  readonly damaged: DamagedObjects
  readonly #persistence: Persistence
  readonly #watchHistory: number
  readonly #onError: (error: unknown, context: string) => void
  readonly #collections = new Map<string, Collection>()
  readonly #listeners = new Set<StoreListener>()
  readonly #watchers = new Map<string, Set<StoreListener>>()
  readonly #undelivered: StoreEvent[] = []
  readonly #loaded: number
  readonly #limit: StorageLimit
  #historyBytes = 0
  #delivering = false
  #revision: number

  /** @throws StoreError when the persisted rows cannot be read. */
  constructor(options: StoreOptions) {
    this.#persistence = options.persistence
    this.#watchHistory = options.watchHistory
    this.#onError = options.onError
    this.#loaded = options.persistence.revision
    this.#revision = this.#loaded
    let used = 0
    for (const row of options.persistence.load()) {
      this.collection(row.resource).load(new Entry(row.key, row.revision, row.text))
      used += row.text.length
    }
    this.#limit = new StorageLimit(options.limitBytes ?? Number.POSITIVE_INFINITY, used)
    this.damaged = new DamagedObjects(options.persistence)
  }

  get lostWrites(): string | undefined {
    return this.#persistence.lostWrites
  }

  /** The revision of the last write. */
  get revision(): number {
    return this.#revision
  }

  collection(resource: string): Collection {
    let collection = this.#collections.get(resource)
    if (collection === undefined) {
      collection = new Collection(this.#watchHistory, this.#loaded)
      this.#collections.set(resource, collection)
    }
    return collection
  }

  /** Resources that hold, or held, objects. */
  resources(): Iterable<string> {
    return this.#collections.keys()
  }

  get(resource: string, key: string): Entry | undefined {
    return this.#collections.get(resource)?.get(key)
  }

  /**
   * Creates or replaces. Sets `metadata.resourceVersion` of `object`, which the store owns from then on.
   * @throws StaleEntryError when the key does not hold `expected` (undefined: nothing)
   * @throws StoreError `WriteFailed`
   */
  put(resource: string, key: string, object: StoredObject, expected: Entry | undefined): Entry {
    this.#requireCurrent(resource, key, expected)
    return this.#write(resource, renderEntry(key, this.#revision + 1, object), expected)
  }

  /**
   * `put` for the creates and updates of clients. The server's own writes have no limit, because deletions depend on them.
   * @throws StoreError `Full`, and what `put` throws
   */
  putWithinLimit(resource: string, key: string, object: StoredObject, expected: Entry | undefined): Entry {
    this.#requireCurrent(resource, key, expected)
    const entry = renderEntry(key, this.#revision + 1, object)
    this.#limit.requireRoom(entry, expected)
    return this.#write(resource, entry, expected)
  }

  #write(resource: string, entry: Entry, expected: Entry | undefined): Entry {
    const { key } = entry
    this.#persistence.put({ resource, key, revision: entry.revision, text: entry.text })
    this.#commit(
      expected === undefined
        ? { type: 'ADDED', resource, entry }
        : { type: 'MODIFIED', resource, entry, previous: expected },
    )
    if (expected === undefined) this.damaged.giveUp(resource, key)
    return entry
  }

  /**
   * Removes; `last` (default: what is stored) is the state that watchers are told.
   * @throws StaleEntryError, StoreError `WriteFailed`
   */
  remove(resource: string, expected: Entry, last: StoredObject = expected.copy()): Entry {
    this.#requireCurrent(resource, expected.key, expected)
    const entry = renderEntry(expected.key, this.#revision + 1, last)
    this.#persistence.remove(resource, entry.key, entry.revision)
    this.#commit({ type: 'DELETED', resource, entry, previous: expected })
    return entry
  }

  /** Called for every event, before any watcher. Returns a function that stops it. */
  onEvent(listener: StoreListener): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Called for events of one resource, in order. Returns a function that stops it. */
  watch(resource: string, watcher: StoreListener): () => void {
    let watchers = this.#watchers.get(resource)
    if (watchers === undefined) {
      watchers = new Set()
      this.#watchers.set(resource, watchers)
    }
    const set = watchers.add(watcher)
    return () => set.delete(watcher)
  }

  close(): void {
    this.#listeners.clear()
    this.#watchers.clear()
    this.#persistence.close()
  }

  #requireCurrent(resource: string, key: string, expected: Entry | undefined): void {
    if (this.get(resource, key) !== expected) throw new StaleEntryError(`${resource} ${key} has changed`)
  }

  #commit(event: StoreEvent): void {
    this.#revision = event.entry.revision
    this.#limit.count(event)
    this.#changeHistory(this.collection(event.resource), (collection) => collection.apply(event))
    while (this.#historyBytes > ALL_HISTORY_BYTES) {
      const largest = [...this.#collections.values()].reduce((a, b) => (b.historyBytes > a.historyBytes ? b : a))
      this.#changeHistory(largest, (collection) => collection.forgetOldest())
    }
    this.#undelivered.push(event)
    // A listener may write; its event waits its turn, so that everyone sees events in the order of revisions.
    if (!this.#delivering) this.#deliver()
  }

  #changeHistory(collection: Collection, change: (collection: Collection) => void): void {
    this.#historyBytes -= collection.historyBytes
    change(collection)
    this.#historyBytes += collection.historyBytes
  }

  #deliver(): void {
    this.#delivering = true
    try {
      for (let event = this.#undelivered.shift(); event !== undefined; event = this.#undelivered.shift()) {
        for (const listener of this.#listeners) this.#notify(listener, event)
        for (const watcher of this.#watchers.get(event.resource) ?? []) this.#notify(watcher, event)
      }
    } finally {
      this.#delivering = false
    }
  }

  #notify(listener: StoreListener, event: StoreEvent): void {
    try {
      listener(event)
    } catch (error) {
      this.#onError(error, `delivery of an event of ${event.resource} ${event.entry.key}`)
    }
  }
}

function renderEntry(key: string, revision: number, object: StoredObject): Entry {
  object.metadata.resourceVersion = String(revision)
  return new Entry(key, revision, objectText(object), object)
}
