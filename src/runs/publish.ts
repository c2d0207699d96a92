/** Publishes the ending of a run: to its report, its receivers and its terminal, in that order. */

import { hash } from 'node:crypto'
import { NAMESPACES } from '../api/builtin/core.ts'
import { RUN_DEFAULTS } from '../api/run-defaults.ts'
import { formatTimestamp } from '../api/timestamp.ts'
import { asTyped } from '../base/shell-quoted.ts'
import { accountOf } from '../core/maintain/end/account.ts'
import { endingOfRun } from '../core/maintain/end/ending.ts'
import type { MaintainRequest, RunError } from '../core/maintain/maintain-request.ts'
import { RUN_OBJECT } from '../core/maintain/record/record.ts'
import { changeOfRequest } from '../core/maintain/start/going-ahead.ts'
import { scheduledOptions } from '../core/maintain/start/prepare.ts'
import { ifKubeError } from '../kube/errors.ts'
import type { Conclusion, Outcome, RunCluster } from './caller.ts'
import { readChange } from './history-store.ts'
import { updateLease } from './run-lock.ts'
import { RunNotifier } from './run-notifier.ts'
import type { Session } from './session.ts'

/**
 * Returns an ID of the cluster that is the same from every machine, so that a colleague's resume resolves the alert of
 * a failed run. It is undefined if the cluster does not answer.
 */
export async function clusterId({ client }: Pick<RunCluster, 'client'>): Promise<string | undefined> {
  const fieldSelector = `metadata.name=${RUN_OBJECT.namespace}`
  return (await client.list(NAMESPACES, { fieldSelector }).catch(ifKubeError()))?.items[0]?.metadata.uid
}

/** Returns what stands in for that ID. The server's address alone is the same in the pods of many clusters. */
export const fallbackId = ({ clusterName = '' }: MaintainRequest, { server }: Pick<RunCluster, 'server'>): string =>
  hash('sha256', server + clusterName).slice(0, 32)

/** A pod has the same context in every cluster, so its messages need something else to tell clusters apart. */
export function clusterNameOf(
  request: MaintainRequest,
  cluster: Pick<RunCluster, 'context' | 'server'>,
  id: string | undefined,
): string {
  const inPod = cluster.context === 'in-cluster' ? (id ?? fallbackId(request, cluster)).slice(0, 8) : undefined
  return request.clusterName ?? inPod ?? cluster.context
}

export async function notifierOf(session: Omit<Session, 'notifier'>): Promise<RunNotifier> {
  const { request, cluster, caller, lock } = session
  const receivers = request.isDryRun ? [] : caller.receivers
  const id = receivers.length === 0 ? undefined : await clusterId(cluster)
  const fallback = fallbackId(request, cluster)
  const where =
    cluster.context === 'in-cluster'
      ? '` with the --context of that cluster'
      : ` --context ${asTyped(cluster.context)}\``
  const unfreeze = `run \`kobe node unfreeze${where}`
  return new RunNotifier({
    ...{ request, caller, receivers, clock: cluster.clock },
    cluster: { name: clusterNameOf(request, cluster, id), uid: id ?? fallback },
    formerUids: id === undefined ? [] : [fallback],
    type: request.verb === 'retire' ? 'Retirement' : 'Maintenance',
    unfreeze: () => (lock.requests.freezes.length > 0 ? unfreeze : undefined),
  })
}

const MAX_BLOCKED_CHANGES = 20

/** Stores whether the run's change is blocked, and returns true if it was until now. */
async function endsBlock({ request, cluster, caller }: Session, { verdict, finished }: Conclusion): Promise<boolean> {
  const isBlocked = verdict === 'Blocked'
  if (!isBlocked && verdict !== 'Succeeded' && !finished) return false
  const change = changeOfRequest(request).toLowerCase()
  let wasBlocked = false
  await updateLease(cluster.client, (holder, { blocked = [], ...requests }) => {
    wasBlocked = blocked.includes(change)
    const others = blocked.filter((one) => one !== change)
    const next = isBlocked ? [...others, change].slice(-MAX_BLOCKED_CHANGES) : others
    return isBlocked === wasBlocked ? undefined : { holder, requests: { ...requests, blocked: next } }
  }).catch(ifKubeError((why) => caller.say('Warning', `warning: the event Unblocked may be lost: ${why}`)))
  return wasBlocked && !isBlocked
}

/** Returns the account of the unfinished run of the request's change, or that of a run which has chosen no node yet. */
async function accountOfRefused(
  { request, cluster }: Session,
  isAlive: boolean,
): Promise<Pick<Conclusion, 'account' | 'record'>> {
  const { nodes, now, record } = await readChange(cluster, changeOfRequest(request), () => isAlive)
  const options = { ...RUN_DEFAULTS, ...request.options, ...scheduledOptions(request) }
  const unstarted = { id: '', startedAt: formatTimestamp(now), options, selection: request.selection, nodes: [] }
  const account = accountOf(record ?? { ...unstarted, commands: new Map() }, { nodes, now, isAlive, unneeded: [] })
  // The run of another process has not been refused, so the messages must not have its name.
  return { account: { ...account, isUnasked: request.onlyIf !== undefined }, ...(record && !isAlive && { record }) }
}

/** The channels also learn which nodes wait because a run has not begun. The cluster may be the cause, so it may give no account. */
export async function endEarly(session: Session, error: RunError): Promise<Conclusion> {
  const { request } = session
  const hasAccount = error.kind === 'Refused' && !request.isDryRun && request.mode !== 'abort'
  const isAlive = error.advice.waitsFor === 'WorkingRun'
  const known = hasAccount ? await accountOfRefused(session, isAlive).catch(ifKubeError()) : undefined
  return { ...endingOfRun({ ...request, ...known, error }), ...known }
}

/**
 * A scheduler may start the line more often than its window opens. Whoever stops a line before it has begun knows of that.
 * After a hand-over, the next pod sends the verdict.
 */
function isForReceivers({ request }: Session, { error, abort, record }: Conclusion): boolean {
  if (request.mode === 'abort') return abort?.aborted === true
  if (error?.kind === 'Interrupted') return record !== undefined
  return error?.kind !== 'OutsideWindow' && error?.kind !== 'HandedOver'
}

export async function publish(session: Session, conclusion: Conclusion): Promise<Outcome> {
  const { caller, request, notifier } = session
  const { operation, record, verdict, abort, hasCordons } = conclusion
  if (request.keepsVerdict || (!abort && (request.isDryRun || request.mode === 'abort'))) return conclusion
  const run = record?.id ?? session.id
  if (!abort) caller.keepReport(conclusion, run)
  if (operation) notifier.observe(operation)
  const isSent = notifier.hasReceivers && isForReceivers(session, conclusion)
  const isIdle = operation === undefined && verdict === 'Succeeded' && !hasCordons
  const undelivered = isSent
    ? await notifier.finish(conclusion, { run, isIdle, endsBlock: await endsBlock(session, conclusion) })
    : await notifier.drain()
  await caller.showOutcome({ ...conclusion, undelivered })
  return conclusion
}
