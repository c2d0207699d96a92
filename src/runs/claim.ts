/** Turns a plan into a run that the cluster has: after the user's confirmation, it takes the lock and stores the record. */

import type { Node } from '../api/builtin/node.ts'
import { hasReadyCondition } from '../api/node-facts.ts'
import { NodeReason } from '../api/v1alpha1/node-reasons.ts'
import { outdatedNodes } from '../core/maintain/command/changed-command.ts'
import { accountOf } from '../core/maintain/end/account.ts'
import { unreleasedError } from '../core/maintain/end/run-error.ts'
import { refusal } from '../core/maintain/maintain-request.ts'
import { completePlan } from '../core/maintain/start/complete-plan.ts'
import { plannedNodes } from '../core/maintain/start/next-night.ts'
import { refuseUnfinished } from '../core/maintain/start/prepare.ts'
import { withFinishedNodes } from '../core/maintain/turns/command-stage.ts'
import { nodesByName } from '../core/maintain/turns/node-changes.ts'
import type { RolloutPlan } from '../core/nodes/state/cluster-insight.ts'
import type { Run } from './follow-run.ts'
import { keepHistory } from './history-store.ts'
import { hasTraces, isOperatorAtWork, listNodes, releaseNodes, reopenNodes, takeOverCordons } from './node-marks.ts'
import { markBegun } from './rounds/mark-store.ts'
import { type FoundRuns, readRun } from './run-store.ts'
import { haltOf, refuseFrozen, type Session, takeLock, withRetries } from './session.ts'

/** Marks that no operator is working on are those of a run whose record is gone, and only an abort removes them. */
export function requireAccepted(
  { refused }: { readonly refused?: RolloutPlan['refused'] },
  nodes: readonly Node[],
  now: number,
): void {
  if (refused === undefined) return
  const areLeftovers =
    refused.reason === NodeReason.ClusterBusy && nodes.some(hasTraces) && !isOperatorAtWork(nodes, now)
  const more = areLeftovers ? ({ next: { abort: true } } as const) : {}
  throw refusal('the run is refused', refused.message, 'remove the cause, and try again; nothing was changed', more)
}

type Claiming = Session & FoundRuns & Pick<Run, 'store' | 'checks' | 'runner'>

/** The per-node checks are tried on a Ready node. They may start a pod, so this happens only after the user has confirmed. */
async function requireFreshStart(session: Claiming, plan: RolloutPlan, nodes: readonly Node[]): Promise<void> {
  const byName = nodesByName(nodes)
  await session.checks.requireWorkingNodeChecks(
    plannedNodes(plan)
      .flatMap((name) => byName.get(name) ?? [])
      .find(hasReadyCondition),
  )
  await takeLock(session)
  if (session.overtaken === undefined) refuseUnfinished(await readRun(session.cluster.client))
}

/** Leaves what the run before this part had no chance to: the entry of a killed part in the history, and its cordons to its change. */
async function settleFormerRun(session: Claiming, nodes: readonly Node[]): Promise<void> {
  const { cluster, stored, overtaken } = session
  const now = cluster.clock.now()
  const former = session.former ?? (stored ?? overtaken)?.record
  if (former === undefined) return
  const record = withFinishedNodes(former, nodes)
  if (record.parts?.at(-1)?.ended === undefined)
    await keepHistory(session, record, accountOf(record, { nodes, now }), 'Killed')
  if (overtaken === undefined) return
  const refused = await withRetries(session, async () =>
    releaseNodes(cluster.client, await listNodes(cluster.client), { record, isFinal: false, yields: true, now }),
  )
  if (refused.length > 0) throw unreleasedError({ ...session, unreleased: refused })
}

export async function claim(session: Claiming, plan: RolloutPlan, nodes: readonly Node[]): Promise<void> {
  const { caller, request, cluster, store } = session
  await caller.confirm({ plan })
  if (request.mode === 'start') await requireFreshStart(session, plan, nodes)
  // The plan is checked again with fresh nodes, because a Kobe operator may have begun its own operation while the user was being asked.
  const fresh = await listNodes(cluster.client)
  const overtaken = session.overtaken?.record
  const observed = { nodes: fresh, traced: fresh.filter(hasTraces), now: cluster.clock.now() }
  requireAccepted(completePlan({ plan, request, record: store.record, overtaken, ...observed }), fresh, observed.now)
  caller.cancel.throwIfAborted()
  const halt = haltOf(session)
  if (halt !== undefined && !halt.spares?.length) throw halt.error
  refuseFrozen(session.lock.requests)
  await markBegun(session)
  await settleFormerRun(session, fresh)
  await store.save()
  // The run that has yielded may have added its change to a cordon.
  await takeOverCordons(cluster.client, store.record, overtaken ? await listNodes(cluster.client) : fresh)
  await reopenNodes(cluster.client, [...request.retry, ...outdatedNodes(store.record)])
}
