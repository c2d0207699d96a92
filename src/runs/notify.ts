/** Tells the receivers of a run how it has ended, or why it was refused. */

import { hash } from 'node:crypto'
import { NAMESPACES } from '../api/builtin/core.ts'
import { NodeReason } from '../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../base/omit-undefined.ts'
import { asTyped } from '../base/shell-quoted.ts'
import { changeOfRequest } from '../core/maintain/going-ahead.ts'
import type { MaintainRequest, RunError } from '../core/maintain/maintain-request.ts'
import { RUN_OBJECT } from '../core/maintain/record.ts'
import { fixInRound } from '../core/maintain/requests.ts'
import type { Verdict } from '../core/maintain/verdict.ts'
import { reportOf } from '../core/notifications/transitions.ts'
import { isKubeError } from '../kube/errors.ts'
import type { Caller, Ending, RunCluster } from './caller.ts'
import { updateLease } from './run-lock.ts'
import { type FailedReceiver, type LastEvent, RunNotifier } from './run-notifier.ts'
import type { Session } from './session.ts'

/** The receivers have to be told of a cluster that does not answer, too. */
function ignoreKubeError(error: unknown): undefined {
  if (!isKubeError(error)) throw error
}

/**
 * Returns an ID of the cluster that is the same from every machine, so that a colleague's resume resolves the alert of
 * a failed run. The server's address is only the fallback, because it is the same in the pods of many clusters.
 */
export async function clusterId({ client, server }: Pick<RunCluster, 'client' | 'server'>): Promise<string> {
  const list = await client
    .list(NAMESPACES, { fieldSelector: `metadata.name=${RUN_OBJECT.namespace}` })
    .catch(ignoreKubeError)
  return list?.items[0]?.metadata.uid ?? hash('sha256', server).slice(0, 32)
}

/** A pod has the same context in every cluster, so its messages need something else to tell clusters apart. */
export const clusterNameOf = (
  { clusterName }: MaintainRequest,
  { context }: Pick<RunCluster, 'context'>,
  uid: string,
): string => clusterName ?? (context === 'in-cluster' ? uid.slice(0, 8) : context)

export async function createNotifier(
  request: MaintainRequest,
  cluster: RunCluster,
  { receivers: all, virtual }: Caller,
): Promise<RunNotifier> {
  const receivers = request.isDryRun || request.mode === 'abort' ? [] : all
  const uid = receivers.length === 0 ? '' : await clusterId(cluster)
  return new RunNotifier({
    receivers,
    cluster: { namespace: RUN_OBJECT.namespace, name: clusterNameOf(request, cluster, uid), uid },
    reason: request.options.reason,
    change: request.options.change,
    type: request.verb === 'retire' ? 'Retirement' : 'Maintenance',
    unfreeze: `kobe node unfreeze --context ${request.clusterOptions.includes('--context') ? asTyped(cluster.context) : 'CONTEXT'}`,
    clock: cluster.clock,
    request: virtual?.request,
  })
}

/** Stores whether the run's change is blocked, and returns true if it was until now. */
async function endsBlock({ request, cluster, caller }: Session, { verdict, finished }: End): Promise<boolean> {
  const isBlocked = verdict.event === 'Blocked'
  if (!isBlocked && verdict.event !== 'Succeeded' && finished === 0) return false
  const change = changeOfRequest(request).toLowerCase()
  let wasBlocked = false
  await updateLease(cluster.client, (holder, { blocked = [], ...requests }) => {
    wasBlocked = blocked.includes(change)
    const others = blocked.filter((one) => one !== change)
    const next = isBlocked ? [...others, change].slice(-MAX_BLOCKED_CHANGES) : others
    return isBlocked === wasBlocked ? undefined : { holder, requests: { ...requests, blocked: next } }
  }).catch((error: unknown) => {
    if (!isKubeError(error)) throw error
    caller.say('Warning', `warning: the event Unblocked may be lost: ${error.message}`)
  })
  return wasBlocked && !isBlocked
}

const MAX_BLOCKED_CHANGES = 20

type End = Pick<Ending, 'verdict' | 'finished' | 'error'> & Partial<Pick<Ending, 'operation' | 'record'>>

/**
 * Sends the last event of a run, and warns of the receivers that have missed an event. It returns the error with which the
 * run ends. A night that its window ends after some progress has none, because the next night goes on.
 */
export async function notifyOfEnd(
  session: Session,
  end: End,
): Promise<{ undelivered: FailedReceiver[]; error: RunError | undefined; verdict: Verdict }> {
  const { caller, request, cluster, notifier, endsWithWindow } = session
  const { operation, verdict, error, record } = end
  if (operation) notifier.observe(operation)
  const { gaps } = reportOf('', cluster.clock.now(), operation?.status)
  const remedy = request.inRound ? fixInRound(error?.advice.fix, cluster.context) : error?.advice.fix
  const last: LastEvent[] = [omitUndefined({ ...verdict, gaps, remedy })]
  if (notifier.hasReceivers && (await endsBlock(session, end)))
    last.unshift(
      omitUndefined<LastEvent>({
        event: 'Unblocked',
        reason: NodeReason.Healthy,
        message: 'its work goes on',
        keepsAlert: verdict.keepsAlert,
      }),
    )
  const isIdle = operation === undefined && verdict.event === 'Succeeded'
  const undelivered = await notifier.finish(last, { run: record?.id ?? request.verb, isIdle, signal: caller.kill })
  for (const { receiver, why } of undelivered)
    caller.say('Warning', `warning: ${receiver} has missed notifications: ${why}`)
  if (!endsWithWindow || verdict.event !== 'Unfinished' || error === undefined) return { undelivered, error, verdict }
  caller.say('Info', `The window has closed. To go on, ${error.advice.fix}.`)
  return { undelivered, error: undefined, verdict }
}
