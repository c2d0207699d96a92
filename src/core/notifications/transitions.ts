/** Derives notifications by comparing a cluster and its operations with the state in which they were last seen. */
import { nodesLeftBy } from '../../api/node-outcomes.ts'
import { remedyText } from '../../api/remedy.ts'
import { formatTimestamp } from '../../api/timestamp.ts'
import { ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation, NodeOperationStatus } from '../../api/v1alpha1/node-operation.ts'
import type { OperationOutcome } from '../../api/v1alpha1/node-phases.ts'
import { NodeReason } from '../../api/v1alpha1/node-reasons.ts'
import type { NotificationEvent } from '../../api/v1alpha1/notifications.ts'
import type { GapRecord } from '../../api/v1alpha1/operation-result.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { describeGaps, finalGaps } from '../nodes/gaps/report-gaps.ts'
import { blockedWork } from '../nodes/rotation/waiting.ts'
import { hasEnded, remedySubjectOf } from '../nodes/state/operation.ts'

export interface OperationRef {
  readonly name: string
  readonly uid: string
  readonly type: string
  /** Why the user has started a run. */
  readonly reason?: string
  /** The change of a run, if the user has named it. */
  readonly change?: string
}

export interface Notification {
  /** The notification's ID, which stays the same across retries. */
  readonly id: string
  /** `Unfinished` takes the place of `Succeeded` while nodes are left that the user has not excluded. */
  readonly event: NotificationEvent | 'Unfinished'
  /** Set if a run needs a person as it does after `Failed`, although its event is another. */
  readonly urgent?: true
  /** Set if a run has gone well, but its change has failed earlier on nodes that it does not cover. */
  readonly keepsAlert?: true
  readonly time: string
  /** The operation that the event is about. It is absent for events about the cluster itself. */
  readonly operation?: OperationRef
  readonly reason: string
  readonly message: string
  /** What to do about a failure or a freeze, with commands in backticks. */
  readonly remedy?: string
  /**
   * The longest periods in which a workload had no Ready pod during an operation that has ended. It is set only if
   * there were such periods, or if Kobe could not watch for them.
   */
  readonly gaps?: GapRecord
}

export interface SeenOperation extends OperationRef {
  readonly lastEvent: NotificationEvent
  readonly eventCount: number
  readonly ended: boolean
}

export interface Transitions {
  readonly seen: readonly SeenOperation[]
  readonly notifications: readonly Notification[]
}

const MAX_MESSAGE_LENGTH = 1_000

/**
 * Returns the notifications for what has changed in the operations since `seen`. If `seen` is undefined, notifications
 * have just been configured, and operations that have already ended are not reported.
 */
export function findTransitions(
  seen: readonly SeenOperation[] | undefined,
  operations: readonly NodeOperation[],
  now: number,
): Transitions {
  const previous = new Map(seen?.map((entry) => [entry.uid, entry]))
  const present = new Set(operations.map(({ metadata }) => metadata.uid))
  const deleted = [...previous.values()].filter(({ uid, ended }) => !ended && !present.has(uid))
  const changes = operations.toSorted(byEnd).map((operation) => {
    const change = transitionsOf(operation, previous.get(operation.metadata.uid), now)
    return seen === undefined && hasEnded(operation) ? { ...change, notifications: [] } : change
  })
  return {
    seen: changes.flatMap((change) => change.seen),
    notifications: [
      ...deleted.map((entry) => deletionOf(entry, now)),
      ...changes.flatMap((change) => change.notifications),
    ],
  }
}

/** Sorts operations by their end, with unfinished ones last, so that the end of one operation is reported before the start of the next. */
function byEnd(a: NodeOperation, b: NodeOperation): number {
  const key = ({ status, metadata }: NodeOperation): string => `${status?.finishedAt ?? 'open'} ${metadata.uid}`
  return key(a) < key(b) ? -1 : 1
}

const toldAs = (event: NotificationEvent, status: NodeOperationStatus = {}): Notification['event'] =>
  event === 'Succeeded' && nodesLeftBy(status).length > 0 ? 'Unfinished' : event

function transitionsOf(operation: NodeOperation, before: SeenOperation | undefined, now: number): Transitions {
  const { metadata, spec, status } = operation
  const ready = findCondition(status?.conditions, ConditionType.Ready)
  const events = eventsSince(operation, before?.lastEvent, ready?.reason)
  const lastEvent = events.at(-1)
  if (lastEvent === undefined) return { seen: before === undefined ? [] : [before], notifications: [] }
  const ref = { name: metadata.name, uid: metadata.uid, type: spec.type }
  const count = before?.eventCount ?? 0
  const remedy = remedyText(remedySubjectOf(operation))
  const notifications = events.map(
    (event, index): Notification => ({
      id: `${ref.uid}-${count + index}`,
      event: toldAs(event, status),
      time: (event === 'Started' ? status?.startedAt : status?.finishedAt) ?? formatTimestamp(now),
      operation: ref,
      ...(event === 'Started'
        ? { reason: NodeReason.Entered, message: 'the operation has started' }
        : {
            reason: ready?.reason ?? event,
            ...reportOf(status?.message ?? event, now, status),
            ...(remedy && { remedy }),
          }),
    }),
  )
  return { seen: [{ ...ref, lastEvent, eventCount: count + events.length, ended: hasEnded(operation) }], notifications }
}

/**
 * The most availability gaps that one notification lists. All undelivered notifications are stored in one ConfigMap, so
 * each must be small.
 */
const MAX_GAPS = 5

export function reportOf(
  text: string,
  now: number,
  { gaps, finishedAt }: NodeOperationStatus = {},
): Pick<Notification, 'message' | 'gaps'> {
  const summary = finishedAt
    ? describeGaps(gaps, now)
        .join('. ')
        .slice(0, MAX_MESSAGE_LENGTH / 2)
    : ''
  if (gaps === undefined || summary === '') return { message: text.slice(0, MAX_MESSAGE_LENGTH) }
  // The text ends with the summary of availability gaps. If the text is too long, it is cut and the summary is appended
  // again, so that the summary is not lost.
  const message =
    text.length <= MAX_MESSAGE_LENGTH ? text : `${text.slice(0, MAX_MESSAGE_LENGTH - summary.length - 4)}... ${summary}`
  return {
    message,
    gaps: omitUndefined({ ...finalGaps(gaps, now, MAX_GAPS), unwatched: gaps.unwatched?.slice(0, MAX_GAPS) }),
  }
}

function eventsSince(
  { status }: NodeOperation,
  last: NotificationEvent | undefined,
  reason: string | undefined,
): NotificationEvent[] {
  const phase = status?.phase ?? 'Pending'
  if (phase === 'Pending') return []
  const hasStarted = status?.startedAt !== undefined
  const start: NotificationEvent[] = last === undefined && hasStarted ? ['Started'] : []
  if (phase === 'Running') return last === 'Frozen' || last === 'AutoFrozen' ? ['Resumed'] : start
  const event = eventOf(phase, reason, hasStarted)
  return event === last ? [] : [...start, event]
}

function eventOf(
  phase: OperationOutcome | 'Frozen',
  reason: string | undefined,
  hasStarted: boolean,
): NotificationEvent {
  if (phase === 'Frozen' && reason !== NodeReason.Frozen) return 'AutoFrozen'
  return phase === 'Failed' && !hasStarted ? 'Refused' : phase
}

const deletionOf = ({ name, uid, type, eventCount }: SeenOperation, now: number): Notification => ({
  id: `${uid}-${eventCount}`,
  event: 'Cancelled',
  time: formatTimestamp(now),
  operation: { name, uid, type },
  reason: NodeReason.OperationGone,
  message: 'the operation was deleted',
})

/**
 * What has been reported of a pair of events, such as `Alert` and `Recovered`. `isAlert` is true if the last event was
 * the first of the pair, and `eventCount` is the number of events so far.
 */
export interface SeenState {
  readonly isAlert: boolean
  readonly eventCount: number
}

/**
 * Returns a notification if the cluster has entered state Alert or has recovered from it. A cluster that leaves Alert
 * because an operation starts counts as recovered only once it is Running.
 */
export function findStateChange(
  seen: SeenState | undefined,
  { metadata, status }: ManagedCluster,
  now: number,
): { seen: SeenState | undefined; notifications: Notification[] } {
  const { isAlert = false, eventCount = 0 } = seen ?? {}
  const hasChanged = status?.state === (isAlert ? 'Running' : 'Alert')
  if (!hasChanged) return { seen, notifications: [] }
  const ready = findCondition(status.conditions, ConditionType.Ready)
  const isUnwell = ready?.status === 'False' && ready.reason !== NodeReason.Healthy
  const cause = isUnwell ? ready : { reason: NodeReason.Unhealthy, message: status.lastError ?? 'it needs attention' }
  const { reason, message } = isAlert ? { reason: NodeReason.Healthy, message: 'it is Running again' } : cause
  const notification: Notification = {
    id: `${metadata.uid}-${eventCount}`,
    event: isAlert ? 'Recovered' : 'Alert',
    time: formatTimestamp(now),
    reason,
    message: message.slice(0, MAX_MESSAGE_LENGTH),
  }
  return { seen: { isAlert: !isAlert, eventCount: eventCount + 1 }, notifications: [notification] }
}

/**
 * Returns a notification if the cluster's automatic work has become blocked or unblocked. Blocked work is reported
 * once, even if the reason changes.
 */
export function findBlockedChange(
  seen: SeenState | undefined,
  cluster: ManagedCluster,
  now: number,
): { seen: SeenState | undefined; notifications: Notification[] } {
  const { isAlert = false, eventCount = 0 } = seen ?? {}
  const blocked = blockedWork(cluster)
  if (isAlert === (blocked !== undefined)) return { seen, notifications: [] }
  const { reason, message } = blocked ??
    cluster.status?.policy ?? { reason: NodeReason.Cancelled, message: 'automatic work was turned off' }
  const notification: Notification = {
    id: `${cluster.metadata.uid}-blocked-${eventCount}`,
    event: isAlert ? 'Unblocked' : 'Blocked',
    time: formatTimestamp(now),
    reason,
    message: message.slice(0, MAX_MESSAGE_LENGTH),
  }
  return { seen: { isAlert: !isAlert, eventCount: eventCount + 1 }, notifications: [notification] }
}
