/** Judges the nodes that a run goes on without: which of them the user has accepted, and which a `--skip` would get past. */

import type { Node } from '../api/builtin/node.ts'
import { byCause } from '../api/causes.ts'
import { hasReadyCondition, isControlNode } from '../api/node-facts.ts'
import { NodeReason } from '../api/v1alpha1/node-reasons.ts'
import { plural } from '../base/plural.ts'
import { someOf } from '../base/some-of.ts'
import { nodeSaysDoNotDisrupt } from '../core/drain/do-not-disrupt.ts'
import { failedTurns } from '../core/maintain/failures.ts'
import { invalid, RunError } from '../core/maintain/maintain-request.ts'
import { nodesByName, nodesDownAgain } from '../core/maintain/node-changes.ts'
import { isFinished, isSkipped, type RunRecord } from '../core/maintain/record.ts'
import { RUNS_KOBE } from '../core/maintain/targets.ts'
import { type LeftOutNode, MAX_NAMED } from '../core/maintain/verdict.ts'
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

/** Returns the nodes that an unfinished run has yet to finish. */
export const waitingNodes = (record: RunRecord | undefined): LeftOutNode[] =>
  record?.nodes
    ?.filter((name) => !isFinished(record.commands.get(name)) && !isSkipped(record, name))
    .map((name) => ({ name, message: 'it is not done' })) ?? []

/** Returns those of the nodes that the user has not excluded. */
export function openNodes(
  { request }: Session,
  leftOut: readonly LeftOutNode[],
  nodes: readonly Node[],
): LeftOutNode[] {
  const byName = nodesByName(nodes)
  return leftOut.filter(
    ({ name, reason }) =>
      reason !== NodeReason.SkippedByName &&
      !(request.isScheduled && nodeSaysDoNotDisrupt(byName.get(name)?.metadata.annotations)),
  )
}

/**
 * Returns the error for these open nodes, if there are any. A schedule may run in the cluster, and then on another node each
 * time, so its own node is only named.
 */
export function leftOutError({ caller, request }: Session, open: readonly LeftOutNode[]): RunError | undefined {
  const names = open.map(({ name }) => name)
  if (names.length === 0) return undefined
  if (request.isScheduled && open.every(({ message }) => message === RUNS_KOBE)) {
    caller.say('Info', `Only ${someOf(names)} is left, because Kobe is running on it.`)
    return undefined
  }
  return new RunError(
    'Failed',
    `${plural(names.length, 'node was', 'nodes were')} left out: ${someOf(names, MAX_NAMED)}`,
    {
      why: byCause(open.slice(0, MAX_NAMED)).join('; '),
      fix: 'remove the cause, and start a new run that names them with --node',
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
  return nodes
    .filter((node) => !isControlNode(node) && (names.has(node.metadata.name) || !hasReadyCondition(node)))
    .map(({ metadata }) => metadata.name)
    .filter((name) => !isSkipped(record, name))
}
