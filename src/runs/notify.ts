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
import { hasEnded, reasonOf } from '../core/nodes/state/operation.ts'
import { isKubeError } from '../kube/errors.ts'
import type { Caller, RunCluster } from './caller.ts'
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

export async function createNotifier(
  request: MaintainRequest,
  cluster: RunCluster,
  { receivers: all, virtual }: Caller,
): Promise<RunNotifier> {
  const receivers = request.isDryRun || request.mode === 'abort' ? [] : all
  const uid = receivers.length === 0 ? '' : await clusterId(cluster)
  return new RunNotifier({
    receivers,
    cluster: { namespace: RUN_OBJECT.namespace, name: cluster.context, uid },
    type: request.verb === 'retire' ? 'Retirement' : 'Maintenance',
    unfreeze: `kobe node unfreeze --context ${request.clusterOptions.includes('--context') ? asTyped(cluster.context) : 'CONTEXT'}`,
    clock: cluster.clock,
    request: virtual?.request,
  })
}

const PHASES: Partial<Record<RunError['kind'], 'Succeeded' | 'Cancelled'>> = {
  Postponed: 'Succeeded',
  Interrupted: 'Cancelled',
}

/** Returns how the run has ended as a whole. Its operation may have been cut short, or have succeeded with nodes left out. */
const phaseOfRun = (error: RunError | undefined): 'Succeeded' | 'Cancelled' | 'Failed' =>
  error === undefined ? 'Succeeded' : (PHASES[error.kind] ?? 'Failed')

function refusedOperation({ verb }: MaintainRequest): NodeOperation {
  const spec = { type: 'Rollout', clusterRef: { name: RUN_OBJECT.name } } as const
  return { ...withNodeOperationDefaults({ metadata: {}, spec }), metadata: { name: verb, uid: randomUUID() } }
}

/**
 * Sends the last event of a run, or `Refused` if it has no operation, and warns of the receivers that have missed an
 * event. The cause of `error` is not sent, because it may quote the output of the user's commands.
 */
export async function notifyOfEnd(
  { caller, request, cluster, notifier }: Session,
  started: NodeOperation | undefined,
  error: RunError | undefined,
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
  const failed = await notifier.finish({ ...operation, status }, error?.advice.fix)
  for (const { receiver, why } of failed) caller.say('Warning', `warning: ${receiver} has missed notifications: ${why}`)
  return failed
}
