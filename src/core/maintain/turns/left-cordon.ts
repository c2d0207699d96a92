/**
 * Tracks the cordons that outlast their run. Such a cordon belongs to the changes that have failed on the node: it counts as somebody else's for every
 * other change, and the next run of its own change takes it over, and lifts it after a success.
 */

import type { Node } from '../../../api/builtin/node.ts'
import { parseDuration } from '../../../api/duration.ts'
import { hasReadyCondition } from '../../../api/node-facts.ts'
import { Annotation, OPERATOR_NAME } from '../../../api/v1alpha1/labels.ts'
import { type Receipt, receiptFor } from '../receipts/receipts.ts'
import { type CommandRecord, changeOf, isFinished, isSameChange, type RunRecord, wayOfRun } from '../record/record.ts'
import { currentBootId, isSuspectOfRun, leftCordonsOf } from './node-changes.ts'

/** Whether the cordon waits for this change alone. A suspect node has rules of its own, which also lift its cordon. */
function isLeftFor({ options }: RunRecord, node: Node): boolean {
  const [change = '', another] = leftCordonsOf(node)
  return (
    wayOfRun(options) === 'Maintain' && !isSuspectOfRun(node) && !another && isSameChange(change, changeOf(options))
  )
}

/** Returns the receipt of a command that an aborted run has left on the node, and that may still be running there. */
export function abandonedCommandOn(node: Node, { options }: RunRecord, now: number): Receipt | undefined {
  const timeoutMs = parseDuration(options.commandTimeout) ?? 0
  return leftCordonsOf(node)
    .flatMap((change) => receiptFor(node, change) ?? [])
    .find(({ outcome, time }) => outcome === 'Unknown' && now < Date.parse(time) + timeoutMs)
}

/** Returns the record in which the planned nodes with such a cordon are like those whose command has failed in this run. */
export function withLeftCordons(record: RunRecord, nodes: readonly Node[], planned: ReadonlySet<string>): RunRecord {
  const inherited = nodes.flatMap((node): [string, CommandRecord][] => {
    const { name } = node.metadata
    if (!isLeftFor(record, node) || !planned.has(name) || record.commands.has(name) || !hasReadyCondition(node))
      return []
    const startedAt = receiptFor(node, changeOf(record.options))?.time ?? record.startedAt
    return [[name, { startedAt, bootId: currentBootId(node), outcome: 'Inherited', retry: true }]]
  })
  return inherited.length === 0 ? record : { ...record, commands: new Map([...record.commands, ...inherited]) }
}

/** Returns the annotations with which the run takes over the cordon of a node whose command it has yet to finish. */
export function takeOverCordon(record: RunRecord, node: Node): Record<string, string | null> | undefined {
  const command = record.commands.get(node.metadata.name)
  if (command === undefined || isFinished(command) || !isLeftFor(record, node)) return undefined
  return {
    [Annotation.cordonedFor]: null,
    [Annotation.excludedFor]: null,
    [Annotation.maintenanceCordon]: OPERATOR_NAME,
    [Annotation.maintenanceBootId]: command.bootId,
  }
}
