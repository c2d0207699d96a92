/**
 * Implements `kobe backup`. It copies the state directory into a private folder beside the archive, packs the copy, and
 * renames the result to the archive's name. The copy looks like the state of a stopped Kobe, so that a restored Kobe
 * does not adopt the processes of the original.
 */

import { createWriteStream, existsSync } from 'node:fs'
import { cp, mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { basename, dirname, join, relative } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { createGzip } from 'node:zlib'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { CLUSTER_INSTANCES } from '../../../api/v1alpha1/resources.ts'
import { backUpMember, damageInBackup } from '../../../backends/embedded/records/back-up-member.ts'
import { codeOf } from '../../../base/error-code.ts'
import { errorMessage } from '../../../base/error-message.ts'
import { linkTarget } from '../../../client/save-file.ts'
import { isDamagedCopy } from '../../../embedded-kubernetes/control-plane/index.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { tarOf } from '../../../net/tar.ts'
import { moveIntoPlace } from '../../../net/write-file.ts'
import { markStateDir, memberNames, type StateDir, stateDirAt } from '../../../operator/start/state-dir.ts'
import { IGNORE_ALL, isKobeState } from '../../../operator/start/state-owner.ts'
import type { CommandContext } from '../../define-command.ts'
import { emptyAuthorityFiles, missingAuthorityFile } from '../../local-kobe/damaged-state.ts'
import { describeLeases, listHeldLeases, withHost } from '../../local-kobe/held-leases.ts'
import { entriesOfLosses } from '../../local-kobe/lost-writes.ts'
import { describeOperations, readNodeWork } from '../../local-kobe/node-work.ts'
import { runningProcess } from '../../local-kobe/run-lock.ts'
import { type HeldLease, readSettings, type UpSettings, writeSettings } from '../../local-kobe/settings.ts'
import { EXIT, UserError } from '../../user-error.ts'

const ATTEMPTS = 5

/** Writes a backup of the state directory to `path`, and returns the size of the archive in bytes. */
export async function writeBackup(stateDir: string, path: string, context: CommandContext): Promise<number> {
  const dir = stateDirAt(stateDir)
  const settings = requireState(dir)
  const target = linkTarget(path)
  const work = await mkdtemp(join(dirname(target), '.kobe-backup-')).catch(notWritten(path))
  try {
    const copy = stateDirAt(join(work, 'state', basename(dir.path)))
    const backedUpAt = formatTimestamp(Date.now())
    const { leases, nodeWork, steadyLeases } = await copyState(dir, copy, settings, context)
    writeSettings(copy.settingsFile, { ...settings, leases, nodeWork, backedUpAt })
    const damaged = await findDamage(dir, copy, steadyLeases)
    if (damaged.length > 0 && existsSync(target))
      throw damageError(`no backup was written, so that a damaged one does not replace ${path}`, damaged)
    const bytes = await pack(copy.path, join(work, 'archive'), context.signal)
    await moveIntoPlace(join(work, 'archive'), target)
    // The archive is kept, because it may be the only copy of the intact clusters on a disk that is failing.
    if (damaged.length > 0)
      throw damageError(`the backup in ${path} is damaged, and can be restored only in part`, damaged)
    const missing = leases?.filter(({ storage }) => storage !== 'sqlite') ?? []
    if (missing.length > 0)
      context.output.note(
        describeLeases(
          missing,
          (count) => `warning: the backup lacks the clusters of ${count}, which are not in the state directory`,
        ),
      )
    const unfinished = describeOperations(
      nodeWork?.operations ?? [],
      (count) => `warning: the backup was made during ${count}`,
      'A restore resumes this work, unless Kobe starts with --cancel-operations.',
    )
    if (unfinished.length > 0) context.output.note(unfinished)
    if (!existsSync(dir.host))
      context.output.note('warning: pools and leases are on the host of --host-kubeconfig, and not in the backup')
    return bytes
  } catch (error) {
    context.signal.throwIfAborted()
    return notWritten(path)(error)
  } finally {
    await rm(work, { recursive: true, force: true })
  }
}

/** Checks the copy, and returns the paths of the damaged files and of the missing leased clusters in the state directory. */
async function findDamage(dir: StateDir, copy: StateDir, leases: readonly HeldLease[] = []): Promise<string[]> {
  const original = (path: string): string => join(dir.path, relative(copy.path, path))
  const lostAuthority = missingAuthorityFile(copy, readSettings(copy.settingsFile))
  const damaged = [...emptyAuthorityFiles(copy), lostAuthority ?? []].flat().map(original)
  for (const { member, storage } of leases)
    if (storage === 'sqlite' && member !== undefined && !existsSync(join(copy.members, member)))
      damaged.push(join(dir.members, member))
  for (const folder of [copy.host, ...memberNames(copy).map((name) => join(copy.members, name))])
    damaged.push(...(await damageInBackup(original(folder), folder)))
  for (const name of (await readdir(copy.members)).filter((entry) => entry.endsWith('.snapshot')))
    if (await isDamagedCopy(await readFile(join(copy.members, name)))) damaged.push(join(dir.members, name))
  return damaged
}

const damageError = (message: string, files: readonly string[]): UserError =>
  new UserError(message, {
    why: `these files are damaged: ${files.join(', ')}`,
    fix: 'keep your earlier backups, and check the disk. A cluster that is still running has its objects in memory, so save it with `kobe save` before you stop Kobe',
  })

const notWritten =
  (path: string) =>
  (cause: unknown): never => {
    if (cause instanceof UserError) throw cause
    const isFull = ['ENOSPC', 'EDQUOT'].includes(codeOf(cause))
    const fix = isFull ? 'free twice the size of the state directory there' : 'remove the cause and try again'
    throw new UserError(`no backup was written, and ${path} is unchanged`, { why: errorMessage(cause), fix, cause })
  }

function requireState(dir: StateDir): UpSettings {
  if (!isKobeState(dir.path) || !existsSync(dir.settingsFile))
    throw new UserError(`${dir.path} holds no state of \`kobe up\``, {
      fix: 'run this in the folder of `kobe up`, or pass --state-dir',
      exitCode: EXIT.notFound,
    })
  const settings = readSettings(dir.settingsFile)
  if (settings.storage !== 'memory') return settings
  throw new UserError('`kobe up --memory` keeps no state to back up', { fix: 'save single clusters with `kobe save`' })
}

/**
 * Copies the state directory, and returns the leases and node operations that the copy contains. Starts over if Kobe
 * starts or stops during the copy.
 */
async function copyState(dir: StateDir, copy: StateDir, settings: UpSettings, { env, signal }: CommandContext) {
  const { namespace = env.namespace } = settings
  const isRunning = async () => (await runningProcess(dir.lockFile)) !== undefined
  const observe = async () =>
    (await isRunning()) ? await withHost(dir, (client) => observeHost(client, namespace)) : undefined
  for (let attempt = 1; attempt <= ATTEMPTS; attempt++) {
    await rm(copy.path, { recursive: true, force: true })
    await copyFixedEntries(dir, copy)
    const before = await observe()
    await backUpMember(dir.host, copy.host)
    for (const name of entriesOfLosses(dir)) await cp(join(dir.host, name), join(copy.host, name), { recursive: true })
    const members = await copyMembers(dir, copy, signal)
    const after = await observe()
    if ((before === undefined) !== (after === undefined)) continue
    // If a member's phase changed during the copy, the copied host may list the member as free although the member's
    // copied files already hold a tenant's data. Those files are therefore left out, so that a restored Kobe replaces
    // the member.
    const changed = members.filter((name) => before?.phases.get(name) !== after?.phases.get(name))
    for (const name of changed) await rm(join(copy.members, name), { recursive: true, force: true })
    const { leases, nodeWork } = before ?? settings
    // A lease that began or ended during the copy may lack its cluster in the copy without any damage.
    const isSteady = ({ id, member = '' }: HeldLease): boolean =>
      !changed.includes(member) && (after?.leases.some((lease) => lease.id === id) ?? true)
    return { leases, nodeWork, steadyLeases: leases?.filter(isSteady) }
  }
  throw new Error('Kobe kept starting and stopping meanwhile')
}

async function observeHost(client: KubeClient, namespace: string) {
  const { items } = await client.list(CLUSTER_INSTANCES, { namespace })
  const phases = new Map(items.map(({ metadata, status }) => [metadata.name, `${metadata.uid} ${status?.phase}`]))
  return { phases, leases: await listHeldLeases(client, namespace), nodeWork: await readNodeWork(client, namespace) }
}

/**
 * Copies the TLS files, the host's kubeconfig and the diagnostics. Logs, caches and the files that name running
 * processes are not backed up.
 */
async function copyFixedEntries(dir: StateDir, copy: StateDir): Promise<void> {
  await mkdir(copy.members, { recursive: true, mode: 0o700 })
  markStateDir(copy)
  await writeFile(join(copy.path, '.gitignore'), IGNORE_ALL)
  for (const entry of [dir.tls, dir.hostKubeconfig, join(dir.path, 'diagnostics')].filter(existsSync))
    await cp(entry, join(copy.path, basename(entry)), {
      recursive: true,
      dereference: true,
      filter: (from) => !/(\/lock|\.tmp)$/.test(from),
    })
}

/**
 * Copies the folder of each pool member, and returns the members' names. The `.snapshot` files beside those folders
 * never change, so a plain file copy is safe for them.
 */
async function copyMembers(dir: StateDir, copy: StateDir, signal: AbortSignal): Promise<string[]> {
  const entries = existsSync(dir.members) ? await readdir(dir.members, { withFileTypes: true }) : []
  for (const entry of entries) {
    signal.throwIfAborted()
    const from = join(dir.members, entry.name)
    const to = join(copy.members, entry.name)
    if (entry.isDirectory()) await backUpMember(from, to)
    else if (entry.name.endsWith('.snapshot') && existsSync(from)) await cp(from, to)
  }
  return entries.filter((entry) => entry.isDirectory()).map(({ name }) => name)
}

async function pack(folder: string, archive: string, signal: AbortSignal): Promise<number> {
  await pipeline(
    tarOf(dirname(folder), [`./${basename(folder)}`], { withOwners: true }),
    createGzip(),
    createWriteStream(archive, { flags: 'wx', mode: 0o600 }),
    { signal },
  )
  return (await stat(archive)).size
}
