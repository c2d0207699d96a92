/**
 * Sends the notifications of a run, with the operator's planner and sender. The outbox is kept in memory, because a run
 * stores no address or key, and its receivers end with its process.
 */

import { randomUUID } from 'node:crypto'
import { formatTimestamp } from '../api/timestamp.ts'
import type { NodeOperation } from '../api/v1alpha1/node-operation.ts'
import { NodeReason } from '../api/v1alpha1/node-reasons.ts'
import { NOTIFICATION_EVENTS, type Receiver } from '../api/v1alpha1/notifications.ts'
import { omitUndefined } from '../base/omit-undefined.ts'
import { type SendDeps, sendNotification } from '../controllers/notifications/send.ts'
import type { Ending } from '../core/maintain/end/ending.ts'
import type { MaintainRequest } from '../core/maintain/maintain-request.ts'
import { RUN_OBJECT } from '../core/maintain/record/record.ts'
import type { ClusterRef } from '../core/notifications/payloads.ts'
import { type Attempt, type Outbox, planOutbox, type Send } from '../core/notifications/plan-outbox.ts'
import { type Notification, type OperationRef, reportOf } from '../core/notifications/transitions.ts'
import { environmentProxy } from '../net/request.ts'
import type { Caller, FailedReceiver, RunReceiver } from './caller.ts'

interface NotifierOptions extends Pick<SendDeps, 'clock'>, Pick<Caller, 'receivers'> {
  readonly request: MaintainRequest
  readonly caller: Pick<Caller, 'say' | 'kill' | 'virtual'>
  readonly cluster: Omit<ClusterRef, 'namespace'>
  /** What the messages call the operation. */
  readonly type: string
  /** The other IDs under which an alert may be open, which a sound ending resolves too. */
  readonly formerUids: readonly string[]
  /** Returns how to lift the freeze of the run. No command lifts a pause that its round has caused. */
  readonly unfreeze?: () => string | undefined
}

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
   * Sends the ending in place of the operation's last event, and returns the receivers that have missed any event. A run that had
   * nothing to do `isIdle`. It only calls heartbeats and ends alerts, because a message on each such night would drown the others.
   */
  async finish(
    { verdict, reason, message, remedy, urgent, keepsAlert, hasCordons }: Ending,
    { run, isIdle, endsBlock }: { run: string; isIdle?: boolean; endsBlock?: boolean },
  ): Promise<FailedReceiver[]> {
    const { clock } = this.#options
    const operation = this.#withPurpose({ name: run, uid: this.#operation?.metadata.uid ?? randomUUID() })
    const report = reportOf(message, clock.now(), this.#operation?.status)
    const event = verdict === 'Aborted' ? 'Cancelled' : verdict
    const unblocked = { event: 'Unblocked', reason: NodeReason.Healthy, message: 'its work goes on' } as const
    const last = [...(endsBlock ? [unblocked] : []), { event, reason, remedy, urgent, ...report } as const]
    if (hasCordons) this.#receivers = this.#receivers.filter(({ isHeartbeat }) => !isHeartbeat)
    if (isIdle)
      this.#receivers = this.#receivers.map((one) =>
        one.isHeartbeat || one.type === 'pagerDuty' ? one : { ...one, events: ['Unblocked'] },
      )
    this.#outbox = { ...this.#outbox, pending: this.#outbox.pending.map((one) => ({ ...one, failures: 0, dueAt: 0 })) }
    const own = { time: formatTimestamp(clock.now()), operation, keepsAlert }
    this.#advance(
      last.map((one) => omitUndefined<Notification>({ ...one, ...own, id: `${operation.uid}-${one.event}` })),
    )
    return await this.drain()
  }

  /** Waits for the events that are queued. */
  async drain(): Promise<FailedReceiver[]> {
    const { clock, caller } = this.#options
    for (const deadline = clock.now() + MAX_RETRY_MS; ;) {
      while (this.#sending.size > 0) await Promise.all(this.#sending)
      const dueAt = Math.min(...this.#outbox.pending.flatMap((one) => (one.lastError ? one.dueAt : [])))
      if (dueAt > deadline || caller.kill.aborted) break
      await clock.after(dueAt - clock.now(), caller.kill)
      this.#advance()
    }
    const failures = new Map(this.#failures)
    for (const { receiver, lastError } of this.#outbox.pending) if (lastError) failures.set(receiver, lastError)
    for (const [name, why] of failures) caller.say('Warning', `warning: ${name} has missed notifications: ${why}`)
    return [...failures].map(([receiver, why]) => ({ receiver, why }))
  }

  #deliver({ receiver, notification }: Send): void {
    const { clock, caller } = this.#options
    const cluster = { namespace: RUN_OBJECT.namespace, ...this.#options.cluster, formerUids: this.#options.formerUids }
    const { id } = notification
    const { endpoint, isHeartbeat } = receiver as RunReceiver
    const endpointOf = async () => ({ ...endpoint, isHeartbeat })
    const deps = { clock, request: caller.virtual?.request, proxyFor: environmentProxy, endpointOf }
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
    const { type, request } = this.#options
    return omitUndefined({ name, uid, type, reason: request.options.reason, change: request.options.change })
  }

  /** The operator's remedies name commands that need a Kobe server, and the operation's end is not the run's. */
  #asOfRun({ operation, remedy, ...notification }: Notification): Notification[] {
    if (operation === undefined || !['Started', 'Frozen', 'Resumed'].includes(notification.event)) return []
    const own = notification.event === 'Frozen' && remedy ? this.#options.unfreeze?.() : undefined
    return [omitUndefined<Notification>({ ...notification, operation: this.#withPurpose(operation), remedy: own })]
  }
}
