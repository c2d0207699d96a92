/** Publishes the ending of a run: to its report, its receivers and its terminal, in that order. */

import { hash } from 'node:crypto'
import { NAMESPACES } from '../api/builtin/core.ts'
import { RUN_DEFAULTS } from '../api/run-defaults.ts'
import { formatTimestamp } from '../api/timestamp.ts'
import { asTyped } from '../base/shell-quoted.ts'
import { type Account, accountOf } from '../core/maintain/account.ts'
import { endingOfRun } from '../core/maintain/ending.ts'
import { changeOfRequest } from '../core/maintain/going-ahead.ts'
import type { MaintainRequest, RunError } from '../core/maintain/maintain-request.ts'
import { scheduledOptions } from '../core/maintain/prepare.ts'
import { RUN_OBJECT } from '../core/maintain/record.ts'
import { ifKubeError } from '../kube/errors.ts'
import type { Caller, Conclusion, Outcome, RunCluster } from './caller.ts'
import { readChange } from './history-store.ts'
import { updateLease } from './run-lock.ts'
import { RunNotifier } from './run-notifier.ts'
import type { Session } from './session.ts'

/**
 * Returns an ID of the cluster that is the same from every machine, so that a colleague's resume resolves the alert of
 * a failed run. The server's address is only the fallback, because it is the same in the pods of many clusters.
 */
export async function clusterId({ client, server }: Pick<RunCluster, 'client' | 'server'>): Promise<string> {
  const fieldSelector = `metadata.name=${RUN_OBJECT.namespace}`
  const list = await client.list(NAMESPACES, { fieldSelector }).catch(ifKubeError())
  return list?.items[0]?.metadata.uid ?? hash('sha256', server).slice(0, 32)
}

/** A pod has the same context in every cluster, so its messages need something else to tell clusters apart. */
export const clusterNameOf = (
  { clusterName }: MaintainRequest,
  { context }: Pick<RunCluster, 'context'>,
  uid: string,
): string => clusterName ?? (context === 'in-cluster' ? uid.slice(0, 8) : context)

export async function notifierOf(request: MaintainRequest, cluster: RunCluster, caller: Caller): Promise<RunNotifier> {
  const receivers = request.isDryRun || request.mode === 'abort' ? [] : caller.receivers
  const uid = receivers.length === 0 ? '' : await clusterId(cluster)
  return new RunNotifier({
    ...{ request, caller, receivers, clock: cluster.clock },
    cluster: { name: clusterNameOf(request, cluster, uid), uid },
    type: request.verb === 'retire' ? 'Retirement' : 'Maintenance',
    unfreeze: `kobe node unfreeze --context ${request.clusterOptions.includes('--context') ? asTyped(cluster.context) : 'CONTEXT'}`,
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
async function accountOfRefused({ request, cluster }: Session, isAlive: boolean): Promise<Account> {
  const { nodes, now, record } = await readChange(cluster, changeOfRequest(request), () => isAlive)
  const options = { ...RUN_DEFAULTS, ...request.options, ...scheduledOptions(request) }
  const unstarted = { id: '', startedAt: formatTimestamp(now), options, selection: request.selection, nodes: [] }
  const account = accountOf(record ?? { ...unstarted, commands: new Map() }, { nodes, now, isAlive, unneeded: [] })
  return { ...account, isUnasked: request.onlyIf !== undefined }
}

/** The receivers also learn which nodes wait because of a refusal. The cluster may be what refuses, so it may give no account. */
export async function endRefused(session: Session, error: RunError): Promise<Conclusion> {
  const isAlive = error.advice.waitsFor === 'WorkingRun'
  const account = session.notifier.hasReceivers
    ? await accountOfRefused(session, isAlive).catch(ifKubeError())
    : undefined
  return endingOfRun({ ...session.request, account, error })
}

export async function publish(session: Session, conclusion: Conclusion): Promise<Outcome> {
  const { caller, request, notifier } = session
  const { operation, record, verdict } = conclusion
  caller.keepReport(conclusion)
  if (operation) notifier.observe(operation)
  const undelivered = await notifier.finish(conclusion, {
    run: record?.id ?? request.verb,
    isIdle: operation === undefined && verdict === 'Succeeded',
    endsBlock: notifier.hasReceivers && (await endsBlock(session, conclusion)),
  })
  await caller.showOutcome({ ...conclusion, undelivered })
  return conclusion
}
