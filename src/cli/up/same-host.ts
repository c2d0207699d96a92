/** The operator destroys the members that its host does not know, so a start with another host would destroy all of them. */
import { existsSync, readdirSync } from 'node:fs'
import { openMemberFolder } from '../../backends/embedded/records/member-folder.ts'
import { plural } from '../../base/plural.ts'
import { shellQuoted } from '../../base/shell-quoted.ts'
import { EXIT, UserError } from '../user-error.ts'
import type { UpSettings } from './settings.ts'
import type { UpContext } from './up-options.ts'

/** Throws if there are members and the embedded host is missing, or if `--host-kubeconfig` would replace it. */
export async function requireSameHost(
  { options, dir }: Pick<UpContext, 'options' | 'dir'>,
  settings: UpSettings,
): Promise<void> {
  if (!existsSync(dir.members)) return
  const members = readdirSync(dir.members, { withFileTypes: true }).filter((entry) => entry.isDirectory())
  if (members.length === 0 || settings.storage === 'memory') return
  const refusal = (why: string, fix: string): UserError =>
    new UserError(`this start would destroy the ${plural(members.length, 'cluster')} in ${dir.members}`, {
      why,
      fix: `${fix}. To discard the clusters and their kubeconfigs, run \`kobe down --purge --state-dir ${shellQuoted(dir.path)}\``,
      exitCode: EXIT.unavailable,
    })
  const embedded = await openMemberFolder(dir.host).readRecord()
  if (options.hostKubeconfig === undefined && embedded === undefined)
    throw refusal(
      `their pools and leases are stored in the host API, and ${dir.host} is missing or incomplete`,
      'restore the whole state directory from a backup, or pass the --host-kubeconfig that Kobe ran with',
    )
  // The settings have the port of the host that the last start used.
  if (options.hostKubeconfig !== undefined && embedded !== undefined && embedded.port === settings.hostPort)
    throw refusal(
      'their pools and leases are stored in the embedded host API, which --host-kubeconfig replaces',
      'start without --host-kubeconfig, or choose another --state-dir',
    )
}
