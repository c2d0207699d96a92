/** Prints the plan of a round, and its table. */

import { formatDuration } from '../../../../api/duration.ts'
import { accountOfLeftOut, describeCauses } from '../../../../api/node-outcomes.ts'
import { plural } from '../../../../base/plural.ts'
import { asTyped } from '../../../../base/shell-quoted.ts'
import { someOf } from '../../../../base/some-of.ts'
import { describeScripts } from '../../../../core/maintain/command/command-digest.ts'
import { describeRejection } from '../../../../core/maintain/rounds/decisions.ts'
import { asSnapshot, type Round, usesRoundStart, type Wave } from '../../../../core/maintain/rounds/round.ts'
import { blockedNodes, plannedNodes } from '../../../../core/maintain/start/next-night.ts'
import type {
  ClusterPlan,
  ClusterRow,
  Proposal,
  RoundOutcome,
  RoundStatus,
} from '../../../../runs/rounds/round-caller.ts'
import { remarksOf } from '../../../../runs/rounds/round-status.ts'
import type { CommandContext } from '../../../define-command.ts'
import { emptyDirWarning } from '../../../nodes/plan-table.ts'
import type { TypedRequest } from './request.ts'
import { isText } from './terminal.ts'

interface PlanOfRound {
  readonly round: Round
  readonly waves: readonly Wave[]
  readonly plans: readonly ClusterPlan[]
}

function notesOf(plan: NonNullable<ClusterPlan['plan']>): string[] {
  const { leftOut, notes } = plan
  const blocked = blockedNodes(plan)
  return [
    ...(blocked.length > 0 ? [`a drain may be blocked: ${someOf(blocked)}`] : []),
    ...describeCauses(leftOut.map(({ node, ...why }) => accountOfLeftOut({ name: node, ...why }))),
    ...[emptyDirWarning(plan.batches.flatMap(({ nodes }) => nodes)) ?? []].flat(),
    ...notes.flatMap(({ level, message }) => (level === 'Warning' ? message : [])),
  ]
}

function clusterView(
  { context, wave, plan, isDue, repeats, note, silence, refusal }: ClusterPlan,
  waves: readonly Wave[],
) {
  const { bakeMs = 0, maxClusters, requireProof, needsApproval } = waves[wave - 1] ?? {}
  const repeat = repeats && 'no node is due, but one gets the command again, because a later wave needs a proof'
  return {
    ...{ context, wave, isDue, bakeTime: formatDuration(bakeMs), maxClusters, requireProof, needsApproval },
    nodes: plan && plannedNodes(plan),
    unreachable: silence,
    refused: refusal && [refusal.message, refusal.advice.why ?? []].flat().join(': '),
    notes: [
      note,
      silence && `it does not answer: ${silence}`,
      repeat,
      needsApproval && isDue ? 'its wave begins only with an approval' : undefined,
      ...(plan ? notesOf(plan) : []),
    ].filter((text) => text !== undefined),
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
      clusters.map(({ wave, context: name, nodes, bakeTime, unreachable }) => [
        String(wave),
        name,
        String(nodes?.length ?? (unreachable === undefined ? '-' : 'unknown')),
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

export function questionOfRound(
  { options, given }: TypedRequest,
  what: readonly ClusterPlan[] | 'abort' | Proposal,
): string {
  if (what === 'abort')
    return given.context
      ? `Give up the run of ${options.change} in ${given.context}?`
      : `Give up the round of ${options.change} in all its clusters, and reject its command?`
  if ('setAside' in what)
    return what.contexts.length > 0
      ? `Approve ${options.change} for ${what.contexts.join(', ')}?`
      : `Let ${options.change} go on?`
  const due = what.filter(({ context, isDue, repeats }) => (isDue || repeats) && context === (given.context ?? context))
  const nodes = due.reduce((sum, { plan, repeats }) => sum + (repeats ? 1 : (plan?.totalNodes ?? 0)), 0)
  return `Drain ${plural(nodes, 'node')} in ${plural(due.length, 'cluster')}, and run the command for each?`
}

function printRows({ output }: CommandContext, rows: readonly ClusterRow[]): void {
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

const ENDINGS = {
  Finished: 'has ended',
  Aborted: 'was given up',
  Expired: 'was ended for its age',
  Open: 'is unfinished',
}

/** Prints the evidence of a round, as `kobe node status --file` and `kobe node approve` show it. */
export function printStatus(
  context: CommandContext,
  { options: { change }, command }: TypedRequest,
  status: RoundStatus,
): void {
  const { output } = context
  const { round, ended, roundStart, rejection, rows } = status
  output.line(round ? `Round ${round} of ${change} ${ENDINGS[ended ?? 'Open']}.` : `No round of ${change} has begun.`)
  if (roundStart && usesRoundStart(command) && !ended) output.line(`Its {round-start} is ${asSnapshot(roundStart)}.`)
  for (const name of new Set(rows.flatMap(({ watchedBy }) => watchedBy ?? []))) output.line(`It is watched by ${name}.`)
  if (rejection) output.say('', `Its command was rejected ${describeRejection(rejection)}.`, 'busy')
  printRows(context, rows)
}

export const liftedBy = ({ contexts, weakenings, rejection }: Proposal): Proposal['rejection'] =>
  contexts.length === 0 && weakenings === undefined ? rejection : undefined

const describeSnapshot = ({ roundStart, ended }: RoundStatus): string =>
  roundStart && !ended ? `the snapshot ${asSnapshot(roundStart)}` : 'a new snapshot, when the next round begins'

export function showProposal(context: CommandContext, request: TypedRequest, proposal: Proposal): void {
  const { output } = context
  const { contexts, setAside, weakenings } = proposal
  if (!isText(context)) return
  printStatus(context, request, proposal)
  output.line()
  output.line(`Command: ${request.command.map(asTyped).join(' ')}`)
  const lifts = liftedBy(proposal)
  const effects = [
    contexts.length > 0 && `${contexts.join(', ')} will get the command once the earlier waves have passed.`,
    weakenings && `The round will go on with this file, although ${weakenings.join(', and ')}.`,
    lifts && 'The command will no longer be rejected, also in later rounds.',
    setAside.length > 0 && `The round will go on without ${setAside.join(', ')}.`,
    usesRoundStart(request.command) && `The command will install ${describeSnapshot(proposal)}.`,
  ]
  for (const effect of effects) if (effect) output.say('', effect)
}

function describeAbort({ options: { change }, isDryRun }: TypedRequest, round: number | undefined): string {
  if (round === undefined) return `No round of ${change} is unfinished.`
  return `Round ${round} of ${change} ${isDryRun ? 'would be' : 'is'} given up, and its command rejected.`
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
  const { round, verdict, reason, rows, unwatched, waitsFor } = outcome
  if (verdict === undefined) return
  const view = { change: request.options.change, round, verdict, reason, unwatched, waitsFor, clusters: rows }
  if (format === 'json') return output.event({ event: 'round', ...view })
  await output.result(view, () => {
    printRows(context, rows)
    const lines = [headlineOf(request, outcome), unwatched && `${unwatched}.`].filter((line) => line !== undefined)
    if (rows.length > 0) output.line()
    for (const line of lines) output.line(line)
  })
}
