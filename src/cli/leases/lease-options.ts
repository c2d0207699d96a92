/** Request options shared by `kobe lease` and `kobe with-lease`. */

import { resolve } from 'node:path'
import type { KobeApi } from '../../client/api.ts'
import type { KobeError } from '../../client/errors.ts'
import type { LeaseClusterOptions } from '../../client/request-lease.ts'
import {
  type CommandContext,
  type CommandInput,
  durationText,
  type OptionDefinition,
  pairsOption,
  stringOption,
} from '../define-command.ts'
import { EXIT, UserError, usageError } from '../user-error.ts'
import { warnIfOutdated } from './show-lease.ts'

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
  { flags: '--wait-for-quota', description: 'at your limit of leases, wait for one to end instead of failing' },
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
  'ttl' | 'name' | 'from' | 'fresh' | 'waitForQuota' | 'verified' | 'diagnostics' | 'metadata'
>

/** Reads the options of a lease request. They are validated before the request is sent, so that a typo does not use up a cluster. */
export function requestOptions(input: CommandInput): LeaseRequestOptions {
  const metadata = pairsOption(input, 'metadata', (text) =>
    usageError(`--metadata ${text} is not a name=value pair`, 'for example: --metadata commit=1a2b3c'),
  )
  return {
    ttl: durationText(input, 'ttl'),
    name: aliasOption(input),
    from: stringOption(input, 'from'),
    fresh: input.options.fresh === true,
    waitForQuota: input.options.waitForQuota === true,
    verified: input.options.verified === true,
    // Without `--diagnostics` the value is undefined, not false, so that the pool's setting applies.
    diagnostics: input.options.diagnostics === true ? true : undefined,
    ...(metadata === undefined ? {} : { metadata }),
  }
}

/**
 * A function that loads the file of `--from-file` into a new lease's cluster, and warns if the file was saved from an
 * older pool template.
 */
export type OpenFile = (lease: { readonly id: string; readonly kubeconfig: string }, api: KobeApi) => Promise<void>

/** Reads and checks the file of `--from-file`. Returns the function that loads it into a cluster, or undefined without that option. */
export async function fileOption(
  { cwd, signal, output }: CommandContext,
  input: CommandInput,
): Promise<OpenFile | undefined> {
  const path = stringOption(input, 'fromFile')
  if (path === undefined) return undefined
  // `--from` would be a second source of content. With `--ensure` or `--no-wait`, the command could hand out a cluster
  // into which it has not loaded the file.
  const { from, ensure, wait } = input.options
  const [other] = Object.entries({ from, ensure, 'no-wait': wait === false }).find(([, value]) => value) ?? []
  if (other !== undefined) throw usageError(`--from-file cannot be combined with --${other}`, 'remove one of them')
  const { openClusterFile, readClusterFile } = await import('../../client/cluster-file.ts')
  const file = await readClusterFile(resolve(cwd, path))
  const isFresh = input.options.fresh === true
  return async (lease, api) => {
    const { pool_spec_hash: current, profile } = await api.call('getLease', { params: { id: lease.id } }, { signal })
    const doubt = whyNotCurrent(file.specHash, current, `the current template of pool ${profile}`)
    if (isFresh && doubt !== undefined && file.specHash !== undefined)
      throw new UserError(`${path} ${doubt}`, { fix: 'save it again from a fresh cluster, or leave out --fresh' })
    if (doubt !== undefined) output.note(`kobe: warning: ${path} ${doubt}`)
    await openClusterFile(file, lease, signal)
  }
}

/**
 * Loads the file of `--from-file` into a newly leased cluster. Without a file, it only warns if the cluster was built
 * from an outdated template; a file replaces the cluster's content, so that warning would not apply.
 */
export async function takeCluster(
  context: CommandContext,
  api: KobeApi,
  lease: Parameters<OpenFile>[0] & Parameters<typeof warnIfOutdated>[1],
  openFile: OpenFile | undefined,
): Promise<void> {
  if (openFile === undefined) warnIfOutdated(context, lease)
  else await openFile(lease, api)
}

function whyNotCurrent(saved: string | undefined, current: string | undefined, template: string): string | undefined {
  if (current === undefined || saved === current) return undefined
  return saved === undefined
    ? `was saved by an earlier release, so it may not be of ${template}`
    : `is outdated: its cluster was not built from ${template}`
}

/**
 * Returns a retry callback that prints progress while `--wait-for-quota` waits. It ignores other retries, which the API
 * client reports itself.
 */
export const reportQuotaWait =
  ({ output }: CommandContext) =>
  ({ reason, message, why }: KobeError): void => {
    if (reason === 'quota_exhausted') output.progress(`waiting for quota - ${message}: ${why}`)
  }

const MAX_ALIAS_LENGTH = 63

/**
 * Returns the alias of `--name`. An invalid alias is refused and not corrected, because later commands refer to the
 * lease by it, and two different names could be corrected to the same one.
 */
function aliasOption(input: CommandInput): string | undefined {
  const alias = stringOption(input, 'name')
  if (alias === undefined) return undefined
  const valid = alias
    .toLowerCase()
    .replaceAll(/[^a-z0-9-]+/g, '-')
    .replace(/^-+/, '')
    .slice(0, MAX_ALIAS_LENGTH)
    .replace(/-+$/, '')
  if (valid === alias && alias !== '') return alias
  throw new UserError(`--name '${alias}' is not a valid alias`, {
    why: `an alias has 1 to ${MAX_ALIAS_LENGTH} lowercase letters, digits and hyphens, and neither starts nor ends with a hyphen`,
    fix: valid === '' ? 'use a name such as job-42' : `use --name ${valid}`,
    exitCode: EXIT.usage,
  })
}
