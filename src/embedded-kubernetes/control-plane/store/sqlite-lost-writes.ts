/**
 * Reports acknowledged writes that a damaged write-ahead log has lost, which SQLite drops without an error. Damage in
 * the middle of the log can be seen in the log itself (`sqlite-log.ts`). A log that has lost its end looks intact, so a
 * mark file next to it records how far it went. Two files are used:
 * - `<path>-mark` contains the last acknowledged revision. It exists while the store is open, and after a crash.
 * - `<path>.damaged-log` contains what was left of the log. It exists from a loss until the user deletes it.
 */
import { closeSync, openSync, readFileSync, rmSync, statSync, writeSync } from 'node:fs'
import { writeWholeSync } from '../../../net/write-file.ts'
import { counterChecksum } from './row-check.ts'
import { openingError, sizeOf } from './sqlite-file.ts'
import { dropsCommits } from './sqlite-log.ts'

/**
 * The length of the mark file, which records the last acknowledged revision. It is fixed, so that each write overwrites
 * the previous content completely.
 */
const MARK_BYTES = 80

const markPath = (path: string): string => `${path}-mark`
const keptLogPath = (path: string): string => `${path}.damaged-log`

export interface CrashRemains {
  readonly log: Buffer
  /** The last acknowledged revision according to the mark file, or 0 if there is none for this storage file. */
  readonly acknowledged: number
}

/**
 * Reads the write-ahead log and the last acknowledged revision that an earlier process left behind.
 * IMPORTANT: call this before SQLite opens the file, because SQLite overwrites or deletes the log.
 * @throws StoreError `Unreadable` if the files cannot be read.
 */
export function readCrashRemains(path: string): CrashRemains {
  const read = (file: string): Buffer => (sizeOf(path) > 0 && sizeOf(file) > 0 ? readFileSync(file) : Buffer.alloc(0))
  try {
    const mark = read(markPath(path)).toString()
    const revision = Number.parseInt(mark, 10)
    const belongsToFile = revision > 0 && mark === renderMark(path, revision)
    return { log: read(`${path}-wal`), acknowledged: belongsToFile ? revision : 0 }
  } catch (error) {
    throw openingError(error, path)
  }
}

export const hasLostWrites = ({ log, acknowledged }: CrashRemains, recoveredRevision: number): boolean =>
  recoveredRevision < acknowledged || dropsCommits(log)

/** Saves the damaged log. As long as that file exists, every start reports the lost writes, because this start may fail or go unnoticed. */
export function recordLostWrites(path: string, { log }: CrashRemains): void {
  writeWholeSync(keptLogPath(path), log)
}

export function describeLostWrites(path: string): string | undefined {
  const keptLog = keptLogPath(path)
  const foundAt = statSync(keptLog, { throwIfNoEntry: false })?.mtime.toISOString()
  if (foundAt === undefined) return undefined
  return (
    `The storage file ${path} lost its latest writes, because its write-ahead log was damaged or incomplete at the start on ${foundAt}. ` +
    'Objects went back to an earlier state. Repeat the changes made before that start, or restore a backup. ' +
    `To end this message, delete ${keptLog}, which holds what was left of the log.`
  )
}

/**
 * Returns the content of the mark file for a revision. It includes the storage file's inode and change time, so that it
 * does not apply to a copy or a restored backup, which may rightly have an older revision.
 */
function renderMark(path: string, revision: number): string {
  const { ino, ctimeMs } = statSync(path)
  return `${revision} ${counterChecksum(revision)} ${ino} ${ctimeMs}`.padEnd(MARK_BYTES)
}

/**
 * Records the last acknowledged revision in a file next to the storage file. It is written after each commit and never
 * synced, so it can lag behind, but never names a write that did not happen.
 */
export class RevisionMark {
  readonly #path: string
  #file: number | undefined

  constructor(path: string) {
    this.#path = path
  }

  set(revision: number): void {
    try {
      this.#file ??= openSync(markPath(this.#path), 'w', 0o600)
      writeSync(this.#file, renderMark(this.#path, revision), 0)
    } catch {
      // The error is ignored. The write is already committed, so a full disk must not make it look failed.
    }
  }

  remove(): void {
    if (this.#file === undefined) return
    try {
      closeSync(this.#file)
      rmSync(markPath(this.#path))
    } catch {
      // A mark file that stays behind causes no false report of lost writes, because the storage file has reached its revision.
    }
  }
}
