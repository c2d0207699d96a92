/**
 * Plans a managed cluster's outbox of notifications. Notifications are stored before they are sent, and each receiver
 * gets its notifications in order.
 */
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import { NodeReason } from '../../api/v1alpha1/node-reasons.ts'
import type { Receiver } from '../../api/v1alpha1/notifications.ts'
import { backoffMs } from '../../base/backoff.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { note } from '../nodes/state/step.ts'
import type { Note, Plan } from '../plan.ts'
import { requeueAt } from '../requeue.ts'
import { countsAs, resolvesTooEarly, subscribes } from './payloads.ts'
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
  /** The time at which the notification was queued, in epoch milliseconds. `dueAt` is the time of the next attempt, in the same unit. */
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

/**
 * The result of sending a notification. `failed` means that a later attempt may work, and `rejected` that the receiver
 * will never accept this message.
 */
export type SendResult =
  | { readonly state: 'sent' }
  | { readonly state: 'failed' | 'rejected'; readonly error: string; readonly retryAfterMs?: number }

/** An attempt to send a notification. `result` is absent while the request is in flight. */
export interface Attempt {
  readonly id: string
  readonly result?: SendResult
}

export interface OutboxObserved {
  /** It is absent for a run of the command line, which reports only its own operation. */
  readonly cluster?: ManagedCluster
  readonly receivers: readonly Receiver[]
  readonly operations: readonly NodeOperation[]
  readonly outbox: Outbox | undefined
  /** Turns the new notifications about an operation into those of its run. */
  readonly amend?: (notifications: readonly Notification[]) => readonly Notification[]
  /** The send attempts whose outcome is not yet stored in the outbox, keyed by receiver name. */
  readonly attempts: ReadonlyMap<string, Attempt>
}

export interface Send {
  readonly receiver: Receiver
  readonly notification: Notification
}

/** The most undelivered notifications that are kept for one receiver. The limit keeps the outbox within the size of a ConfigMap. */
const MAX_PENDING_PER_RECEIVER = 25
const RETRY_HOURS = 24
const HOUR_MS = 3_600_000

export function planOutbox(observed: OutboxObserved, now: number): Plan<Send, Outbox> {
  const { seen, notifications: ofOperations } = findTransitions(observed.outbox?.seen, observed.operations, now)
  const { cluster, outbox, amend = (same) => same } = observed
  const state = cluster && findStateChange(outbox?.state, cluster, now)
  const blocked = cluster && findBlockedChange(outbox?.blocked, cluster, now)
  const notifications = [...amend(ofOperations), ...(state?.notifications ?? []), ...(blocked?.notifications ?? [])]
  const queues = observed.receivers.map((receiver) => planQueue(observed, receiver, notifications, now))
  const pending = queues.flatMap(({ status }) => status)
  return omitUndefined({
    actions: queues.flatMap(({ actions }) => actions),
    notes: queues.flatMap(({ notes }) => notes),
    status: omitUndefined<Outbox>({ seen, state: state?.seen, blocked: blocked?.seen, pending }),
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
    .filter((one) => subscribes(receiver, countsAs(one)))
    .filter((one) => !resolvesTooEarly(receiver, one, cluster?.status?.failedNodes !== undefined))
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
