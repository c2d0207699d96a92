import type { KobeApi, LeaseSummary } from '../../client/api.ts'
import { releaseLease } from '../../client/lease-cluster.ts'
import { confirm } from '../choose.ts'
import { type CommandContext, defineCommand } from '../define-command.ts'
import { isActive } from '../find-lease.ts'
import { type Cleanup, cleanUp, filesOf, orphansAmong, recordedFiles } from '../lease-files.ts'
import { warnOfStaleKubeconfig } from '../stale-kubeconfig.ts'
import { EXIT, UserError } from '../user-error.ts'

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
  options: [
    { flags: '-y, --yes', description: 'do not ask for confirmation' },
    { flags: '--orphans-only', description: 'only remove the kubeconfigs of ended leases' },
  ],
  async run(context, input) {
    const api = await context.api()
    const recorded = recordedFiles(context, api)
    const leases = await api.call('listLeases', {}, { signal: context.signal })
    const active = leases.filter(isActive)
    const orphansOnly = input.options['orphansOnly'] === true
    if (!orphansOnly && active.length > 0 && input.options['yes'] !== true) await ask(context, active)
    const released = orphansOnly ? [] : await releaseAll(context, api, active)
    const orphans = await orphansAmong(api, recorded, leases)
    const cleanup = await cleanUp(context, [...filesOf(context, api, released), ...orphans])
    await show(context, released, cleanup)
    warnOfStaleKubeconfig(context, cleanup.removed)
    return cleanup.failed.length === 0 ? EXIT.ok : EXIT.failure
  },
})

async function ask(context: CommandContext, active: readonly LeaseSummary[]): Promise<void> {
  const names = active.map(({ id, profile }) => `${id} (${profile})`).join(', ')
  if (context.ask === undefined) {
    throw new UserError(`purge would release ${names}`, { fix: 'add --yes', exitCode: EXIT.usage })
  }
  if (!(await confirm(context, `Release ${names}?`))) {
    throw new UserError('nothing was released', { exitCode: EXIT.failure })
  }
}

async function releaseAll(
  { signal }: CommandContext,
  api: KobeApi,
  active: readonly LeaseSummary[],
): Promise<readonly string[]> {
  const done: string[] = []
  for (const { id } of active) {
    await releaseLease(api, id, signal)
    done.push(id)
  }
  return done
}

async function show(
  { output, format }: CommandContext,
  releasedLeases: readonly string[],
  { removed, updated, failed }: Cleanup,
): Promise<void> {
  if (format === 'json' || format === 'yaml') {
    await output.data(
      { releasedLeases, removedKubeconfigs: removed, updatedKubeconfigs: updated.length === 0 ? undefined : updated },
      format,
    )
    return
  }
  for (const id of releasedLeases) output.line(`${id} released`)
  for (const path of removed) output.line(`${path} removed`)
  for (const path of updated) output.line(`${path} updated`)
  if ([...releasedLeases, ...removed, ...updated, ...failed].length === 0) output.hint('Nothing to do.')
}
