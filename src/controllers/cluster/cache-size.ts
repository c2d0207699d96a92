/** Estimates how much heap the informer caches of one managed cluster use, by measuring objects as they are listed and watched. */

import type { KubeObject, ResourceType } from '../../api/resource.ts'
import { isRecord } from '../../base/is-record.ts'
import type { KubeClient, ListOptions, WatchEvent, WatchOptions } from '../../kube/client/client.ts'

/** Object sizes in V8 on a 64-bit machine. `entry` is the overhead of one cached object: its key and its index entries. */
const BYTES = { header: 24, slot: 8, entry: 350 }
/** V8's JSON parser shares equal strings up to this length, so the estimate counts them as free. */
const MAX_SHARED_STRING_LENGTH = 10

function sizeOf(value: unknown, isCounted: (part: object) => boolean): number {
  if (typeof value === 'string') return value.length > MAX_SHARED_STRING_LENGTH ? BYTES.header + value.length : 0
  if (typeof value !== 'object' || value === null || isCounted(value)) return 0
  return BYTES.header + (isRecord(value) ? sizeOfFields(value, isCounted) : sizeOfItems(value as unknown[], isCounted))
}

const sizeOfItems = (items: readonly unknown[], isCounted: (part: object) => boolean): number =>
  items.reduce<number>((bytes, item) => bytes + BYTES.slot + sizeOf(item, isCounted), 0)

function sizeOfFields(value: Readonly<Record<string, unknown>>, isCounted: (part: object) => boolean): number {
  let bytes = 0
  for (const field in value) if (field !== 'managedFields') bytes += BYTES.slot + sizeOf(value[field], isCounted)
  return bytes
}

interface Tally {
  count: number
  bytes: number
}

class KindSize {
  cached: Tally = { count: 0, bytes: 0 }
  listing: Tally | undefined
  /**
   * The average object size in the last list. A newly created object counts as at least this large, because it has no
   * status yet and will grow.
   */
  #listedAverage = 0

  /**
   * Adds one page of a list to the estimate. A part that several objects of the page share is counted once. The
   * replicas of a workload share parts, and are usually on the same page because their names are adjacent.
   */
  addPage(items: readonly KubeObject[], isFirst: boolean, isLast: boolean): void {
    const seen = new Set<object>()
    const isCounted = (part: object): boolean => seen.size === seen.add(part).size
    const tally = (!isFirst && this.listing) || { count: 0, bytes: 0 }
    tally.count += items.length
    for (const item of items) tally.bytes += BYTES.entry + sizeOf(item, isCounted)
    this.listing = isLast ? undefined : tally
    if (!isLast) return
    this.cached = tally
    this.#listedAverage = tally.bytes / Math.max(tally.count, 1)
  }

  /** Updates the estimate for a watch event. Frozen parts of the object are not counted, because a cached object already has them. */
  addEvent(type: WatchEvent<unknown>['type'], object: KubeObject): void {
    const { count, bytes } = this.cached
    if (type === 'ADDED')
      this.cached = {
        count: count + 1,
        bytes: bytes + Math.max(this.#listedAverage, BYTES.entry + sizeOf(object, Object.isFrozen)),
      }
    if (type === 'DELETED' && count > 0) this.cached = { count: count - 1, bytes: bytes - bytes / count }
  }
}

export interface Reduction<K> {
  /** Removes the fields that Kobe does not need. The size estimate is based on the result. */
  readonly trim: (object: K) => K
  /** Returns the part of a trimmed object that is cached, or undefined to keep the object out of the cache. */
  readonly keep: (trimmed: K) => K | undefined
}

export class CacheSize {
  readonly #kinds: KindSize[] = []
  readonly #onGrowth: () => void

  constructor(onGrowth: () => void) {
    this.#onGrowth = onGrowth
  }

  get bytes(): number {
    return this.#kinds.reduce((sum, { cached, listing }) => sum + Math.max(cached.bytes, listing?.bytes ?? 0), 0)
  }

  get isListing(): boolean {
    return this.#kinds.some(({ listing }) => listing !== undefined)
  }

  get listedSoFar(): number {
    return this.#kinds.reduce((sum, { listing }) => sum + (listing?.count ?? 0), 0)
  }

  /**
   * Wraps a client for the informer of one kind, so that it trims and measures the objects that it lists and watches.
   * Each page is trimmed on arrival, so the untrimmed objects of a whole list are never in memory together.
   */
  clientFor<K extends KubeObject>(client: KubeClient, { trim, keep }: Reduction<K>): KubeClient {
    const size = new KindSize()
    const onGrowth = this.#onGrowth
    this.#kinds.push(size)
    const reducing = {
      async list(type: ResourceType<K>, options?: ListOptions) {
        const page = await client.list(type, options)
        const items = page.items.map((item) => trim(item))
        size.addPage(items, options?.continue === undefined, page.continue === undefined)
        onGrowth()
        return { ...page, items: items.flatMap((item) => keep(item) ?? []) }
      },
      async *watch(type: ResourceType<K>, options: WatchOptions): AsyncGenerator<WatchEvent<K>> {
        for await (const event of client.watch(type, options)) yield reduce(event)
      },
    }
    const reduce = (event: WatchEvent<K>): WatchEvent<K> => {
      if (event.type === 'BOOKMARK') return event
      const trimmed = trim(event.object)
      size.addEvent(event.type, trimmed)
      if (event.type === 'ADDED') onGrowth()
      const object = keep(trimmed)
      return object === undefined ? { type: 'BOOKMARK', object: trimmed } : { type: event.type, object }
    }
    return { ...client, ...(reducing as Pick<KubeClient, 'list' | 'watch'>) }
  }
}
