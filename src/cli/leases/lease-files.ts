/** The kubeconfig files that the CLI put leases into, so that `release` and `purge` can take them out again. */
import { existsSync, readdirSync } from 'node:fs'
import { delimiter, join, resolve } from 'node:path'
import { errorMessage } from '../../base/error-message.ts'
import type { KobeApi, LeaseSummary } from '../../client/api.ts'
import { ignoreError, KobeError } from '../../client/errors.ts'
import { shortId } from '../../client/kubeconfig-entries.ts'
import { probeCluster } from '../../client/probe-cluster.ts'
import { exposureOf } from '../../client/save-file.ts'
import type { UsableLease } from '../../client/wait-for-lease.ts'
import type { CommandContext } from '../define-command.ts'
import { changeRecord, type FileRecord, isSameFile, readRecords } from './file-records.ts'
import { isActive } from './find-lease.ts'

/** Commands that touch no file do not load the YAML parser. */
const writer = () => import('../../client/kubeconfig-file.ts')

const kubeFolder = ({ env }: CommandContext): string => join(env.home, '.kube')

function pathOf({ env, cwd }: CommandContext, path: string): string {
  return resolve(cwd, path === '~' || path.startsWith('~/') ? join(env.home, path.slice(1)) : path)
}

export async function checkLeaseFile(context: CommandContext, path: string | undefined): Promise<void> {
  if (path !== undefined) await (await writer()).checkKubeconfig(pathOf(context, path))
}

/** Adds the lease to a kubeconfig as the context `kobe-<pool>-<short id>`, and returns the path. */
export async function writeLeaseFile(context: CommandContext, lease: UsableLease, given?: string): Promise<string> {
  const { env, output } = context
  const api = await context.api()
  const stem = `kobe-${lease.profile}-${shortId(lease.id)}`
  const path = pathOf(context, given ?? join(kubeFolder(context), `${stem}.yaml`))
  const [identity, { addLease, markOf }] = await Promise.all([identityOf(api), writer()])
  const record = { endpoint: api.target.endpoint, path, identity, ...markOf(lease) }
  const isKnown = readRecords(env).some((other) => isSameFile(record, other))
  // Record it first: a file that is not recorded would never be cleaned up.
  await changeRecord(env, record, 'add')
  try {
    await addLease(path, lease, stem)
  } catch (error) {
    if (!isKnown) await changeRecord(env, record, 'forget')
    throw error
  }
  const exposure = exposureOf(path)
  if (exposure !== undefined) output.note(`warning: ${exposure}`)
  return path
}

/** Without an answer the record is treated like one of an earlier release, which is safe. */
async function identityOf(api: KobeApi): Promise<string | undefined> {
  const status = await api.call('getStatus', {}, { timeoutMs: 5_000, patienceMs: 2_000 }).catch(ignoreError())
  return status?.auth.sessions[0]?.identity
}

export function recordedFiles({ env }: CommandContext, { target }: KobeApi): readonly FileRecord[] {
  return readRecords(env).filter(({ endpoint }) => endpoint === target.endpoint)
}

/** The recorded files of these leases, and those in `~/.kube` that are named after them. */
export function filesOf(context: CommandContext, api: KobeApi, ids: readonly string[]): readonly FileRecord[] {
  const recorded = recordedFiles(context, api).filter(({ id }) => ids.includes(id))
  const folder = kubeFolder(context)
  const named = (existsSync(`${folder}/`) ? readdirSync(folder) : []).flatMap((name) =>
    ids
      .filter((id) => name.startsWith('kobe-') && name.endsWith(`-${shortId(id)}.yaml`))
      .map((id) => ({ endpoint: api.target.endpoint, id, path: join(folder, name) })),
  )
  return [...recorded, ...named.filter((file) => !recorded.some((record) => isSameFile(file, record)))]
}

/**
 * Returns the caller's files whose leases have ended. IMPORTANT: read `files` before `leases`, or a lease that another
 * command creates in between looks ended.
 */
export async function orphansAmong(
  api: KobeApi,
  files: readonly FileRecord[],
  leases: readonly LeaseSummary[],
): Promise<readonly FileRecord[]> {
  const listed = new Map(leases.map((lease) => [lease.id, lease]))
  const caller = files.some(({ id }) => !listed.has(id)) ? await identityOf(api) : undefined
  const orphans: FileRecord[] = []
  for (const file of files) {
    const lease = listed.get(file.id)
    if (lease === undefined ? await hasEnded(file, caller) : !isActive(lease)) orphans.push(file)
  }
  return orphans
}

/** A lease that is missing from the caller's list may be someone else's: two policies can even know the same name. */
async function hasEnded(file: FileRecord, caller: string | undefined): Promise<boolean> {
  if (file.identity !== undefined && file.identity !== caller) return false
  // Removing the lease reports a file that cannot be read, and changes nothing.
  const access = await (await writer()).accessIn(file.path, file).catch(ignoreError())
  if (access === undefined) return true
  const { state } = await probeCluster(access)
  // Without an answer, as after `kobe down --purge`, only a record that names the caller is known to be an orphan.
  return state === 'unknown' ? file.identity !== undefined : state === 'ended'
}

export interface Cleanup {
  /** Files that were deleted. */
  readonly removed: readonly string[]
  /** Files that stay, without the lease. */
  readonly updated: readonly string[]
  /** Files that could not be changed. They stay recorded. */
  readonly failed: readonly string[]
}

export async function cleanUp({ env, output }: CommandContext, files: readonly FileRecord[]): Promise<Cleanup> {
  const paths = { file: new Set<string>(), entries: new Set<string>(), nothing: new Set<string>() }
  const failed: string[] = []
  for (const file of files) {
    try {
      paths[await (await writer()).removeLease(file.path, file)].add(file.path)
      await changeRecord(env, file, 'forget')
    } catch (error) {
      if (!(error instanceof KobeError)) throw error
      failed.push(file.path)
      const why = error.why === undefined ? '' : ` (${error.why})`
      output.note(
        `warning: ${error.message}${why}; after a repair, \`kobe purge --orphans-only\` removes ${file.id} from it`,
      )
    }
  }
  return { removed: [...paths.file], updated: [...paths.entries].filter((path) => !paths.file.has(path)), failed }
}

/**
 * Takes the leases of a Kobe that is gone for good out of their files, and only warns if it cannot. They are recognized by
 * its self-issued CA, because another Kobe may have had the same address, and a stopped one cannot list its leases.
 */
export async function cleanUpAfterKobe(context: CommandContext, caPem: string): Promise<void> {
  const { env, output } = context
  const warn = (error: unknown): undefined => {
    output.note(`warning: a kubeconfig may keep an ended lease: ${errorMessage(error)}`)
  }
  // The first certificate of a bundle is the one that signs.
  const signerOf = (pem: string) => /-----BEGIN CERTIFICATE-----[^-]+/.exec(pem)?.[0]
  const signer = signerOf(caPem)
  if (signer === undefined) return
  try {
    const files: FileRecord[] = []
    for (const file of readRecords(env)) {
      const access = await (await writer()).accessIn(file.path, file).catch(warn)
      if (signerOf(Buffer.from(access?.caData ?? '', 'base64').toString()) === signer) files.push(file)
    }
    const { removed, updated } = await cleanUp(context, files)
    for (const path of removed) output.hint(`removed ${path}`)
    for (const path of updated) output.hint(`removed the ended leases from ${path}`)
    warnOfStaleKubeconfig(context, removed)
  } catch (error) {
    warn(error)
  }
}

/** When KUBECONFIG names a missing file, kubectl tries localhost:8080 and fails with an error that does not mention the file. */
export function warnOfStaleKubeconfig({ env, cwd, output }: CommandContext, removed: readonly string[]): void {
  const paths = env.kubeconfig?.split(delimiter).filter(Boolean) ?? []
  const stale = paths.filter((path) => removed.includes(resolve(cwd, path)))
  if (stale.length === 0) return
  const advice = stale.length === paths.length ? 'run `unset KUBECONFIG`' : `remove ${stale.join(', ')} from it`
  output.hint(`KUBECONFIG still points to a released cluster: ${advice}`)
}
