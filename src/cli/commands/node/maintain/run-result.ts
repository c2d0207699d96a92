/** Prints the summary at the end of `kobe node maintain` or `kobe node retire`, and that of an abort. */

import { namesOf } from '../../../../api/node-outcomes.ts'
import { Label } from '../../../../api/v1alpha1/labels.ts'
import { plural } from '../../../../base/plural.ts'
import { someOf } from '../../../../base/some-of.ts'
import type { OperationView } from '../../../../client/follow-operation.ts'
import { type Account, describeAccount, leftNodes } from '../../../../core/maintain/end/account.ts'
import { clusterWords } from '../../../../core/maintain/maintain-request.ts'
import type { RunRecord } from '../../../../core/maintain/record/record.ts'
import { describeDeletable } from '../../../../core/maintain/retire/retirement-checks.ts'
import { mayStillRun } from '../../../../core/maintain/turns/command-stage.ts'
import { namesOfOngoingGaps } from '../../../../core/nodes/gaps/report-gaps.ts'
import { named } from '../../../../core/nodes/state/problem.ts'
import type { Abort, Outcome, RunResult } from '../../../../runs/caller.ts'
import { type CordonedNode, describeCordoned } from '../../../../runs/cordoned-nodes.ts'
import { printResult } from '../../../terminal/live/watch-operation.ts'
import { SYSTEM_COLUMNS, systemRow } from '../report/run-report.ts'
import { viewOfRun } from './show-progress.ts'
import { isText, type Terminal } from './terminal.ts'

/** Returns the account as the terminal and the report print it. Both list the cordons themselves, with their causes. */
export function describeCounts(account: Account, { doneWithOtherCommand, resumable }: Partial<RunResult> = {}): string {
  const how = resumable ? 'resume with --retry NODE' : 'start a new run that names it with --node'
  const advice = doneWithOtherCommand
    ? ` An outdated node got an earlier command. To give it the present one, ${how}.`
    : ''
  return `${describeAccount(account, { namesCordons: false }) || 'No node was due'}.${advice}`
}

type Run = Terminal & Outcome & { readonly record: RunRecord }

function describeLeft({ account, error, remedy }: Outcome): string[] {
  const left = account && !error ? namesOf(leftNodes(account)) : []
  if (left.length === 0) return []
  return remedy
    ? [`The window has closed. To go on, ${remedy}.`]
    : [`Only ${someOf(left)} is left, because Kobe is running on it.`]
}

function resultEvent({ verdict, reason, account, result, undelivered = [] }: Outcome): object {
  const { nodes, dueNext, controlNodes } = account ?? {}
  return {
    event: 'result',
    verdict,
    reason,
    nodes,
    dueNext,
    controlNodes,
    ...result,
    ...(undelivered.length > 0 && { undelivered }),
  }
}

export async function printOutcome(terminal: Terminal, outcome: Outcome): Promise<void> {
  const { output, format } = terminal.context
  const { abort, record, result, account, operation } = outcome
  if (abort) return await printAbort(terminal, abort)
  if (format === 'json') output.event(resultEvent(outcome))
  if (!isText(terminal.context) || !record || !result || !account) return
  if (operation) printSummary({ ...terminal, ...outcome, record }, result, describeCounts(account, result))
  const cordons = operation ? [] : result.cordoned.map(describeCordoned)
  for (const line of [...cordons, ...describeLeft(outcome)]) output.line(line)
}

function printSummary(run: Run, result: RunResult, counts: string): void {
  const { context, operation } = run
  const { output } = context
  const ended = run.hasEnded && operation ? viewOfRun(operation, run.record, run.cluster) : undefined
  // If stdout is closed, the summary goes to stderr. That happens with `kobe ... | tee`, because Ctrl-C also ends `tee`.
  if (context.isStdoutClosed?.()) {
    output.note([ended?.result?.headline ?? [], counts, result.cordoned.map(describeCordoned)].flat())
    return
  }
  printSystems(context, result)
  output.line()
  // A drill is judged by its requests, so what the restarts were judged by would mislead.
  printResult(context, ended, { showsBasis: run.record.options.drill === undefined })
  // The workloads that are still down are printed here if the operation was cut short, because it then has no result that would name them.
  const down = ended === undefined ? namesOfOngoingGaps(operation?.status?.gaps) : []
  if (down.length > 0) output.say('', `Down: ${named(down)}.`, 'busy')
  output.say('', counts)
  printStillCordoned(run, result, ended)
  if (ended?.phase !== 'Succeeded')
    for (const { node, why } of result.unreleased) output.say('', `${node} keeps the marks of the run: ${why}`)
  printRetired(run, result, ended)
}

function printRetired(run: Run, result: RunResult, ended: OperationView | undefined): void {
  const { output } = run.context
  const { deletable, joined, done, resumable } = result
  if (deletable === undefined || done.length === 0) return
  if (ended?.phase === 'Succeeded' && !resumable)
    for (const line of describeDeletable({ deletable, joined }, run.record.options)) output.say('', line)
  else if (run.remaining?.length)
    output.say('', 'The nodes that are done stay cordoned. Delete none before the run has succeeded.')
}

/**
 * Prints the nodes that stay cordoned, with the reasons. If the only such node is the one that failed, and its command
 * has ended, the reason is left out because the error that follows gives it.
 */
function printStillCordoned(run: Run, result: RunResult, ended: OperationView | undefined): void {
  const { context } = run
  const [{ node = '' } = {}, another] = result.cordoned
  const command = run.record.commands.get(node)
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

function printCordoned(session: Terminal, cordoned: readonly CordonedNode[]): void {
  for (const one of cordoned) session.context.output.say('', describeCordoned(one))
  printExcluded(session, cordoned)
}

function printExcluded({ context: { output }, request }: Terminal, cordoned: readonly CordonedNode[]): void {
  const names = cordoned.flatMap(({ node, isExcluded }) => (isExcluded ? node : []))
  if (names.length === 0) return
  const subject = names.length === 1 ? `${names[0]} also stays` : `${someOf(names)} also stay`
  output.say('', `${subject} out of the load balancers. If you uncordon a node by hand, remove its label too:`)
  output.line(`  kubectl label node ${names.join(' ')} \\`)
  output.line(`    ${Label.excludeFromLoadBalancers}-${clusterWords(request)}`)
}

function adviceFor({ request }: Terminal, { cordoned, suspects: all }: Abort): string[] {
  const { suspects = [], others = [] } = Object.groupBy(
    cordoned.map(({ node }) => node),
    (name) => (all.includes(name) ? 'suspects' : 'others'),
  )
  const next = request.verb === 'maintain' ? ', or until a new run has repaired it. That run takes it first' : ''
  return [
    others.length > 0 &&
      `Check ${named(others)}. Once you are sure of a node, run \`kubectl uncordon NODE${clusterWords(request)}\`${request.verb === 'maintain' ? ', or let its change repair it' : ''}. An autoscaler may now remove them.`,
    ...suspects.map((name) => `${name} stays suspect until you uncordon it${next}.`),
  ].filter((line) => line !== false)
}

function describeAbort({ request }: Terminal, { hasRun, leftovers: { givenBack } }: Abort): string[] {
  const tense = request.isDryRun ? 'would be' : 'are'
  const lines = [
    hasRun ? `The run's marks, taints and records ${tense} removed.` : [],
    givenBack?.length
      ? `These nodes ${tense} given back: ${givenBack.join(', ')}. Pods that have moved stay where they are.`
      : [],
  ].flat()
  if (lines.length > 0) return lines
  if (givenBack === undefined) return ['There is no unfinished run.']
  const retired = request.hasSelectors
    ? 'No retired node matches the selector.'
    : 'To give back retired nodes, add a selector.'
  return [`There is no unfinished run. ${retired}`]
}

async function printAbort(terminal: Terminal, abort: Abort): Promise<void> {
  const { context, server } = terminal.cluster
  const { output } = terminal.context
  const { aborted, cordoned, leftovers } = abort
  await output.result({ context, server, aborted, cordoned, ...leftovers }, () => {
    for (const line of describeAbort(terminal, abort)) output.line(line)
    printCordoned(terminal, cordoned)
    for (const line of adviceFor(terminal, abort)) output.line(line)
  })
}
