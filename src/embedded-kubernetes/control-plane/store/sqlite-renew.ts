/**
 * Rewrites a storage file in the current format, without damaged data. The new file is complete and synced before it
 * replaces the old one, so a crash leaves one or the other.
 */
import { copyFileSync, linkSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { errorMessage } from '../../../base/error-message.ts'
import { flushSync } from '../../../net/write-file.ts'
import type { DamagedObject } from './persistence.ts'
import { type FileContent, fillFile, sizeOf } from './sqlite-file.ts'
import type { LostObject, Scan } from './sqlite-scan.ts'
import { StoreError } from './store-error.ts'

/** The resources whose damaged objects can be treated as deleted, because they are recreated constantly and have no dependents. */
const PASSING: ReadonlySet<string> = new Set(['events', 'leases.coordination.k8s.io'])

/**
 * Replaces the storage file, which must be closed, with one that has the scan's intact rows. Returns the damaged
 * objects, found now or earlier, except those of the `PASSING` resources.
 * @throws StoreError `WriteFailed` if the file cannot be replaced.
 */
export function renewFile(path: string, scan: Scan): readonly DamagedObject[] {
  const next = `${path}.new`
  const keptIn = `${path}.damaged-${new Date().toISOString().replaceAll(':', '-')}`
  const lost = scan.lost.filter(({ resource }) => !PASSING.has(resource))
  const setAside = [...scan.setAside, ...lost.map(({ resource, key, reason }) => ({ resource, key, reason, keptIn }))]
  try {
    writeFile(next, { ...scan, setAside })
    if (scan.whole) requireFolded(path)
    else keepDamaged(path, keptIn, scan.lost)
    renameSync(next, path)
    flushSync(dirname(path))
    return setAside
  } catch (error) {
    rmSync(next, { force: true, recursive: true })
    throw new StoreError(
      'WriteFailed',
      `The storage file ${path} must be written anew (${scan.whole ? 'it is of an earlier version' : 'parts of it are damaged'}), which failed: ${errorMessage(error)}. It was left as it was. Free ${megabytes(path)} MB on its disk or check the file system, then start again.`,
      error,
    )
  }
}

function megabytes(path: string): number {
  return Math.ceil((sizeOf(path) * 2) / 1_000_000) + 1
}

/** Writes a new storage file with this content, replacing any file at `path`. */
export function writeFile(path: string, content: FileContent): void {
  rmSync(path, { force: true })
  const db = new DatabaseSync(path)
  try {
    db.exec('PRAGMA synchronous = FULL')
    fillFile(db, content)
  } finally {
    db.close()
  }
}

/** Saves the damaged file and the readable part of each lost object, so that an administrator can repair it. */
function keepDamaged(path: string, folder: string, lost: readonly LostObject[]): void {
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  for (const { resource, key, text } of lost) {
    // The names may be damaged too, so they must not be able to escape the folder.
    const name = `${resource} ${key}`.replaceAll(/[^-.\w]+/g, '_').slice(0, 200)
    if (text !== undefined) writeFileSync(join(folder, `${name}.json`), text, { mode: 0o600 })
  }
  linkOrCopy(path, join(folder, basename(path)))
  // A write-ahead log is left only if SQLite could not checkpoint it. It is moved to the folder with the damaged file.
  const log = `${path}-wal`
  if (sizeOf(log) > 0) renameSync(log, join(folder, basename(log)))
  // The damaged file is about to be replaced, so a power cut must not take its only copy.
  for (const kept of [join(folder, basename(path)), folder]) flushSync(kept)
}

/** Throws if the old file still has a write-ahead log, because SQLite would apply that log to the new file. */
function requireFolded(path: string): void {
  if (sizeOf(`${path}-wal`) > 0) throw new Error(`the log ${path}-wal could not be taken into it`)
}

function linkOrCopy(from: string, to: string): void {
  try {
    linkSync(from, to)
  } catch {
    // Some file systems do not support hard links.
    copyFileSync(from, to)
  }
}
