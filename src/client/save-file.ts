/**
 * Writes and locks files on the user's machine. `saveFile` preserves a file's links, owner and mode, and leaves the old
 * content if the disk is full.
 */

import * as fs from 'node:fs'
import { dirname, resolve } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { codeOf } from '../base/error-code.ts'
import { isTooLarge, readBoundedFile } from '../net/bounded-read.ts'
import { flushSync, type WriteOptions, writeWholeSync } from '../net/write-file.ts'
import { KobeError } from './errors.ts'
import { makeFolder } from './make-folder.ts'

const WRITE_FIX =
  'choose a writable location: kubeconfigs go under HOME or to --kubeconfig, settings under XDG_CONFIG_HOME or HOME'

/** Runs `action`, and turns its system errors into a `KobeError` with the code `file`. */
export function writing<T>(what: string, action: () => T): T {
  try {
    return action()
  } catch (cause) {
    if (cause instanceof KobeError || !(cause instanceof Error)) throw cause
    const fix = ['ENOSPC', 'EDQUOT'].includes(codeOf(cause)) ? 'free some disk space and try again' : WRITE_FIX
    throw new KobeError('file', `cannot write ${what}`, { why: cause.message, fix, cause })
  }
}

/** Returns the path that a write to `path` would reach. It follows symbolic links, even if their target does not exist yet. */
export function linkTarget(path: string): string {
  const stats = fs.statSync(path, { throwIfNoEntry: false })
  if (stats !== undefined) return stats.isFile() ? fs.realpathSync(path) : path
  if (fs.lstatSync(path, { throwIfNoEntry: false }) === undefined) return path
  return linkTarget(resolve(fs.realpathSync(dirname(path)), fs.readlinkSync(path)))
}

/** Returns the content of a regular file, or undefined for any other path, because reading a pipe or a terminal would block. */
export function contentOf(path: string): Buffer | undefined {
  try {
    return fs.statSync(path).isFile() ? readBoundedFile(path) : undefined
  } catch (error) {
    if (isTooLarge(error)) throw new KobeError('config', error.message, { fix: 'check that it is the right file' })
    if (['ENOENT', 'ENOTDIR'].includes(codeOf(error))) return undefined
    throw error
  }
}

/**
 * Writes a user's file, following symbolic links. A new file gets mode 0600, and new directories 0700.
 * @throws KobeError with the code `file` if the write fails.
 */
export function saveFile(path: string, content: Buffer | string): void {
  writing(path, () => {
    const target = linkTarget(path)
    const after = Buffer.from(content)
    const stats = fs.statSync(target, { throwIfNoEntry: false })
    if (stats === undefined) createFile(target, after)
    else if (stats.isFile()) changeFile(target, stats, after)
    else fs.writeFileSync(target, after)
  })
}

/**
 * Atomically replaces whatever is at `path` with a file of mode 0600. It preserves no links or owner, so use it only
 * for Kobe's own files.
 * @throws KobeError with the code `file` if the write fails.
 */
export function writePrivate(path: string, content: Buffer | string, options?: WriteOptions): void {
  writing(path, () => createFile(path, content, options))
}

function createFile(path: string, content: Buffer | string, options?: WriteOptions): void {
  makeFolder(dirname(path))
  writeWholeSync(path, content, options)
}

/**
 * Changes an existing file. Renaming a new file over it is safe against crashes and concurrent readers, but drops hard
 * links and access control lists. A file that may have either, or that only grows, is therefore written in place.
 */
function changeFile(path: string, stats: fs.Stats, after: Buffer): void {
  fs.accessSync(path, fs.constants.W_OK)
  // A file that is longer than its new content is not read, because it can have any size.
  const appends =
    stats.size <= after.length && after.subarray(0, stats.size).equals(readBoundedFile(path, after.length))
  // If an access control list grants anything, the group bits of the mode are not zero.
  if (!appends && stats.nlink === 1 && (stats.mode & 0o070) === 0) {
    try {
      writeWholeSync(path, after, { like: stats })
      return
    } catch (error) {
      // A limit on the size of files would also cut the write in place, halfway through.
      if (codeOf(error) === 'EFBIG') throw error
      // Fall back to writing in place. The replacement fails if the directory is read-only, the disk is full, or the
      // file is a mount point or belongs to someone else.
    }
  }
  try {
    // Grow the file first, so that a full disk is noticed before any byte is overwritten.
    fs.appendFileSync(path, after.subarray(stats.size))
  } catch (error) {
    fs.truncateSync(path, stats.size)
    throw error
  }
  if (!appends) {
    fs.writeFileSync(path, after, { flag: 'r+' })
    fs.truncateSync(path, after.length)
  }
  flushSync(path)
}

/** Returns a warning if other users can read the file, which is expected to contain a token. */
export function exposureOf(path: string): string | undefined {
  const stats = fs.statSync(path)
  if (process.platform === 'win32' || !stats.isFile() || (stats.mode & 0o044) === 0) return undefined
  return `${path} holds a token, and other users can read it; \`chmod 600\` makes it private`
}

/** The age at which a lock file counts as left by a dead process. A live process keeps touching it. */
const STALE_LOCK_MS = 5_000
const LOCK_RETRY_MS = 10

/** Runs `action` while holding `<path>.lock`, the empty file that kubectl and kind also take to change a kubeconfig. */
export async function withLock<T>(path: string, action: () => T | Promise<T>): Promise<T> {
  const lock = `${path}.lock`
  while (!writing(`to ${dirname(path)}`, () => tryLock(path, lock))) await pause(LOCK_RETRY_MS)
  // Other processes remove an old lock as that of a dead process.
  const holding = setInterval(() => fs.utimes(lock, new Date(), new Date(), () => undefined), 1_000)
  try {
    return await action()
  } finally {
    clearInterval(holding)
    if (fs.existsSync(lock)) fs.rmSync(lock, { force: true })
  }
}

function tryLock(path: string, lock: string): boolean {
  makeFolder(dirname(lock))
  try {
    fs.closeSync(fs.openSync(lock, 'wx', 0o600))
    return true
  } catch (error) {
    // No lock file can be created in a read-only or full directory. The file itself may still be writable, so the
    // caller proceeds without a lock.
    if (codeOf(error) !== 'EEXIST' && fs.existsSync(path)) return true
    if (codeOf(error) !== 'EEXIST') throw error
  }
  const held = fs.lstatSync(lock, { throwIfNoEntry: false })
  if (held === undefined || Math.abs(Date.now() - held.mtimeMs) < STALE_LOCK_MS) return false
  if (held.size > 0 || !held.isFile()) {
    throw new KobeError('file', `cannot lock ${path}`, { why: `${lock} exists and is not a lock`, fix: 'rename it' })
  }
  fs.rmSync(lock, { force: true })
  return false
}
