import { rmSync } from 'node:fs'
import type { KobeApi, LeaseSummary } from '../../client/api.ts'
import { releaseLease } from '../../client/lease-cluster.ts'
import { confirm } from '../choose.ts'
import { type CommandContext, defineCommand } from '../define-command.ts'
import { activeLeases } from '../find-lease.ts'
import { createLeaseFiles } from '../lease-files.ts'
import { warnOfStaleKubeconfig } from '../stale-kubeconfig.ts'
import { EXIT, UserError } from '../user-error.ts'

export const purgeCommand = defineCommand({
  details: [
    'Releases all your bound and pending leases on this endpoint and removes the kubeconfigs that `kobe lease`',
    'wrote for them. Files of other endpoints are kept.',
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
    const active = await activeLeases(context)
    const orphansOnly = input.options['orphansOnly'] === true
    if (!orphansOnly && active.length > 0 && input.options['yes'] !== true) await ask(context, active)
    const released = orphansOnly ? [] : await releaseAll(context, api, active)
    const removed = await removeFiles(context, api, {
      living: new Set(active.map(({ id }) => id).filter((id) => !released.includes(id))),
      released: new Set(released),
    })
    await show(context, released, removed)
    warnOfStaleKubeconfig(context, removed)
    return EXIT.ok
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

async function removeFiles(
  { env }: CommandContext,
  api: KobeApi,
  { living, released }: { readonly living: ReadonlySet<string>; readonly released: ReadonlySet<string> },
): Promise<readonly string[]> {
  const files = createLeaseFiles(env, api.target.endpoint)
  const removed: string[] = []
  for (const { leaseId } of files.tracked()) {
    if (living.has(leaseId)) continue
    const path = await files.remove(leaseId)
    if (path !== undefined) removed.push(path)
  }
  // An untracked file may belong to another endpoint, unless its lease was just released.
  for (const { path } of files.untracked().filter(({ leaseId }) => released.has(leaseId))) {
    rmSync(path, { force: true })
    removed.push(path)
  }
  return removed
}

async function show(
  { output, format }: CommandContext,
  releasedLeases: readonly string[],
  removedKubeconfigs: readonly string[],
): Promise<void> {
  if (format === 'json' || format === 'yaml') {
    await output.data({ releasedLeases, removedKubeconfigs }, format)
    return
  }
  for (const id of releasedLeases) output.line(`${id} released`)
  for (const path of removedKubeconfigs) output.line(`${path} removed`)
  if (releasedLeases.length + removedKubeconfigs.length === 0) output.hint('Nothing to do.')
}
