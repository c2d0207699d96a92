/**
 * Provides the informer: a cache of one kind that is kept in sync with the API server and notifies listeners of
 * changes. Reads also show the writes that this process has recorded, so that a lagging watch causes neither repeated
 * writes nor stale counts.
 */
import { LRUCache } from 'lru-cache'
import type { KubeObject, ResourceType } from '../../api/resource.ts'
import type { Random } from '../../base/backoff.ts'
import type { KubeClient } from '../client/client.ts'
import { type Clock, systemClock } from '../clock.ts'
import { isKubeError } from '../errors.ts'
import { type Log, silentLog } from '../log.ts'
import { keyOf, objectKey } from '../object-key.ts'
import { type Change, type IndexFunction, InformerStore } from './informer-store.ts'
import { createReflector, type Reflector, type ReflectorHooks } from './reflector.ts'

export type { Change, IndexFunction } from './informer-store.ts'

export interface InformerOptions<T extends KubeObject> {
  /** The namespace to watch. By default, all namespaces are watched. */
  readonly namespace?: string
  readonly labelSelector?: string
  readonly fieldSelector?: string
  /** The indexes by name. Each function returns the values under which `byIndex` finds an object. */
  readonly indexes?: Readonly<Record<string, IndexFunction<T>>>
  /** How many UIDs of deleted objects `isGone` remembers. By default, it remembers none. */
  readonly tombstones?: number
  /** How long a watch may deliver no event or bookmark before it is reopened. The default is 90 seconds. */
  readonly idleTimeoutMs?: number
  /** The number of objects in each page of a list. The default is 500. */
  readonly pageSize?: number
  readonly clock?: Clock
  readonly random?: Random
  readonly log?: Log
  /** Callbacks for relists, reconnects and failures, which callers use to count them in metrics. */
  readonly hooks?: ReflectorHooks
}

export type InformerListener<T> = (event: Change<T>) => void

/**
 * A cache of the objects of one kind. The objects are shared between readers and most are deeply frozen, so copy one
 * before changing it.
 */
export interface Informer<T extends KubeObject> {
  readonly type: ResourceType<T>
  /**
   * Starts syncing, which continues until the signal aborts. Call it only once. The promise resolves after the first
   * list or on abort. It never rejects, because errors are logged and retried.
   */
  start(signal: AbortSignal): Promise<void>
  hasSynced(): boolean
  /** Returns the cached object with this name. Pass undefined as `namespace` for a cluster-scoped kind. */
  get(namespace: string | undefined, name: string): Readonly<T> | undefined
  /** Returns all cached objects, in no particular order. */
  list(): Readonly<T>[]
  /**
   * Returns all cached objects like `list`, but as the same array until an object changes. Callers can therefore
   * memoize results by that array.
   */
  snapshot(): readonly Readonly<T>[]
  /**
   * Returns a whole index, as a map from each value to its objects. An array whose objects have not changed is usually
   * the same array as in the previous result, so callers can memoize by it.
   */
  groups(index: string): ReadonlyMap<string, readonly Readonly<T>[]>
  /**
   * Returns the objects that have `value` in an index.
   * @throws RangeError if the index was not declared.
   */
  byIndex(index: string, value: string): readonly Readonly<T>[]
  /** Declares an index, or replaces the one of that name. */
  addIndex(index: string, valuesOf: IndexFunction<T>): void
  /** Records the response to a create, an update or an uncached read. Reads return that version until the watch has caught up. */
  record(written: T): void
  /** Records that the object no longer exists. Reads hide it until the watch has caught up. */
  recordDeletion(deleted: KubeObject): void
  /**
   * Reports whether the deletion of the object with this UID has been recorded or watched. False does not imply that
   * the object exists. The result is always false unless the `tombstones` option is set.
   */
  isGone(uid: string | undefined): boolean
  /** Returns the resourceVersion up to which the cache has every change, or an empty string before the first list. */
  lastResourceVersion(): string
  /**
   * Calls `listener` with the changes that lists and the watch deliver, starting with an `ADDED` for each object that
   * is already known from them. Reads may already show newer states. Errors of the listener are logged and ignored.
   * Returns a function that unsubscribes.
   */
  on(listener: InformerListener<T>): () => void
  /** Resolves once the informer has stopped after its signal was aborted. */
  stopped(): Promise<void>
}

class CachingInformer<T extends KubeObject> implements Informer<T> {
  readonly type: ResourceType<T>
  readonly #options: InformerOptions<T>
  readonly #store = new InformerStore<T>()
  readonly #tombstones: LRUCache<string, true> | undefined
  readonly #reflector: Reflector
  readonly #listeners = new Set<InformerListener<T>>()
  readonly #log: Log
  readonly #ready = Promise.withResolvers<void>()
  #synced = false
  #running: Promise<void> | undefined

  constructor(client: KubeClient, type: ResourceType<T>, options: InformerOptions<T>) {
    this.type = type
    this.#log = (options.log ?? silentLog).child({ informer: type.plural })
    this.#options = options
    this.#tombstones = options.tombstones ? new LRUCache({ max: options.tombstones }) : undefined
    for (const [index, valuesOf] of Object.entries(options.indexes ?? {})) this.addIndex(index, valuesOf)
    const { namespace, labelSelector, fieldSelector, idleTimeoutMs, pageSize } = options
    const clock = options.clock ?? systemClock
    const random = options.random ?? Math.random
    this.#reflector = createReflector(
      { client, type, namespace, labelSelector, fieldSelector, idleTimeoutMs, pageSize, clock, random },
      {
        beginList: () => this.#store.beginList(),
        listed: (object) => this.#store.listed(object),
        replaceAll: (objects, resourceVersion) => this.#replaceAll(objects, resourceVersion),
        event: ({ type: kind, object }) => this.#notify(this.#store.apply(kind, object)),
        hooks: this.#loggingHooks(options.hooks ?? {}),
      },
    )
  }

  start(signal: AbortSignal): Promise<void> {
    if (this.#running !== undefined) throw new Error(`the informer of ${this.type.plural} was started before`)
    this.#running = this.#reflector.run(signal).finally(() => this.#ready.resolve())
    return this.#ready.promise
  }

  stopped(): Promise<void> {
    return this.#running ?? Promise.resolve()
  }

  hasSynced(): boolean {
    return this.#synced
  }

  get(namespace: string | undefined, name: string): Readonly<T> | undefined {
    return this.#store.get(keyOf(namespace, name))
  }

  list(): Readonly<T>[] {
    return this.#store.list()
  }

  snapshot(): readonly Readonly<T>[] {
    return this.#store.snapshot()
  }

  groups(index: string): ReadonlyMap<string, readonly Readonly<T>[]> {
    return this.#store.groups(index)
  }

  byIndex(index: string, value: string): readonly Readonly<T>[] {
    return this.#store.byIndex(index, value)
  }

  addIndex(index: string, valuesOf: IndexFunction<T>): void {
    this.#store.addIndex(index, valuesOf)
  }

  record(written: T): void {
    const { namespace = written.metadata.namespace, labelSelector, fieldSelector } = this.#options
    // Only record an object that the watch selects. For any other object, no event would ever arrive to replace the recorded copy.
    const isSelected =
      (labelSelector ?? fieldSelector) === undefined
        ? namespace === written.metadata.namespace
        : this.#store.get(objectKey(written))?.metadata.uid === written.metadata.uid
    if (isSelected) this.#store.record(written, this.lastResourceVersion())
  }

  recordDeletion(deleted: KubeObject): void {
    this.#store.recordDeletion(deleted)
    this.#tombstones?.set(deleted.metadata.uid, true)
  }

  isGone(uid = ''): boolean {
    return this.#tombstones?.has(uid) ?? false
  }

  lastResourceVersion(): string {
    return this.#reflector.lastResourceVersion()
  }

  on(listener: InformerListener<T>): () => void {
    this.#listeners.add(listener)
    for (const object of this.#store.watched()) this.#call(listener, { type: 'ADDED', object })
    return () => this.#listeners.delete(listener)
  }

  #replaceAll(objects: readonly T[], resourceVersion: string): void {
    const changes = this.#store.replaceAll(objects, resourceVersion)
    this.#synced = true
    this.#notify(changes)
    this.#ready.resolve()
  }

  #notify(changes: readonly Change<T>[]): void {
    for (const change of changes) {
      if (change.type === 'DELETED') this.#tombstones?.set(change.object.metadata.uid, true)
      for (const listener of this.#listeners) this.#call(listener, change)
    }
  }

  #call(listener: InformerListener<T>, change: Change<T>): void {
    try {
      listener(change)
    } catch (error) {
      this.#log.error({ err: error, object: change.object.metadata.name }, 'a listener failed')
    }
  }

  #loggingHooks(hooks: ReflectorHooks): ReflectorHooks {
    return {
      ...hooks,
      relist: (reason) => {
        this.#log.info({ reason }, 'listed again')
        hooks.relist?.(reason)
      },
      failed: (error, retryInMs) => {
        const code = isKubeError(error) ? error.code : undefined
        this.#log.warn({ err: error, code, retryInMs: Math.round(retryInMs) }, 'list or watch failed')
        hooks.failed?.(error, retryInMs)
      },
    }
  }
}

export function createInformer<T extends KubeObject>(
  client: KubeClient,
  type: ResourceType<T>,
  options: InformerOptions<T> = {},
): Informer<T> {
  return new CachingInformer(client, type, options)
}
