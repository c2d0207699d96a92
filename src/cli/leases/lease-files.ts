/** Adds leases to kubeconfig files and tracks those files, so that `kobe release` and `kobe purge` can remove the leases again. */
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

/** Loads the kubeconfig editor lazily, so that commands that touch no kubeconfig do not load the YAML parser. */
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
  const { alias, profile } = lease
  const mark = markOf(lease)
  const earlier = readRecords(env).filter((other) => other.id === lease.id && other.path === path)
  const hashes = new Set(earlier.flatMap(({ tokenHash = [], formerHashes = [] }) => [tokenHash, formerHashes].flat()))
  const former = [...hashes].filter((hash) => hash !== mark.tokenHash)
  const formerHashes = former.length > 0 ? former : undefined
  const record = { endpoint: api.target.endpoint, path, identity, alias, profile, ...mark, formerHashes }
  const isKnown = earlier.some((other) => isSameFile(record, other))
  // The file is recorded before it is written, because after a crash in between, an unrecorded file would never be cleaned up.
  await changeRecord(env, record, 'add')
  try {
    await addLease(path, lease, stem, hashes.size > 0 ? record : undefined)
  } catch (error) {
    if (!isKnown) await changeRecord(env, record, 'forget')
    throw error
  }
  const exposure = exposureOf(path)
  if (exposure !== undefined) output.note(`warning: ${exposure}`)
  return path
}

/**
 * Returns the caller's identity, or undefined if the request fails. A file record may lack the identity, as those from
 * older versions do.
 */
async function identityOf(api: KobeApi): Promise<string | undefined> {
  const status = await api.call('getStatus', {}, { timeoutMs: 5_000, patienceMs: 2_000 }).catch(ignoreError())
  return status?.auth.sessions[0]?.identity
}

export function recordedFiles({ env }: CommandContext, { target }: KobeApi): readonly FileRecord[] {
  return readRecords(env).filter(({ endpoint }) => endpoint === target.endpoint)
}

/** Returns the kubeconfig files of these leases: the recorded ones, and those in `~/.kube` that are named after a lease. */
export function filesOf(context: CommandContext, api: KobeApi, ids: readonly string[]): readonly FileRecord[] {
  // The endpoint is not compared, because one Kobe may have several addresses, and the ID of a lease is random.
  const recorded = readRecords(context.env).filter(({ id }) => ids.includes(id))
  const folder = kubeFolder(context)
  const named = (existsSync(`${folder}/`) ? readdirSync(folder) : []).flatMap((name) =>
    ids
      .filter((id) => name.startsWith('kobe-') && name.endsWith(`-${shortId(id)}.yaml`))
      .map((id) => ({ endpoint: api.target.endpoint, id, path: join(folder, name) })),
  )
  return [...recorded, ...named.filter((file) => !recorded.some((record) => isSameFile(file, record)))]
}

/**
 * Returns the kubeconfig files of the caller's ended leases that have `name` as their ID, alias or pool, or of all of
 * them without a name. A lease that the server does not find may be someone else's and still in use, so a file is
 * returned only if its lease is confirmed to have ended.
 */
export async function filesOfEnded(
  context: CommandContext,
  api: KobeApi,
  name: string | undefined,
): Promise<readonly FileRecord[]> {
  const recorded = recordedFiles(context, api)
  // An ID needs no list, which the caller may be unable to get.
  const givenIds = name?.startsWith('lease-') ? [name] : []
  const leases = givenIds.length > 0 ? [] : await context.call('listLeases', {})
  const named = [...recorded, ...leases].filter(
    ({ alias, profile }) => name === undefined || alias === name || profile === name,
  )
  const ids = new Set([...givenIds, ...named.map(({ id }) => id)])
  return await orphansAmong(api, filesOf(context, api, [...ids]), leases)
}

/**
 * Returns those of the caller's kubeconfig files whose leases have ended. IMPORTANT: read `files` before `leases`.
 * Otherwise a lease that another command creates in between looks as if it had ended.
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

/**
 * Returns true if the lease of a kubeconfig has ended, given that it is missing from the caller's list. It may instead
 * belong to someone else, even under the same name in another AccessPolicy, so its cluster is probed with the file's
 * credentials.
 */
async function hasEnded(file: FileRecord, caller: string | undefined): Promise<boolean> {
  if (file.identity !== undefined && file.identity !== caller) return false
  // An unreadable file is treated as ended. That is harmless, because the attempt to remove the lease then reports the
  // problem and changes nothing.
  const access = await (await writer()).accessIn(file.path, file).catch(ignoreError())
  if (access === undefined) return true
  const { state } = await probeCluster(access)
  // If the cluster does not answer, as after `kobe down --purge`, the lease counts as ended only if the record shows
  // that it was the caller's.
  return state === 'unknown' ? file.identity !== undefined : state === 'ended'
}

export interface Cleanup {
  /** The kubeconfig files that were deleted. */
  readonly removed: readonly string[]
  /** The kubeconfig files from which the lease was removed, and which still exist. */
  readonly updated: readonly string[]
  /** The kubeconfig files that could not be changed. Their records are kept for a later attempt. */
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
 * Removes all leases of a Kobe whose state was deleted from their kubeconfig files. Failures are only warnings. The
 * leases are recognized by that Kobe's self-issued CA, because another Kobe may have had the same address, and a
 * stopped Kobe cannot list its leases.
 */
export async function cleanUpAfterKobe(context: CommandContext, caPem: string): Promise<void> {
  const { env, output } = context
  const warn = (error: unknown): undefined => {
    output.note(`warning: a kubeconfig may keep an ended lease: ${errorMessage(error)}`)
  }
  // CA bundles are compared by their first certificate, which is the one that signs.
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

/**
 * Prints a hint if KUBECONFIG names a file that was just removed. kubectl would otherwise try localhost:8080, and fail
 * with an error that does not mention the file.
 */
export function warnOfStaleKubeconfig({ env, cwd, output }: CommandContext, removed: readonly string[]): void {
  const paths = env.kubeconfig?.split(delimiter).filter(Boolean) ?? []
  const stale = paths.filter((path) => removed.includes(resolve(cwd, path)))
  if (stale.length === 0) return
  const advice = stale.length === paths.length ? 'run `unset KUBECONFIG`' : `remove ${stale.join(', ')} from it`
  output.hint(`KUBECONFIG still points to a released cluster: ${advice}`)
}
