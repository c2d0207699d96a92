/**
 * Reports acknowledged writes that a damaged write-ahead log has lost, which SQLite drops without an error. Damage in the middle of the
 * log shows in the log itself (`sqlite-log.ts`). A log that has lost its end looks whole, so a mark beside it says how far it went.
 *
 * | file | exists | holds |
 * |---|---|---|
 * | `<path>-mark` | while the store is open, and after a crash | the last acknowledged revision |
 * | `<path>.damaged-log` | from a loss until the user deletes it | what was left of the log |
 */
import { closeSync, openSync, readFileSync, rmSync, statSync, writeFileSync, writeSync } from 'node:fs'
import { counterChecksum } from './row-check.ts'
import { openingError, sizeOf } from './sqlite-file.ts'
import { dropsCommits } from './sqlite-log.ts'

/** Every mark has this length, so that it covers the one before. */
const MARK_BYTES = 80

const markPath = (path: string): string => `${path}-mark`
const keptLogPath = (path: string): string => `${path}.damaged-log`

export interface CrashRemains {
  readonly log: Buffer
  /** The last acknowledged revision, or 0 if no mark belongs to this file. */
  readonly acknowledged: number
}

/** IMPORTANT: call this before SQLite opens the file, because it overwrites or deletes the log. @throws StoreError `Unreadable` */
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

/** The kept log makes every later start report the loss too, because this start may fail or have nobody watching. */
export function recordLostWrites(path: string, { log }: CrashRemains): void {
  writeFileSync(keptLogPath(path), log, { mode: 0o600, flush: true })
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

/** The inode and its change time tie a mark to its storage file: a copy or a restored backup may rightly be older than the mark. */
function renderMark(path: string, revision: number): string {
  const { ino, ctimeMs } = statSync(path)
  return `${revision} ${counterChecksum(revision)} ${ino} ${ctimeMs}`.padEnd(MARK_BYTES)
}

/** The mark is written after each commit and never synced. It can therefore lag behind, but never names a write that did not happen. */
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
      // The write is committed, so a full disk must not make it look failed.
    }
  }

  remove(): void {
    if (this.#file === undefined) return
    try {
      closeSync(this.#file)
      rmSync(markPath(this.#path))
    } catch {
      // A mark that stays raises no alarm, because the storage file has reached its revision.
    }
  }
}
