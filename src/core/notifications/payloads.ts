/** Builds the request bodies for each type of notification receiver: webhook, Slack and PagerDuty. */
import { withoutCodes } from '../../api/causes.ts'
import { NodeReason } from '../../api/v1alpha1/node-reasons.ts'
import { NOTIFICATION_EVENTS, type NotificationEvent, type Receiver } from '../../api/v1alpha1/notifications.ts'
import { assertNever } from '../../base/assert-never.ts'
import type { Notification, OperationRef } from './transitions.ts'

export interface ClusterRef {
  readonly namespace: string
  readonly name: string
  readonly uid: string
  /** The other IDs under which an alert of the cluster may be open. */
  readonly formerUids?: readonly string[]
}

const NEEDS_A_PERSON: readonly NotificationEvent[] = ['AutoFrozen', 'Failed']
const RESOLVES: readonly NotificationEvent[] = ['Resumed', 'Succeeded']
const ABOUT_THE_CLUSTER: readonly NotificationEvent[] = ['Alert', 'Recovered']
const ABOUT_DUE_WORK: readonly NotificationEvent[] = ['Blocked', 'Unblocked']
const ABOUT_OPERATIONS = NOTIFICATION_EVENTS.filter(
  (event) => ![...ABOUT_THE_CLUSTER, ...ABOUT_DUE_WORK].includes(event),
)
const DEFAULT_EVENTS: Readonly<Record<Receiver['type'], readonly NotificationEvent[]>> = {
  // By default a webhook gets only events about operations, because its handler may expect an `operation` in every request.
  webhook: ABOUT_OPERATIONS,
  slack: [...ABOUT_OPERATIONS, ...ABOUT_DUE_WORK],
  pagerDuty: [...NEEDS_A_PERSON, 'Blocked'],
}
type EventMap = Readonly<Partial<Record<NotificationEvent, NotificationEvent>>>
const INCLUDED_IN: EventMap = { Blocked: 'Alert', Unblocked: 'Recovered' }
const ENDS: EventMap = { Recovered: 'Alert', Unblocked: 'Blocked' }
const PAGERDUTY_SUMMARY_LENGTH = 1_024
const MAX_NAME_LENGTH = 200

const VERBS: Readonly<Record<Notification['event'], string>> = {
  Started: 'started',
  Frozen: 'was frozen',
  AutoFrozen: 'froze automatically',
  Resumed: 'resumed',
  Succeeded: 'succeeded',
  Unfinished: 'is unfinished',
  Failed: 'failed',
  Refused: 'was refused',
  Cancelled: 'was cancelled',
  Superseded: 'was superseded',
  Alert: 'is in Alert',
  Recovered: 'has recovered',
  Blocked: 'has blocked work',
  Unblocked: 'is no longer blocked',
}

/** Returns the event that decides who gets the notification, and whether it opens or resolves an alert. */
export function countsAs({ event, urgent }: Notification): NotificationEvent {
  if (urgent) return 'Failed'
  return event === 'Unfinished' ? 'Succeeded' : event
}

export function subscribes({ type, events = [...DEFAULT_EVENTS[type]] }: Receiver, event: NotificationEvent): boolean {
  const lists = (one: NotificationEvent): boolean => events.includes(one) || events.includes(INCLUDED_IN[one] ?? one)
  return type === 'pagerDuty' ? RESOLVES.includes(event) || lists(ENDS[event] ?? event) : lists(event)
}

/**
 * Reports whether a notification must be withheld because it would resolve a PagerDuty alert while failed nodes are
 * still unrepaired. A success is judged by the notification's own reason, because the cluster's status is written only
 * afterwards.
 */
export function resolvesTooEarly(
  { type }: Receiver,
  { event, reason, keepsAlert }: Notification,
  hasFailedNodes: boolean,
): boolean {
  if (type !== 'pagerDuty') return false
  if (keepsAlert) return true
  return event === 'Resumed' ? hasFailedNodes : reason === NodeReason.EarlierFailureRemains
}

/** Returns the request bodies to send for a notification. They contain no credentials; the sender adds PagerDuty's routing key. */
export function payloadsFor(receiver: Receiver, cluster: ClusterRef, notification: Notification): object[] {
  const { type } = receiver
  switch (type) {
    case 'webhook':
      return [{ ...notification, cluster: { namespace: cluster.namespace, name: cluster.name, uid: cluster.uid } }]
    case 'slack':
      return [{ text: escapeSlack(summaryOf(cluster, notification)), mrkdwn: false }]
    case 'pagerDuty':
      return pagerDutyEvents(receiver, cluster, notification)
    default:
      return assertNever(type)
  }
}

/**
 * Returns the one-line summary of a notification. The message is truncated before the remedy is appended, so that the
 * remedy always fits within `maxLength`.
 */
function summaryOf(cluster: ClusterRef, notification: Notification, maxLength = Number.POSITIVE_INFINITY): string {
  const { event, operation, message, remedy } = notification
  const purpose = [operation?.change, operation?.reason].filter(Boolean).join(', ')
  const subject =
    operation === undefined ? 'Cluster' : `${operation.type} ${operation.name}${purpose && ` (${purpose})`} on cluster`
  // The name of a round has all its contexts, which must not push out what has happened.
  const name = cluster.name.length > MAX_NAME_LENGTH ? `${cluster.name.slice(0, MAX_NAME_LENGTH)}...` : cluster.name
  const headline = `${subject} ${name} ${VERBS[event]}`
  if (event === 'Started') return headline
  const next = remedy !== undefined && NEEDS_A_PERSON.includes(countsAs(notification)) ? `. Next: ${remedy}` : ''
  // The headline of a freeze already says `frozen`.
  return `${headline}: ${withoutCodes(message).replace(/^frozen: /, '')}`.slice(0, maxLength - next.length) + next
}

/**
 * Escapes Slack's control characters. Otherwise user-supplied text, such as a freeze reason, could mention a whole
 * channel or disguise a link. Mattermost takes the same requests, and ignores `mrkdwn`, so a zero-width space breaks up its
 * mentions and its links.
 */
const escapeSlack = (text: string): string =>
  text
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;')
    .replace(/(?<![A-Za-z\d])@(?=\w)|\](?=\()/g, '$&\u200b')

const isInformational = (event: NotificationEvent): boolean =>
  ![...NEEDS_A_PERSON, ...RESOLVES, ...ABOUT_THE_CLUSTER, ...ABOUT_DUE_WORK].includes(event)

/** A named change has an alert of its own, so that a quick fix does not resolve a failed update. */
const ofChange = ({ change }: OperationRef): string => (change === undefined ? '' : `/change/${change.toLowerCase()}`)

/**
 * Returns the PagerDuty events for a notification. Each cluster has up to four alerts. All its operations share one, so
 * that a later operation resolves the alert of a failed one. The second is for the cluster's state, and the third for
 * blocked work. Informational events use a fourth, because triggering an alert that is already open notifies nobody.
 */
function pagerDutyEvents({ events = [] }: Receiver, cluster: ClusterRef, notification: Notification): object[] {
  const { time, operation, reason, message, remedy } = notification
  const event = countsAs(notification)
  const subject = ABOUT_DUE_WORK.includes(event) ? '/blocked' : '/state'
  const keyOf = (uid: string): string => `kobe/${uid}${operation === undefined ? subject : ofChange(operation)}`
  const key = keyOf(cluster.uid)
  if (RESOLVES.includes(event) || event in ENDS) {
    const keys = operation !== undefined && events.some(isInformational) ? [key, `${key}/info`] : [key]
    return [...keys, ...(cluster.formerUids ?? []).map(keyOf)].map((one) => ({
      event_action: 'resolve',
      dedup_key: one,
    }))
  }
  const urgent = !isInformational(event)
  const trigger = {
    event_action: 'trigger',
    dedup_key: urgent ? key : `${key}/info`,
    client: 'Kobe',
    payload: {
      summary: summaryOf(cluster, notification, PAGERDUTY_SUMMARY_LENGTH),
      source: `${cluster.namespace}/${cluster.name}`,
      severity: urgent ? 'error' : 'info',
      timestamp: time,
      class: reason,
      custom_details: { event: notification.event, operation, message, remedy },
    },
  }
  return [trigger]
}
