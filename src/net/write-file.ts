/**
 * Writes files so that a crash or a power cut leaves either the old or the new content. The content goes to a temporary
 * file, which is synced and renamed, and then the folder is synced. The functions with `Sync` in their names block the
 * thread until the disk has answered. System errors are thrown unchanged.
 */

import { randomBytes } from 'node:crypto'
import * as fs from 'node:fs'
import { mkdir, open, rename, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { codeOf } from '../base/error-code.ts'

/** New files are private, because many of them hold keys or tokens. */
const PRIVATE = 0o600

/** The codes with which a system refuses to sync at all. Windows and some network file systems cannot sync a folder. */
const CANNOT_SYNC: readonly string[] = ['EACCES', 'EPERM', 'EISDIR', 'EINVAL', 'ENOTSUP']

const temporaryFor = (path: string): string => `${path}.${randomBytes(4).toString('hex')}.tmp`

export interface WriteOptions {
  /** Skips the wait for the disk, so that a power cut may empty the file. It is for files that nothing needs after one. */
  readonly isTransient?: boolean
  /** The file whose mode and owner the new one gets. */
  readonly like?: fs.Stats
}

export function writeWholeSync(path: string, content: Buffer | string, { isTransient, like }: WriteOptions = {}): void {
  const temporary = temporaryFor(path)
  const file = fs.openSync(temporary, 'wx', PRIVATE)
  try {
    fs.writeFileSync(file, content)
    fs.fchmodSync(file, like?.mode ?? PRIVATE)
    if (like !== undefined) fs.fchownSync(file, like.uid, like.gid)
    if (!isTransient) fs.fsyncSync(file)
    fs.renameSync(temporary, path)
  } finally {
    fs.closeSync(file)
    fs.rmSync(temporary, { force: true })
  }
  if (!isTransient) flushSync(dirname(path))
}

export async function writeWhole(path: string, content: string): Promise<void> {
  const temporary = temporaryFor(path)
  try {
    await writeFile(temporary, content, { flag: 'wx', mode: PRIVATE })
    await moveIntoPlace(temporary, path)
  } catch (error) {
    await rm(temporary, { force: true })
    throw error
  }
}

/** Creates a folder with all of these files, or leaves no folder. */
export async function writeWholeFolder(path: string, files: Readonly<Record<string, string>>): Promise<void> {
  const temporary = temporaryFor(path)
  const names = Object.keys(files)
  try {
    await mkdir(temporary, { mode: 0o700 })
    await Promise.all(names.map((name) => writeFile(join(temporary, name), files[name] ?? '', { mode: PRIVATE })))
    await moveIntoPlace(temporary, path, names)
  } catch (error) {
    await rm(temporary, { recursive: true, force: true })
    throw error
  }
}

/** Gives a finished file or folder its final name. For a folder, `entries` are the relative paths of all that is in it. */
export async function moveIntoPlace(finished: string, path: string, entries: readonly string[] = []): Promise<void> {
  await Promise.all([finished, ...entries.map((entry) => join(finished, entry))].map(flush))
  await rename(finished, path)
  await flush(dirname(path))
}

/** Waits until a file's content, or the names in a folder, have reached the disk. */
export async function flush(path: string): Promise<void> {
  try {
    const file = await open(path, 'r')
    await file.sync().finally(() => file.close())
  } catch (error) {
    if (!CANNOT_SYNC.includes(codeOf(error))) throw error
  }
}

export function flushSync(path: string): void {
  let file: number | undefined
  try {
    file = fs.openSync(path, 'r')
    fs.fsyncSync(file)
  } catch (error) {
    if (!CANNOT_SYNC.includes(codeOf(error))) throw error
  } finally {
    if (file !== undefined) fs.closeSync(file)
  }
}
