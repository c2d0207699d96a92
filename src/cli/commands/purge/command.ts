import { plural } from '../../../base/plural.ts'
import type { LeaseSummary } from '../../../client/api.ts'
import { releaseLease } from '../../../client/end-lease.ts'
import { KobeError } from '../../../client/errors.ts'
import { type CommandContext, type CommandInput, defineCommand, stringOption } from '../../define-command.ts'
import { isActive } from '../../leases/find-lease.ts'
import { HOLDER_OPTIONS, holderFilter, noteTeamLimit } from '../../leases/holder-options.ts'
import {
  type Cleanup,
  cleanUp,
  filesOf,
  orphansAmong,
  recordedFiles,
  warnOfStaleKubeconfig,
} from '../../leases/lease-files.ts'
import { confirm, YES_OPTION } from '../../terminal/choose.ts'
import { EXIT, UserError, usageError } from '../../user-error.ts'

export const purgeCommand = defineCommand({
  details: [
    'Releases all your bound and pending leases on this endpoint and takes them out of their kubeconfigs, as `kobe release`',
    'does. Files of other endpoints and identities are kept.',
    '',
    'With --identity or --team, it releases the leases of that identity or team instead, in the pools that you may use. That',
    'needs the verbs `view` and `release` under `leases` in your AccessPolicy, or under `teamLeases` for your own team.',
  ].join('\n'),
  examples: [
    ['kobe purge', 'release everything, after confirmation'],
    ['kobe purge --yes', 'skip the confirmation'],
    ['kobe purge --orphans-only', 'remove only the kubeconfigs of ended leases'],
    ['kobe purge --identity ada@example.com --reason "left the company"', "someone else's leases"],
  ],
  options: [
    YES_OPTION,
    ...HOLDER_OPTIONS,
    { flags: '--reason <text>', description: "what the holders are told, if the leases are someone else's" },
    { flags: '--orphans-only', description: 'only remove the kubeconfigs of ended leases' },
  ],
  async run(context, input) {
    const api = await context.api()
    const recorded = recordedFiles(context, api)
    const leases = await context.call('listLeases', {})
    const selection = await selectLeases(context, input)
    const active = selection?.active ?? leases.filter(isActive)
    const orphansOnly = input.options.orphansOnly === true
    if (!orphansOnly && active.length > 0 && input.options.yes !== true) await ask(context, active)
    // Pending leases are released first. They would get the clusters that come free, and a lease cannot be released while a
    // fork of it is pending.
    const ordered = active.toSorted(
      (left, right) => Number(right.phase === 'Pending') - Number(left.phase === 'Pending'),
    )
    const { released, refusal } = await releaseAll(context, orphansOnly ? [] : ordered, stringOption(input, 'reason'))
    const orphans = await orphansAmong(api, recorded, leases)
    const cleanup = await cleanUp(context, [...filesOf(context, api, released), ...orphans])
    await show(context, released, cleanup, selection?.searchedPools)
    warnOfStaleKubeconfig(context, cleanup.removed)
    if (refusal !== undefined) throw refusal
    return cleanup.failed.length === 0 ? EXIT.ok : EXIT.failure
  },
})

/**
 * Returns the active leases that `--identity` and `--team` select, or undefined without these options. It says where it
 * has looked, because the server hides the leases of other pools, and a mistyped name selects nothing.
 */
async function selectLeases(context: CommandContext, input: CommandInput) {
  const isSelected = holderFilter(input)
  if (isSelected === undefined) return undefined
  if (input.options.orphansOnly)
    throw usageError('--orphans-only releases no leases', 'remove it, or --identity and --team')
  const active = (await context.call('listLeases', { query: { all: 'true' } })).filter(isSelected).filter(isActive)
  const status = await context.call('getStatus', {})
  noteTeamLimit(context, input, status, active)
  const { auth, pools } = status
  const searchedPools = pools.map(({ name }) => name)
  const holder = (['identity', 'team'] as const)
    .flatMap((option) => (input.options[option] === undefined ? [] : `${option} ${stringOption(input, option)}`))
    .join(' and ')
  const found = active.length === 0 ? 'no active lease' : plural(active.length, 'active lease')
  const where =
    searchedPools.length === 0
      ? 'any pool that you may use'
      : `${searchedPools.length === 1 ? 'pool' : 'pools'} ${searchedPools.join(', ')}`
  context.output.note([`Found ${found} of ${holder} in ${where}.`, describeLimit(auth.sessions[0]?.pools)])
  return { active, searchedPools }
}

/** Says which pools were left out. Even the pattern `*` can leave out a pool whose members run containers. */
const describeLimit = (patterns: readonly string[] = []): string =>
  patterns.includes('*')
    ? 'These are all the pools that your AccessPolicy rule covers.'
    : `Other pools were not searched, because your AccessPolicy rule covers ${patterns.length === 0 ? 'none' : `only ${patterns.join(', ')}`}.`

/**
 * Releases the leases that the caller may release. A lease of the same identity in a pool that the caller's rule does
 * not cover is refused, which must not keep the others from being released.
 */
async function releaseAll(context: CommandContext, leases: readonly LeaseSummary[], reason: string | undefined) {
  const api = await context.api()
  const released: string[] = []
  let refusal: KobeError | undefined
  for (const { id } of leases) {
    try {
      await releaseLease(api, id, context.signal, { reason })
      released.push(id)
    } catch (error) {
      if (!(error instanceof KobeError) || error.reason !== 'pool_forbidden') throw error
      context.output.note(`${id} was not released`)
      refusal = error
    }
  }
  return { released, refusal }
}

async function ask(context: CommandContext, active: readonly LeaseSummary[]): Promise<void> {
  const names = active.map(({ id, profile }) => `${id} (${profile})`).join(', ')
  if (context.ask === undefined) throw usageError(`purge would release ${names}`, 'add --yes')
  if (!(await confirm(context, `Release ${names}?`))) throw new UserError('nothing was released')
}

async function show(
  { output }: CommandContext,
  releasedLeases: readonly string[],
  { removed, updated, failed }: Cleanup,
  searchedPools: readonly string[] | undefined,
): Promise<void> {
  const updatedKubeconfigs = updated.length === 0 ? undefined : updated
  await output.result({ releasedLeases, removedKubeconfigs: removed, updatedKubeconfigs, searchedPools }, () => {
    for (const id of releasedLeases) output.line(`${id} released`)
    for (const path of removed) output.line(`${path} removed`)
    for (const path of updated) output.line(`${path} updated`)
    const isEmpty = [...releasedLeases, ...removed, ...updated, ...failed].length === 0
    if (isEmpty && searchedPools === undefined) output.hint('Nothing to do.')
  })
}
