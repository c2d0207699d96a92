/** The `<kind> <name>` arguments that identify a pool or a lease. */
import type { ArgumentDefinition } from './define-command.ts'

export const SUBJECT_ARGUMENTS: readonly ArgumentDefinition[] = [
  { name: 'kind', description: 'resource type', required: true, choices: ['pool', 'lease'] },
  {
    name: 'name',
    description: 'name of the pool; id, alias or pool of the lease',
    required: true,
    complete: 'lease',
  },
]
