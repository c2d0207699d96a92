/**
 * Defines `kobe pool list`, `explain`, `plan` and `wait`, which are other spellings of `kobe pools`, `kobe explain
 * pool`, `kobe plan pool` and `kobe wait pool`.
 */

import type { CommandDefinition } from '../../define-command.ts'
import { defineCommand } from '../../define-command.ts'
import { POOL_ARGUMENT, poolArgument } from '../../pools/choose-pool.ts'
import { explainCommand } from '../explain/command.ts'
import { planCommand } from '../plan/command.ts'
import { poolsCommand } from '../pools/command.ts'
import { POOL_WAIT_DETAILS, WAIT_OPTIONS, waitCommand } from '../wait/command.ts'

function forPool(verb: string, command: CommandDefinition, help: CommandDefinition): CommandDefinition {
  return {
    ...help,
    args: [POOL_ARGUMENT],
    run: async (context, input) =>
      await command.run?.(context, { ...input, args: ['pool', await poolArgument(context, input, verb)] }),
  }
}

export const listCommand = defineCommand({
  ...poolsCommand,
  examples: [['kobe pool list -o wide', 'all pools, with their limits and timeouts']],
})

export const explainPoolCommand = forPool('explain', explainCommand, {
  examples: [['kobe pool explain ci-small', 'why it waits, how well it served its leases, and suggested settings']],
})

export const planPoolCommand = forPool('plan', planCommand, {
  examples: [['kobe pool plan ci-small', 'what happens next']],
})

export const waitPoolCommand = forPool('wait', waitCommand, {
  details: POOL_WAIT_DETAILS,
  examples: [['kobe pool wait ci-small --for ready=2 --timeout 5m', 'for two free clusters']],
  options: WAIT_OPTIONS,
})
