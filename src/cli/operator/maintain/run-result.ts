/** What a run says at its end. */

import { plural } from '../../../base/plural.ts'
import type { OperationView } from '../../../client/follow-operation.ts'
import type { NodeChanges } from '../../../core/maintain/node-changes.ts'
import { titled } from '../../../core/nodes/availability/interruptions.ts'
import { printResult, resultLine } from '../../live/watch-operation.ts'
import { SYSTEM_COLUMNS, systemRow } from '../../nodes/run-report.ts'
import type { SkippedNode } from './ask-nodes.ts'
import type { Run } from './follow-run.ts'
import type { CordonedNode } from './session.ts'
import { describeCordoned, isText, printCordoned } from './session.ts'

export interface RunResult extends NodeChanges {
  readonly done: readonly string[]
  readonly notDone: readonly string[]
  readonly suspects: readonly string[]
  readonly skipped: readonly SkippedNode[]
  readonly cordoned: readonly CordonedNode[]
  readonly resumable: boolean
}

export function describeCounts({ done, notDone, skipped, vanished, joined }: RunResult): string {
  const sentences = [
    `${done.length} of ${plural(done.length + notDone.length + vanished.length, 'node')} done`,
    ...titled('Not done', notDone),
    ...titled('Vanished', vanished),
    ...titled('Joined during the run, and not maintained', joined),
    ...titled(
      'Skipped by --only-if',
      skipped.map(({ node }) => node),
    ),
  ]
  return `${sentences.join('. ')}.`
}

export function printRunResult({ context }: Run, result: RunResult, ended: OperationView | undefined): void {
  const { output, format } = context
  if (format === 'json') output.event({ event: 'result', ...result })
  if (!isText(context)) return
  // Ctrl-C also ends a `tee` behind Kobe.
  if (context.isStdoutClosed?.()) {
    output.note([ended?.result?.headline ?? [], describeCounts(result), result.cordoned.map(describeCordoned)].flat())
    return
  }
  if (ended && resultLine(ended)) output.line()
  printResult(context, ended)
  output.section(
    SYSTEM_COLUMNS.map((title) => title.toUpperCase()),
    result.systems.map(systemRow),
  )
  output.line()
  output.line(describeCounts(result))
  printCordoned(context, result.cordoned)
}
