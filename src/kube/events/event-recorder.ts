/**
 * Records Events in the background, best effort: it never blocks or fails the caller.
 *
 * An Event is dropped if its object is over the rate limit or the queue is full. A duplicate (same object, type, reason and
 * message) increments `count` on the queued or written one. Writes are paced by `event-pace.ts`; transient errors are
 * retried with backoff, and rejections are final.
 */

import { LRUCache } from 'lru-cache'
import { EVENTS, type KubeEvent } from '../../api/builtin/core.ts'
import type { Draft, KubeObject } from '../../api/resource.ts'
import { formatTimestamp } from '../../api/timestamp.ts'
import { createBackoff, type Random } from '../../base/backoff.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { createKeyedLimit } from '../../base/token-bucket.ts'
import type { KubeClient } from '../client/client.ts'
import type { Clock } from '../clock.ts'
import { isKubeError } from '../errors.ts'
import { type Log, silentLog } from '../log.ts'
import { createEventPace, type EventPace } from './event-pace.ts'

interface EventContent {
  readonly type: 'Normal' | 'Warning'
  /** A stable CamelCase code that users filter by. */
  readonly reason: string
  /** Human-readable; truncated to 1024 characters. */
  readonly message: string
  /** What was done or tried, CamelCase. */
  readonly action?: string
  /** It records a change that a person has made, so the object's rate limit does not apply. */
  readonly isUnlimited?: boolean
}

/** An Event would be deleted with its namespace anyway, so nothing is lost. */
export const isNamespaceGone = (error: unknown): boolean =>
  isKubeError(error) &&
  (error.code === 'NotFound' || (error.details.causes ?? []).some(({ reason }) => reason === 'NamespaceTerminating'))

/** The part of an object that an event names. `kind` and `apiVersion` are needed for `kubectl describe` to find it. */
export type EventSubject = Pick<KubeObject, 'apiVersion' | 'kind' | 'metadata'>

export interface EventRecorder {
  /** Never throws, never waits. */
  record(about: EventSubject, content: EventContent): void
  /** For shutdown: resolves when the queue is empty, or after `timeoutMs` (default 5000). */
  flush(timeoutMs?: number): Promise<void>
  /** Drops unwritten Events. */
  close(): void
}

export interface EventRecorderOptions {
  readonly client: KubeClient
  /** The reporting component, such as `kobe-operator`. */
  readonly component: string
  /** The reporting replica. */
  readonly instance: string
  readonly clock: Clock
  readonly random?: Random
  readonly log?: Log
  /** Events of one object that may come at once, default 25; after that one each five minutes. */
  readonly burst?: number
  /** Events that may wait to be written, default 1000. */
  readonly queueSize?: number
  readonly hooks?: { dropped?(reason: 'burst' | 'queue' | 'refused'): void }
}

const MAX_MESSAGE_LENGTH = 1024
const QUEUE_SIZE = 1000
/** Written Events to remember for deduplication. */
const MAX_WRITTEN_EVENTS = 4096
const ATTEMPTS = 8
const FLUSH_TIMEOUT_MS = 5_000
/** The API puts events about cluster-scoped objects here. */
const CLUSTER_NAMESPACE = 'default'

/** Transient errors. */
const TRANSIENT_CODES = ['Unreachable', 'Timeout', 'TooManyRequests', 'ServerError'] as const

interface QueuedEvent {
  /** The Event's name. */
  readonly name: string
  readonly about: EventSubject
  readonly content: EventContent
  readonly firstAt: number
  lastAt: number
  times: number
}

interface WrittenEvent {
  readonly namespace: string
  readonly name: string
  count: number
}

function shortened(message: string): string {
  return message.length <= MAX_MESSAGE_LENGTH ? message : `${message.slice(0, MAX_MESSAGE_LENGTH - 1)}…`
}

class Recorder implements EventRecorder {
  readonly #options: EventRecorderOptions
  readonly #log: Log
  readonly #allows: (uid: string) => boolean
  readonly #queue = new Map<string, QueuedEvent>()
  readonly #written = new LRUCache<string, WrittenEvent>({ max: MAX_WRITTEN_EVENTS })
  readonly #closed = new AbortController()
  readonly #pace: EventPace
  #sending: Promise<void> | undefined
  #names: number

  constructor(options: EventRecorderOptions) {
    this.#options = options
    this.#log = options.log ?? silentLog
    this.#names = Math.floor((options.random ?? Math.random)() * 1_000_000)
    this.#pace = createEventPace(options.clock)
    // Each object has its own limit, so that one object in a loop cannot fill the store.
    const rate = { perSecond: 1 / 300, burst: options.burst ?? 25, maxKeys: 4096 }
    const waitMs = createKeyedLimit(rate, () => options.clock.monotonic())
    this.#allows = (subject) => waitMs(subject) === 0
  }

  record(about: EventSubject, content: EventContent): void {
    if (this.#closed.signal.aborted) return
    const { uid, namespace, name } = about.metadata
    const subject = uid ?? `${about.kind}/${namespace}/${name}`
    // A budget for each type, so that routine events cannot crowd out a warning.
    if (!content.isUnlimited && !this.#allows(`${subject}/${content.type}`)) this.#dropped('burst')
    else this.#enqueue(JSON.stringify([subject, content.type, content.reason, content.message]), about, content)
  }

  async flush(timeoutMs: number = FLUSH_TIMEOUT_MS): Promise<void> {
    const sent = new AbortController()
    const timeout = this.#options.clock.after(timeoutMs, sent.signal)
    const hurried = this.#pace.hurry()
    await Promise.race([this.#allSent(), timeout])
    hurried()
    sent.abort()
  }

  async #allSent(): Promise<void> {
    while (this.#sending !== undefined) await this.#sending
  }

  close(): void {
    this.#closed.abort()
    this.#pace.hurry()
    this.#queue.clear()
  }

  #enqueue(key: string, about: EventSubject, content: EventContent): void {
    const now = this.#options.clock.now()
    this.#pace.recorded()
    const waiting = this.#queue.get(key)
    if (waiting !== undefined) {
      waiting.times++
      waiting.lastAt = now
    } else if (this.#queue.size >= (this.#options.queueSize ?? QUEUE_SIZE)) {
      this.#dropped('queue')
    } else {
      const name = this.#nameFor(about.metadata.name, now)
      this.#queue.set(key, { name, about, content, firstAt: now, lastAt: now, times: 1 })
      this.#sending ??= this.#sendAll()
    }
  }

  #dropped(reason: 'burst' | 'queue' | 'refused'): void {
    this.#options.hooks?.dropped?.(reason)
  }

  async #sendAll(): Promise<void> {
    await this.#pace.calm()
    for (const [key, pending] of this.#queue) {
      await this.#pace.turn()
      this.#queue.delete(key)
      await this.#sendWithRetries(key, pending)
    }
    // In the same tick as the last queue check, so that the next Event restarts the loop.
    this.#sending = undefined
  }

  async #sendWithRetries(key: string, pending: QueuedEvent): Promise<void> {
    const { clock, random = Math.random } = this.#options
    const backoff = createBackoff({ baseMs: 500, maxMs: 30_000, random })
    for (let attempt = 1; !this.#closed.signal.aborted; attempt++) {
      const error = await this.#send(key, pending).then(
        () => undefined,
        (failure: unknown) => failure,
      )
      if (error === undefined) return
      if (attempt >= ATTEMPTS || !isKubeError(error, ...TRANSIENT_CODES)) {
        this.#refused(error, pending)
        return
      }
      await clock.after(backoff.next(), this.#closed.signal)
    }
  }

  #refused(error: unknown, { content }: QueuedEvent): void {
    const code = isKubeError(error) ? error.code : undefined
    const level = isNamespaceGone(error) ? 'debug' : 'warn'
    this.#log[level]({ err: error, code, reason: content.reason }, 'an event could not be written')
    this.#dropped('refused')
  }

  async #send(key: string, pending: QueuedEvent): Promise<void> {
    const written = this.#written.get(key)
    if (written !== undefined && (await this.#countOn(written, pending))) return
    const event = this.#eventOf(pending)
    try {
      await this.#options.client.create(EVENTS, event, { slim: true })
    } catch (error) {
      // The name is unique, so an earlier attempt whose response was lost created it.
      if (!isKubeError(error, 'AlreadyExists')) throw error
    }
    const { namespace = '', name = '' } = event.metadata
    this.#written.set(key, { namespace, name, count: pending.times })
  }

  /** False when the event has expired in the meantime; servers keep them for an hour. */
  async #countOn(written: WrittenEvent, pending: QueuedEvent): Promise<boolean> {
    const count = written.count + pending.times
    const body = { count, lastTimestamp: formatTimestamp(pending.lastAt) }
    try {
      await this.#options.client.patch(EVENTS, written, { type: 'merge', body })
      written.count = count
      return true
    } catch (error) {
      if (!isKubeError(error, 'NotFound')) throw error
      return false
    }
  }

  #eventOf({ name: eventName, about, content, firstAt, lastAt, times }: QueuedEvent): Draft<KubeEvent> {
    const { name, namespace = '', uid, resourceVersion = '' } = about.metadata
    const { component, instance } = this.#options
    const { action } = content
    return omitUndefined({
      metadata: { namespace: namespace || CLUSTER_NAMESPACE, name: eventName },
      involvedObject: omitUndefined({
        apiVersion: about.apiVersion,
        kind: about.kind,
        namespace: namespace === '' ? undefined : namespace,
        name,
        uid,
        resourceVersion,
      }),
      type: content.type,
      reason: content.reason,
      message: shortened(content.message),
      action,
      count: times,
      firstTimestamp: formatTimestamp(firstAt),
      lastTimestamp: formatTimestamp(lastAt),
      source: { component },
      reportingComponent: component,
      reportingInstance: instance,
    })
  }

  /** A unique name: nanoseconds as in client-go, with a counter in the digits that the clock lacks. */
  #nameFor(name: string, epochMs: number): string {
    const unique = BigInt(Math.floor(epochMs)) * 1_000_000n + BigInt(this.#names++ % 1_000_000)
    return `${name.slice(0, 230)}.${unique.toString(16)}`
  }
}

export function createEventRecorder(options: EventRecorderOptions): EventRecorder {
  return new Recorder(options)
}
