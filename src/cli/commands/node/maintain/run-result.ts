/** Prints the summary at the end of `kobe node maintain` or `kobe node retire`. */

import { plural } from '../../../../base/plural.ts'
import { someOf } from '../../../../base/some-of.ts'
import type { OperationView } from '../../../../client/follow-operation.ts'
import { mayStillRun } from '../../../../core/maintain/command-stage.ts'
import type { NodeChanges } from '../../../../core/maintain/node-changes.ts'
import { titled } from '../../../../core/nodes/availability/records/interruptions.ts'
import { namesOfOngoingGaps } from '../../../../core/nodes/gaps/report-gaps.ts'
import { named } from '../../../../core/nodes/state/problem.ts'
import type { SkippedNode } from '../../../../runs/choose-nodes.ts'
import type { UnreleasedNode } from '../../../../runs/node-marks.ts'
import type { FailedReceiver } from '../../../../runs/run-notifier.ts'
import { printResult } from '../../../terminal/live/watch-operation.ts'
import { SYSTEM_COLUMNS, systemRow } from '../report/run-report.ts'
import type { Run } from './follow-run.ts'
import { describeDeletable } from './retirement.ts'
import type { CordonedNode } from './session.ts'
import { describeCordoned, isText, printCordoned, printExcluded } from './session.ts'

export interface RunResult extends NodeChanges {
  /** The emptied nodes that the user may now delete. Set only for `kobe node retire`. */
  readonly deletable?: readonly string[]
  readonly done: readonly string[]
  /** The nodes of `done` that got another command or other arguments than the last resume had. */
  readonly doneWithOtherCommand?: readonly string[]
  readonly notDone: readonly string[]
  readonly suspects: readonly string[]
  readonly skipped: readonly SkippedNode[]
  /** The nodes that the run has gone on without, by `--skip` or `--max-failed`. */
  readonly setAside: readonly SkippedNode[]
  readonly cordoned: readonly CordonedNode[]
  /** The nodes from which Kobe could not remove the run's annotations and taints, because the cluster refused the write. */
  readonly unreleased: readonly UnreleasedNode[]
  readonly resumable: boolean
  /** The receivers of `--notify` that have missed an event. */
  readonly undelivered?: readonly FailedReceiver[]
}

function describeOtherCommand({ doneWithOtherCommand: nodes = [], resumable }: RunResult): string[] {
  const how = resumable ? 'resume with --retry NODE' : 'start a new run that names them with --node'
  return titled('Done with an earlier command or other arguments', nodes).map(
    (sentence) => `${sentence}. To give them the present command, ${how}`,
  )
}

export function describeCounts(result: RunResult): string {
  const { done, notDone, skipped, vanished, joined, deletable } = result
  const setAside = result.setAside.map(({ node }) => node)
  const sentences = [
    `${done.length} of ${plural(done.length + notDone.length + vanished.length, 'node')} done`,
    ...describeOtherCommand(result),
    ...titled(
      'Not done',
      notDone.filter((name) => !setAside.includes(name)),
    ),
    ...titled('Set aside', setAside),
    ...titled('Vanished', vanished),
    ...titled(`Joined during the run, and not ${deletable ? 'retired' : 'maintained'}`, joined),
    ...titled(
      'Skipped by --only-if',
      skipped.map(({ node }) => node),
    ),
  ]
  return `${sentences.join('. ')}.`
}

export function printRunResult(run: Run, result: RunResult, ended: OperationView | undefined): void {
  const { context } = run
  const { output, format } = context
  if (format === 'json') output.event({ event: 'result', ...result })
  if (!isText(context)) return
  // If stdout is closed, the summary goes to stderr. That happens with `kobe ... | tee`, because Ctrl-C also ends `tee`.
  if (context.isStdoutClosed?.()) {
    output.note([ended?.result?.headline ?? [], describeCounts(result), result.cordoned.map(describeCordoned)].flat())
    return
  }
  printSystems(context, result)
  output.line()
  // A drill is judged by its requests, so what the restarts were judged by would mislead.
  printResult(context, ended, { showsBasis: run.store.record.options.drill === undefined })
  // The workloads that are still down are printed here if the operation was cut short, because it then has no result that would name them.
  const down = ended === undefined ? namesOfOngoingGaps(run.runner.operation?.status?.gaps) : []
  if (down.length > 0) output.say('', `Down: ${named(down)}.`, 'busy')
  output.say('', describeCounts(result))
  printStillCordoned(run, result, ended)
  if (ended?.phase !== 'Succeeded')
    for (const { node, why } of result.unreleased) output.say('', `${node} keeps the marks of the run: ${why}`)
  printRetired(run, result, ended)
}

function printRetired(run: Run, result: RunResult, ended: OperationView | undefined): void {
  const {
    context: { output },
    store,
  } = run
  const { deletable, joined, done, resumable } = result
  if (deletable === undefined || done.length === 0) return
  if (ended?.phase === 'Succeeded' && !resumable)
    for (const line of describeDeletable({ deletable, joined }, store.record.options)) output.say('', line)
  else if (done.some((node) => run.runner.hasNode(node)))
    output.say('', 'The nodes that are done stay cordoned. Delete none before the run has succeeded.')
}

/**
 * Prints the nodes that stay cordoned, with the reasons. If the only such node is the one that failed, and its command
 * has ended, the reason is left out because the error that follows gives it.
 */
function printStillCordoned(run: Run, result: RunResult, ended: OperationView | undefined): void {
  const { context, store } = run
  const [{ node = '' } = {}, another] = result.cordoned
  const command = store.record.commands.get(node)
  const isInError =
    !another && ended?.phase === 'Failed' && ended.nodes.find(({ step }) => step === 'Failed')?.name === node
  if (isInError && command !== undefined && !mayStillRun(command)) {
    context.output.line(`${node} stays cordoned.`)
    printExcluded(run, result.cordoned)
  } else printCordoned(run, result.cordoned)
}

/**
 * Prints the kernel, OS, runtime and kubelet versions, with one sentence for each set of nodes that have the same. The
 * largest set is only counted, because it is the others that need a look. `-o wide` prints a row for every node.
 */
function printSystems({ output, format }: Run['context'], { systems }: RunResult): void {
  const rows = systems.map(systemRow)
  if (format === 'wide') {
    output.section(
      SYSTEM_COLUMNS.map((title) => title.toUpperCase()),
      rows,
    )
    return
  }
  const sentenceOf = ([, rebooted, kernel, image, runtime, kubelet]: readonly string[]): string =>
    `${rebooted === 'yes' ? 'rebooted' : 'not rebooted'}; kernel ${kernel}, ${image}, ${runtime}, kubelet ${kubelet}`
  const sets = [...Map.groupBy(rows, sentenceOf)].sort(([, a], [, b]) => b.length - a.length)
  if (rows.length > 0) output.line()
  for (const [at, [sentence, same]] of sets.entries()) {
    const names = same.map(([node = '']) => node)
    const isCounted = at === 0 && names.length > MAX_USUAL_NAMES
    output.say('', `${isCounted ? plural(names.length, 'node') : someOf(names, MAX_NAMES)}: ${sentence}`, 'faint')
  }
}

const MAX_USUAL_NAMES = 3
const MAX_NAMES = 20
