/**
 * Plans which cordons, taints and annotations are removed from a node when a run ends. It reuses the writes with which
 * the operator releases its nodes.
 */

import type { Node } from '../../../api/builtin/node.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import type { NodeFacts } from '../../nodes/model.ts'
import {
  AUTOSCALER_GUARDS,
  awaitsNodeChecks,
  awaitsUncordon,
  excludeUntilUncordoned,
  unguardNode,
} from '../../nodes/neighbours/guards.ts'
import { untaintNode } from '../../nodes/neighbours/node-labels.ts'
import { type Guard, type NodeWrite, releaseNode } from '../../nodes/state/action.ts'
import { MAINTENANCE_OWNER } from '../../nodes/state/command.ts'
import { suspectNode, suspicionOf } from '../../nodes/state/suspect.ts'
import { changeOf, isFinished, isSameChange, type RunRecord, wayOfRun } from '../record/record.ts'
import { giveBackRetired, isRetired, markAsRetired, type RetirementChange } from '../retire/retired-nodes.ts'
import { isSubjectOf, leftCordonsOf } from '../turns/node-changes.ts'

export interface RunEnd {
  readonly record: RunRecord | undefined
  /** Whether the run is over for good, and will not be resumed. */
  readonly isFinal: boolean
  /** Whether the run lets another change go ahead, which must not take this run's cordons for its own. */
  readonly yields?: boolean
  /** The names of the nodes that `kobe node retire --abort` returns to service. It is undefined for any other end of a run. */
  readonly givesBack?: ReadonlySet<string> | undefined
  /** The change that the user has named in the abort of a run whose record is lost. */
  readonly change?: string | undefined
  readonly now: number
}

interface ObservedNode {
  readonly node: Node
  readonly facts: NodeFacts
  /** Whether the node is annotated as owned by a command-line run, as opposed to an operator. */
  readonly isOwner: boolean
  /**
   * Whether no Kobe operator is working on the cluster's nodes. An operator sets the same taints and autoscaler guards
   * as a run, and removes them when it finishes. So a run leaves them in place while an operator is working.
   */
  readonly isAlone: boolean
}

/**
 * Returns true if the node must stay cordoned because its command has started and is not finished. Without a record,
 * nothing is known of the command, so every node that a run has cordoned stays cordoned.
 */
export function staysCordoned(node: Node, record: RunRecord | undefined): boolean {
  if (!node.spec?.unschedulable) return false
  if (record === undefined) return node.metadata.annotations?.[Annotation.maintenanceCordon] !== undefined
  const command = record.commands.get(node.metadata.name)
  return command !== undefined && !isFinished(command) && isSubjectOf(command, node)
}

const dropsMarks = ({ isFinal, yields = false }: RunEnd): boolean => isFinal || yields

/** Without a record, the command line of the abort is all that tells whose cordon this is. */
const changeWithoutRecord = (node: Node, { change }: RunEnd): string[] | undefined =>
  change !== undefined && staysCordoned(node, undefined) ? [change] : undefined

/** Returns the changes that have yet to succeed on the node before Kobe lifts its cordon, once this run has released it. */
function awaitedChanges(node: Node, end: RunEnd): string[] {
  const { record } = end
  // A run sets its own cordon only on a node that somebody has uncordoned, which has ended all earlier claims.
  const isOurs = node.metadata.annotations?.[Annotation.maintenanceCordon] !== undefined
  const before = isOurs ? [] : leftCordonsOf(node)
  if (record === undefined) return changeWithoutRecord(node, end) ?? before
  if (wayOfRun(record.options) !== 'Maintain') return before
  const isClaimed = isOurs || before.length > 0
  const change = changeOf(record.options)
  const others = before.filter((one) => !isSameChange(one, change))
  if (dropsMarks(end) && staysCordoned(node, record) && isClaimed) return [...others, change]
  return others.length > 0 && isFinished(record.commands.get(node.metadata.name)) ? others : before
}

export function planLeftCordon(node: Node, end: RunEnd): { annotations: Record<string, string | null> } | undefined {
  const changes = awaitedChanges(node, end).join() || null
  const isCurrent = changes === (node.metadata.annotations?.[Annotation.cordonedFor] ?? null)
  return isCurrent ? undefined : { annotations: { [Annotation.cordonedFor]: changes } }
}

/** Returns true if the run has retired the node, and is not being aborted with `--abort`. */
function staysRetired(node: Node, { record, givesBack }: RunEnd): boolean {
  const command = record?.commands.get(node.metadata.name)
  return (
    givesBack === undefined && command?.retirement !== undefined && isFinished(command) && isSubjectOf(command, node)
  )
}

/**
 * Returns the patch that annotates a node as retired, or returns it to service, at the end of `kobe node retire`. It is
 * sent together with the writes of `planRunEnd`.
 */
export function planRetiredMark(node: Node, end: RunEnd): RetirementChange | undefined {
  const { record, isFinal, givesBack } = end
  const { name } = node.metadata
  if (givesBack?.has(name)) return giveBackRetired(node)
  const isEmptied = record?.commands.get(name)?.retirement?.isEmptied
  return isFinal && staysRetired(node, end) ? markAsRetired(node, !isEmptied) : undefined
}

/**
 * Returns true if the node stays protected from autoscalers. A retired node does until the run is over for good, because
 * an abort may still need it, and after `--make-room` until it is given back. A suspect node does while it is suspect.
 */
function staysProtected(node: Node, end: RunEnd): boolean {
  const { record, isFinal, givesBack } = end
  if (staysRetired(node, end)) return !isFinal || record?.options.makeRoom === true
  if (isRetired(node)) return !givesBack?.has(node.metadata.name)
  return node.metadata.annotations?.[Annotation.suspectedBy] !== undefined && node.spec?.unschedulable === true
}

/** Returns true if the node is left cordoned for a person to look at, because its command is unfinished or it is suspect. */
function isLeftForRepair(node: Node, { record, givesBack }: RunEnd): boolean {
  const isSuspect = suspicionOf(node, MAINTENANCE_OWNER) === 'Cordoned'
  return isSuspect || (!givesBack?.has(node.metadata.name) && staysCordoned(node, record))
}

/** Returns which guards (protection from autoscalers, exclusion from load balancers) to remove from the node. */
function guardsToRemove({ node, facts }: ObservedNode, end: RunEnd): readonly Guard[] {
  const { record, isFinal } = end
  if (record?.options.retirement && !isFinal && staysCordoned(node, record)) return []
  // A node whose DaemonSets or checks have failed stays out of the load balancers until the run that caused it is over.
  const isOfRun = record?.commands.has(facts.name) || awaitsNodeChecks(facts)
  const staysExcluded =
    staysRetired(node, end) ||
    isLeftForRepair(node, end) ||
    awaitsUncordon(facts) ||
    (facts.guards?.excludedFor && !(isFinal && isOfRun))
  return [
    ...(staysExcluded ? [] : (['loadBalancers'] as const)),
    ...(staysProtected(node, end) ? [] : AUTOSCALER_GUARDS),
  ]
}

export function planRunEnd(observed: ObservedNode, end: RunEnd): NodeWrite[] {
  const { node, facts, isAlone } = observed
  const { record, isFinal } = end
  return [
    unmark(observed, end),
    isAlone && untaintNode(facts),
    isAlone && unguardNode(facts, guardsToRemove(observed, end)),
    // Without the run's annotations, nothing else would tell later operations to leave the node out of the load balancers.
    dropsMarks(end) &&
      facts.guards?.loadBalancers === 'ours' &&
      isLeftForRepair(node, end) &&
      excludeUntilUncordoned(facts),
    isFinal && suspicionOf(node, MAINTENANCE_OWNER) === 'UncordonedByHand' && suspectNode(facts, 'Forget'),
    record && facts.annotations?.[Annotation.restartId] === record.id && suspectNode(facts, 'Repeat'),
  ].flatMap((write) => write || [])
}

function unmark({ node, facts, isOwner }: ObservedNode, end: RunEnd): NodeWrite | undefined {
  const { record, givesBack } = end
  const { [Annotation.maintenanceBootId]: mark, [Annotation.maintenanceCordon]: cordon } = facts.annotations ?? {}
  const stays = staysRetired(node, end) || (!givesBack?.has(facts.name) && staysCordoned(node, record))
  const release = { ...releaseNode(facts), remove: [], uncordon: cordon !== undefined && !stays, keepOwner: !isOwner }
  // An unfinished node keeps or gets the boot ID annotation, so that operators leave it out. That applies even to a
  // node that somebody else had cordoned, which does not have the annotation yet.
  if (stays && !dropsMarks(end)) return { ...release, keepMark: mark ?? facts.bootId }
  return isOwner || (mark ?? cordon) !== undefined ? release : undefined
}
