/** Finds the nodes on which a round's command has begun, and what has become of each since. */

import { findCondition } from '../../../api/builtin/common.ts'
import type { Node } from '../../../api/builtin/node.ts'
import { hasReadyCondition } from '../../../api/node-facts.ts'
import { isLeaving } from '../../nodes/state/in-service.ts'
import { momentOf } from '../../nodes/state/run-facts.ts'
import { isSameCommand } from '../command/command-digest.ts'
import { lastTurnOf } from '../receipts/last-turn.ts'
import { receiptFor } from '../receipts/receipts.ts'
import { hasBegun, isFinished, isSameChange, type RunRecord, unfinishedCommands } from '../record/record.ts'
import { mayStillRun } from '../turns/command-stage.ts'
import { currentBootId, idOf, isSuspectOfRun } from '../turns/node-changes.ts'
import type { RoundMark } from './round-mark.ts'

export interface ChangedNode {
  readonly name: string
  readonly uid: string
  /** When its command began, or when its turn ended if that has succeeded. */
  readonly changedAt: number
  readonly hasSucceeded: boolean
  /** Set if a run of this change has found that the command has probably broken it. */
  readonly isSuspect: boolean
  /** Set if another change has gone wrong on it since, which may be why it is out of order. */
  readonly hasFailedOtherwise: boolean
  /** Since when it has not been Ready. It is undefined for a Ready node. */
  readonly downSince: number | undefined
  /** When it became Ready again, unless a turn explains that. */
  readonly backAt: number | undefined
  /** Set if it has booted since the last turn of any change. It may have been rolled back. */
  readonly hasRebooted: boolean
}

interface Source {
  readonly change: string
  readonly mark: RoundMark
  /** The change's unfinished run. It knows the commands of a process that was killed before it could write a receipt. */
  readonly record: RunRecord | undefined
  readonly now: number
}

type Turn = Pick<ChangedNode, 'changedAt' | 'hasSucceeded'>

function turnInRecord({ mark, record }: Source, node: Node): Turn | undefined {
  const command = record?.commands.get(node.metadata.name)
  if (!hasBegun(command) || isFinished(command) || command.wasDown) return undefined
  if (!isSameCommand(command.digest, mark.digest)) return undefined
  const changedAt = momentOf(command.startedAt, 0)
  const isSameNode = record?.options.recreates || (command.nodeId ?? idOf(node)) === idOf(node)
  return isSameNode && changedAt >= momentOf(mark.startedAt, 0) ? { changedAt, hasSucceeded: false } : undefined
}

function turnInReceipt({ change, mark }: Source, node: Node): Turn | undefined {
  const { digest, round = 0, outcome, time, begunAt } = receiptFor(node, change) ?? {}
  const isOfMark = round >= (mark.firstRound ?? mark.number) && round <= mark.number
  if (!isSameCommand(digest, mark.digest) || !(isOfMark || mark.isCarriedOver)) return undefined
  if (outcome === 'Succeeded' || outcome === 'Assumed') return { changedAt: momentOf(time, 0), hasSucceeded: true }
  const isChanged = begunAt !== undefined || outcome === 'Suspect' || outcome === 'Unknown'
  return isChanged ? { changedAt: momentOf(begunAt, 0), hasSucceeded: false } : undefined
}

/** A kubelet dates its conditions by the node's clock, which the command may have broken. */
function readinessOf(node: Node, { changedAt }: Turn, now: number): Pick<ChangedNode, 'downSince' | 'backAt'> {
  const since = findCondition(node.status?.conditions, 'Ready')?.lastTransitionTime
  if (!hasReadyCondition(node))
    return { downSince: Math.min(now, Math.max(changedAt, momentOf(since, now))), backAt: undefined }
  const at = momentOf(since, 0)
  // A time that lies ahead comes from a node with a wrong clock, and would count as news again and again.
  const isNews = at > momentOf(lastTurnOf(node)?.time, 0) && at <= now
  return { downSince: undefined, backAt: isNews ? at : undefined }
}

function changedNode(source: Source, node: Node, turn: Turn): ChangedNode {
  const { change = '', outcome, command } = lastTurnOf(node) ?? {}
  const isOwn = isSameChange(change, source.change)
  const { finalBootId = currentBootId(node) } = (outcome === 'Succeeded' && command) || {}
  return {
    name: node.metadata.name,
    uid: node.metadata.uid,
    ...turn,
    ...readinessOf(node, turn, source.now),
    isSuspect: receiptFor(node, source.change)?.outcome === 'Suspect' || (isOwn && isSuspectOfRun(node)),
    hasFailedOtherwise: !isOwn && turn.hasSucceeded && (outcome !== 'Succeeded' || isSuspectOfRun(node)),
    hasRebooted: turn.hasSucceeded && finalBootId !== currentBootId(node),
  }
}

/** A node that an autoscaler or a termination handler is removing is left out, and so is one that was down before its command. */
export function changedNodes(source: Source, nodes: readonly Node[]): ChangedNode[] {
  return nodes.flatMap((node) => {
    const turn = isLeaving(node.spec) ? undefined : (turnInRecord(source, node) ?? turnInReceipt(source, node))
    return turn ? changedNode(source, node, turn) : []
  })
}

/** Returns the nodes that another process has given another command since the round reached the cluster with this one. */
export const overwrittenNodes = ({ change, mark }: Source, nodes: readonly Node[]): Node[] =>
  nodes.filter((node) => {
    const { digest, round, time = '', outcome } = receiptFor(node, change) ?? {}
    const isOther = round === mark.number && outcome === 'Succeeded' && !isSameCommand(digest, mark.digest)
    return isOther && time > mark.startedAt
  })

/** Returns the nodes that were deleted or rebuilt before anybody saw them come back from a command that has not failed. */
export function lostInTurn({ mark, record }: Source, nodes: readonly Node[]): { name: string; startedAt: string }[] {
  if (record === undefined || record.options.recreates) return []
  const ids = new Set(nodes.map(idOf))
  return unfinishedCommands(record).flatMap(([name, command]) => {
    const { digest, startedAt, nodeId, wasDown, isBeingRemoved, vanished } = command
    const isOwn = hasBegun(command) && isSameCommand(digest, mark.digest) && startedAt >= mark.startedAt
    const isExcused =
      wasDown || isBeingRemoved || vanished === 'Tolerated' || !(mayStillRun(command) || command.outcome === 0)
    return isOwn && !isExcused && nodeId !== undefined && !ids.has(nodeId) ? { name, startedAt } : []
  })
}
