/**
 * Stores all objects of one control plane, with one revision counter for all of them.
 * A write is persisted, then applied in memory, and then announced to the listeners. All of that is synchronous, so
 * nothing can interleave with a caller that reads, decides and writes without awaiting. For callers that do await, the
 * argument `expected` detects a concurrent change.
 */

import type { StoredObject } from '../registry/resource-definition.ts'
import { Collection } from './collection.ts'
import { DamagedObjects } from './damaged-objects.ts'
import { Entry, type StoreEvent } from './entry.ts'
import { objectText } from './object-text.ts'
import type { Persistence } from './persistence.ts'
import { StorageLimit } from './storage-limit.ts'

/**
 * The maximum size of the event histories of all resources together. Each history has its own limit, but there can be
 * any number of resources.
 */
const ALL_HISTORY_BYTES = 128 * 1024 * 1024

export type StoreListener = (event: StoreEvent) => void

interface StoreOptions {
  readonly persistence: Persistence
  /** The maximum number of past events that are kept for each resource. */
  readonly watchHistory: number
  /** The limit on the total size of the stored objects, which `putWithinLimit` enforces. By default there is none. */
  readonly limitBytes?: number | undefined
  readonly onError: (error: unknown, context: string) => void
}

/** Thrown if the stored object from which a write was computed has changed in the meantime. */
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

  /** The current revision. Each write increments it. */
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

  /** Returns the names of the resources that have a collection in the store. A collection may be empty. */
  resources(): Iterable<string> {
    return this.#collections.keys()
  }

  get(resource: string, key: string): Entry | undefined {
    return this.#collections.get(resource)?.get(key)
  }

  /**
   * Creates or replaces an object. It sets `metadata.resourceVersion` on `object`, which the caller must not change
   * afterwards.
   * @throws StaleEntryError if the current entry is not `expected`, which is undefined for a create.
   * @throws StoreError `WriteFailed` if the write cannot be persisted.
   */
  put(resource: string, key: string, object: StoredObject, expected: Entry | undefined): Entry {
    this.#requireCurrent(resource, key, expected)
    return this.#write(resource, renderEntry(key, this.#revision + 1, object), expected)
  }

  /**
   * Works like `put`, but enforces the storage limit. It is for the creates and updates of clients. Controllers such as
   * the garbage collector use `put`, because deletions must be able to finish in a full store.
   * @throws StoreError `Full` if there is no room, and whatever `put` throws.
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
   * Removes an object. `last` is the state that watchers get in the DELETED event, by default the stored one.
   * @throws StaleEntryError if the current entry is not `expected`, and StoreError `WriteFailed` if the removal cannot
   * be persisted.
   */
  remove(resource: string, expected: Entry, last: StoredObject = expected.copy()): Entry {
    this.#requireCurrent(resource, expected.key, expected)
    const entry = renderEntry(expected.key, this.#revision + 1, last)
    this.#persistence.remove(resource, entry.key, entry.revision)
    this.#commit({ type: 'DELETED', resource, entry, previous: expected })
    return entry
  }

  /**
   * Registers a listener for the events of all resources. It is called before the listeners of `watch`. Returns a
   * function that unregisters it.
   */
  onEvent(listener: StoreListener): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Registers a listener for the events of one resource, which it gets in order. Returns a function that unregisters it. */
  watch(resource: string, watcher: StoreListener): () => void {
    const set = this.#watchers.getOrInsert(resource, new Set()).add(watcher)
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
    // If a listener writes, the new event is only queued, so that all listeners see events in the order of their revisions.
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
