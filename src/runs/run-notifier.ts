/**
 * Sends the notifications of a run, with the operator's planner and sender. The outbox is kept in memory, because a run
 * stores no address or key, and its receivers end with its process.
 */

import type { NodeOperation } from '../api/v1alpha1/node-operation.ts'
import type { Receiver } from '../api/v1alpha1/notifications.ts'
import { omitUndefined } from '../base/omit-undefined.ts'
import { type Endpoint, type SendDeps, sendNotification } from '../controllers/notifications/send.ts'
import type { ClusterRef } from '../core/notifications/payloads.ts'
import { type Attempt, type Outbox, planOutbox, type Send } from '../core/notifications/plan-outbox.ts'
import type { Notification } from '../core/notifications/transitions.ts'
import { environmentProxy } from '../net/request.ts'

export interface RunReceiver extends Receiver {
  readonly endpoint: Endpoint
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
  /** The command line that lifts a freeze of the run. */
  readonly unfreeze: string
}

export class RunNotifier {
  readonly #options: NotifierOptions
  readonly #attempts = new Map<string, Attempt>()
  readonly #sending = new Set<Promise<void>>()
  readonly #failures = new Map<string, string>()
  #outbox: Outbox = { seen: [], pending: [] }
  #operation: NodeOperation | undefined
  #remedy: string | undefined

  constructor(options: NotifierOptions) {
    this.#options = options
  }

  /** Queues the events since the last call, and starts the deliveries that are due. It never waits for a receiver. */
  observe(operation: NodeOperation): void {
    const { receivers, clock } = this.#options
    if (receivers.length === 0) return
    this.#operation = operation
    const observed = { receivers, operations: [operation], outbox: this.#outbox, attempts: this.#attempts }
    const { actions, status } = planOutbox(observed, clock.now())
    this.#outbox = status ?? this.#outbox
    for (const [name, { result }] of this.#attempts) if (result !== undefined) this.#attempts.delete(name)
    for (const send of actions) this.#deliver(send)
  }

  /**
   * Sends the last event, and returns the receivers that have missed any. Each receiver is tried until it fails once
   * more, so that the end of the run waits for no backoff.
   */
  async finish(operation: NodeOperation, remedy: string | undefined): Promise<FailedReceiver[]> {
    this.#remedy = remedy
    this.#outbox = { ...this.#outbox, pending: this.#outbox.pending.map((one) => ({ ...one, dueAt: 0 })) }
    this.observe(operation)
    while (this.#sending.size > 0) await Promise.all(this.#sending)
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
    const send = { receiver, notification: this.#asOfRun(notification) }
    this.#attempts.set(receiver.name, { id })
    const sending = sendNotification(deps, cluster, send, new AbortController().signal).then((result) => {
      this.#sending.delete(sending)
      this.#attempts.set(receiver.name, { id, result })
      if (result.state === 'rejected') this.#failures.set(receiver.name, result.error)
      if (this.#operation !== undefined) this.observe(this.#operation)
    })
    this.#sending.add(sending)
  }

  /** The operator's remedies name commands that need a Kobe server. */
  #asOfRun({ operation, remedy, ...notification }: Notification): Notification {
    const { type, unfreeze } = this.#options
    const own = notification.event === 'Frozen' ? `run \`${unfreeze}\`` : this.#remedy
    return omitUndefined({ ...notification, operation: operation && { ...operation, type }, remedy: remedy && own })
  }
}
