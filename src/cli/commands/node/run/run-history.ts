/** Implements `kobe node history`. */

import { describeOutcomes } from '../../../../api/node-outcomes.ts'
import { plural } from '../../../../base/plural.ts'
import { someOf } from '../../../../base/some-of.ts'
import { RunError } from '../../../../core/maintain/maintain-request.ts'
import { type HistoryEntry, missingRuns } from '../../../../core/maintain/receipts/history.ts'
import { isSameChange } from '../../../../core/maintain/record/record.ts'
import { readHistory } from '../../../../runs/history-store.ts'
import { listNodes } from '../../../../runs/node-marks.ts'
import { readRun } from '../../../../runs/run-store.ts'
import { type CommandContext, type CommandInput, durationOption, givenList } from '../../../define-command.ts'
import { describeCluster, type UserCluster } from '../../../host/user-cluster.ts'
import { UserError } from '../../../user-error.ts'
import { changeOption } from '../kubeconfig-options.ts'
import { inCluster } from './steer-run.ts'

function chosenRuns(input: CommandInput, runs: readonly HistoryEntry[], now: number): HistoryEntry[] {
  const change = changeOption(input)
  const names = givenList(input, 'node')
  const since = now - (durationOption(input, 'since') ?? now)
  const ofNodes = <Part extends Pick<HistoryEntry, 'nodes'>>(part: Part): Part => ({
    ...part,
    nodes: part.nodes.filter(({ node }) => names?.includes(node) !== false),
  })
  return runs
    .filter(
      (run) => Date.parse(run.endedAt) >= since && (change === undefined || isSameChange(run.change ?? '', change)),
    )
    .map((run) => ({ ...ofNodes(run), ...(run.earlier && { earlier: run.earlier.map(ofNodes) }) }))
    .filter(({ nodes }) => names === undefined || nodes.length > 0)
}

async function historyOf({ client, clock, context, server }: UserCluster, input: CommandInput) {
  const history = await readHistory(client).catch((error: unknown) => {
    throw error instanceof RunError
      ? new UserError(error.message, { why: error.advice.why, fix: error.advice.fix })
      : error
  })
  const nodes = await listNodes(client)
  const stored = await readRun(client, nodes)
  const unfinished = [stored?.record?.id ?? [], stored?.waiting?.record?.id ?? []].flat()
  const missing = missingRuns(history ?? { completeSince: '', runs: [] }, nodes, unfinished)
  const completeSince = history && [history.completeSince, ...missing.map(({ time }) => time)].sort().at(-1)
  const runs = chosenRuns(input, history?.runs ?? [], clock.now())
  const change = changeOption(input)
  const since = clock.now() - (durationOption(input, 'since') ?? clock.now())
  const decisions = (history?.decisions ?? []).filter(
    (one) => isSameChange(one.change, change ?? one.change) && Date.parse(one.time) >= since,
  )
  return { context, server, completeSince, missing: missing.map(({ run }) => run), unfinished, runs, decisions }
}

type HistoryView = Awaited<ReturnType<typeof historyOf>>

function describeNodes({ nodes, earlier = [] }: HistoryEntry): string {
  const succeeded = nodes.filter(({ outcome }) => outcome === 'Succeeded').length
  const before =
    earlier.length === 0 ? [] : [`Earlier parts: ${[...new Set(earlier.map(({ verdict }) => verdict))].join(', ')}`]
  return [`${succeeded} of ${nodes.length} succeeded`, ...describeOutcomes(nodes), ...before].join('. ')
}

const describeProof = ({ proof, checks = [] }: HistoryEntry): string | undefined =>
  proof && checks.length > 0 ? `${proof}, with ${checks.join(', ')}` : proof

const describeChange = ({ change, command, round, roundStart }: HistoryEntry): string =>
  [change ?? command, round && `round ${round}`, roundStart && `from ${roundStart}`].filter(Boolean).join(', ')

function printHistory({ output, format }: CommandContext, input: CommandInput, view: HistoryView): void {
  const { completeSince, missing, unfinished, runs } = view
  output.line(completeSince ? `The history is complete since ${completeSince}.` : 'This cluster has no history yet.')
  if (missing.length > 0)
    output.say(
      '',
      `It lacks ${plural(missing.length, 'run')} that the nodes remember: ${someOf(missing)}. Either it was deleted, or they lacked the roles of deploy/rbac/maintain.yaml.`,
    )
  if (unfinished.length > 0) output.say('', `Unfinished, so that its entry may still change: ${unfinished.join(', ')}.`)
  output.section(
    ['RUN', 'CHANGE', 'BEGAN', 'ENDED', 'VERDICT', 'PROOF', 'BY', 'REASON', 'OVERRIDES', 'NODES'],
    runs.map((one) =>
      [
        one.run,
        describeChange(one),
        one.startedAt,
        one.endedAt,
        one.verdict,
        describeProof(one),
        one.users.join(', '),
        one.reason,
        one.overrides.join('; '),
        describeNodes(one),
      ].map((cell) => cell || '-'),
    ),
  )
  output.section(
    ['DECISION', 'CHANGE', 'ROUND', 'TIME', 'BY', 'REASON', 'ABOUT'],
    view.decisions.map(({ decision, change, round, time, user, reason, details }) =>
      [decision, change, round, time, user, reason, details].map((cell) => String(cell ?? '-')),
    ),
  )
  if (format !== 'wide' && input.options.node === undefined) return
  output.section(
    ['NODE', 'CHANGE', 'OUTCOME', 'TIME', 'RUN', 'WHY'],
    runs.flatMap(({ run, change, command, nodes, earlier = [] }) =>
      [...earlier.flatMap((part) => part.nodes), ...nodes].map(({ node, outcome, time = '-', why = '-' }) => [
        node,
        change ?? command,
        outcome,
        time,
        run,
        why,
      ]),
    ),
  )
}

export const showHistory = (context: CommandContext, input: CommandInput): Promise<undefined> =>
  inCluster(context, input, async (cluster) => {
    const view = await historyOf(cluster, input)
    await context.output.result(view, () => {
      context.output.line(describeCluster(cluster))
      printHistory(context, input, view)
    })
  })
