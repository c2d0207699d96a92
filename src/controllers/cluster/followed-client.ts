/**
 * A client that tracks which of its watches are open. A cache without an open watch may be stale, and must not be trusted.
 */
import type { KubeObject, ResourceType } from '../../api/resource.ts'
import type { KubeClient, WatchEvent, WatchOptions } from '../../kube/client/client.ts'
import type { Clock } from '../../kube/clock.ts'
import { isKubeError, KubeError } from '../../kube/errors.ts'
import type { Selectors } from '../../kube/list-in-pages.ts'

/**
 * How long a watch still counts as open after it has ended normally. API servers end watches every few minutes, and the
 * informer reconnects at once.
 */
const RECONNECT_GRACE_MS = 5_000

/**
 * An informer replaces a watch that has been silent for too long. An event that arrives within this time on the new
 * watch is taken to be one that the silent watch missed.
 */
const REPLAY_MS = 1_000

export interface FollowedClient {
  readonly client: KubeClient
  /** Reports whether the watch for this kind is open, or ended normally a moment ago. */
  isFollowing(type: ResourceType, selectors?: Selectors): boolean
  /** Returns the monotonic time at which a paginated list last received a page other than its first. */
  lastPageAt(): number
  /**
   * Returns the time at which the kind's list or watch last delivered anything. It is wall-clock time, which also
   * passes while the machine is suspended.
   */
  heardAt(type: ResourceType): number
  /** Ends all watches and makes their informers list again. */
  relist(): void
  /**
   * Calls the listener whenever an informer has to list again, and returns the unsubscribe function. While there is a
   * listener, a lost connection also forces a new list, because a resumed watch does not say when it has caught up or
   * when its events happened.
   */
  onLapse(listener: LapseListener): () => void
}

type LapseListener = (type: ResourceType, heardAt: number) => void

/** Tracks the successive watches of one informer. */
class FollowedWatch {
  heardAt = 0
  readonly #type: ResourceType
  readonly #clock: Clock
  readonly #listeners: ReadonlySet<LapseListener>
  readonly #changed: () => void
  /** The monotonic time until which the watch counts as open. */
  #openUntil = Number.NEGATIVE_INFINITY
  #openedAt = 0
  #position: string | undefined
  #wasSilent = false
  #mustRelist = false
  #isRelisting = false
  #ending = new AbortController()

  constructor(type: ResourceType, clock: Clock, listeners: ReadonlySet<LapseListener>, changed: () => void) {
    this.#type = type
    this.#clock = clock
    this.#listeners = listeners
    this.#changed = changed
  }

  get isFollowing(): boolean {
    return !this.#mustRelist && this.#clock.monotonic() < this.#openUntil
  }

  lapse(): void {
    if (this.#isRelisting) return
    this.#mustRelist = true
    this.#ending.abort()
    for (const listener of this.#listeners) listener(this.#type, this.heardAt)
  }

  async *run<T extends KubeObject>(
    open: (options: WatchOptions) => AsyncIterable<WatchEvent<T>>,
    options: WatchOptions,
  ): AsyncGenerator<WatchEvent<T>, void, undefined> {
    let endedWell = false
    this.#isRelisting = false
    try {
      if (!this.#mustRelist) yield* this.#deliver(open(this.#begin(options)))
      endedWell = !this.#mustRelist
    } catch (error) {
      if (isKubeError(error, 'Unreachable', 'Timeout') && !options.signal?.aborted) this.#lose()
      if (!this.#mustRelist) throw error
    } finally {
      this.#end(endedWell, options)
    }
    // If the informer has aborted this watch itself, it would ignore the error below, so the relist is left for its next watch.
    if (!this.#mustRelist || options.signal?.aborted) return
    this.#mustRelist = false
    this.#isRelisting = true
    throw new KubeError('Gone', `the ${this.#type.plural} are listed anew, because their watch may have missed changes`)
  }

  #begin(options: WatchOptions): WatchOptions {
    // If the watch does not start at the last event's resourceVersion, the informer has just listed, so its data is current.
    if (options.resourceVersion !== this.#position) this.heardAt = this.#clock.now()
    this.#position = options.resourceVersion
    this.#ending = new AbortController()
    const opened = (): void => {
      this.#openedAt = this.#clock.monotonic()
      this.#openUntil = Number.POSITIVE_INFINITY
      this.#changed()
      options.opened?.()
    }
    return { ...options, opened, signal: AbortSignal.any([this.#ending.signal, options.signal ?? []].flat()) }
  }

  async *#deliver<T extends KubeObject>(
    events: AsyncIterable<WatchEvent<T>>,
  ): AsyncGenerator<WatchEvent<T>, void, undefined> {
    for await (const event of events) {
      if (this.#wasSilent && event.type !== 'BOOKMARK' && this.#clock.monotonic() - this.#openedAt < REPLAY_MS)
        this.#lose()
      if (this.#mustRelist) return
      this.heardAt = this.#clock.now()
      this.#position = event.object.metadata.resourceVersion ?? this.#position
      yield event
    }
  }

  #lose(): void {
    if (this.#listeners.size > 0 && !this.#mustRelist) this.lapse()
  }

  #end(endedWell: boolean, { signal }: WatchOptions): void {
    const wasOpen = this.#openUntil === Number.POSITIVE_INFINITY
    this.#wasSilent = signal?.aborted === true
    this.#openUntil = endedWell && wasOpen ? this.#clock.monotonic() + RECONNECT_GRACE_MS : Number.NEGATIVE_INFINITY
    this.#changed()
  }
}

const cacheKey = ({ plural }: ResourceType, { fieldSelector = '' }: Selectors = {}): string =>
  `${plural}?${fieldSelector}`

/** Wraps a client to track its watches. `changed` is called when a watch opens or ends. */
export function followClient(inner: KubeClient, clock: Clock, changed: () => void): FollowedClient {
  const watches = new Map<string, FollowedWatch>()
  const listeners = new Set<LapseListener>()
  const watch: KubeClient['watch'] = (type, options) => {
    const followed = watches.get(cacheKey(type, options)) ?? new FollowedWatch(type, clock, listeners, changed)
    watches.set(cacheKey(type, options), followed)
    return followed.run((own) => inner.watch(type, own), options)
  }
  let pageAt = Number.NEGATIVE_INFINITY
  const list: KubeClient['list'] = async (type, options) => {
    const page = await inner.list(type, options)
    if (options?.continue !== undefined) pageAt = clock.monotonic()
    return page
  }
  return {
    client: { ...inner, watch, list },
    lastPageAt: () => pageAt,
    isFollowing: (type, selectors) => watches.get(cacheKey(type, selectors))?.isFollowing ?? false,
    heardAt: (type) => watches.get(cacheKey(type))?.heardAt ?? 0,
    relist() {
      for (const followed of watches.values()) followed.lapse()
    },
    onLapse(listener) {
      listeners.add(listener)
      return () => listeners.delete(listener)
    },
  }
}
