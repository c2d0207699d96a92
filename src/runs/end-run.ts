/** Releases the nodes of a run whose work is over, takes its account, and stores what outlasts it. */

import type { Node } from '../api/builtin/node.ts'
import { namesOf } from '../api/node-outcomes.ts'
import { NodeReason } from '../api/v1alpha1/node-reasons.ts'
import { MAX_LISTED } from '../api/v1alpha1/operation-result.ts'
import { type Account, accountOf, doneNodes, leftNodes, suspectsOf } from '../core/maintain/end/account.ts'
import { type EndOfRun, endingOfRun } from '../core/maintain/end/ending.ts'
import { staysCordoned } from '../core/maintain/end/plan-run-end.ts'
import { errorOfRun, leftOutError, lostError, type Released } from '../core/maintain/end/run-error.ts'
import { planReceipts } from '../core/maintain/receipts/receipts.ts'
import { withLastPart } from '../core/maintain/record/parts.ts'
import { changeOf, isSkipped, type RunRecord } from '../core/maintain/record/record.ts'
import { retirementResult } from '../core/maintain/retire/retirement-checks.ts'
import { withFinishedNodes } from '../core/maintain/turns/command-stage.ts'
import { setAsideNodes } from '../core/maintain/turns/failures.ts'
import { isSuspectOfRun, nodeChanges } from '../core/maintain/turns/node-changes.ts'
import { reportOf } from '../core/notifications/transitions.ts'
import { leaderClient } from '../kube/election/leader-client.ts'
import { ifKubeError } from '../kube/errors.ts'
import type { Conclusion, RunResult } from './caller.ts'
import type { Choice } from './choose-nodes.ts'
import { cordonedNodes } from './cordoned-nodes.ts'
import type { Ended, Run } from './follow-run.ts'
import { handOver } from './hand-over.ts'
import { keepEnding, listNodesFor } from './history-store.ts'
import { leaveReceipts, listNodes, releaseNodes } from './node-marks.ts'
import { markBegun, markRun } from './rounds/mark-store.ts'
import { haltOf, type Session, withRetries } from './session.ts'

/** The result lists at most `MAX_LISTED` left-out nodes. If that list is full, one of the unlisted nodes is assumed to wait for a resume. */
function isPostponed(run: Run, ended: Ended | undefined): boolean {
  const { leftOut = [] } = ended?.result ?? {}
  const mayHaveOne = leftOut.length === MAX_LISTED || leftOut.some(({ reason }) => reason === NodeReason.WindowClosed)
  const isHalted = run.cluster.clock.now() >= (run.until ?? Number.POSITIVE_INFINITY) || haltOf(run) !== undefined
  return ended?.phase === 'Succeeded' && isHalted && mayHaveOne
}

/** Returns true if the run is over for good, and will not be resumed. */
function isOver(run: Run, ended: Ended | undefined, nodes: readonly Node[]): boolean {
  const { record } = run.store
  const isUntouched =
    run.request.mode === 'start' && record.lastBatch === undefined && ended?.reason !== NodeReason.NodeNotEmpty
  // A retirement repairs no node, so a suspect one is from an earlier run, and does not keep it open.
  const needsRepair = (node: Node): boolean => !record.options.retirement && isSuspectOfRun(node)
  const isUnfinished = nodes.some(
    (node) => !isSkipped(record, node.metadata.name) && (staysCordoned(node, record) || needsRepair(node)),
  )
  return !isPostponed(run, ended) && (isUntouched || (ended?.phase === 'Succeeded' && !isUnfinished))
}

const finishedBy = ({ finishedBefore, predecessor }: Run, account: Account): number =>
  doneNodes(account).filter(({ node }) => !finishedBefore.has(node)).length + (predecessor?.finished ?? 0)

async function release(run: Run, ended: Ended | undefined): Promise<Released> {
  const { cluster, caller, runner, store, lock } = run
  const client = leaderClient(cluster.client, () => !lock.isHeld)
  store.record = withFinishedNodes(store.record, await listNodes(client))
  await runner.save()
  await runner.keepTurns(true)
  await runner.save()
  // The nodes are listed again after each kind of write, because the next is fenced by versions that it has changed.
  const turned = await listNodesFor(client, changeOf(store.record.options))
  const { record } = store
  const now = cluster.clock.now()
  const account = accountOf(record, { nodes: turned, now, unneeded: namesOf(run.skipped) })
  const receipts = planReceipts(record, account.nodes, turned, now)
  await leaveReceipts(client, receipts)
  const hasEndedWell = ended?.phase === 'Succeeded' && isOver(run, ended, turned)
  const handedOver = hasEndedWell ? await handOver(run, account, finishedBy(run, account)) : undefined
  const nodes = receipts.length > 0 || handedOver ? await listNodes(client) : turned
  const isFinal = !handedOver && isOver(run, ended, nodes)
  const unreleased = await releaseNodes(client, nodes, { record, isFinal, now })
  const cause = ended && caller.causeOf(ended)
  const why = cause && [cause, ...run.checks.lastLinesFor(cause)].join('. ')
  const known = {
    ...run,
    record,
    account,
    nodes,
    ended,
    unreleased,
    handedOver,
    why,
    resumable: !isFinal || unreleased.length > 0,
  }
  const halt: Released['halt'] = (fix) => haltOf(run, fix)
  return { ...known, halt, requests: lock.requests, isPostponed: isPostponed(run, ended), stop: caller.cancel.reason }
}

/** Returns the lists of the documented JSON event, most of which group the account's nodes. */
function resultOf(
  end: Pick<Released, 'request' | 'record' | 'account' | 'nodes'> & Partial<Released>,
  skipped: Choice['skipped'],
): RunResult {
  const { request, record, account, nodes, ended, unreleased = [], resumable = false } = end
  const { retirement } = record.options
  const outdated = namesOf(doneNodes(account).filter(({ outcome }) => outcome === 'Outdated'))
  return {
    ...(retirement && retirementResult(record, nodes, ended?.phase === 'Succeeded' && !resumable)),
    done: namesOf(doneNodes(account)),
    ...(outdated.length > 0 && { doneWithOtherCommand: outdated }),
    notDone: namesOf(account.nodes.filter(({ outcome, isLeft }) => isLeft || outcome === 'Skipped')),
    vanished: namesOf(account.nodes.filter(({ outcome }) => outcome === 'Vanished')),
    joined: account.joined,
    suspects: suspectsOf(record, nodes),
    skipped,
    setAside: setAsideNodes(record),
    cordoned: cordonedNodes(nodes, record, request),
    unreleased,
    resumable,
    systems: retirement ? [] : nodeChanges(record, nodes).systems,
  }
}

/** Returns what the operation says of its end, without its own count of the nodes, which the account replaces. */
function detailsOf(ended: Ended, now: number): EndOfRun['operation'] {
  const { phase, message = '', result } = ended
  const isCounted = result !== undefined && phase !== 'Failed'
  const rest = isCounted ? message.replace(`${result.summary}. `, '').replace(result.summary, '') : message
  return { ...ended, details: reportOf(rest, now, ended).message }
}

/** The history and the mark of a round are written before the record is removed, so that a kill between the two loses no run. */
async function cleanUp(run: Run, ended: Ended | undefined, facts: EndOfRun): Promise<Conclusion> {
  const { store } = run
  store.record = withLastPart(store.record, { ended: ended?.phase ?? 'Interrupted' })
  const released = await withRetries(run, () => release(run, ended))
  const { record, account, nodes, resumable } = released
  const finished = finishedBy(run, account)
  const own = endingOfRun({ ...facts, account, hasProgress: finished > 0, error: errorOfRun(released) })
  const ending = await keepEnding(run, record, account, own)
  await withRetries(run, () => markRun(run, record, account))
  if (!resumable) await withRetries(run, () => store.remove())
  const remaining = retirementResult(record, nodes, true).deletable
  return { ...ending, account, finished, remaining, result: resultOf(released, run.skipped) }
}

export async function endRun(run: Run, ended: Ended | undefined): Promise<Conclusion> {
  const { request, cluster, runner, store, lock, endsWithWindow } = run
  const operation = ended && detailsOf(ended, cluster.clock.now())
  const facts = { ...request, endsWithWindow, operation, hasStopped: ended && ended.phase !== 'Succeeded' }
  const lost = (cause = lock.trouble): Conclusion =>
    endingOfRun({
      ...facts,
      error: lostError({ request, record: store.record }, lock.lost, cause),
    })
  const conclusion = lock.isHeld ? await cleanUp(run, ended, facts).catch(ifKubeError(lost)) : lost()
  const timeline = await runner.timeline()
  return { ...conclusion, record: store.record, operation: runner.operation, timeline, hasEnded: ended !== undefined }
}

/** Ends a run that has no node which it can take. A night without a due node leaves no trace, because a year of them would crowd the history. */
export async function endWithoutOperation(
  session: Session & Pick<Run, 'runner'>,
  record: RunRecord,
  { plan, skipped }: Choice,
  nodes: readonly Node[],
): Promise<Conclusion> {
  const { request, cluster, caller } = session
  const now = cluster.clock.now()
  const leftOut = plan.leftOut.map(({ node, ...why }) => ({ name: node, ...why }))
  const account = accountOf(record, { nodes, now, leftOut, unneeded: namesOf(skipped) })
  // This process has no lock, and the verdict matters more than a receipt that the next night writes again.
  await leaveReceipts(cluster.client, planReceipts(record, account.nodes, nodes, now)).catch(
    ifKubeError((why) => caller.say('Warning', `warning: a node may not say why it lacks the change: ${why}`)),
  )
  const error = leftOutError({ ...session, account, handedOver: await handOver(session, account, 0) })
  const ending = endingOfRun({ ...request, account, error, hasProgress: !!session.predecessor?.finished })
  await markBegun(session)
  await markRun(session, record, account)
  const told = leftNodes(account).length > 0 ? await keepEnding(session, record, account, ending) : ending
  return { ...told, record, account, result: resultOf({ request, record, account, nodes }, skipped) }
}
