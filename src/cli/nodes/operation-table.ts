/** Prints node operations. */

import { elapsed } from '../../base/short-duration.ts'
import type { CommandContext } from '../define-command.ts'
import { since } from '../terminal/live/elapsed.ts'
import { printGaps } from '../terminal/live/gap-table.ts'
import { plainText, textColumns } from '../terminal/live/line.ts'
import { NodeTurn } from '../terminal/live/node-turn.ts'
import { leftText, shownPhase } from '../terminal/live/operation-view.ts'
import { renderOperation } from '../terminal/live/render-operation.ts'
import type { OperationAnswer } from './find-operation.ts'

/** Prints the current state of one operation, node by node. */
export function printOperation(
  { output, terminal, format }: CommandContext,
  operation: OperationAnswer,
  subject?: string,
  now: number = Date.now(),
): void {
  const size = { rows: Number.POSITIVE_INFINITY, columns: textColumns(format) }
  const isWide = format === 'wide'
  const turns = operation.nodes.map((node) => new NodeTurn(node, '', { isWide }, now))
  for (const line of renderOperation({ operation, turns, isWide, subject }, now, size)) {
    output.line(terminal === undefined ? plainText(line) : line)
  }
  printGaps(output, operation, now)
  // Force-deleted pods are listed only for a running operation, because the message of an ended one already names them.
  const deleted = operation.ended ? [] : (operation.forcedPods ?? []).map(({ name }) => name)
  if (deleted.length > 0) output.wrap('', `Deleted despite a disruption budget: ${deleted.join(', ')}`, 'bad')
}

const HEADER = ['OPERATION', 'CLUSTER', 'TYPE', 'PHASE', 'DONE', 'STARTED', 'TOOK']
const WIDE_HEADER = [...HEADER, 'BY', 'MESSAGE']

export function printOperations({ output, format }: CommandContext, operations: readonly OperationAnswer[]): void {
  const wide = format === 'wide'
  const now = Date.now()
  const rows = operations.map((operation) => [
    ...operationRow(operation, now),
    ...(wide ? [operation.requestedBy ?? '-', operation.message ?? '-'] : []),
  ])
  output.table(wide ? WIDE_HEADER : HEADER, rows)
}

function operationRow(operation: OperationAnswer, now: number): string[] {
  const { name, cluster, type, progress, startedAt } = operation
  const begun = since(startedAt, now)
  const done = progress === undefined ? '-' : `${progress.done}/${progress.total}`
  return [
    name,
    cluster,
    type,
    shownPhase(operation),
    done,
    begun === undefined ? '-' : `${begun} ago`,
    tookText(operation, now),
  ]
}

function tookText(operation: OperationAnswer, now: number): string {
  const { startedAt = '', endedAt = '', ended } = operation
  if (!ended) return leftText(operation, now) ?? '-'
  const took = Date.parse(endedAt) - Date.parse(startedAt)
  return Number.isNaN(took) ? '-' : elapsed(took)
}
