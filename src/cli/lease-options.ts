/** Request options shared by `kobe lease` and `kobe with-lease`. */

import type { LeaseClusterOptions } from '../client/lease-cluster.ts'
import {
  type CommandInput,
  durationOption,
  type OptionDefinition,
  pairsOption,
  stringOption,
} from './define-command.ts'
import { usageError } from './user-error.ts'

export const REQUEST_OPTIONS: readonly OptionDefinition[] = [
  { flags: '--ttl <duration>', description: 'lease duration, such as 30m or 1h30m (default: set by the pool)' },
  { flags: '--name <alias>', description: 'alias for the lease, unique among your active leases' },
  { flags: '--fresh', description: "accept only clusters built from the pool's current template" },
  {
    flags: '--verified',
    description: 'require proof that the cluster is fully destroyed afterwards (cleanup mode VerifiedDestroy)',
  },
  {
    flags: '--diagnostics',
    description: 'capture events, resources and logs when the lease ends; see `kobe diagnostics`',
  },
  { flags: '--metadata <name=value>', description: 'attach metadata to the lease; may be repeated', repeatable: true },
]

export type LeaseRequestOptions = Pick<
  LeaseClusterOptions,
  'ttl' | 'name' | 'fresh' | 'verified' | 'diagnostics' | 'metadata'
>

/** Validates locally, so that a typo does not use up a cluster. */
export function requestOptions(input: CommandInput): LeaseRequestOptions {
  durationOption(input, 'ttl')
  const metadata = pairsOption(input, 'metadata', (text) =>
    usageError(`--metadata ${text} is not a name=value pair`, 'for example: --metadata commit=1a2b3c'),
  )
  return {
    ttl: stringOption(input, 'ttl'),
    name: stringOption(input, 'name'),
    fresh: input.options['fresh'] === true,
    verified: input.options['verified'] === true,
    // Undefined leaves the decision to the pool.
    diagnostics: input.options['diagnostics'] === true ? true : undefined,
    ...(metadata === undefined ? {} : { metadata }),
  }
}
