/**
 * Lists and then watches the objects of one kind, and passes them on to a consumer such as an informer. The "position"
 * is the resourceVersion up to which everything has been delivered.
 *
 * - A list fetches all objects at one resourceVersion, in pages. After a failure, it continues at the page that failed.
 * - A watch delivers the events after the position. Bookmarks also advance the position.
 * - A watch that ends is reopened from the position. So is one without any event or bookmark for `idleTimeoutMs`,
 *   because its connection may be dead.
 * - `Gone`, an `ERROR` event, or three refused watches in a row cause a new list.
 * - After a failure, the next attempt waits for a jittered backoff that grows from 100 ms to 30 s.
 */
import type { KubeObject, ResourceType } from '../../api/resource.ts'
import { type Backoff, createBackoff, type Random } from '../../base/backoff.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { KubeClient, ListOptions, ListResult, WatchEvent } from '../client/client.ts'
import { WatchEventError } from '../client/response-error.ts'
import type { Clock } from '../clock.ts'
import { isKubeError } from '../errors.ts'
import { resumableList } from '../list-in-pages.ts'
import { isNewer } from './resource-version.ts'

interface ReflectorOptions<T extends KubeObject> {
  readonly client: KubeClient
  readonly type: ResourceType<T>
  readonly namespace?: string | undefined
  readonly labelSelector?: string | undefined
  readonly fieldSelector?: string | undefined
  /** The number of objects in each page of a list. The default is 500. */
  readonly pageSize?: number | undefined
  /**
   * How long a watch may deliver nothing before it is reopened. The default is 90 seconds, because API servers send a
   * bookmark every minute.
   */
  readonly idleTimeoutMs?: number | undefined
  readonly clock: Clock
  readonly random: Random
}

interface ReflectorSink<T> {
  /** The reflector calls this before it requests the first page of a list. */
  beginList?(): void
  /** Returns the copy of a listed object that the reflector should hold until all pages have arrived. */
  listed?(object: T): T
  replaceAll(objects: readonly T[], resourceVersion: string): void
  event(event: Exclude<WatchEvent<T>, { type: 'BOOKMARK' }>): void
  hooks: ReflectorHooks
}

/** Why a reflector lists. */
type RelistReason = 'start' | 'gone' | 'error-event' | 'refused'
/** Why a reflector opens a watch again. */
type ReconnectReason = 'ended' | 'idle' | 'failed'

/** Callbacks through which a reflector reports what it does, for metrics and logs. */
export interface ReflectorHooks {
  relist?(reason: RelistReason): void
  reconnect?(reason: ReconnectReason): void
  /** Reports that a list or watch has failed, and will be retried after `retryInMs`. */
  failed?(error: unknown, retryInMs: number): void
  /** Reports that an event was dropped, because it was not newer than what had already been delivered. */
  stale?(): void
}

export interface Reflector {
  /** Lists and watches until the signal aborts. The promise never rejects. */
  run(signal: AbortSignal): Promise<void>
  /** Returns the resourceVersion up to which every change has been delivered, or an empty string before the first list. */
  lastResourceVersion(): string
}

const IDLE_TIMEOUT_MS = 90_000
/** A watch that has lasted this long counts as healthy, which resets the backoff. */
const HEALTHY_AFTER_MS = 10_000
/**
 * The number of refused watches in a row after which the reflector lists again. Its resourceVersion may have become
 * invalid, for example after a restore from backup.
 */
const REFUSALS_BEFORE_RELIST = 3
/** The range from which each watch's timeout is chosen at random, as in client-go, so that watches do not all reconnect at once. */
const WATCH_SECONDS = { least: 290, most: 580 }

type WatchEnd = { readonly reason: ReconnectReason; readonly error?: unknown }

class ListWatch<T extends KubeObject> implements Reflector {
  readonly #options: ReflectorOptions<T>
  readonly #sink: ReflectorSink<T>
  readonly #backoff: Backoff
  #position = ''
  #relist: RelistReason | undefined = 'start'
  #refusals = 0
  #openList: (() => Promise<ListResult<T>>) | undefined

  constructor(options: ReflectorOptions<T>, sink: ReflectorSink<T>) {
    this.#options = options
    this.#sink = sink
    this.#backoff = createBackoff({ baseMs: 200, maxMs: 30_000, random: options.random })
  }

  lastResourceVersion(): string {
    return this.#position
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      if (this.#relist !== undefined) await this.#list(this.#relist, signal)
      else await this.#watchOnce(signal)
    }
  }

  async #list(reason: RelistReason, signal: AbortSignal): Promise<void> {
    try {
      this.#openList ??= this.#beginList(signal)
      const { items, resourceVersion } = await this.#openList()
      this.#openList = undefined
      if (signal.aborted) return
      this.#relist = undefined
      this.#refusals = 0
      this.#position = resourceVersion
      if (reason !== 'start') this.#sink.hooks.relist?.(reason)
      this.#sink.replaceAll(items, resourceVersion)
    } catch (error) {
      await this.#wait(error, signal)
    }
  }

  #beginList(signal: AbortSignal): () => Promise<ListResult<T>> {
    const { client, type, pageSize: limit } = this.#options
    const { beginList, listed = (object) => object } = this.#sink
    beginList?.()
    return resumableList(
      client,
      type,
      listed,
      omitUndefined<ListOptions>({ ...this.#selection(), limit, signal, slim: true }),
    )
  }

  async #watchOnce(signal: AbortSignal): Promise<void> {
    const { clock } = this.#options
    const openedAt = clock.monotonic()
    const positionBefore = this.#position
    const end = await this.#watch(signal)
    if (signal.aborted) return
    const healthy = clock.monotonic() - openedAt >= HEALTHY_AFTER_MS
    if (healthy || this.#position !== positionBefore) {
      this.#backoff.reset()
      this.#refusals = 0
    }
    this.#judge(end)
    this.#sink.hooks.reconnect?.(end.reason)
    // A watch could keep ending immediately without an error, so only a long-lived one skips the backoff.
    if (!healthy || end.error !== undefined) await this.#wait(end.error, signal)
  }

  /** Schedules a new list if the way in which a watch ended suggests that its resourceVersion cannot be used again. */
  #judge({ error }: WatchEnd): void {
    if (error === undefined || isKubeError(error, 'Unreachable', 'TooManyRequests')) return
    this.#refusals++
    if (isKubeError(error, 'Gone')) this.#relist = 'gone'
    else if (error instanceof WatchEventError) this.#relist = 'error-event'
    else if (this.#refusals >= REFUSALS_BEFORE_RELIST) this.#relist = 'refused'
  }

  async #watch(parent: AbortSignal): Promise<WatchEnd> {
    const { client, type, clock } = this.#options
    const controller = new AbortController()
    const abort = (): void => controller.abort()
    parent.addEventListener('abort', abort, { once: true })
    const idleTimeoutMs = this.#options.idleTimeoutMs ?? IDLE_TIMEOUT_MS
    let heardAt = clock.monotonic()
    // One timer checks when the last event arrived. Resetting a timer for each event would be a large share of the cost of handling it.
    const checkIdle = (): void => {
      const leftMs = heardAt + idleTimeoutMs - clock.monotonic()
      if (leftMs > 0) cancelIdle = clock.setTimer(leftMs, checkIdle)
      else abort()
    }
    let cancelIdle = clock.setTimer(idleTimeoutMs, checkIdle)
    try {
      const events = client.watch(type, this.#watchOptions(controller.signal))
      for await (const event of events) {
        if (controller.signal.aborted) break
        this.#deliver(event)
        heardAt = clock.monotonic()
      }
      return { reason: controller.signal.aborted ? 'idle' : 'ended' }
    } catch (error) {
      return controller.signal.aborted ? { reason: 'idle' } : { reason: 'failed', error }
    } finally {
      cancelIdle()
      parent.removeEventListener('abort', abort)
    }
  }

  #watchOptions(signal: AbortSignal) {
    const { least, most } = WATCH_SECONDS
    return {
      ...this.#selection(),
      resourceVersion: this.#position,
      allowBookmarks: true,
      slim: true,
      timeoutSeconds: Math.round(least + this.#options.random() * (most - least)),
      signal,
    }
  }

  #selection(): { namespace?: string; labelSelector?: string; fieldSelector?: string } {
    const { namespace, labelSelector, fieldSelector } = this.#options
    return omitUndefined({
      namespace,
      labelSelector,
      fieldSelector,
    })
  }

  #deliver(event: WatchEvent<T>): void {
    const version = event.object.metadata.resourceVersion ?? ''
    const newer = !isNewer(this.#position, version) && version !== this.#position
    if (event.type !== 'BOOKMARK') {
      // An event that is not newer than the position is a duplicate. A deletion is passed on regardless, because it may
      // carry the resourceVersion of the object's last write.
      if (newer || event.type === 'DELETED') this.#sink.event(event)
      else this.#sink.hooks.stale?.()
    }
    if (newer && version !== '') this.#position = version
  }

  async #wait(error: unknown, signal: AbortSignal): Promise<void> {
    if (signal.aborted) return
    const asked = isKubeError(error) ? (error.details.retryAfterSeconds ?? 0) * 1000 : 0
    const delay = Math.max(asked, this.#backoff.next())
    if (error !== undefined) this.#sink.hooks.failed?.(error, delay)
    await this.#options.clock.after(delay, signal)
  }
}

export function createReflector<T extends KubeObject>(options: ReflectorOptions<T>, sink: ReflectorSink<T>): Reflector {
  return new ListWatch(options, sink)
}
