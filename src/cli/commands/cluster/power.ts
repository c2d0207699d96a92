import {
  type CommandContext,
  type CommandDefinition,
  defineCommand,
  type OptionDefinition,
} from '../../define-command.ts'
import { beginAndFollow, FOLLOW_OPTIONS, followingOf } from '../../nodes/begin-operation.ts'
import { CLUSTER_ARGUMENT } from '../../nodes/cluster-argument.ts'
import { askBeforeHarm, isAttended, YES_OPTION } from '../../terminal/choose.ts'
import { UserError, usageError } from '../../user-error.ts'

interface Power {
  readonly type: 'Start' | 'Stop' | 'Destroy'
  readonly details: string
  readonly options?: readonly OptionDefinition[]
}

/** Defines `kobe cluster start`, `stop` or `destroy`. These operations drain no nodes, because they affect every machine of the cluster. */
function powerCommand({ type, details, options = [] }: Power): CommandDefinition {
  const verb = type.toLowerCase()
  return defineCommand({
    details,
    examples: [
      [`kobe cluster ${verb} prod-1`, 'wait until it finishes'],
      [`kobe cluster ${verb} prod-1 ${type === 'Start' ? '' : '--yes '}--no-wait`, 'return without waiting'],
    ],
    args: [CLUSTER_ARGUMENT],
    options: [...options, ...FOLLOW_OPTIONS],
    async run(context, input) {
      const following = followingOf(input)
      const cluster = input.args[0] ?? ''
      if (type === 'Stop')
        await askBeforeHarm(context, input, `This stops every machine of ${cluster}, without draining its nodes.`)
      if (type === 'Destroy' && input.options.yes !== true) await askForName(context, cluster)
      return await beginAndFollow(context, { cluster, type }, following)
    },
  })
}

export const startCommand = powerCommand({
  type: 'Start',
  details:
    'Starts external etcd, then the control nodes, then the workers. Each step waits until the previous machines run.',
})

export const stopCommand = powerCommand({
  type: 'Stop',
  details:
    'Stops the workers, then the control nodes, then external etcd. No node is drained, so kobe asks first on a terminal.',
  options: [YES_OPTION],
})

export const destroyCommand = powerCommand({
  type: 'Destroy',
  details:
    'Destroys all machines and their data. On a terminal, asks you to type the name of the cluster; in a script, pass --yes.',
  options: [YES_OPTION],
})

async function askForName(context: CommandContext, cluster: string): Promise<void> {
  const { ask } = context
  if (ask === undefined || !isAttended(context))
    throw usageError(`destroy would destroy every machine of ${cluster}`, 'add --yes')
  const answer = await ask(`This destroys every machine of ${cluster}. Type its name to go on: `)
  if (answer.trim() !== cluster) throw new UserError('nothing is destroyed', { why: 'another name was typed' })
}
