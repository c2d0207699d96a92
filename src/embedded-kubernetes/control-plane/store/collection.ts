/** Keeps all objects of one resource in key order, with the history of recent events that watches and paginated lists need. */
import type { Steps } from '../../../base/steps.ts'
import type { Entry, StoreEvent } from './entry.ts'
import { partitionPoint, SortedEntries } from './sorted-entries.ts'

/**
 * The size beyond which one resource's event history is shortened, down to `HISTORY_FLOOR` events, so that a thousand
 * large objects cannot fill the memory.
 */
const HISTORY_BYTES = 8 * 1024 * 1024
const HISTORY_FLOOR = 16
/**
 * Events older than `ms` are dropped from the history, which for a quiet resource would otherwise grow for hours. `ms`
 * is the lifetime of a continue token. As in kube-apiserver, the last `floor` events are kept whatever their age.
 */
const HISTORY_AGE = { ms: 5 * 60_000, floor: 100 }

export interface Page {
  readonly entries: Entry[]
  /** The key after which the next page starts. It is unset on the last page. */
  readonly lastKey?: string
  /** The number of entries after this page, whether or not they match the selector. */
  readonly remaining: number
}

export interface PageRequest {
  /** The key prefix to list: `namespace/`, or an empty string for all namespaces. */
  readonly prefix: string
  /** If set, the page starts after this key. */
  readonly after?: string
  /** The maximum number of entries on the page, or 0 for no limit. */
  readonly limit: number
  readonly matches?: (entry: Entry) => boolean
}

export class Collection {
  readonly #sorted = new SortedEntries()
  readonly #entries = new Map<string, Entry>()
  readonly #maxEvents: number
  readonly #history: StoreEvent[] = []
  /** When each event of the history happened, on the monotonic clock. */
  readonly #times: number[] = []
  #historyBytes = 0
  #compacted: number

  constructor(maxEvents: number, compacted: number) {
    this.#maxEvents = maxEvents
    this.#compacted = compacted
  }

  /** The revision up to and including which events have been dropped from the history. */
  get compacted(): number {
    return this.#compacted
  }

  get size(): number {
    return this.#entries.size
  }

  /** The revision of the last write to this collection, or `compacted` if the history is empty. */
  get revision(): number {
    return this.#history.at(-1)?.entry.revision ?? this.#compacted
  }

  get(key: string): Entry | undefined {
    return this.#entries.get(key)
  }

  /** Adds or replaces an entry without recording an event in the history. */
  load(entry: Entry): void {
    this.#sorted.set(entry)
    this.#entries.set(entry.key, entry)
  }

  apply(event: StoreEvent): void {
    if (event.type === 'DELETED') {
      this.#entries.delete(event.entry.key)
      this.#sorted.delete(event.entry.key)
    } else this.load(event.entry)
    this.#remember(event)
  }

  #remember(event: StoreEvent): void {
    const now = performance.now()
    this.#history.push(event)
    this.#times.push(now)
    this.#historyBytes += event.entry.text.length
    while (this.#overfull(now)) this.forgetOldest()
  }

  get historyBytes(): number {
    return this.#historyBytes
  }

  forgetOldest(): void {
    const dropped = this.#history.shift()
    if (dropped === undefined) return
    this.#times.shift()
    this.#historyBytes -= dropped.entry.text.length
    this.#compacted = dropped.entry.revision
  }

  #overfull(now: number): boolean {
    const kept = this.#history.length
    if (kept > HISTORY_AGE.floor && now - (this.#times[0] ?? now) > HISTORY_AGE.ms) return true
    return kept > this.#maxEvents || (this.#historyBytes > HISTORY_BYTES && kept > HISTORY_FLOOR)
  }

  /** Returns the events after `revision`, oldest first. `revision` must be at least `compacted`. */
  eventsAfter(revision: number): StoreEvent[] {
    return this.#history.slice(partitionPoint(this.#history, ({ entry }) => entry.revision <= revision))
  }

  /**
   * Returns the entries whose keys start with `prefix`, as they are at the time of the call. Writes during the
   * iteration do not affect it.
   */
  entries(prefix = ''): Generator<Entry> {
    return this.#sorted.snapshot().range(prefix)
  }

  /** Returns the number of entries whose keys start with `prefix`, without visiting them. */
  count(prefix: string): number {
    return this.#sorted.count(prefix, '')
  }

  /**
   * Returns a page of the collection as it was at `revision`, by undoing the later events on a snapshot. `revision`
   * must be at least `compacted`.
   */
  pageAt(revision: number, request: PageRequest): Steps<Page> {
    const state = this.#sorted.snapshot()
    for (const { entry, previous } of this.eventsAfter(revision).reverse()) {
      if (previous === undefined) state.delete(entry.key)
      else state.set(previous)
    }
    return cut(state, request)
  }
}

function* cut(state: SortedEntries, { prefix, after, limit, matches }: PageRequest): Steps<Page> {
  const entries: Entry[] = []
  for (const entry of state.range(prefix, after)) {
    yield
    if (matches?.(entry) === false) continue
    const lastKey = entries.length === limit ? entries.at(-1)?.key : undefined
    if (lastKey !== undefined) return { entries, lastKey, remaining: state.count(prefix, lastKey) }
    entries.push(entry)
  }
  return { entries, remaining: 0 }
}
