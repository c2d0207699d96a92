/** Request options shared by `kobe lease` and `kobe with-lease`. */

import { resolve } from 'node:path'
import type { LeaseClusterOptions } from '../client/lease-cluster.ts'
import {
  type CommandContext,
  type CommandInput,
  durationText,
  type OptionDefinition,
  pairsOption,
  stringOption,
} from './define-command.ts'
import { EXIT, UserError, usageError } from './user-error.ts'

export const REQUEST_OPTIONS: readonly OptionDefinition[] = [
  { flags: '--ttl <duration>', description: 'lease duration, such as 30m, 1.5h or 1d (default: set by the pool)' },
  { flags: '--name <alias>', description: 'alias for the lease (a-z, 0-9 and -), unique among your active leases' },
  {
    flags: '--from <lease>',
    description: 'start with a copy of the cluster of one of your leases (ID or alias); backend embedded only',
    complete: 'lease',
  },
  {
    flags: '--from-file <file>',
    description: 'start with the objects in a file of `kobe save`; backend embedded only',
    complete: 'file',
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

export type OpenFile = (lease: { readonly id: string; readonly kubeconfig: string }) => Promise<void>

/** Reads and checks the file of `--from-file`. The result loads it into a new lease. */
export async function fileOption({ cwd, signal }: CommandContext, input: CommandInput): Promise<OpenFile | undefined> {
  const path = stringOption(input, 'fromFile')
  if (path === undefined) return undefined
  // With the last two, the command could hand out a cluster that it has not loaded.
  const { from, ensure, wait } = input.options
  const [other] = Object.entries({ from, ensure, 'no-wait': wait === false }).find(([, value]) => value) ?? []
  if (other !== undefined) throw usageError(`--from-file cannot be combined with --${other}`, 'remove one of them')
  const { openClusterFile, readClusterFile } = await import('../client/cluster-file.ts')
  const file = await readClusterFile(resolve(cwd, path))
  return (lease) => openClusterFile(file, lease, signal)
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
