/** Request options shared by `kobe lease` and `kobe with-lease`. */

import type { LeaseClusterOptions } from '../client/lease-cluster.ts'
import { type CommandInput, durationText, type OptionDefinition, pairsOption, stringOption } from './define-command.ts'
import { EXIT, UserError, usageError } from './user-error.ts'

export const REQUEST_OPTIONS: readonly OptionDefinition[] = [
  { flags: '--ttl <duration>', description: 'lease duration, such as 30m, 1.5h or 1d (default: set by the pool)' },
  { flags: '--name <alias>', description: 'alias for the lease (a-z, 0-9 and -), unique among your active leases' },
  {
    flags: '--from <lease>',
    description: 'start with a copy of the cluster of one of your leases (ID or alias); backend embedded only',
    complete: 'lease',
  },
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
  'ttl' | 'name' | 'from' | 'fresh' | 'verified' | 'diagnostics' | 'metadata'
>

/** Validates locally, so that a typo does not use up a cluster. */
export function requestOptions(input: CommandInput): LeaseRequestOptions {
  const metadata = pairsOption(input, 'metadata', (text) =>
    usageError(`--metadata ${text} is not a name=value pair`, 'for example: --metadata commit=1a2b3c'),
  )
  return {
    ttl: durationText(input, 'ttl'),
    name: aliasOption(input),
    from: stringOption(input, 'from'),
    fresh: input.options['fresh'] === true,
    verified: input.options['verified'] === true,
    // Undefined leaves the decision to the pool.
    diagnostics: input.options['diagnostics'] === true ? true : undefined,
    ...(metadata === undefined ? {} : { metadata }),
  }
}

const LONGEST_ALIAS = 63

/** An invalid alias is refused, not corrected: later commands name the lease by it, and two names could become one. */
function aliasOption(input: CommandInput): string | undefined {
  const alias = stringOption(input, 'name')
  if (alias === undefined) return undefined
  const valid = alias
    .toLowerCase()
    .replaceAll(/[^a-z0-9-]+/g, '-')
    .replace(/^-+/, '')
    .slice(0, LONGEST_ALIAS)
    .replace(/-+$/, '')
  if (valid === alias && alias !== '') return alias
  throw new UserError(`--name '${alias}' is not a valid alias`, {
    why: `an alias has 1 to ${LONGEST_ALIAS} lowercase letters, digits and hyphens, and neither starts nor ends with a hyphen`,
    fix: valid === '' ? 'use a name such as job-42' : `use --name ${valid}`,
    exitCode: EXIT.usage,
  })
}
