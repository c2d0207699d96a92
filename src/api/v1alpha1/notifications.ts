/** Defines the schema of `spec.notifications` in a ManagedCluster. */
import type { Static } from '@sinclair/typebox'
import { choice, DNS_LABEL, keyedList, list, name, object, optional, type Rule, withRules } from '../field.ts'
import { secretKey, url } from './health-check.ts'

export const NOTIFICATION_EVENTS = [
  'Started',
  'Frozen',
  'AutoFrozen',
  'Resumed',
  'Succeeded',
  'Failed',
  'Refused',
  'Cancelled',
  'Superseded',
  'Alert',
  'Recovered',
  'Blocked',
  'Unblocked',
] as const
export type NotificationEvent = (typeof NOTIFICATION_EVENTS)[number]

export const PAGERDUTY_URL = 'https://events.pagerduty.com/v2/enqueue'

const invalidUnless = (rule: string, message: string): Rule => ({ rule, message, reason: 'FieldValueInvalid' })

const ReceiverSchema = withRules(
  object('One receiver.', {
    name: name('Name, for Events and metrics.', { pattern: DNS_LABEL, maxLength: 63 }),
    type: choice(['webhook', 'slack', 'pagerDuty'] as const, 'Message format.'),
    events: optional(
      list(
        'Events to send; `Alert` includes `Blocked`, and `Recovered` includes `Unblocked`. By default, `webhook` gets every event about an operation, and `slack` also gets `Blocked` and `Unblocked`. `pagerDuty` defaults to `AutoFrozen`, `Failed` and `Blocked`, and always gets the events that resolve its alerts.',
        choice(NOTIFICATION_EVENTS, 'An event.'),
        { minItems: 1, maxItems: 16 },
      ),
    ),
    url: optional(url(`The URL, if it is not secret. Default for \`pagerDuty\`: ${PAGERDUTY_URL}.`)),
    urlSecretRef: optional(secretKey('Secret with the URL. Required for `slack`, whose URL is a credential.', 'url')),
    routingKeySecretRef: optional(secretKey('For `pagerDuty`: Secret with the integration key.', 'routingKey')),
    signingSecretRef: optional(
      secretKey('For `webhook`: Secret with a `whsec_` secret to sign requests with.', 'secret'),
    ),
    caSecretRef: optional(
      secretKey('Secret with the CA certificates to trust, in PEM. Default: the system trust store.', 'ca.crt'),
    ),
  }),
  [
    invalidUnless('!has(self.url) || !has(self.urlSecretRef)', 'set only one of url and urlSecretRef'),
    invalidUnless(
      "self.type != 'webhook' || has(self.url) || has(self.urlSecretRef)",
      'type webhook needs url or urlSecretRef',
    ),
    invalidUnless(
      "self.type != 'slack' || has(self.urlSecretRef)",
      'type slack needs urlSecretRef: its URL is a credential',
    ),
    invalidUnless(
      "(self.type == 'pagerDuty') == has(self.routingKeySecretRef)",
      'type pagerDuty needs routingKeySecretRef, and no other type takes it',
    ),
    invalidUnless("self.type == 'webhook' || !has(self.signingSecretRef)", 'signingSecretRef is only for type webhook'),
  ],
)
export type Receiver = Static<typeof ReceiverSchema>

export const NotificationsSchema = keyedList(
  'Who is notified when an operation starts, freezes, resumes or ends, when the cluster enters the state `Alert`, or when automatic work is blocked.',
  ReceiverSchema,
  ['name'],
  { maxItems: 8 },
)
