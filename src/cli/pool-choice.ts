/** The options that shape the pool of a Kobe on this machine. */
import { resolve } from 'node:path'
import { type CommandContext, type CommandInput, stringOption } from './define-command.ts'
import type { PoolChoice } from './up/up-options.ts'

export const POOL_CHOICE_OPTIONS = [
  {
    flags: '--pool-file <file>',
    description: 'use this embedded ClusterPool, with its addons and nodes, instead of the default pool',
    complete: 'file',
  },
  { flags: '--strict', description: 'let pods of that pool wait where Kubernetes would not start them' },
] as const

export function poolChoice({ cwd }: CommandContext, input: CommandInput): PoolChoice {
  const file = stringOption(input, 'poolFile')
  return {
    ...(file !== undefined && { poolFile: resolve(cwd, file) }),
    ...(input.options['strict'] === true && { strict: true }),
  }
}
