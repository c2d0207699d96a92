/** Prints the plan of a run, and builds the confirmation question that follows it. */

import { MAX_NAMED_NODES } from '../../../../api/node-outcomes.ts'
import type { ManagedCluster } from '../../../../api/v1alpha1/managed-cluster.ts'
import { plural } from '../../../../base/plural.ts'
import { asTyped } from '../../../../base/shell-quoted.ts'
import { someOf } from '../../../../base/some-of.ts'
import { hasPlaceholder } from '../../../../core/maintain/command/targets.ts'
import { isSetAside, type RunRecord, unfinishedCommands } from '../../../../core/maintain/record/record.ts'
import { plannedNodes } from '../../../../core/maintain/start/next-night.ts'
import type { PlannedMove, RolloutPlan } from '../../../../core/nodes/state/cluster-insight.ts'
import { named } from '../../../../core/nodes/state/problem.ts'
import { rolloutPlanView } from '../../../../http/clusters/rollout-plan-view.ts'
import type { Choice } from '../../../../runs/choose-nodes.ts'
import { LABEL_WIDTH, printPlan } from '../../../nodes/plan-table.ts'
import { isText, type Terminal } from './terminal.ts'

export function warnWithoutPlaceholder({
  context,
  request: { verb, command, onlyIf = [] },
}: Pick<Terminal, 'context' | 'request'>): void {
  if (verb === 'retire' && command.some((word) => word.includes('{machine}'))) return
  for (const [what, words] of Object.entries({ 'the command': command, '--only-if': onlyIf }))
    if (words.length > 0 && !words.some(hasPlaceholder))
      context.output.note(
        `kobe: ${what} has neither {node} nor {address}, so it does the same for every node unless it reads KOBE_NODE`,
      )
}

function printSkipped(context: Terminal['context'], skipped: Choice['skipped']): void {
  if (!isText(context) || skipped.length === 0) return
  const names = skipped.map(({ node }) => node)
  const shown = someOf(names, context.format === 'wide' ? names.length : MAX_NAMED_NODES)
  context.output.say('', `Not needed, as --only-if says: ${shown}.`)
  context.output.line()
}

export async function showPlan(
  { context, request, cluster, commandCluster }: Terminal,
  { plan, skipped }: Choice,
  record: RunRecord,
  managed: ManagedCluster,
): Promise<void> {
  const { output, format } = context
  const { otherContext: caller } = commandCluster
  const where = { cluster: cluster.context, server: cluster.server, ...(caller && { caller }) }
  const view = { ...rolloutPlanView(plan, managed), ...where, skipped }
  printSkipped(context, skipped)
  const print = (subject?: Parameters<typeof printPlan>[2]): void => {
    printMoves(context, plan.moves)
    printPlan(context, view, subject)
    if (caller === undefined) return
    const own = caller.context === cluster.context ? `${caller.context} at ${caller.server}` : caller.context
    const text = `in your commands, kubectl uses ${cluster.context}, and not your current context ${own}`
    output.say('Context'.padEnd(LABEL_WIDTH), text)
  }
  if (request.isDryRun) return await output.result(view, () => print())
  if (format === 'json') return output.event({ event: 'plan', plan: view })
  if (plan.refused !== undefined || (request.given.yes && (context.quiet || format === 'yaml'))) return
  print([
    ['Cluster', `${cluster.context}, at ${cluster.server}`],
    ['Command', request.commandTitle ?? request.command.map(asTyped).join(' ')],
  ])
  output.line()
  printUnfinished(context, plan, record)
}

function printUnfinished({ output }: Terminal['context'], plan: RolloutPlan, record: RunRecord): void {
  for (const [name, { retry }] of unfinishedCommands(record).filter(([one]) => plannedNodes(plan).includes(one)))
    output.line(
      `${name} goes ${isSetAside(record, name) ? 'last' : 'first'}: its command ${retry ? 'runs' : 'does not run'} again.`,
    )
}

const MAX_MOVES = 50

function printMoves({ output, format }: Terminal['context'], moves: RolloutPlan['moves'] = []): void {
  const shown = format === 'wide' ? moves : moves.slice(0, MAX_MOVES)
  const placeOf = ({ to, unplaced, needRoom = 0 }: PlannedMove): string =>
    [
      someOf(to, format === 'wide' ? to.length : undefined),
      needRoom > 0 && `${needRoom} to new nodes`,
      unplaced > needRoom && `${unplaced - needRoom} without a known place`,
    ]
      .filter(Boolean)
      .join('; ')
  if (shown.length === 0) return
  output.table(
    ['WORKLOAD', 'PODS', 'EXPECTED ON'],
    shown.map((move) => [move.workload, String(move.pods), placeOf(move)]),
  )
  if (shown.length < moves.length) output.line(`and ${moves.length - shown.length} more: -o wide lists all`)
  output.line()
}

/**
 * Returns the confirmation question. With `-o json` no readable plan is printed above it, so the question then names
 * the cluster and the command.
 */
export function questionOf({ context, request, cluster }: Terminal, { totalNodes }: RolloutPlan): string {
  const isAlone = context.format === 'json'
  const nodes = `${plural(totalNodes, 'node')}${isAlone ? ` of ${cluster.context}` : ''}`
  const drain = request.verb === 'retire' ? `Empty ${nodes} for good` : `Drain ${nodes}`
  const command = isAlone ? `\`${request.command.map(asTyped).join(' ')}\`` : 'the command'
  return request.command.length === 0 ? `${drain}?` : `${drain}, and run ${command} for each?`
}

export const questionOfAbort = ({ cluster }: Terminal, givenBack: readonly string[]): string =>
  givenBack.length === 0
    ? `Give up the run in ${cluster.context}, and forget which nodes are done?`
    : `Give up the retirement in ${cluster.context}, and return ${named(givenBack)} to service?`
