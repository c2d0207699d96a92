/** Judges the nodes that a run goes on without: which of them the user has accepted, and which a `--skip` would get past. */

import type { Node } from '../api/builtin/node.ts'
import { hasReadyCondition, isControlNode } from '../api/node-facts.ts'
import { describeCauses, MAX_NAMED_NODES, namesOf } from '../api/node-outcomes.ts'
import { NodeReason } from '../api/v1alpha1/node-reasons.ts'
import { plural } from '../base/plural.ts'
import { someOf } from '../base/some-of.ts'
import { type Account, leftNodes } from '../core/maintain/account.ts'
import { failedTurns } from '../core/maintain/failures.ts'
import { invalid, RunError } from '../core/maintain/maintain-request.ts'
import { nodesByName, nodesDownAgain } from '../core/maintain/node-changes.ts'
import { isRepeatable } from '../core/maintain/prepare.ts'
import { isSkipped } from '../core/maintain/record.ts'
import { RUNS_KOBE } from '../core/maintain/targets.ts'
import type { Ended, Run } from './follow-run.ts'
import type { StoredRun } from './run-store.ts'
import type { Session } from './session.ts'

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

/**
 * Returns the error for the nodes that the account has left, if there are any. A schedule may run in the cluster, and
 * then on another node each time, so its own node is only named.
 */
export function leftOutError({ caller, request }: Session, account: Account): RunError | undefined {
  const left = leftNodes(account)
  if (left.length === 0) return undefined
  if (request.isScheduled && left.every(({ why }) => why === RUNS_KOBE)) {
    caller.say('Info', `Only ${someOf(namesOf(left))} is left, because Kobe is running on it.`)
    return undefined
  }
  const again = isRepeatable(request) ? 'repeat your command line' : 'start a new run that names them with --node'
  return new RunError(
    'Failed',
    `${plural(left.length, 'node was', 'nodes were')} left out: ${someOf(namesOf(left), MAX_NAMED_NODES)}`,
    {
      why: describeCauses(left.slice(0, MAX_NAMED_NODES)).join('. ') || undefined,
      fix: `remove the cause, and ${again}`,
      isUnfinished: true,
    },
  )
}

/** The failures that one node causes. After any other, such as failing pods or a failing check, the next node would fail too. */
const OF_ONE_NODE: ReadonlySet<string | undefined> = new Set([
  NodeReason.CommandFailed,
  NodeReason.DrainFailed,
  NodeReason.LateReboot,
  NodeReason.NodeNotEmpty,
  NodeReason.NodeTimeout,
  NodeReason.NodeUnreachable,
  NodeReason.NoRoom,
  NodeReason.PodMustStay,
  NodeReason.PreflightFailed,
  NodeReason.SetAside,
])

/** Returns the workers that have failed, are down or were refused their turn, if a run without them would get further. */
export function nodesInTheWay(
  { store: { record }, blocked }: Run,
  ended: Ended | undefined,
  nodes: readonly Node[],
): string[] {
  if (ended?.phase !== 'Failed' || !OF_ONE_NODE.has(ended.reason)) return []
  // A line that goes on with the same command could take down every other node as well.
  if (nodesDownAgain(record, nodes).length > 0) return []
  const leftOut = ended.result?.leftOut?.filter(({ reason }) => OF_ONE_NODE.has(reason)) ?? []
  // A node that is refused before its cordon has no turn that could have failed.
  const isRefused = ended.reason === NodeReason.PodMustStay || ended.reason === NodeReason.NoRoom
  const refused = isRefused ? blocked.filter((name) => !record.commands.has(name)) : []
  const names = new Set([
    ...refused,
    ...failedTurns(record).map(({ node }) => node),
    ...leftOut.map(({ name }) => name),
  ])
  const inTheWay = nodes
    .filter((node) => !isControlNode(node) && (names.has(node.metadata.name) || !hasReadyCondition(node)))
    .map(({ metadata }) => metadata.name)
    .filter((name) => !isSkipped(record, name))
  // A line that skips every node would succeed without having changed any.
  return record.nodes?.every((name) => inTheWay.includes(name) || isSkipped(record, name)) ? [] : inTheWay
}
