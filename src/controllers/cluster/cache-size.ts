/** Estimates the heap that the caches of one managed cluster take, from the objects that pass on their way into them. */
import type { KubeObject, ResourceType } from '../../api/resource.ts'
import type { KubeClient, ListOptions, WatchEvent, WatchOptions } from '../../kube/client/client.ts'

/** Sizes in V8 on a 64-bit machine. `entry` covers an object's key and its places in the indexes. */
const BYTES = { header: 24, slot: 8, entry: 350 }
/** The parser shares strings up to this length. */
const MAX_SHARED_STRING_LENGTH = 10

function sizeOf(value: unknown, isCounted: (part: object) => boolean): number {
  if (typeof value === 'string') return value.length > MAX_SHARED_STRING_LENGTH ? BYTES.header + value.length : 0
  if (typeof value !== 'object' || value === null || isCounted(value)) return 0
  let bytes = BYTES.header
  for (const [field, inner] of Object.entries(value))
    if (field !== 'managedFields') bytes += BYTES.slot + sizeOf(inner, isCounted)
  return bytes
}

interface Tally {
  count: number
  bytes: number
}

class KindSize {
  cached: Tally = { count: 0, bytes: 0 }
  listing: Tally | undefined
  /** A new object has no status yet, so it counts as no smaller than the average of the last list. */
  #listedAverage = 0

  /** Replicas share parts, and follow each other in a list. */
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

  /** A part that is frozen belongs to a cached object already. */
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
  /** Returns what counts for the size. */
  readonly trim: (object: K) => K
  /** Returns what the cache gets of that, if anything. */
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

  /** A client for the informer of one kind. It trims page by page, so the full objects of a list never pile up. */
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
