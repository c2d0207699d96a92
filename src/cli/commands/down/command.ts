import { existsSync, readFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { shellQuoted } from '../../../base/shell-quoted.ts'
import { findUpwards, LOCK_FILE } from '../../../client/config-files.ts'
import { type CommandContext, defineCommand, stringOption } from '../../define-command.ts'
import { requireServerRuntime } from '../../host/listener-options.ts'
import { cleanUpAfterKobe } from '../../leases/lease-files.ts'
import { usageError } from '../../user-error.ts'

export const downCommand = defineCommand({
  offline: true,
  details: [
    'Finds the Kobe that runs in this folder or in a parent folder, and also stops processes left over from a crash. The',
    'state is kept unless you pass --purge, which never applies to a parent folder. If the state is deleted, as with',
    '`kobe up --memory`, your leases of this Kobe are removed from their kubeconfigs. With `kobe up --host-kubeconfig`,',
    'nothing on the host is deleted, so delete its leases and pools first, while Kobe runs.',
    'The containers of `kobe up --containers` keep running until the state is deleted.',
    '',
    'The command first lists the leases whose clusters it would destroy. These are the clusters in memory, or all clusters',
    'with --purge. It also lists unfinished node operations with their nodes. If the state would be deleted, it lists the',
    'registered clusters too. On a terminal, it then asks for confirmation. The command stops a Kobe in a parent folder only',
    'if no leased cluster would be lost.',
  ].join('\n'),
  examples: [
    ['kobe down', 'stop and keep the state'],
    ['kobe down --purge', 'stop and delete the state'],
  ],
  options: [
    { flags: '--state-dir <path>', description: 'state directory (default: KOBE_STATE_DIR, else ./.kobe)' },
    { flags: '--purge', description: 'also delete the state, including its clusters, leases and keys' },
    { flags: '-y, --yes', description: 'do not ask on a terminal' },
  ],
  async run(context, input) {
    requireServerRuntime('down')
    const { runDown } = await import('./down.ts')
    const given = stringOption(input, 'stateDir')
    const purge = input.options.purge === true
    const stateDir = given === undefined ? findStateDir(context, purge) : resolve(context.cwd, given)
    const caFile = join(stateDir, 'tls', 'ca.crt')
    const ca = readIfPossible(caFile)
    const isOfParent = given === undefined && stateDir !== resolve(context.cwd, context.env.stateDir)
    await runDown({ stateDir, purge, isOfParent, yes: input.options.yes === true }, context)
    // The leases' local files are cleaned up whenever the state is gone, and not only after --purge, because `kobe up
    // --memory` deletes its own state when it stops.
    if (ca !== undefined && !existsSync(caFile)) await cleanUpAfterKobe(context, ca)
  },
})

/** Returns the content of a file, or undefined on any error, so that a damaged state directory does not prevent stopping Kobe. */
function readIfPossible(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return undefined
  }
}

function findStateDir({ cwd, env }: CommandContext, purge: boolean): string {
  const own = resolve(cwd, env.stateDir)
  const lockFile = findUpwards(cwd, join(env.stateDir, LOCK_FILE))
  if (lockFile === undefined || (purge && existsSync(own))) return own
  if (!purge) return dirname(lockFile)
  // --purge never applies to a state directory that was found in a parent folder. Otherwise a project's cleanup script
  // could delete the clusters of a Kobe that runs in the home directory.
  throw usageError(
    `the state of the running Kobe is in a parent folder: ${dirname(lockFile)}`,
    `to delete it, run \`kobe down --purge --state-dir ${shellQuoted(dirname(lockFile))}\``,
  )
}
