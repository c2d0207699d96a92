/**
 * Sends the notifications of a run, with the operator's planner and sender. The outbox is kept in memory, because a run
 * stores no address or key, and its receivers end with its process.
 */

import { randomUUID } from 'node:crypto'
import { formatTimestamp } from '../api/timestamp.ts'
import type { NodeOperation } from '../api/v1alpha1/node-operation.ts'
import { NOTIFICATION_EVENTS, type Receiver } from '../api/v1alpha1/notifications.ts'
import { omitUndefined } from '../base/omit-undefined.ts'
import { type Endpoint, type SendDeps, sendNotification } from '../controllers/notifications/send.ts'
import { HELD_BY_ROUND } from '../core/maintain/requests.ts'
import type { ClusterRef } from '../core/notifications/payloads.ts'
import { type Attempt, type Outbox, planOutbox, type Send } from '../core/notifications/plan-outbox.ts'
import type { Notification, OperationRef } from '../core/notifications/transitions.ts'
import { environmentProxy } from '../net/request.ts'

export interface RunReceiver extends Receiver {
  readonly endpoint: Endpoint
  /** A heartbeat is a webhook that gets only `Succeeded` and `Unfinished`, also from a run that had nothing to do. */
  readonly isHeartbeat?: boolean
}

export interface FailedReceiver {
  readonly receiver: string
  readonly why: string
}

interface NotifierOptions extends Pick<SendDeps, 'clock' | 'request'> {
  readonly receivers: readonly RunReceiver[]
  readonly cluster: ClusterRef
  /** What the messages call the operation. */
  readonly type: string
  /** Why the user has started the run. */
  readonly reason: string | undefined
  readonly change: string | undefined
  /** The command line that lifts a freeze of the run. */
  readonly unfreeze: string
}

/** The events with which a run ends. They replace the last event of its operation. */
export type LastEvent = Omit<Notification, 'id' | 'time' | 'operation'>

/** How long the end of a run waits for a receiver that fails. */
const MAX_RETRY_MS = 60_000

export class RunNotifier {
  readonly #options: NotifierOptions
  readonly #attempts = new Map<string, Attempt>()
  readonly #sending = new Set<Promise<void>>()
  readonly #failures = new Map<string, string>()
  #outbox: Outbox = { seen: [], pending: [] }
  #operation: NodeOperation | undefined
  #receivers: readonly RunReceiver[]

  constructor(options: NotifierOptions) {
    this.#options = options
    // A webhook of a run gets `Blocked` as an urgent event, and so has to get its end too.
    const eventsOf = ({ type, isHeartbeat }: RunReceiver): Pick<Receiver, 'events'> =>
      isHeartbeat ? { events: ['Succeeded'] } : type === 'webhook' ? { events: [...NOTIFICATION_EVENTS] } : {}
    this.#receivers = options.receivers.map((one) => ({ ...one, ...eventsOf(one) }))
  }

  get hasReceivers(): boolean {
    return this.#receivers.length > 0
  }

  /** Queues the events since the last call, and starts the deliveries that are due. It never waits for a receiver. */
  observe(operation: NodeOperation): void {
    this.#operation = operation
    if (this.hasReceivers) this.#advance()
  }

  #advance(added: readonly Notification[] = []): void {
    const operations = this.#operation ? [this.#operation] : []
    const observed = { receivers: this.#receivers, operations, outbox: this.#outbox, attempts: this.#attempts }
    const amend = (found: readonly Notification[]) => [...found.flatMap((one) => this.#asOfRun(one)), ...added]
    const { actions, status } = planOutbox({ ...observed, amend }, this.#options.clock.now())
    this.#outbox = status ?? this.#outbox
    for (const [name, { result }] of this.#attempts) if (result !== undefined) this.#attempts.delete(name)
    for (const send of actions) this.#deliver(send)
  }

  /**
   * Sends the last events, and returns the receivers that have missed any. A run that had nothing to do `isIdle`. It only
   * calls heartbeats and ends alerts, because a message on each such night would drown the others.
   */
  async finish(
    last: readonly LastEvent[],
    { run, isIdle, signal }: { run: string; isIdle: boolean; signal: AbortSignal },
  ): Promise<FailedReceiver[]> {
    const { clock } = this.#options
    const deadline = clock.now() + MAX_RETRY_MS
    const operation = this.#withPurpose({ name: run, uid: this.#operation?.metadata.uid ?? randomUUID() })
    if (isIdle)
      this.#receivers = this.#receivers.map((one) =>
        one.isHeartbeat || one.type === 'pagerDuty' ? one : { ...one, events: ['Unblocked'] },
      )
    this.#outbox = { ...this.#outbox, pending: this.#outbox.pending.map((one) => ({ ...one, failures: 0, dueAt: 0 })) }
    const time = formatTimestamp(clock.now())
    this.#advance(last.map((one) => ({ ...one, id: `${operation.uid}-${one.event}`, time, operation })))
    for (;;) {
      while (this.#sending.size > 0) await Promise.all(this.#sending)
      const dueAt = Math.min(...this.#outbox.pending.flatMap((one) => (one.lastError ? one.dueAt : [])))
      if (dueAt > deadline || signal.aborted) break
      await clock.after(dueAt - clock.now(), signal)
      this.#advance()
    }
    const stuck = this.#outbox.pending.flatMap(({ receiver, lastError }) =>
      lastError ? [[receiver, lastError] as const] : [],
    )
    return [...new Map([...this.#failures, ...stuck])].map(([receiver, why]) => ({ receiver, why }))
  }

  #deliver({ receiver, notification }: Send): void {
    const { cluster, clock, request } = this.#options
    const { id } = notification
    const deps = {
      clock,
      request,
      proxyFor: environmentProxy,
      endpointOf: async () => (receiver as RunReceiver).endpoint,
    }
    this.#attempts.set(receiver.name, { id })
    const sending = sendNotification(deps, cluster, { receiver, notification }, new AbortController().signal).then(
      (result) => {
        this.#sending.delete(sending)
        this.#attempts.set(receiver.name, { id, result })
        if (result.state === 'rejected') this.#failures.set(receiver.name, result.error)
        this.#advance()
      },
    )
    this.#sending.add(sending)
  }

  #withPurpose({ name, uid }: Pick<OperationRef, 'name' | 'uid'>): OperationRef {
    const { type, reason, change } = this.#options
    return omitUndefined({ name, uid, type, reason, change })
  }

  /** The operator's remedies name commands that need a Kobe server, and the operation's end is not the run's. */
  #asOfRun({ operation, remedy, ...notification }: Notification): Notification[] {
    if (operation === undefined || !['Started', 'Frozen', 'Resumed'].includes(notification.event)) return []
    const own = notification.event === 'Frozen' &&
      remedy &&
      !notification.message.includes(HELD_BY_ROUND) && { remedy: `run \`${this.#options.unfreeze}\`` }
    return [{ ...notification, operation: this.#withPurpose(operation), ...own }]
  }
}
