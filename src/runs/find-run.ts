/** Finds out whether a request starts a run, continues the one that the cluster has, or goes ahead of that one. */

import type { Node } from '../api/builtin/node.ts'
import { isControlNode } from '../api/node-facts.ts'
import { invalid, isRepeatable, type MaintainRequest } from '../core/maintain/maintain-request.ts'
import { changeOf, type RunRecord } from '../core/maintain/record/record.ts'
import { withoutTimesAhead } from '../core/maintain/record/stored-times.ts'
import { goesAhead, isOfChange, requireOneOfBoth, requireSettled } from '../core/maintain/start/going-ahead.ts'
import {
  asScheduledResume,
  otherProgramWarning,
  refuseOtherChange,
  refuseOtherCommand,
} from '../core/maintain/start/prepare.ts'
import { withFinishedNodes } from '../core/maintain/turns/command-stage.ts'
import { nodesByName, suspectsOfRun } from '../core/maintain/turns/node-changes.ts'
import { findBrokenNodes, listNodes } from './node-marks.ts'
import { observePresence } from './run-lock.ts'
import { type FoundRuns, readRun, type StoredRun } from './run-store.ts'
import { refuseFrozen, refuseLiveRun, type Session, takeLock } from './session.ts'

/** Refuses the request if another run is alive, or if runs are frozen. A request that may change the unfinished run takes the lock. */
async function requireFreeCluster(session: Session, changesRun: boolean): Promise<void> {
  const { request, cluster, caller, lock } = session
  if (changesRun) await takeLock(session)
  const { clock } = cluster
  const presence = changesRun ? undefined : await observePresence(cluster.client, { clock, signal: caller.cancel })
  refuseLiveRun(presence?.live)
  // The plan of a round shows a frozen cluster too, because such a freeze may only be waiting for an approval.
  if (request.mode !== 'abort' && !(request.isDryRun && request.inRound)) refuseFrozen((presence ?? lock).requests)
}

/** Returns the run that the request means. While a schedule waits for another change, the request has to name one of them. */
function runMeant(request: MaintainRequest, stored: StoredRun | undefined): StoredRun | undefined {
  const { record, waiting } = stored ?? {}
  if (record && waiting?.record) requireOneOfBoth(request, record, waiting.record)
  if (request.mode === 'abort' && request.options.change && isOfChange(request, waiting?.record)) return waiting
  if (stored?.record && request.mode !== 'start' && request.options.change) refuseOtherChange(request, stored)
  return stored
}

async function goAhead(
  { request, cluster, caller }: Session,
  stored: StoredRun,
  unsettled: RunRecord,
): Promise<StoredRun> {
  const nodes = await listNodes(cluster.client)
  const now = cluster.clock.now()
  const record = withFinishedNodes(withoutTimesAhead(unsettled, now), nodes)
  const broken = await findBrokenNodes(cluster.client, record, nodes, now)
  requireSettled(request, record, nodes, [...new Set([...suspectsOfRun(nodes), ...broken])])
  caller.say('Info', `Going ahead of the unfinished run of ${changeOf(record.options)}, which keeps its progress.`)
  return { ...stored, record }
}

/** Reads the unfinished run, under the lock if the request may change it, and decides whether the request continues it. */
export async function findRun(session: Session): Promise<FoundRuns & { readonly request: MaintainRequest }> {
  const { request, cluster, caller } = session
  const mayResume =
    request.mode === 'start' && isRepeatable(request) && (await readRun(cluster.client, [])) !== undefined
  // A round takes the lock before it chooses nodes, because another process of the same round may just be finishing them.
  await requireFreeCluster(session, (request.mode !== 'start' || mayResume || !!request.inRound) && !request.isDryRun)
  const present = await readRun(cluster.client)
  refuseOtherCommand(request, present)
  const stored = runMeant(request, present)
  if (request.mode !== 'start' || !(mayResume || request.inRound) || stored === undefined) return { request, stored }
  if (stored.record && stored.waiting === undefined && goesAhead(request, stored.record))
    return { request, overtaken: await goAhead(session, stored, stored.record) }
  const [resumed, continued] = asScheduledResume(request, stored)
  caller.say('Info', `Continuing the run that began at ${stored.record?.startedAt}.`)
  const warning = otherProgramWarning(request, stored)
  if (warning !== undefined) caller.say('Warning', `warning: ${warning}`)
  return { request: resumed, stored: continued, former: stored.record }
}

/**
 * Throws if `--skip` names anything but a worker, because a misspelt name would let the command run on the node that
 * was meant. A schedule only warns of an unknown name, so that it goes on once somebody has deleted that Node.
 */
export function requireWorkersToSkip(
  { request, caller }: Session,
  stored: StoredRun | undefined,
  nodes: readonly Node[],
): void {
  const byName = nodesByName(nodes)
  for (const name of request.options.skip ?? []) {
    const node = byName.get(name)
    if (node !== undefined && isControlNode(node))
      throw invalid(`--skip takes only workers, and ${name} is a control node`, 'choose the others with --node')
    if (node !== undefined || stored?.record?.nodes?.includes(name)) continue
    if (!request.isScheduled) throw invalid(`--skip ${name} names no node of this cluster`, 'correct the name')
    caller.say('Warning', `warning: --skip ${name} names no node of this cluster`)
  }
}
