/** Releases the nodes of a run whose operation is over, and takes its account. */

import type { Node } from '../api/builtin/node.ts'
import { hasReadyCondition } from '../api/node-facts.ts'
import { namesOf } from '../api/node-outcomes.ts'
import { NodeReason } from '../api/v1alpha1/node-reasons.ts'
import { MAX_LISTED } from '../api/v1alpha1/operation-result.ts'
import { type Account, accountOf, doneNodes, suspectsOf } from '../core/maintain/account.ts'
import { hasSucceeded, withFinishedNodes } from '../core/maintain/command-stage.ts'
import { setAsideNodes } from '../core/maintain/failures.ts'
import { isSuspectOfRun, nodeChanges } from '../core/maintain/node-changes.ts'
import { staysCordoned } from '../core/maintain/plan-run-end.ts'
import { planReceipts } from '../core/maintain/receipts.ts'
import { changeOf, isSkipped, unfinishedCommands } from '../core/maintain/record.ts'
import { retirementResult } from '../core/maintain/retirement-checks.ts'
import { leaderClient } from '../kube/election/leader-client.ts'
import type { RunResult } from './caller.ts'
import { cordonedNodes } from './cordoned-nodes.ts'
import type { Ended, Run } from './follow-run.ts'
import { listNodesFor } from './history-store.ts'
import { leaveReceipts, listNodes, releaseNodes } from './node-marks.ts'
import { haltOf } from './session.ts'

/**
 * Returns true if the run stopped at the time of `--until`, or because it was halted, and left nodes for a resume. The result lists at most
 * `MAX_LISTED` left-out nodes. If that list is full, one of the unlisted nodes is assumed to wait for a resume.
 */
export function isPostponed({ until, caller, cluster: { clock } }: Run, ended: Ended | undefined): boolean {
  const { leftOut = [] } = ended?.result ?? {}
  const mayHaveOne = leftOut.length === MAX_LISTED || leftOut.some(({ reason }) => reason === NodeReason.WindowClosed)
  const isHalted = (until !== undefined && clock.now() >= until) || haltOf({ caller }) !== undefined
  return ended?.phase === 'Succeeded' && isHalted && mayHaveOne
}

export interface CleanedUp {
  readonly account: Account
  readonly result: RunResult
  /** The nodes that are NotReady after their command has succeeded. A resume waits for them, whatever its options. */
  readonly notBack: readonly string[]
  readonly nodes: readonly Node[]
}

/** Returns the lists of the documented JSON event, which group the account's nodes. */
function listsOf(
  account: Account,
): Pick<RunResult, 'done' | 'notDone' | 'doneWithOtherCommand' | 'vanished' | 'joined'> {
  const done = doneNodes(account)
  const outdated = namesOf(done.filter(({ outcome }) => outcome === 'Outdated'))
  return {
    done: namesOf(done),
    ...(outdated.length > 0 && { doneWithOtherCommand: outdated }),
    notDone: namesOf(account.nodes.filter(({ outcome, isLeft }) => isLeft || outcome === 'Skipped')),
    vanished: namesOf(account.nodes.filter(({ outcome }) => outcome === 'Vanished')),
    joined: account.joined,
  }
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

export async function cleanUp(run: Run, ended: Ended | undefined): Promise<CleanedUp> {
  const { cluster, runner, store, lock, skipped } = run
  const client = leaderClient(cluster.client, () => !lock.isHeld)
  store.record = withFinishedNodes(store.record, await listNodes(client))
  await runner.save()
  await runner.keepTurns(true)
  await runner.save()
  // The nodes are listed again after each kind of write, because the next is fenced by versions that it has changed.
  const turned = await listNodesFor(client, changeOf(store.record.options))
  const { record } = store
  const now = cluster.clock.now()
  const account = accountOf(record, { nodes: turned, now, unneeded: namesOf(skipped) })
  const receipts = planReceipts(record, account.nodes, turned, now)
  await leaveReceipts(client, receipts)
  const nodes = receipts.length > 0 ? await listNodes(client) : turned
  const isFinal = isOver(run, ended, nodes)
  const unreleased = await releaseNodes(client, nodes, { record, isFinal, now })
  const resumable = !isFinal || unreleased.length > 0
  const { retirement } = record.options
  const down = new Set(nodes.filter((node) => !hasReadyCondition(node)).map(({ metadata }) => metadata.name))
  const awaited = retirement ? [] : unfinishedCommands(record).filter(([, one]) => hasSucceeded(one))
  return {
    account,
    result: {
      ...(retirement && retirementResult(record, nodes, ended?.phase === 'Succeeded' && !resumable)),
      ...listsOf(account),
      suspects: suspectsOf(record, nodes),
      skipped,
      setAside: setAsideNodes(record),
      cordoned: cordonedNodes(nodes, record, run.request),
      unreleased,
      resumable,
      systems: retirement ? [] : nodeChanges(record, nodes).systems,
    },
    notBack: awaited.map(([name]) => name).filter((name) => down.has(name)),
    nodes,
  }
}
