/** Tells the receivers of a run how it has ended, or why it was refused. */

import { hash, randomUUID } from 'node:crypto'
import { NAMESPACES } from '../api/builtin/core.ts'
import { formatTimestamp } from '../api/timestamp.ts'
import { ConditionType } from '../api/v1alpha1/conditions.ts'
import { withNodeOperationDefaults } from '../api/v1alpha1/defaults.ts'
import type { NodeOperation } from '../api/v1alpha1/node-operation.ts'
import { NodeReason } from '../api/v1alpha1/node-reasons.ts'
import { asTyped } from '../base/shell-quoted.ts'
import type { MaintainRequest, RunError } from '../core/maintain/maintain-request.ts'
import { RUN_OBJECT } from '../core/maintain/record.ts'
import { type Progress, type Verdict, verdictOf } from '../core/maintain/verdict.ts'
import { hasEnded, reasonOf } from '../core/nodes/state/operation.ts'
import { isKubeError } from '../kube/errors.ts'
import type { Caller, Ending, RunCluster } from './caller.ts'
import { type FailedReceiver, RunNotifier } from './run-notifier.ts'
import type { Session } from './session.ts'

/**
 * Returns an ID of the cluster that is the same from every machine, so that a colleague's resume resolves the alert of
 * a failed run. The server's address is only the fallback, because it is the same in the pods of many clusters.
 */
async function clusterId({ client, server }: RunCluster): Promise<string> {
  const list = await client
    .list(NAMESPACES, { fieldSelector: `metadata.name=${RUN_OBJECT.namespace}` })
    .catch((error: unknown) => {
      if (!isKubeError(error)) throw error
    })
  return list?.items[0]?.metadata.uid ?? hash('sha256', server).slice(0, 32)
}

/** A pod has the same context in every cluster, so its messages need something else to tell clusters apart. */
const nameOf = ({ context }: RunCluster, uid: string): string => (context === 'in-cluster' ? uid.slice(0, 8) : context)

export async function createNotifier(
  request: MaintainRequest,
  cluster: RunCluster,
  { receivers: all, virtual }: Caller,
): Promise<RunNotifier> {
  const receivers = request.isDryRun || request.mode === 'abort' ? [] : all
  const uid = receivers.length === 0 ? '' : await clusterId(cluster)
  return new RunNotifier({
    receivers,
    cluster: { namespace: RUN_OBJECT.namespace, name: request.clusterName ?? nameOf(cluster, uid), uid },
    reason: request.options.reason,
    change: request.options.change,
    type: request.verb === 'retire' ? 'Retirement' : 'Maintenance',
    unfreeze: `kobe node unfreeze --context ${request.clusterOptions.includes('--context') ? asTyped(cluster.context) : 'CONTEXT'}`,
    clock: cluster.clock,
    request: virtual?.request,
  })
}

const PHASES = {
  Succeeded: 'Succeeded',
  Unfinished: 'Succeeded',
  Cancelled: 'Cancelled',
  Blocked: 'Failed',
  Failed: 'Failed',
  Refused: 'Failed',
} as const

function unstartedOperation({ verb }: MaintainRequest): NodeOperation {
  const spec = { type: 'Rollout', clusterRef: { name: RUN_OBJECT.name } } as const
  return { ...withNodeOperationDefaults({ metadata: {}, spec }), metadata: { name: verb, uid: randomUUID() } }
}

/** Returns the operation as if it had ended with the run. It may have been cut short, or never have started. */
function endedAs(
  operation: NodeOperation,
  { event }: Verdict,
  error: RunError | undefined,
  now: number,
): NodeOperation {
  const time = formatTimestamp(now)
  const isOver = hasEnded(operation)
  const message = (isOver ? operation.status?.message : error?.message) ?? 'no node is due'
  const ofRun = { Succeeded: NodeReason.Healthy, Refused: NodeReason.PreflightFailed }[event as string]
  const reason = (isOver && reasonOf(operation)) || ofRun || NodeReason.Cancelled
  const conditions = [
    { type: ConditionType.Ready, status: 'False' as const, reason, message, lastTransitionTime: time },
  ]
  return { ...operation, status: { ...operation.status, phase: PHASES[event], finishedAt: time, message, conditions } }
}

/**
 * Sends the last event of a run, and warns of the receivers that have missed an event. It returns the error with which the
 * run ends. A night that its window ends after some progress has none, because the next night goes on.
 */
export async function notifyOfEnd(
  { caller, request, cluster, notifier, endsWithWindow }: Session,
  end: Progress & Pick<Ending, 'error'> & Partial<Pick<Ending, 'operation'>>,
): Promise<{ undelivered: FailedReceiver[]; error: RunError | undefined }> {
  const { operation, error } = end
  const ownCause = operation?.status?.phase === 'Succeeded' ? undefined : operation?.status?.message
  const verdict = verdictOf({ ...end, isScheduled: request.isScheduled, ownCause })
  const ended = endedAs(operation ?? unstartedOperation(request), verdict, error, cluster.clock.now())
  const isIdle = operation === undefined && verdict.event === 'Succeeded'
  const last = { ...verdict, remedy: error?.advice.fix }
  const undelivered = await notifier.finish(ended, last, { isIdle, signal: caller.kill })
  for (const { receiver, why } of undelivered)
    caller.say('Warning', `warning: ${receiver} has missed notifications: ${why}`)
  if (!endsWithWindow || verdict.event !== 'Unfinished' || error === undefined) return { undelivered, error }
  caller.say('Info', `The window has closed. To go on, ${error.advice.fix}.`)
  return { undelivered, error: undefined }
}
