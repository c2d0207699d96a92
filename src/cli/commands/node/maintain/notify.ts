/** Implements `--notify`: it reads the receivers, and tells them how a run has ended or why it was refused. */

import { hash, randomUUID } from 'node:crypto'
import { NAMESPACES } from '../../../../api/builtin/core.ts'
import { formatTimestamp } from '../../../../api/timestamp.ts'
import { ConditionType } from '../../../../api/v1alpha1/conditions.ts'
import { withNodeOperationDefaults } from '../../../../api/v1alpha1/defaults.ts'
import type { NodeOperation } from '../../../../api/v1alpha1/node-operation.ts'
import { NodeReason } from '../../../../api/v1alpha1/node-reasons.ts'
import { PAGERDUTY_URL, type Receiver } from '../../../../api/v1alpha1/notifications.ts'
import { parseWebhookSecret, WEBHOOK_SECRET_FORMAT } from '../../../../api/v1alpha1/provider-settings.ts'
import { asTyped } from '../../../../base/shell-quoted.ts'
import { readUserFile } from '../../../../client/user-file.ts'
import { processEnv } from '../../../../config.ts'
import { parseRoutingKey, parseWebUrl } from '../../../../controllers/notifications/send.ts'
import { RUN_OBJECT } from '../../../../core/maintain/record.ts'
import { hasEnded, reasonOf } from '../../../../core/nodes/state/operation.ts'
import { isKubeError } from '../../../../kube/errors.ts'
import { looksLikeSecret, NOT_SHOWN } from '../../../../net/shown-path.ts'
import { type FailedReceiver, RunNotifier, type RunReceiver } from '../../../../runs/run-notifier.ts'
import type { CommandContext } from '../../../define-command.ts'
import type { UserCluster } from '../../../host/user-cluster.ts'
import { EXIT, type UserError, usageError } from '../../../user-error.ts'
import type { MaintainRequest } from './request.ts'
import type { Session } from './session.ts'
import { OR_SKIP } from './way-out.ts'

const TYPES: Readonly<Record<string, Receiver['type']>> = { webhook: 'webhook', slack: 'slack', pagerduty: 'pagerDuty' }

const SYNTAX = /^(webhook|slack|pagerduty)=((?:env|file):[^,]+)(?:,signing=((?:env|file):[^,]+))?$/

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
  const [, kind = '', source = '', signing] = SYNTAX.exec(option) ?? []
  const type = TYPES[kind]
  if (type === undefined || (signing !== undefined && type !== 'webhook'))
    throw usageError(
      '--notify takes the type of a receiver, and the variable or file that has its address or key',
      'write it like slack=env:SLACK_URL, pagerduty=file:key.txt or webhook=env:URL,signing=env:SECRET',
    )
  const isPagerDuty = type === 'pagerDuty'
  const endpoint = {
    url: isPagerDuty
      ? new URL(PAGERDUTY_URL)
      : readSecret(source, cwd, 'one http(s) URL without user and password', parseWebUrl),
    routingKey: isPagerDuty ? readSecret(source, cwd, 'a 32-character integration key', parseRoutingKey) : undefined,
    signingKeys:
      signing === undefined ? undefined : readSecret(signing, cwd, WEBHOOK_SECRET_FORMAT, parseWebhookSecret),
    ca: undefined,
  }
  return { name, type, endpoint }
}

/** A receiver is named by its type, and by its position too if there are several. */
export const readReceivers = (options: readonly string[], cwd: string): RunReceiver[] =>
  options.map((option, at) =>
    readReceiver(option, `${option.split('=')[0]}${options.length > 1 ? ` #${at + 1}` : ''}`, cwd),
  )

/**
 * Returns an ID of the cluster that is the same from every machine, so that a colleague's resume resolves the alert of
 * a failed run. The server's address is only the fallback, because it is the same in the pods of many clusters.
 */
async function clusterId({ client, server }: UserCluster): Promise<string> {
  const list = await client
    .list(NAMESPACES, { fieldSelector: `metadata.name=${RUN_OBJECT.namespace}` })
    .catch((error: unknown) => {
      if (!isKubeError(error)) throw error
    })
  return list?.items[0]?.metadata.uid ?? hash('sha256', server).slice(0, 32)
}

export async function createNotifier(
  request: MaintainRequest,
  cluster: UserCluster,
  all: readonly RunReceiver[],
): Promise<RunNotifier> {
  const receivers = request.isDryRun || request.mode === 'abort' ? [] : all
  const uid = receivers.length === 0 ? '' : await clusterId(cluster)
  return new RunNotifier({
    receivers,
    cluster: { namespace: RUN_OBJECT.namespace, name: cluster.context, uid },
    type: request.verb === 'retire' ? 'Retirement' : 'Maintenance',
    unfreeze: `kobe node unfreeze --context ${request.given.context === undefined ? 'CONTEXT' : asTyped(cluster.context)}`,
    clock: cluster.clock,
  })
}

const PHASES: Readonly<Record<number, 'Succeeded' | 'Cancelled'>> = {
  [EXIT.ok]: 'Succeeded',
  [EXIT.timeout]: 'Succeeded',
  [EXIT.hangup]: 'Cancelled',
  [EXIT.interrupted]: 'Cancelled',
  [EXIT.terminated]: 'Cancelled',
}

/** Returns how the run has ended as a whole. Its operation may have been cut short, or have succeeded with nodes left out. */
const phaseOfRun = (error: UserError | undefined): 'Succeeded' | 'Cancelled' | 'Failed' =>
  PHASES[error?.exitCode ?? EXIT.ok] ?? 'Failed'

function refusedOperation({ verb }: MaintainRequest): NodeOperation {
  const spec = { type: 'Rollout', clusterRef: { name: RUN_OBJECT.name } } as const
  return { ...withNodeOperationDefaults({ metadata: {}, spec }), metadata: { name: verb, uid: randomUUID() } }
}

/**
 * Sends the last event of a run, or `Refused` if it has no operation, and warns of the receivers that have missed an
 * event. The cause of `error` is not sent, because it may quote the output of the user's commands.
 */
export async function notifyOfEnd(
  { context, request, cluster, notifier }: Session,
  started: NodeOperation | undefined,
  error: UserError | undefined,
): Promise<FailedReceiver[]> {
  const operation = started ?? refusedOperation(request)
  const time = formatTimestamp(cluster.clock.now())
  const isOver = hasEnded(operation)
  const message = (isOver ? operation.status?.message : error?.message) ?? ''
  const reason = (isOver && reasonOf(operation)) || (started ? NodeReason.Cancelled : NodeReason.PreflightFailed)
  const conditions = [
    { type: ConditionType.Ready, status: 'False' as const, reason, message, lastTransitionTime: time },
  ]
  const status = { ...operation.status, phase: phaseOfRun(error), finishedAt: time, message, conditions }
  const failed = await notifier.finish({ ...operation, status }, error?.fix?.replace(OR_SKIP, ''))
  warnOf(context, failed)
  return failed
}

function warnOf({ output }: CommandContext, failed: readonly FailedReceiver[]): void {
  for (const { receiver, why } of failed) output.note(`kobe: warning: ${receiver} has missed notifications: ${why}`)
}
