/** What each type of receiver is sent. */
import type { NotificationEvent, Receiver } from '../../api/v1alpha1/notifications.ts'
import { assertNever } from '../../base/assert-never.ts'
import type { Notification } from './transitions.ts'

export interface ClusterRef {
  readonly namespace: string
  readonly name: string
  readonly uid: string
}

const NEEDS_A_PERSON: readonly NotificationEvent[] = ['AutoFrozen', 'Failed']
const RESOLVES: readonly NotificationEvent[] = ['Resumed', 'Succeeded']
const PAGERDUTY_SUMMARY_LENGTH = 1_024

const VERBS: Readonly<Record<NotificationEvent, string>> = {
  Started: 'started',
  Frozen: 'was frozen',
  AutoFrozen: 'froze automatically',
  Resumed: 'resumed',
  Succeeded: 'succeeded',
  Failed: 'failed',
  Refused: 'was refused',
  Cancelled: 'was cancelled',
  Superseded: 'was superseded',
}

export function subscribes({ type, events }: Receiver, event: NotificationEvent): boolean {
  if (type === 'pagerDuty') return [...(events ?? NEEDS_A_PERSON), ...RESOLVES].includes(event)
  return events?.includes(event) ?? true
}

/** Holds no credentials: the sender adds PagerDuty's routing key. */
export function payloadFor(type: Receiver['type'], cluster: ClusterRef, notification: Notification): object {
  switch (type) {
    case 'webhook':
      return { ...notification, cluster }
    case 'slack':
      return { text: escapeSlack(summaryOf(cluster, notification)), mrkdwn: false }
    case 'pagerDuty':
      return pagerDutyEvent(cluster, notification)
    default:
      return assertNever(type)
  }
}

function summaryOf(cluster: ClusterRef, { event, operation, message }: Notification): string {
  const headline = `${operation.type} ${operation.name} on cluster ${cluster.name} ${VERBS[event]}`
  if (event === 'Started') return headline
  const hint = NEEDS_A_PERSON.includes(event) ? ` (see: kobe node status ${cluster.name})` : ''
  return `${headline}: ${message}${hint}`
}

/** Otherwise a freeze reason could mention a whole channel or hide a link. */
const escapeSlack = (text: string): string =>
  text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')

/** One alert per cluster, so that a later operation resolves the alert of a failed one. */
function pagerDutyEvent(cluster: ClusterRef, notification: Notification): object {
  const { event, time, operation, reason, message } = notification
  const key = `kobe/${cluster.uid}`
  if (RESOLVES.includes(event)) return { event_action: 'resolve', dedup_key: key }
  const urgent = NEEDS_A_PERSON.includes(event)
  return {
    event_action: 'trigger',
    dedup_key: key,
    client: 'Kobe',
    payload: {
      summary: summaryOf(cluster, notification).slice(0, PAGERDUTY_SUMMARY_LENGTH),
      source: `${cluster.namespace}/${cluster.name}`,
      severity: urgent ? 'error' : 'info',
      timestamp: time,
      class: reason,
      custom_details: { event, operation, message },
    },
  }
}
