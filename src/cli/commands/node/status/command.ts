import {
  type CommandContext,
  type CommandInput,
  defineCommand,
  durationOption,
  firstGiven,
  flagOf,
  stringOption,
} from '../../../define-command.ts'
import { EXIT_ON_FREEZE } from '../../../nodes/begin-operation.ts'
import { findOperation, type OperationAnswer } from '../../../nodes/find-operation.ts'
import { printOperation, printOperations } from '../../../nodes/operation-table.ts'
import { SELECTOR_OPTIONS } from '../../../nodes/rollout-options.ts'
import { watchOperation } from '../../../terminal/live/watch-operation.ts'
import { usageError } from '../../../user-error.ts'
import { changeOption, RUN_TARGET_OPTIONS, targetsRun } from '../kubeconfig-options.ts'
import { showFleet } from './fleet-status.ts'

export const nodeStatusCommand = defineCommand({
  details: [
    'With a cluster, shows its current or last operation node by node, and lists the earlier ones. Without one, lists the',
    'operations of all clusters, running ones first. With --follow, output and exit codes are those of `kobe node rollout`.',
    '',
    'With --context, says whether the run of that cluster is alive, does not answer or has ended, and lists its freezes.',
  ].join('\n'),
  examples: [
    ['kobe node status', 'operations of all clusters'],
    ['kobe node status prod-1', 'the latest operation of a cluster, node by node'],
    ['kobe node status prod-1 --follow', 'follow it until it ends'],
    ['kobe node status --context prod', 'the run of `kobe node maintain`, and when each node was patched'],
    ['kobe node status --file os-updates.yaml', 'how far a change has come in each cluster'],
    [
      'kobe node status --context prod --change os-updates --older-than 35d --fail-on-overdue',
      'fail if a node is overdue',
    ],
  ],
  args: [
    {
      name: 'operation-or-cluster',
      description: 'name of the cluster, or of one of its operations (default: all clusters)',
      required: false,
      complete: 'operation',
    },
  ],
  options: [
    { flags: '--fleet <name>', description: 'show the clusters labelled kobe.kunobi.ninja/fleet=<name>, wave by wave' },
    { flags: '-f, --follow', description: 'follow the operation until it ends' },
    { flags: '--timeout <duration>', description: 'stop following after this long; implies --follow' },
    EXIT_ON_FREEZE,
    ...RUN_TARGET_OPTIONS,
    {
      flags: '--change <name>',
      description: 'with --context: list the nodes that have this change, and those that lack it',
    },
    {
      flags: '--older-than <duration>',
      description: 'with --change: count only successes within this time, and excuse younger nodes',
    },
    { flags: '--fail-on-overdue', description: 'with --change: exit with 13 if a node lacks it' },
    {
      flags: '--group <name>',
      description: 'only workers or control (default: both); may be repeated',
      repeatable: true,
    },
    ...SELECTOR_OPTIONS,
  ],
  async run(context, input) {
    const isRun = targetsRun(input, ['fleet', 'follow', 'timeout', 'exitOnFreeze'])
    if (input.options.file) return await (await import('../run/every-cluster.ts')).statusOfFile(context, input)
    const change = changeOption(input)
    const ofChange = firstGiven(input, ['olderThan', 'failOnOverdue', 'group', 'node', 'zone', 'label'])
    if (ofChange && change === undefined) throw usageError(`${flagOf(ofChange)} needs --change`, 'add that option')
    if (change !== undefined && !isRun) throw usageError('--change needs --context or --kubeconfig', 'add one of them')
    if (!isRun) return await showOperations(context, input)
    // The imports are lazy because the modules pull in a Kubernetes client, which most commands do not need.
    if (change !== undefined) return await (await import('../run/change-status.ts')).showChange(context, input, change)
    return await (await import('../run/run-status.ts')).showRun(context, input)
  },
})

async function showOperations(context: CommandContext, input: CommandInput): Promise<number | undefined> {
  const [name] = input.args
  const timeoutMs = durationOption(input, 'timeout')
  const isFollowed = input.options.follow === true || timeoutMs !== undefined
  const fleet = stringOption(input, 'fleet')
  if (fleet !== undefined) {
    if (name === undefined && !isFollowed) return await showFleet(context, fleet)
    throw usageError('--fleet cannot be combined with a name or --follow', 'remove one of them')
  }
  if (name === undefined) {
    if (isFollowed) throw usageError('--follow needs a cluster or an operation', 'name a cluster')
    return await showAll(context)
  }
  const operation = await findOperation(context, name, { orLast: true })
  const exitOnFreeze = input.options.exitOnFreeze === true
  if (isFollowed) return await watchOperation(context, { operation, timeoutMs, exitOnFreeze })
  return await showOne(context, operation)
}

const SHOWN = '50'

async function showAll(context: CommandContext): Promise<undefined> {
  const { output, call } = context
  const answer = await call('listOperations', { query: { limit: SHOWN } })
  const operations = [...answer.operations].sort((one, other) => Number(one.ended) - Number(other.ended))
  await output.result({ operations }, () => {
    if (operations.length > 0) printOperations(context, operations)
    else
      output.note(
        'No operations on the clusters available to you. `kobe node plan <cluster>` shows what a rollout would do.',
      )
  })
}

async function showOne(context: CommandContext, operation: OperationAnswer): Promise<undefined> {
  const { output, call } = context
  const { cluster, name, lastError, message } = operation
  const { operations } = await call('listOperations', { query: { cluster } })
  const others = operations.filter((other) => other.name !== name)
  await output.result({ operation, others }, () => {
    printOperation(context, operation)
    if (lastError !== undefined && lastError !== message) output.line(lastError)
    if (others.length === 0) return
    output.line()
    printOperations(context, others)
  })
}
