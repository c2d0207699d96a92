/** A cluster's outbox: notifications are stored before they are sent, and each receiver gets its own in order. */
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import { NodeReason } from '../../api/v1alpha1/node-reasons.ts'
import type { Receiver } from '../../api/v1alpha1/notifications.ts'
import { backoffMs } from '../../base/backoff.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { note } from '../nodes/state/step.ts'
import type { Note, Plan } from '../plan.ts'
import { requeueAt } from '../requeue.ts'
import { resolvesTooEarly, subscribes } from './payloads.ts'
import {
  findBlockedChange,
  findStateChange,
  findTransitions,
  type Notification,
  type SeenOperation,
  type SeenState,
} from './transitions.ts'

export interface Delivery {
  readonly receiver: string
  readonly notification: Notification
  readonly failures: number
  /** Both in epoch milliseconds. */
  readonly queuedAt: number
  readonly dueAt: number
  readonly lastError?: string
}

export interface Outbox {
  readonly seen: readonly SeenOperation[]
  readonly state?: SeenState
  readonly blocked?: SeenState
  readonly pending: readonly Delivery[]
}

/** `rejected`: the receiver will never take this message. `failed`: a later attempt may work. */
export type SendResult =
  | { readonly state: 'sent' }
  | { readonly state: 'failed' | 'rejected'; readonly error: string; readonly retryAfterMs?: number }

/** Without a result, it is still in flight. */
export interface Attempt {
  readonly id: string
  readonly result?: SendResult
}

export interface OutboxObserved {
  readonly cluster: ManagedCluster
  readonly receivers: readonly Receiver[]
  readonly operations: readonly NodeOperation[]
  readonly outbox: Outbox | undefined
  /** By receiver; attempts that the outbox does not reflect yet. */
  readonly attempts: ReadonlyMap<string, Attempt>
}

export interface Send {
  readonly receiver: Receiver
  readonly notification: Notification
}

/** Keeps the outbox within the size of a ConfigMap. */
const MAX_PENDING_PER_RECEIVER = 25
const RETRY_HOURS = 24
const HOUR_MS = 3_600_000

export function planOutbox(observed: OutboxObserved, now: number): Plan<Send, Outbox> {
  const { seen, notifications: ofOperations } = findTransitions(observed.outbox?.seen, observed.operations, now)
  const state = findStateChange(observed.outbox?.state, observed.cluster, now)
  const blocked = findBlockedChange(observed.outbox?.blocked, observed.cluster, now)
  const notifications = [...ofOperations, ...state.notifications, ...blocked.notifications]
  const queues = observed.receivers.map((receiver) => planQueue(observed, receiver, notifications, now))
  const pending = queues.flatMap(({ status }) => status)
  return omitUndefined({
    actions: queues.flatMap(({ actions }) => actions),
    notes: queues.flatMap(({ notes }) => notes),
    status: omitUndefined<Outbox>({ seen, state: state.seen, blocked: blocked.seen, pending }),
    requeueAfterMs: requeueAt(
      now,
      pending.map(({ dueAt }) => dueAt),
    ),
  })
}

function planQueue(
  { cluster, outbox, attempts }: OutboxObserved,
  receiver: Receiver,
  notifications: readonly Notification[],
  now: number,
): Plan<Send, Delivery[]> {
  const attempt = attempts.get(receiver.name)
  const stored = outbox?.pending.filter((delivery) => delivery.receiver === receiver.name) ?? []
  const settled = stored.map((delivery) =>
    settle(delivery, attempt?.id === delivery.notification.id ? attempt.result : undefined, now),
  )
  const added = notifications
    .filter(({ event }) => subscribes(receiver, event))
    .filter((one) => !resolvesTooEarly(receiver, one, cluster.status?.failedNodes !== undefined))
    .map((notification) => ({ receiver: receiver.name, notification, failures: 0, queuedAt: now, dueAt: now }))
  const all: Delivery[] = [...settled.flatMap(({ kept }) => kept ?? []), ...added]
  const queue = all.slice(-MAX_PENDING_PER_RECEIVER)
  const overflow = all.slice(0, -MAX_PENDING_PER_RECEIVER)
  const [head] = queue
  const inFlight = attempt !== undefined && attempt.result === undefined
  return {
    actions: head === undefined || inFlight || head.dueAt > now ? [] : [{ receiver, notification: head.notification }],
    notes: [
      ...settled.flatMap(({ warning }) => warning ?? []),
      ...overflow.map((delivery) => dropped(delivery, `${MAX_PENDING_PER_RECEIVER} newer ones are waiting`)),
      ...(head?.lastError === undefined
        ? []
        : [note(NodeReason.NotificationFailed, `${titleOf(head)} will be retried: ${head.lastError}`, 'Warning')]),
    ],
    status: queue,
  }
}

function settle(delivery: Delivery, result: SendResult | undefined, now: number): { kept?: Delivery; warning?: Note } {
  if (result === undefined) return { kept: delivery }
  if (result.state === 'sent') return {}
  if (result.state === 'rejected') return { warning: dropped(delivery, result.error) }
  if (now - delivery.queuedAt >= RETRY_HOURS * HOUR_MS)
    return { warning: dropped(delivery, `still failing after ${RETRY_HOURS} hours: ${result.error}`) }
  const failures = delivery.failures + 1
  const delayMs = Math.max(backoffMs(failures), Math.min(result.retryAfterMs ?? 0, HOUR_MS))
  return { kept: { ...delivery, failures, dueAt: now + delayMs, lastError: result.error } }
}

const titleOf = ({ receiver, notification }: Delivery): string =>
  `notification ${notification.event} of ${notification.operation?.name ?? 'the cluster'} to ${receiver}`

const dropped = (delivery: Delivery, why: string): Note =>
  note(NodeReason.NotificationDropped, `${titleOf(delivery)} was dropped: ${why}`, 'Warning')
