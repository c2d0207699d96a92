/**
 * Records Kubernetes Events in the background, on a best-effort basis. It never blocks or fails the caller.
 *
 * An Event is dropped if its object is over the rate limit or the queue is full. A duplicate (same object, type, reason
 * and message) increments `count` on the Event that is already queued or written. `event-pace.ts` paces the writes. A
 * write is retried with backoff after a transient error, but not after a rejection.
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
  /** The message for a person to read. It is truncated to 1024 characters. */
  readonly message: string
  /** The action that was taken or attempted, in CamelCase. */
  readonly action?: string
  /** Exempts the Event from its object's rate limit. Use it for rare Events that must not be crowded out by frequent ones. */
  readonly isUnlimited?: boolean
}

/**
 * Reports whether writing an Event failed because its namespace is gone or terminating. That is harmless, because the
 * Event would be deleted with the namespace anyway.
 */
export const isNamespaceGone = (error: unknown): boolean =>
  isKubeError(error) &&
  (error.code === 'NotFound' || (error.details.causes ?? []).some(({ reason }) => reason === 'NamespaceTerminating'))

/** The part of an object that an event names. `kind` and `apiVersion` are needed for `kubectl describe` to find it. */
export type EventSubject = Pick<KubeObject, 'apiVersion' | 'kind' | 'metadata'>

export interface EventRecorder {
  /** Queues an Event about the object. It never throws and never waits. */
  record(about: EventSubject, content: EventContent): void
  /**
   * Writes the queued Events without pacing, for use at shutdown. Resolves when the queue is empty, or after
   * `timeoutMs`, which defaults to 5 seconds.
   */
  flush(timeoutMs?: number): Promise<void>
  /** Stops the recorder, and drops the Events that have not been written yet. */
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
  /** How many Events of one type an object may get at once. After that, it gets one every five minutes. The default is 25. */
  readonly burst?: number
  /** The maximum number of Events that wait to be written. The default is 1000. */
  readonly queueSize?: number
  readonly hooks?: { dropped?(reason: 'burst' | 'queue' | 'refused'): void }
}

const MAX_MESSAGE_LENGTH = 1024
const QUEUE_SIZE = 1000
/** The number of written Events that are remembered, so that a duplicate increments their `count` instead of creating a new Event. */
const MAX_WRITTEN_EVENTS = 4096
const ATTEMPTS = 8
const FLUSH_TIMEOUT_MS = 5_000
/** The namespace for Events about cluster-scoped objects, as is the convention in Kubernetes. */
const CLUSTER_NAMESPACE = 'default'

/** The errors after which the write of an Event is retried. */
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
    // Each object has its own rate limit, so that one object in a failure loop cannot flood the API server with Events.
    const rate = { perSecond: 1 / 300, burst: options.burst ?? 25, maxKeys: 4096 }
    const waitMs = createKeyedLimit(rate, () => options.clock.monotonic())
    this.#allows = (subject) => waitMs(subject) === 0
  }

  record(about: EventSubject, content: EventContent): void {
    if (this.#closed.signal.aborted) return
    const { uid, namespace, name } = about.metadata
    const subject = uid ?? `${about.kind}/${namespace}/${name}`
    // Normal and Warning Events are limited separately, so that routine Events cannot crowd out a warning.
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
    // This must happen in the same tick as the last check of the queue. Otherwise an Event that is queued in between
    // would not start a new send loop.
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
      // The name is unique, so `AlreadyExists` means that an earlier attempt succeeded and only its response was lost.
      if (!isKubeError(error, 'AlreadyExists')) throw error
    }
    const { namespace = '', name = '' } = event.metadata
    this.#written.set(key, { namespace, name, count: pending.times })
  }

  /**
   * Adds the pending occurrences to the `count` of an Event that was written earlier. Returns false if that Event has
   * expired, which by default happens after an hour.
   */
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

  /**
   * Returns a unique name for an Event. As in client-go, the suffix is a time in nanoseconds. A counter fills the
   * digits below the millisecond, which the clock lacks.
   */
  #nameFor(name: string, epochMs: number): string {
    const unique = BigInt(Math.floor(epochMs)) * 1_000_000n + BigInt(this.#names++ % 1_000_000)
    return `${name.slice(0, 230)}.${unique.toString(16)}`
  }
}

export function createEventRecorder(options: EventRecorderOptions): EventRecorder {
  return new Recorder(options)
}
