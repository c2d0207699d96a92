/** Implements `kobe node status --change`, which lists the nodes that have a change, and those that lack it. */

import type { Node } from '../../../../api/builtin/node.ts'
import { compareNaturally } from '../../../../base/compare-naturally.ts'
import { plural } from '../../../../base/plural.ts'
import { someOf } from '../../../../base/some-of.ts'
import { type NodeStanding, ownSelectors, standingsOf } from '../../../../core/maintain/receipts/change-standing.ts'
import type { RunRecord } from '../../../../core/maintain/record/record.ts'
import { isInSelection } from '../../../../core/maintain/retire/retired-nodes.ts'
import { readChange } from '../../../../runs/history-store.ts'
import { observePresence } from '../../../../runs/run-lock.ts'
import { type CommandContext, type CommandInput, durationOption } from '../../../define-command.ts'
import { describeCluster, type UserCluster } from '../../../host/user-cluster.ts'
import { scopeOf } from '../../../nodes/rollout-options.ts'
import { EXIT, UserError, usageError } from '../../../user-error.ts'
import { inCluster, lineFor } from './steer-run.ts'

/** Throws if a selector matches nothing, because an alert on overdue nodes would then never fire. */
function requireSelected(selection: RunRecord['selection'], all: readonly Node[]): void {
  const nodes = all.filter((node) => isInSelection(selection, node))
  const missing = selection.selector?.names?.find((name) => !nodes.some(({ metadata }) => metadata.name === name))
  if (nodes.length === 0 || missing !== undefined)
    throw usageError(
      `${missing ?? 'no node'} is ${missing ? 'not ' : ''}selected`,
      'correct --node, --zone, --label or --group',
    )
}

/** Returns how the selected nodes of a cluster stand with the change. */
async function readStandings(
  { signal, output }: CommandContext,
  cluster: UserCluster,
  input: CommandInput,
  change: string,
): Promise<NodeStanding[]> {
  const olderThanMs = durationOption(input, 'olderThan')
  const isWorking = async () => (await observePresence(cluster.client, { ...cluster, signal })).live !== undefined
  const warn = (text: string): void => output.note(`kobe: ${text}`)
  const { nodes: all, now, account } = await readChange(cluster, change, isWorking, warn)
  const selection = ownSelectors(scopeOf(input), {})
  requireSelected(selection, all)
  const unfinished = account?.isRetirement === false ? account.nodes : []
  return standingsOf(all, { change, selection, since: olderThanMs && now - olderThanMs, unfinished, now }).sort(
    (a, b) => compareNaturally(a.name, b.name),
  )
}

export const CHOOSE_GROUP =
  'a run takes control nodes only with --group control; to count only the workers here, add --group workers'

export const showChange = (context: CommandContext, input: CommandInput, change: string): Promise<undefined> =>
  inCluster(context, input, async (cluster) => {
    const { output } = context
    const nodes = await readStandings(context, cluster, input, change)
    const overdue = nodes.flatMap(({ name, state }) => (state === 'Overdue' ? name : []))
    await output.result({ context: cluster.context, server: cluster.server, change, nodes, overdue }, () => {
      output.line(describeCluster(cluster))
      output.line(
        `${nodes.filter(({ state }) => state === 'Done').length} of ${plural(nodes.length, 'node has', 'nodes have')} ${change}.`,
      )
      output.section(
        ['NODE', 'STATE', 'OUTCOME', 'LAST SUCCESS', 'LAST RUN', 'BY', 'WHY'],
        nodes.map(({ name, state, outcome, succeededAt, receipt, why }) =>
          [name, state, outcome, succeededAt, receipt?.run, receipt?.user, why].map((cell) => cell ?? '-'),
        ),
      )
    })
    const hasControlNode = nodes.some(({ isControlNode, state }) => isControlNode && state === 'Overdue')
    if (input.options.failOnOverdue && overdue.length > 0)
      throw new UserError(`${plural(overdue.length, 'node lacks', 'nodes lack')} ${change}: ${someOf(overdue)}`, {
        fix: `run \`${lineFor(input, 'maintain', '--change', change)}\` with your command; ${hasControlNode ? CHOOSE_GROUP : 'its plan says if a node is blocked'}`,
        exitCode: EXIT.faulty,
      })
  })
