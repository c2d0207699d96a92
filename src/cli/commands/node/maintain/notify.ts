/** Reads the receivers of `--notify`. */

import { PAGERDUTY_URL, type Receiver } from '../../../../api/v1alpha1/notifications.ts'
import { parseWebhookSecret, WEBHOOK_SECRET_FORMAT } from '../../../../api/v1alpha1/provider-settings.ts'
import { readUserFile } from '../../../../client/user-file.ts'
import { processEnv } from '../../../../config.ts'
import { parseRoutingKey, parseWebUrl } from '../../../../controllers/notifications/send.ts'
import { looksLikeSecret, NOT_SHOWN } from '../../../../net/shown-path.ts'
import type { RunReceiver } from '../../../../runs/caller.ts'
import { usageError } from '../../../user-error.ts'

const TYPES: Readonly<Record<string, Receiver['type']>> = {
  webhook: 'webhook',
  heartbeat: 'webhook',
  slack: 'slack',
  pagerduty: 'pagerDuty',
}

/** The second value that a type of receiver may have. */
const SETTINGS: Readonly<Record<string, string>> = { webhook: 'signing', pagerDuty: 'url' }

const SYNTAX = /^(webhook|heartbeat|slack|pagerduty)=((?:env|file):[^,]+)(?:,(signing|url)=((?:env|file):[^,]+))?$/

/** Reads a value from `env:NAME` or `file:PATH`. No error quotes it, because it is a credential. */
function readSecret<T>(source: string, cwd: string, expected: string, parse: (text: string) => T | undefined): T {
  const name = source.slice(source.indexOf(':') + 1)
  const text = source.startsWith('env:') ? processEnv()[name] : readUserFile(name, { flag: '--notify', cwd }).text
  const value = parse(text?.trim() ?? '')
  if (value !== undefined) return value
  if (text === undefined && (looksLikeSecret(name) || !/^\w+$/.test(name)))
    throw usageError(
      `--notify names a variable that is not set ${NOT_SHOWN}`,
      "write the variable's name after env:, without a $",
    )
  throw usageError(
    `--notify cannot use ${source}, which ${text ? 'has another format' : 'is empty'}`,
    `it must contain ${expected}`,
  )
}

function readReceiver(option: string, name: string, cwd: string): RunReceiver {
  const [, kind = '', source = '', setting, value] = SYNTAX.exec(option) ?? []
  const type = TYPES[kind]
  if (type === undefined || (setting !== undefined && setting !== SETTINGS[type]))
    throw usageError(
      '--notify takes the type of a receiver, and the variable or file that has its address or key',
      'write it like slack=env:SLACK_URL, heartbeat=env:PING_URL, pagerduty=file:key.txt or webhook=env:URL,signing=env:SECRET',
    )
  const isPagerDuty = type === 'pagerDuty'
  const address = isPagerDuty ? value : source
  const signing = isPagerDuty ? undefined : value
  const endpoint = {
    url: address
      ? readSecret(address, cwd, 'one http(s) URL without user and password', parseWebUrl)
      : new URL(PAGERDUTY_URL),
    routingKey: isPagerDuty ? readSecret(source, cwd, 'a 32-character integration key', parseRoutingKey) : undefined,
    signingKeys:
      signing === undefined ? undefined : readSecret(signing, cwd, WEBHOOK_SECRET_FORMAT, parseWebhookSecret),
    ca: undefined,
  }
  return { name, type, endpoint, isHeartbeat: kind === 'heartbeat' }
}

/** A receiver is named by its type, and by its position too if there are several. */
export const readReceivers = (options: readonly string[], cwd: string): RunReceiver[] =>
  options.map((option, at) =>
    readReceiver(option, `${option.split('=')[0]}${options.length > 1 ? ` #${at + 1}` : ''}`, cwd),
  )
