/** Picks the pool when none is given: the only one, or the one the user selects. */
import type { CallOptions } from '../../client/api.ts'
import type { ArgumentDefinition, CommandContext, CommandInput } from '../define-command.ts'
import { choose } from '../terminal/choose.ts'
import { EXIT, UserError } from '../user-error.ts'

export async function choosePool(
  context: CommandContext,
  limits: CallOptions,
  usage = 'kobe lease <pool>',
): Promise<string> {
  const pools = await context.call('listPools', {}, limits)
  const [only, ...others] = pools
  if (only === undefined) {
    throw new UserError('no pool is available to you', {
      fix: 'apply a ClusterPool, or ask for an AccessPolicy that names one',
      exitCode: EXIT.notFound,
    })
  }
  if (others.length === 0) return only.name
  const rows = pools.map(({ name, phase = 'Unknown', ready }) => [name, phase, `${ready} ready`])
  const chosen = await choose(context, 'Which pool?', rows)
  if (chosen !== undefined) return chosen
  throw new UserError('which pool?', {
    why: `there are ${pools.length}: ${pools.map(({ name }) => name).join(', ')}`,
    fix: `\`${usage}\``,
    exitCode: EXIT.usage,
  })
}

export const POOL_ARGUMENT: ArgumentDefinition = {
  name: 'pool',
  description: 'name of the pool (default: the only pool)',
  required: false,
  complete: 'pool',
}

/** Returns the pool that a subcommand of `kobe pool` acts on: its argument, else the only pool, else the one that the user selects. */
export const poolArgument = async (context: CommandContext, { args }: CommandInput, verb: string): Promise<string> =>
  args[0] ?? (await choosePool(context, {}, `kobe pool ${verb} <pool>`))
