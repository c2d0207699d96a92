/**
 * Checks that Kobe starts with the same host API server as before. The operator destroys every member that its host
 * does not know, so a start with another host would destroy all of them.
 */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { hasDatabase } from '../../backends/embedded/records/damaged-files.ts'
import { memberFile } from '../../backends/embedded/records/member-record.ts'
import { shellQuoted } from '../../base/shell-quoted.ts'
import type { OpenBackends } from '../../operator/start/backends.ts'
import { memberNames } from '../../operator/start/state-dir.ts'
import type { UpSettings } from '../local-kobe/settings.ts'
import type { UpContext } from '../local-kobe/up-options.ts'
import { EXIT, UserError } from '../user-error.ts'

type Start = Pick<UpContext, 'options' | 'dir'>

/**
 * Throws if the state directory has members, but the data of the embedded host is missing. Starting anyway would create
 * an empty host that knows none of the members.
 */
export function requireEmbeddedHost({ options, dir }: Start, settings: UpSettings): void {
  if (options.hostKubeconfig !== undefined || settings.storage === 'memory' || memberNames(dir).length === 0) return
  if (hasDatabase(dir.host) || existsSync(join(dir.host, memberFile.record))) return
  throw otherHostError(
    dir,
    `their pools and leases are stored in the host API, and ${dir.host} is missing or incomplete`,
    'restore the whole state directory from a backup, or pass the --host-kubeconfig that Kobe ran with',
  )
}

/** Throws if the host of `--host-kubeconfig` knows none of the members, for example after a change of the current context. */
export async function requireSameGivenHost({ options, dir }: Start, backends: OpenBackends): Promise<void> {
  if (options.hostKubeconfig === undefined || options.memory || !(await backends.hasOnlyOrphans())) return
  throw otherHostError(
    dir,
    `the host in the current context of ${options.hostKubeconfig} has no ClusterInstance with the UID of any of them`,
    'start with the host that Kobe ran with (no --host-kubeconfig for the embedded one), or choose another --state-dir',
  )
}

export function otherHostError(dir: Start['dir'], why: string, fix: string): UserError {
  return new UserError(`this start would destroy the clusters in ${dir.members}`, {
    why,
    fix: `${fix}. To discard the clusters, their kubeconfigs and the CA that clients trust, run \`kobe down --purge --state-dir ${shellQuoted(dir.path)}\``,
    exitCode: EXIT.unavailable,
  })
}
