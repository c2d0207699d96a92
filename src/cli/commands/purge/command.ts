import type { LeaseSummary } from '../../../client/api.ts'
import { releaseLease } from '../../../client/end-lease.ts'
import { type CommandContext, defineCommand } from '../../define-command.ts'
import { isActive } from '../../leases/find-lease.ts'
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
  ].join('\n'),
  examples: [
    ['kobe purge', 'release everything, after confirmation'],
    ['kobe purge --yes', 'skip the confirmation'],
    ['kobe purge --orphans-only', 'remove only the kubeconfigs of ended leases'],
  ],
  options: [YES_OPTION, { flags: '--orphans-only', description: 'only remove the kubeconfigs of ended leases' }],
  async run(context, input) {
    const api = await context.api()
    const recorded = recordedFiles(context, api)
    const leases = await context.call('listLeases', {})
    const active = leases.filter(isActive)
    const orphansOnly = input.options.orphansOnly === true
    if (!orphansOnly && active.length > 0 && input.options.yes !== true) await ask(context, active)
    // Pending forks are released first, because a lease cannot be released while a fork of it is pending.
    const isPendingFork = ({ from, phase }: LeaseSummary) => Number(from !== undefined && phase === 'Pending')
    const ordered = active.toSorted((left, right) => isPendingFork(right) - isPendingFork(left))
    const released = orphansOnly ? [] : ordered.map(({ id }) => id)
    for (const id of released) await releaseLease(api, id, context.signal)
    const orphans = await orphansAmong(api, recorded, leases)
    const cleanup = await cleanUp(context, [...filesOf(context, api, released), ...orphans])
    await show(context, released, cleanup)
    warnOfStaleKubeconfig(context, cleanup.removed)
    return cleanup.failed.length === 0 ? EXIT.ok : EXIT.failure
  },
})

async function ask(context: CommandContext, active: readonly LeaseSummary[]): Promise<void> {
  const names = active.map(({ id, profile }) => `${id} (${profile})`).join(', ')
  if (context.ask === undefined) throw usageError(`purge would release ${names}`, 'add --yes')
  if (!(await confirm(context, `Release ${names}?`))) throw new UserError('nothing was released')
}

async function show(
  { output }: CommandContext,
  releasedLeases: readonly string[],
  { removed, updated, failed }: Cleanup,
): Promise<void> {
  const updatedKubeconfigs = updated.length === 0 ? undefined : updated
  await output.result({ releasedLeases, removedKubeconfigs: removed, updatedKubeconfigs }, () => {
    for (const id of releasedLeases) output.line(`${id} released`)
    for (const path of removed) output.line(`${path} removed`)
    for (const path of updated) output.line(`${path} updated`)
    if ([...releasedLeases, ...removed, ...updated, ...failed].length === 0) output.hint('Nothing to do.')
  })
}
