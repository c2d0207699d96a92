/** All objects of one resource, in key order, with the recent past that watches and paged lists need. */
import type { Steps } from '../../../base/steps.ts'
import type { Entry, StoreEvent } from './entry.ts'
import { partitionPoint, SortedEntries } from './sorted-entries.ts'

/** Limits the history by size too, so that a thousand large objects cannot fill the memory. */
const HISTORY_BYTES = 8 * 1024 * 1024
const HISTORY_FLOOR = 16
/**
 * Without an age, the history of a quiet resource would grow for hours. A continue token is valid for this long, and
 * kube-apiserver keeps this many events of any age.
 */
const HISTORY_AGE = { ms: 5 * 60_000, floor: 100 }

export interface Page {
  readonly entries: Entry[]
  /** The key to continue after. Unset on the last page. */
  readonly lastKey?: string
  /** Entries after this page, whether they match or not. */
  readonly remaining: number
}

export interface PageRequest {
  /** `namespace/`, or empty for all. */
  readonly prefix: string
  /** Only keys after this one. */
  readonly after?: string
  /** 0: no limit. */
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

  /** Events up to and including this revision are forgotten. */
  get compacted(): number {
    return this.#compacted
  }

  get size(): number {
    return this.#entries.size
  }

  /** The revision of the last write to this collection. */
  get revision(): number {
    return this.#history.at(-1)?.entry.revision ?? this.#compacted
  }

  get(key: string): Entry | undefined {
    return this.#entries.get(key)
  }

  /** Adds an entry without an event. */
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

  /** Events after `revision`, oldest first. Only valid when `revision >= compacted`. */
  eventsAfter(revision: number): StoreEvent[] {
    return this.#history.slice(partitionPoint(this.#history, ({ entry }) => entry.revision <= revision))
  }

  /** The state at the time of the call, whatever is written while it is iterated. */
  entries(prefix = ''): Generator<Entry> {
    return this.#sorted.snapshot().range(prefix)
  }

  /** The number of `entries`, without visiting them. */
  count(prefix: string): number {
    return this.#sorted.count(prefix, '')
  }

  /** The state at a revision: the present one with later events undone. Only valid when `revision >= compacted`. */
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
