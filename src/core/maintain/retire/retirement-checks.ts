/** The checks and messages that only `kobe node retire` needs. The rest of that command is shared with `kobe node maintain`. */

import type { Node } from '../../../api/builtin/node.ts'
import { remedyFor } from '../../../api/causes.ts'
import { zoneOf } from '../../../api/node-facts.ts'
import { MAX_NAMED_NODES } from '../../../api/node-outcomes.ts'
import type { NodeSelector } from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { someOf } from '../../../base/some-of.ts'
import { named } from '../../nodes/state/problem.ts'
import { clusterWords, invalid, type MaintainRequest, refusal } from '../maintain-request.ts'
import type { RunOptions } from '../record/record.ts'
import { isFinished, isSkipped, oldPoolOf, type RunRecord } from '../record/record.ts'
import { isChosen, isSubjectOf, isSuspectOfRun } from '../turns/node-changes.ts'
import { hasHadCommand, hasRetiredMark, isRetired, matchesSelector, nodesToRetire } from './retired-nodes.ts'

const namesOf = (nodes: readonly Node[]): string[] => nodes.map(({ metadata }) => metadata.name)

/**
 * Returns true if the run chose this very node. Once a command has started for a node, the name is not enough, because
 * the node's replacement may have the same name.
 */
function isChosenNode(record: RunRecord, node: Node): boolean {
  const command = record.commands.get(node.metadata.name)
  return command === undefined ? isChosen(record, node.metadata.name) : isSubjectOf(command, node)
}

/**
 * Returns the names of the nodes to retire. The list is empty if the selector names an unknown node or zone, or matches
 * nothing; the plan then gives the reason.
 */
export function chooseNodes({ selection: { selector = {} } }: MaintainRequest, nodes: readonly Node[]): string[] {
  const matching = nodes.filter((node) => matchesSelector(selector, node))
  if (matching.length > 0 && matching.every(hasHadCommand))
    throw refusal(
      `an earlier run has already retired ${named(namesOf(matching))}`,
      'its command has run for each of them',
      'delete those Nodes once their machines are gone, or return them to service with --abort and the same selector',
    )
  const isKnown = (name: string): boolean => nodes.some(({ metadata }) => metadata.name === name)
  const isUsed = (zone: string): boolean => nodes.some((node) => zoneOf(node) === zone)
  return selector.names?.every(isKnown) === false || selector.zones?.every(isUsed) === false
    ? []
    : nodesToRetire(selector, nodes)
}

/**
 * Merges the stored settings of a retirement into the request that resumes it. `--replace` is kept. A resume may add a
 * command, but is refused if it omits one that the run had, because machines would be left running unnoticed.
 */
export function withStoredRetirement(request: MaintainRequest, { options }: RunRecord): MaintainRequest {
  const stored = options.retirement
  const given = request.options.retirement
  if (stored === undefined || given === undefined) return request
  if (given.replaces && !stored.replaces)
    throw invalid('the unfinished run has no --replace', 'remove it, or give the run up with --abort')
  if (stored.hasCommand && !given.hasCommand && !request.isDryRun)
    throw refusal(
      'the unfinished run has a command that this command line lacks',
      'Kobe does not store the command',
      'give it again after `--`',
    )
  const retirement = { ...stored, hasCommand: stored.hasCommand || given.hasCommand }
  return { ...request, options: { ...request.options, retirement } }
}

export function howToReplaceSuspects(
  request: MaintainRequest,
  suspects: readonly string[],
  { options }: RunRecord,
): string {
  const replacing = options.retirement?.replaces
    ? `, and replace it with \`kobe node retire --replace ${suspects.map((name) => `--node ${name}`).join(' ')}${clusterWords(request)}\` and your command`
    : ''
  return `repair and uncordon ${named(suspects)}, or delete that Node, and continue with --resume; or give up with --abort${replacing}`
}

export function refuseSuspects(request: MaintainRequest, record: RunRecord, nodes: readonly Node[]): void {
  const suspects = namesOf(nodes.filter((node) => isSuspectOfRun(node) && !isChosenNode(record, node))).filter(
    (name) => !isSkipped(record, name),
  )
  if (suspects.length > 0)
    throw refusal(
      `moved pods have failed on ${named(suspects)}`,
      'they would probably fail on other nodes of that kind too',
      howToReplaceSuspects(request, suspects, record),
    )
}

export interface RetirementResult {
  /** The retired nodes that still exist. It is empty unless the run has succeeded. */
  readonly deletable: readonly string[]
  /** The workers that match the selector, but joined after the run had chosen its nodes. */
  readonly joined: readonly string[]
}

export function retirementResult(record: RunRecord, nodes: readonly Node[], hasSucceeded: boolean): RetirementResult {
  const isDone = (node: Node): boolean =>
    isChosenNode(record, node) && isFinished(record.commands.get(node.metadata.name))
  const isLate = (node: Node): boolean =>
    matchesSelector(record.selection.selector ?? {}, node) && !isChosenNode(record, node) && !isRetired(node)
  return { deletable: hasSucceeded ? namesOf(nodes.filter(isDone)) : [], joined: namesOf(nodes.filter(isLate)) }
}

/** Returns the closing lines of a successful retirement, which say who may now remove which nodes. */
export function describeDeletable({ deletable, joined }: RetirementResult, { makeRoom }: RunOptions): string[] {
  const limit = joined.length === 0 ? '' : ` Keep ${someOf(joined, MAX_NAMED_NODES)}, which may have pods.`
  if (deletable.length === 0) return [`The emptied nodes are gone already.${limit}`]
  return [
    makeRoom
      ? 'No autoscaler removes the emptied nodes, so they cost money until you delete them.'
      : 'An autoscaler may now remove the emptied nodes.',
    `The emptied nodes may be deleted: ${someOf(deletable, MAX_NAMED_NODES)}.${limit}`,
  ]
}

/** Refuses to resume a run that has stopped because its pool grew, while the new nodes of that pool still take pods. */
export function refuseGrownPool(record: RunRecord, nodes: readonly Node[]): void {
  const hasStopped = record.operation?.conditions?.some(({ reason }) => reason === NodeReason.OldPoolGrows)
  const { joined } = retirementResult(record, nodes, false)
  if (hasStopped && joined.length > 0 && oldPoolOf(record) !== undefined)
    throw refusal(
      `the old pool has grown by ${named(joined)}`,
      'pods have moved there, and this run would not retire those nodes',
      remedyFor(NodeReason.OldPoolGrows, 'retire') ?? '',
    )
}

/**
 * Returns the nodes that `--abort` returns to service: those that the unfinished run chose, and retired nodes that
 * match the selector. `commanded` lists those of them for which the user's command has started.
 */
export function nodesToGiveBack(
  selector: NodeSelector | undefined,
  record: RunRecord | undefined,
  nodes: readonly Node[],
): Record<'givenBack' | 'commanded', string[]> {
  const isSelected = (node: Node): boolean =>
    selector !== undefined && matchesSelector(selector, node) && hasRetiredMark(node)
  const own = nodes.filter((node) => isSelected(node) || (record !== undefined && isChosenNode(record, node)))
  const isCommanded = (node: Node): boolean =>
    hasHadCommand(node) ||
    (record?.commands.has(node.metadata.name) === true && record.options.retirement?.hasCommand === true)
  return { givenBack: namesOf(own), commanded: namesOf(own.filter(isCommanded)) }
}
