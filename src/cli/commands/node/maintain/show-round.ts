/** Prints the plan of a round, and its table. */

import { formatDuration } from '../../../../api/duration.ts'
import { accountOfLeftOut, describeCauses } from '../../../../api/node-outcomes.ts'
import { plural } from '../../../../base/plural.ts'
import { asTyped } from '../../../../base/shell-quoted.ts'
import { someOf } from '../../../../base/some-of.ts'
import { describeScripts } from '../../../../core/maintain/command-digest.ts'
import { blockedNodes, plannedNodes } from '../../../../core/maintain/next-night.ts'
import type { Wave } from '../../../../core/maintain/rounds/plan-round.ts'
import type { Round } from '../../../../core/maintain/rounds/round.ts'
import type { ClusterPlan, RoundOutcome } from '../../../../runs/rounds/round-caller.ts'
import { type ClusterRow, remarksOf } from '../../../../runs/rounds/round-status.ts'
import type { CommandContext } from '../../../define-command.ts'
import type { TypedRequest } from './request.ts'
import { isText } from './terminal.ts'

interface PlanOfRound {
  readonly round: Round
  readonly waves: readonly Wave[]
  readonly plans: readonly ClusterPlan[]
}

function notesOf(plan: NonNullable<ClusterPlan['plan']>): string[] {
  const { leftOut, gaps = [], notes } = plan
  const blocked = blockedNodes(plan)
  return [
    ...(blocked.length > 0 ? [`a drain may be blocked: ${someOf(blocked)}`] : []),
    ...describeCauses(leftOut.map(({ node, ...why }) => accountOfLeftOut({ name: node, ...why }))),
    ...(gaps.length > 0 ? [`will be down for a while: ${someOf(gaps.map(({ workload }) => workload))}`] : []),
    ...notes.flatMap(({ level, message }) => (level === 'Warning' ? message : [])),
  ]
}

function clusterView({ context, wave, plan, isDue, repeats, note, refusal }: ClusterPlan, waves: readonly Wave[]) {
  const { bakeMs = 0, maxClusters, requireProof } = waves[wave - 1] ?? {}
  const repeat = repeats && 'no node is due, but one gets the command again, because a later wave needs a proof'
  return {
    ...{ context, wave, isDue, bakeTime: formatDuration(bakeMs), maxClusters, requireProof },
    nodes: plan && plannedNodes(plan),
    refused: refusal && [refusal.message, refusal.advice.why ?? []].flat().join(': '),
    notes: [note, repeat, ...(plan ? notesOf(plan) : [])].filter((text) => text !== undefined),
  }
}

function printNotes({ output }: CommandContext, { context, refused, notes }: ReturnType<typeof clusterView>): void {
  if (refused) output.say(`[${context}] `, `It would stop the round: ${refused}`)
  for (const text of notes) output.say(`[${context}] `, text)
}

export async function showRoundPlan(
  context: CommandContext,
  request: TypedRequest,
  { round, waves, plans }: PlanOfRound,
): Promise<void> {
  const { output, format } = context
  const clusters = plans.map((plan) => clusterView(plan, waves))
  const view = {
    change: request.options.change,
    round: round.number,
    isAppliedOnce: round.isAppliedOnce,
    scripts: request.scripts?.files,
    clusters,
  }
  function print(): void {
    const recurrence = round.isAppliedOnce ? 'is applied once to each node' : 'recurs'
    output.line(`Round ${round.number} of the change ${view.change}, which ${recurrence}.`)
    output.line(`Command: ${request.command.map(asTyped).join(' ')}`)
    if (request.scripts) output.say('Note: ', `${describeScripts(request.scripts)}.`)
    output.section(
      ['WAVE', 'CLUSTER', 'DUE', 'BAKE TIME', 'NODES'],
      clusters.map(({ wave, context: name, nodes, bakeTime }) => [
        String(wave),
        name,
        String(nodes?.length ?? '-'),
        bakeTime,
        someOf(nodes ?? [], format === 'wide' ? nodes?.length : undefined) || '-',
      ]),
    )
    output.line()
    for (const cluster of clusters) printNotes(context, cluster)
  }
  if (request.isDryRun) await output.result(view, print)
  else if (format === 'json') output.event({ event: 'plan', plan: view })
  else if (!request.given.yes || (isText(context) && !context.quiet)) print()
}

export function questionOfRound({ options, given }: TypedRequest, what: readonly ClusterPlan[] | 'abort'): string {
  if (what === 'abort')
    return given.context
      ? `Give up the run of ${options.change} in ${given.context}?`
      : `Give up the round of ${options.change} in all its clusters?`
  const due = what.filter(({ context, isDue, repeats }) => (isDue || repeats) && context === (given.context ?? context))
  const nodes = due.reduce((sum, { plan, repeats }) => sum + (repeats ? 1 : (plan?.totalNodes ?? 0)), 0)
  return `Drain ${plural(nodes, 'node')} in ${plural(due.length, 'cluster')}, and run the command for each?`
}

export function printRows({ output }: CommandContext, rows: readonly ClusterRow[]): void {
  const countOf = ({ nodes }: ClusterRow): string =>
    nodes.length === 0 ? '-' : `${nodes.filter((node) => node.state === 'Done').length} of ${nodes.length}`
  output.section(
    ['WAVE', 'CLUSTER', 'STATE', 'HAVE IT', 'PROVEN', 'DETAILS'],
    rows.map((row) => [
      String(row.wave),
      row.context,
      row.state,
      countOf(row),
      row.provenAt ?? '-',
      remarksOf(row).join('. ') || '-',
    ]),
  )
}

function describeAbort({ options: { change }, isDryRun }: TypedRequest, round: number | undefined): string {
  if (round === undefined) return `No round of ${change} is unfinished.`
  return `Round ${round} of ${change} ${isDryRun ? 'would be' : 'is'} given up.`
}

function headlineOf(request: TypedRequest, { round, verdict, rows }: RoundOutcome): string | undefined {
  const {
    options: { change },
    given,
  } = request
  if (verdict === 'Aborted') return given.context ? undefined : describeAbort(request, round)
  const kind = rows.some(({ controlNodes }) => controlNodes.length > 0) ? 'worker' : 'node'
  if (round === undefined) return verdict === 'Succeeded' ? `No ${kind} lacks ${change}.` : undefined
  return `Round ${round} of ${change}${given.context ? ` in ${given.context}` : ''}: ${verdict}.`
}

export async function printRoundResult(
  context: CommandContext,
  request: TypedRequest,
  outcome: RoundOutcome,
): Promise<void> {
  const { output, format } = context
  const { round, verdict, rows, unwatched } = outcome
  if (verdict === undefined) return
  const view = { change: request.options.change, round, verdict, unwatched, clusters: rows }
  if (format === 'json') return output.event({ event: 'round', ...view })
  await output.result(view, () => {
    printRows(context, rows)
    const lines = [headlineOf(request, outcome), unwatched && `${unwatched}.`].filter((line) => line !== undefined)
    if (rows.length > 0) output.line()
    for (const line of lines) output.line(line)
  })
}
