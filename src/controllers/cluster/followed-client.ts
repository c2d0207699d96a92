/**
 * A client that tracks which of its watches are open. A cache without an open watch may be stale, and must not be trusted.
 */

import type { KubeObject, ResourceType } from '../../api/resource.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { isNewer } from '../../kube/cache/resource-version.ts'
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

/** A watch that is cut after at least this much silence may have met the idle timeout of a proxy or a load balancer. */
const MIN_IDLE_MS = 2_000

/** How long watches stay short after such a cut. A restart of the API server looks the same, and must not slow them for ever. */
const SHORT_WATCHES_MS = 600_000

/** Asks the API server to end watches before a proxy closes them as idle, once one has been closed in that way. */
class IdleLimit {
  readonly #clock: Clock
  #learned: { readonly seconds: number; readonly until: number } | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get watchSeconds(): number | undefined {
    return this.#learned && this.#clock.monotonic() < this.#learned.until ? this.#learned.seconds : undefined
  }

  learn(silentMs: number): void {
    // A busy process notices a cut late, so the shortest silence is closest to the proxy's timeout.
    const seconds = Math.min(Math.floor(silentMs / 2_000), this.watchSeconds ?? Number.POSITIVE_INFINITY)
    this.#learned = { seconds, until: this.#clock.monotonic() + SHORT_WATCHES_MS }
  }
}

interface Shared {
  readonly inner: KubeClient
  readonly clock: Clock
  readonly idleLimit: IdleLimit
  readonly listeners: ReadonlySet<LapseListener>
  readonly changed: () => void
}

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
   * when its events happened. A connection that was closed as idle, and has missed nothing, does not.
   */
  onLapse(listener: LapseListener): () => void
}

type LapseListener = (type: ResourceType) => void

/** Tracks the successive watches of one informer. */
class FollowedWatch {
  heardAt = 0
  readonly #type: ResourceType
  readonly #shared: Shared
  /** The monotonic time until which the watch counts as open. */
  #openUntil = Number.NEGATIVE_INFINITY
  /** The monotonic time at which the watch opened, or last delivered anything. */
  #activeAt = 0
  #position: string | undefined
  /** How the last watch ended, if it was silent until then, so that its connection may have been dead. */
  #silence: 'Replaced' | 'Cut' | undefined
  /** Tells whether the first event after such a watch is one that it has missed. */
  #wasMissed: ((resourceVersion: string | undefined) => boolean) | undefined
  #mustRelist = false
  #isRelisting = false
  #ending = new AbortController()

  constructor(type: ResourceType, shared: Shared) {
    this.#type = type
    this.#shared = shared
  }

  get isFollowing(): boolean {
    return !this.#mustRelist && this.#shared.clock.monotonic() < this.#openUntil
  }

  lapse(): void {
    if (this.#isRelisting) return
    this.#mustRelist = true
    this.#ending.abort()
    for (const listener of this.#shared.listeners) listener(this.#type)
  }

  async *run<T extends KubeObject>(
    type: ResourceType<T>,
    options: WatchOptions,
  ): AsyncGenerator<WatchEvent<T>, void, undefined> {
    let endedWell = false
    this.#startAt(options.resourceVersion)
    try {
      while (yield* this.#watchOnce(type, options)) this.#close(true)
      endedWell = !this.#mustRelist
    } catch (error) {
      this.#fail(error, options)
    } finally {
      if (options.signal?.aborted) this.#silence = 'Replaced'
      this.#close(endedWell)
    }
    // If the informer has aborted this watch itself, it would ignore the error below, so the relist is left for its next watch.
    if (!this.#mustRelist || options.signal?.aborted) return
    this.#mustRelist = false
    this.#isRelisting = true
    throw new KubeError('Gone', `the ${this.#type.plural} are listed anew, because their watch may have missed changes`)
  }

  /** Throws the error, unless it makes the informer list again. */
  #fail(error: unknown, { signal }: WatchOptions): void {
    if (isKubeError(error, 'Unreachable', 'Timeout') && !signal?.aborted) this.#lose()
    if (!this.#mustRelist) throw error
  }

  #startAt(position: string | undefined): void {
    this.#isRelisting = false
    // If the watch does not start at the last event's resourceVersion, the informer has just listed, so its data is current.
    if (position === this.#position) return
    this.heardAt = this.#shared.clock.now()
    this.#silence = undefined
    this.#position = position
  }

  /** Returns true if the error may be a proxy's idle timeout, which later watches then avoid. */
  #learnFrom(error: unknown): boolean {
    const { clock, idleLimit } = this.#shared
    const silentMs = this.#openUntil === Number.POSITIVE_INFINITY ? clock.monotonic() - this.#activeAt : 0
    if (!isKubeError(error, 'Unreachable') || silentMs < MIN_IDLE_MS) return false
    idleLimit.learn(silentMs)
    this.#silence = 'Cut'
    return true
  }

  /** Yields the events of one connection. Returns true if that ended early because of an idle timeout, and the watch goes on. */
  async *#watchOnce<T extends KubeObject>(
    type: ResourceType<T>,
    options: WatchOptions,
  ): AsyncGenerator<WatchEvent<T>, boolean, undefined> {
    if (this.#mustRelist) return false
    const { inner, clock, idleLimit } = this.#shared
    const own = await this.#begin(options)
    const { watchSeconds } = idleLimit
    const startedAt = clock.monotonic()
    try {
      for await (const event of inner.watch(type, { ...own, ...(watchSeconds && { timeoutSeconds: watchSeconds }) })) {
        this.#hear(event)
        if (this.#mustRelist) return false
        yield event
      }
    } catch (error) {
      if (own.signal?.aborted || !this.#learnFrom(error)) throw error
      return true
    }
    // A watch that ends much earlier than it was asked to is left to the informer, which backs off.
    return watchSeconds !== undefined && !own.signal?.aborted && clock.monotonic() - startedAt >= watchSeconds * 500
  }

  async #begin(options: WatchOptions): Promise<WatchOptions> {
    const { inner, clock, listeners, changed } = this.#shared
    this.#ending = new AbortController()
    const signal = AbortSignal.any([this.#ending.signal, options.signal ?? []].flat())
    this.#wasMissed = this.#silence && (() => clock.monotonic() - this.#activeAt < REPLAY_MS)
    // A proxy cuts a watch after seconds, when a new event is too likely to fall into `REPLAY_MS` by chance.
    if (this.#silence === 'Cut' && listeners.size > 0) {
      const now = await inner.list(this.#type, omitUndefined({ namespace: options.namespace, limit: 1, signal }))
      this.#wasMissed = (version) => !isNewer(version, now.resourceVersion)
    }
    this.#silence = undefined
    const askedAt = clock.monotonic()
    const opened = (): void => {
      this.#activeAt = clock.monotonic()
      // The client retries by itself, and the events of that time would seem to happen now.
      if (this.#activeAt - askedAt > RECONNECT_GRACE_MS && this.#openUntil > Number.NEGATIVE_INFINITY) this.#lose()
      this.#openUntil = Number.POSITIVE_INFINITY
      changed()
      options.opened?.()
    }
    return omitUndefined({ ...options, resourceVersion: this.#position, opened, signal })
  }

  #hear({ type, object: { metadata } }: WatchEvent<KubeObject>): void {
    const { clock } = this.#shared
    if (type !== 'BOOKMARK' && this.#wasMissed?.(metadata.resourceVersion)) this.#lose()
    this.#wasMissed = undefined
    if (this.#mustRelist) return
    this.heardAt = clock.now()
    this.#activeAt = clock.monotonic()
    this.#position = metadata.resourceVersion ?? this.#position
  }

  #lose(): void {
    if (this.#shared.listeners.size > 0 && !this.#mustRelist) this.lapse()
  }

  #close(endedWell: boolean): void {
    const { clock, changed } = this.#shared
    const wasOpen = this.#openUntil === Number.POSITIVE_INFINITY
    this.#openUntil = endedWell && wasOpen ? clock.monotonic() + RECONNECT_GRACE_MS : Number.NEGATIVE_INFINITY
    changed()
  }
}

const cacheKey = ({ plural }: ResourceType, { fieldSelector = '' }: Selectors = {}): string =>
  `${plural}?${fieldSelector}`

/** Wraps a client to track its watches. `changed` is called when a watch opens or ends. */
export function followClient(inner: KubeClient, clock: Clock, changed: () => void): FollowedClient {
  const watches = new Map<string, FollowedWatch>()
  const listeners = new Set<LapseListener>()
  const shared = { inner, clock, listeners, changed, idleLimit: new IdleLimit(clock) }
  const watch: KubeClient['watch'] = (type, options) => {
    const followed = watches.getOrInsertComputed(cacheKey(type, options), () => new FollowedWatch(type, shared))
    return followed.run(type, options)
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
