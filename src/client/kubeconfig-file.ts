/**
 * Merges a lease's entries into a kubeconfig file, and later removes only those entries. If the file cannot be parsed
 * or written, the functions throw `KobeError` and leave it unchanged.
 */

import { rmSync, statSync } from 'node:fs'
import { parse, stringify } from 'yaml'
import { isRecord } from '../base/is-record.ts'
import { decodeText } from '../base/text-encoding.ts'
import { readBoundedFile } from '../net/bounded-read.ts'
import { commentsIn, commentsOnly, editYaml } from './edit-yaml.ts'
import { KobeError } from './errors.ts'
import {
  entriesOf,
  isEmpty,
  isMadeByKobe,
  type Kubeconfig,
  type LeaseMark,
  LISTS,
  shortId,
  tokenHashOf,
  withLease,
  withoutLease,
} from './kubeconfig-entries.ts'
import type { ClusterAccess } from './probe-cluster.ts'
import { contentOf, linkTarget, saveFile, withLock, writing } from './save-file.ts'
import type { UserFile } from './user-file.ts'
import { parseYaml } from './user-yaml.ts'

export interface LeaseKubeconfig {
  readonly id: string
  readonly kubeconfig: string
}

export const markOf = ({ id, kubeconfig }: LeaseKubeconfig): LeaseMark => ({
  id,
  tokenHash: tokenHashOf(parse(kubeconfig)),
})

function read(path: string) {
  const bytes = writing(path, () => contentOf(path))
  return { name: path, exists: bytes !== undefined, ...decodeText(bytes ?? Buffer.alloc(0)) }
}

async function configOf(file: UserFile): Promise<Kubeconfig> {
  if (commentsOnly(file.text)) return { apiVersion: 'v1', kind: 'Config' }
  const { value, mistake } = await parseYaml(file)
  const keys = Object.keys(value)
  const hasKnownField = keys.length === 0 || [...LISTS, 'current-context'].some((key) => keys.includes(key))
  if (value['kind'] === undefined ? !hasKnownField : value['kind'] !== 'Config') {
    throw new KobeError('config', `${file.name} is not a kubeconfig`, {
      fix: 'choose another path, or remove the file',
    })
  }
  for (const list of LISTS) {
    const entries = value[list] ?? []
    if (!Array.isArray(entries) || !entries.every(isRecord)) throw mistake([list], 'must be a list of named entries')
  }
  return value
}

/** Throws if the file exists but is not a valid kubeconfig, so that no cluster is leased in vain. */
export async function checkKubeconfig(path: string): Promise<void> {
  await configOf(read(path))
}

/**
 * Merges the lease's entries into the file under the name `stem`, with a number appended if that name is taken.
 * The entries that `earlier` identifies are replaced, even if they have another token.
 */
export async function addLease(
  path: string,
  lease: LeaseKubeconfig,
  stem: string,
  earlier: LeaseMark = { id: lease.id },
): Promise<void> {
  const merge = async () => {
    const file = read(path)
    const config = await configOf(file)
    const others = withoutLease(withoutLease(config, earlier), markOf(lease))
    const merged = withLease(others, parse(lease.kubeconfig), stem, file.exists && !isMadeByKobe(config))
    saveFile(path, file.encode(await editYaml(file, merged)))
  }
  const target = writing(path, () => linkTarget(path))
  const isSpecial = statSync(target, { throwIfNoEntry: false })?.isFile() === false
  await (isSpecial ? merge() : withLock(target, merge))
}

/**
 * Sets fields of a user's `auth-provider.config`, unless it no longer has the refresh token of `before`, as after a new login. A
 * trial only throws if the file's YAML does not allow the edit.
 */
export async function editProvider(
  path: string,
  { user, before }: { readonly user: string; readonly before: Readonly<Record<string, unknown>> },
  fields: object,
  { isTrial = false } = {},
): Promise<void> {
  await withLock(path, async () => {
    const file = read(path)
    const config = structuredClone(await configOf(file))
    const entry: unknown = config.users?.find(({ name }) => name === user)?.user
    const provider = isRecord(entry) ? entry['auth-provider'] : undefined
    const stored = isRecord(provider) ? provider['config'] : undefined
    if (!isRecord(stored) || stored['refresh-token'] !== before['refresh-token']) return
    Object.assign(stored, fields)
    const text = await editYaml(file, config)
    if (!isTrial) saveFile(path, file.encode(text))
  })
}

/**
 * Reports whether the file's text contains the lease's ID. Callers check this before parsing, so that a damaged file
 * causes no error unless the lease is in it.
 */
const mentions = ({ text }: UserFile, { id }: LeaseMark): boolean => text.includes(shortId(id))

/** Returns the server, token and CA that the file has for the lease, or undefined if the entries are missing. */
export async function accessIn(path: string, mark: LeaseMark): Promise<ClusterAccess | undefined> {
  const file = read(path)
  if (!mentions(file, mark)) return undefined
  const { cluster, user } = entriesOf(await configOf(file), mark)
  const server = cluster?.cluster?.server
  const token = user?.user?.token
  return server && token ? { server, token, caData: cluster?.cluster?.['certificate-authority-data'] } : undefined
}

export type Removal = 'file' | 'entries' | 'nothing'

/**
 * Removes the lease's entries from the file, and returns what was removed. The file itself is deleted only if Kobe
 * created it and nothing else is in it, not even a comment.
 */
export async function removeLease(path: string, mark: LeaseMark): Promise<Removal> {
  if (!mentions(read(path), mark)) return 'nothing'
  const target = linkTarget(path)
  return await withLock(target, async () => {
    const file = read(path)
    const config = await configOf(file)
    const rest = withoutLease(config, mark)
    if (rest === config) return 'nothing'
    // A hard-linked file is edited instead of deleted, because its other links would still contain the token.
    if (isMadeByKobe(config) && isEmpty(rest) && commentsIn(file.text).length === 0 && statSync(target).nlink === 1) {
      writing(path, () => rmSync(target))
      return 'file'
    }
    saveFile(path, file.encode(await editYaml(file, rest)))
    return 'entries'
  })
}

/** Renames the only context in a lease's temporary kubeconfig file. */
export function renameContext(path: string, name: string): void {
  const config: Kubeconfig = parse(readBoundedFile(path).toString())
  saveFile(
    path,
    stringify({ ...config, contexts: config.contexts?.map((one) => ({ ...one, name })), 'current-context': name }),
  )
}
