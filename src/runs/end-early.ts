/** Ends a run that starts no operation, because it is refused or has no node that it can take. It still gives an account. */

import type { Node } from '../api/builtin/node.ts'
import { namesOf } from '../api/node-outcomes.ts'
import { RUN_DEFAULTS } from '../api/run-defaults.ts'
import { formatTimestamp } from '../api/timestamp.ts'
import { type Account, accountOf, leftNodes } from '../core/maintain/account.ts'
import { changeOfRequest, isOfChange } from '../core/maintain/going-ahead.ts'
import type { RunError } from '../core/maintain/maintain-request.ts'
import { scheduledOptions } from '../core/maintain/prepare.ts'
import { planReceipts } from '../core/maintain/receipts.ts'
import type { RunRecord } from '../core/maintain/record.ts'
import { verdictOf } from '../core/maintain/verdict.ts'
import { isKubeError } from '../kube/errors.ts'
import type { Choice } from './choose-nodes.ts'
import { cordonedNodes, describeCordoned } from './cordoned-nodes.ts'
import type { Run } from './follow-run.ts'
import { keepVerdict, listNodesFor } from './history-store.ts'
import { leftOutError } from './left-out.ts'
import { leaveReceipts } from './node-marks.ts'
import { notifyOfEnd } from './notify.ts'
import { markBegun, markRun } from './rounds/mark-store.ts'
import { readRun } from './run-store.ts'
import type { Session } from './session.ts'

/** Returns the account of the unfinished run of the request's change, or that of a run which has chosen no node yet. */
async function accountOfRefused({ request, cluster }: Session, isAlive: boolean): Promise<Account> {
  const nodes = await listNodesFor(cluster.client, changeOfRequest(request))
  const stored = await readRun(cluster.client, nodes)
  const now = cluster.clock.now()
  const options = { ...RUN_DEFAULTS, ...request.options, ...scheduledOptions(request) }
  const unstarted = {
    id: '',
    startedAt: formatTimestamp(now),
    options,
    selection: request.selection,
    nodes: [],
    commands: new Map(),
  }
  const record = [stored?.record, stored?.waiting?.record].find((one) => isOfChange(request, one)) ?? unstarted
  return { ...accountOf(record, { nodes, now, isAlive, unneeded: [] }), isUnasked: request.onlyIf !== undefined }
}

/** Tells the receivers of a refusal, and which nodes wait because of it. The cluster may be what refuses, so it may give no account. */
export async function endRefused(session: Session, error: RunError): Promise<void> {
  if (!session.notifier.hasReceivers) return
  const account = await accountOfRefused(session, error.advice.waitsFor === 'WorkingRun').catch((cause: unknown) => {
    if (!isKubeError(cause)) throw cause
    return undefined
  })
  const verdict = verdictOf({ isScheduled: session.request.isScheduled, account, finished: 0, error })
  await notifyOfEnd(session, { verdict, error, finished: 0 })
}

/** A night without a due node leaves no trace, because a year of them would crowd the history. */
export async function endWithoutOperation(
  session: Session & Pick<Run, 'runner'>,
  record: RunRecord,
  { plan, skipped }: Choice,
  nodes: readonly Node[],
): ReturnType<typeof notifyOfEnd> {
  const { request, cluster, caller } = session
  const now = cluster.clock.now()
  const leftOut = plan.leftOut.map(({ node, ...why }) => ({ name: node, ...why }))
  const account = accountOf(record, { nodes, now, leftOut, unneeded: namesOf(skipped) })
  const error = leftOutError(session, account)
  const verdict = verdictOf({ isScheduled: request.isScheduled, account, finished: 0, error })
  for (const one of cordonedNodes(nodes, record, request)) caller.say('Info', describeCordoned(one))
  const receipts = planReceipts(record, account.nodes, nodes, now)
  await leaveReceipts(cluster.client, receipts).catch((cause: unknown) => {
    // This process has no lock, and the verdict matters more than a receipt that the next night writes again.
    if (!isKubeError(cause)) throw cause
    caller.say('Warning', `warning: a node may not say why it lacks the change: ${cause.message}`)
  })
  await markBegun(session)
  await markRun(session, record, account)
  const told = leftNodes(account).length > 0 ? await keepVerdict(session, record, account, verdict) : verdict
  return await notifyOfEnd(session, { verdict: told, error, record, finished: 0 })
}
