/** Implements `kobe node status --change`, which lists the nodes that have a change, and those that lack it. */

import type { Node } from '../../../../api/builtin/node.ts'
import { isControlNode } from '../../../../api/node-facts.ts'
import { compareNaturally } from '../../../../base/compare-naturally.ts'
import { plural } from '../../../../base/plural.ts'
import { someOf } from '../../../../base/some-of.ts'
import { nodesWithOtherCommand, outdatedNodes } from '../../../../core/maintain/changed-command.ts'
import { type Standing, standingOf } from '../../../../core/maintain/receipts.ts'
import { changeOf, isSameChange, type RunRecord } from '../../../../core/maintain/record.ts'
import { isSelected } from '../../../../core/maintain/retired-nodes.ts'
import { momentOf } from '../../../../core/nodes/state/run-facts.ts'
import { listNodes } from '../../../../runs/node-marks.ts'
import { readRun } from '../../../../runs/run-store.ts'
import { type CommandContext, type CommandInput, durationOption } from '../../../define-command.ts'
import { describeCluster } from '../../../host/user-cluster.ts'
import { scopeOf } from '../../../nodes/rollout-options.ts'
import { EXIT, UserError, usageError } from '../../../user-error.ts'
import { inCluster } from './steer-run.ts'

/** Throws if a selector matches nothing, because an alert on overdue nodes would then never fire. */
function selectedNodes(input: CommandInput, all: readonly Node[]): Node[] {
  const { selector = {}, groups = ['workers'] } = scopeOf(input)
  const nodes = all.filter(
    (node) => groups.includes(isControlNode(node) ? 'control' : 'workers') && isSelected(selector, node),
  )
  const missing = selector.names?.find((name) => !nodes.some(({ metadata }) => metadata.name === name))
  if (nodes.length === 0 || missing !== undefined)
    throw usageError(
      `${missing ?? 'no node'} is ${missing ? 'not ' : ''}selected`,
      'correct --node, --zone, --label or --group',
    )
  return nodes.sort((a, b) => compareNaturally(a.metadata.name, b.metadata.name))
}

function whyLacking({ receipt, succeededAt }: Standing): string {
  if (receipt !== undefined && receipt.outcome !== 'Succeeded')
    return `${receipt.outcome} at ${receipt.time}${receipt.cause ? `: ${receipt.cause}` : ''}`
  return succeededAt === undefined ? 'it has had no successful turn' : 'its last success is too old'
}

/** Returns the nodes whose success is from a command that the unfinished run of this change has replaced since. */
const nodesToRepeat = (record: RunRecord | undefined, change: string): string[] =>
  record && isSameChange(changeOf(record.options), change)
    ? [...outdatedNodes(record), ...nodesWithOtherCommand(record)]
    : []

interface Question {
  readonly change: string
  readonly since: number | undefined
  readonly toRepeat: readonly string[]
}

function nodeView(node: Node, { change, since, toRepeat }: Question, now: number) {
  const standing = standingOf(node, change, since ?? 0, now)
  if (toRepeat.includes(node.metadata.name))
    return {
      name: node.metadata.name,
      state: 'Overdue',
      succeededAt: standing.succeededAt,
      receipt: standing.receipt,
      why: 'it has had an earlier command of the unfinished run',
    }
  const { hasChange, receipt, succeededAt } = standing
  const isExcused = !hasChange && since !== undefined && momentOf(node.metadata.creationTimestamp, 0) > since
  const lack = isExcused ? 'Excused' : 'Overdue'
  const why = `${whyLacking(standing)}${isExcused ? '; the node is younger than --older-than' : ''}`
  return {
    name: node.metadata.name,
    state: hasChange ? 'Done' : lack,
    succeededAt,
    ...(!hasChange && { why }),
    receipt,
  }
}

export const showChange = (context: CommandContext, input: CommandInput, change: string): Promise<undefined> =>
  inCluster(context, input, async (cluster) => {
    const { output } = context
    const olderThanMs = durationOption(input, 'olderThan')
    const selected = selectedNodes(input, await listNodes(cluster.client))
    const now = cluster.clock.now()
    const toRepeat = nodesToRepeat((await readRun(cluster.client))?.record, change)
    const nodes = selected.map((node) =>
      nodeView(node, { change, since: olderThanMs && now - olderThanMs, toRepeat }, now),
    )
    const overdue = nodes.flatMap(({ name, state }) => (state === 'Overdue' ? name : []))
    await output.result({ context: cluster.context, server: cluster.server, change, nodes, overdue }, () => {
      output.line(describeCluster(cluster))
      output.line(
        `${nodes.filter(({ state }) => state === 'Done').length} of ${plural(nodes.length, 'node has', 'nodes have')} ${change}.`,
      )
      output.section(
        ['NODE', 'STATE', 'LAST SUCCESS', 'LAST RUN', 'BY', 'WHY'],
        nodes.map(({ name, state, succeededAt, receipt, why }) =>
          [name, state, succeededAt, receipt?.run, receipt?.user, why].map((cell) => cell ?? '-'),
        ),
      )
    })
    if (input.options.failOnOverdue && overdue.length > 0)
      throw new UserError(`${plural(overdue.length, 'node lacks', 'nodes lack')} ${change}: ${someOf(overdue)}`, {
        fix: `run \`kobe node maintain --change ${change}\` with your command; its plan says if a node is blocked`,
        exitCode: EXIT.faulty,
      })
  })
