/** The options that shape the pool of a Kobe on this machine. */

import { resolve } from 'node:path'
import { type CommandContext, type CommandInput, flagOf, stringOption } from './define-command.ts'
import type { PoolChoice } from './up/up-options.ts'
import { usageError } from './user-error.ts'

export const POOL_CHOICE_OPTIONS = [
  {
    flags: '--pool-file <file>',
    description: 'use this embedded ClusterPool, with its addons and nodes, instead of the default pool',
    complete: 'file',
  },
  { flags: '--strict', description: 'let pods of that pool wait where Kubernetes would not start them' },
  {
    flags: '--containers',
    description: 'experimental: really run pods, under Docker or Podman; a lease is root on this machine',
  },
] as const

export function poolChoice({ cwd }: CommandContext, input: CommandInput): PoolChoice {
  const file = stringOption(input, 'poolFile')
  const containers = input.options['containers'] === true
  const simulated = ['strict', 'fromFile'].find((name) => input.options[name] !== undefined)
  if (containers && simulated !== undefined)
    throw usageError(
      `--containers and ${flagOf(simulated)} cannot be used together`,
      `leave out ${flagOf(simulated)}, which is for simulated pods`,
    )
  return {
    ...(containers && { containers }),
    ...(file !== undefined && { poolFile: resolve(cwd, file) }),
    ...(input.options['strict'] === true && { strict: true }),
  }
}
