/**
 * Opens a storage file and makes sure that what is served is what was written. The first case that applies decides:
 * 1. The file is missing or empty, although objects were stored in it: it is refused.
 * 2. It belongs to another program or a later version: it is refused and left untouched.
 * 3. It is intact and in the current format: it is served as it is.
 * 4. Nothing in it can be read: it is refused and left untouched.
 * 5. Objects may be lost whose names are unknown: it is refused, and what can be read is written next to it.
 * 6. It has an earlier format or is damaged: it is rewritten, and the names of damaged objects are recorded.
 * A file that is served may still have lost writes through a damaged log. `sqlite-lost-writes.ts` records that.
 */
import type { DatabaseSync } from 'node:sqlite'
import { counterChecksum } from './row-check.ts'
import {
  corrupt,
  type FileContent,
  FORMAT_VERSION,
  fillFile,
  isSound,
  NO_CONTENT,
  type OpenFile,
  openFile,
  openingError,
  SET_REVISION,
  sizeOf,
} from './sqlite-file.ts'
import { scanWithoutHeader } from './sqlite-header.ts'
import { hasLostWrites, readCrashRemains, recordLostWrites } from './sqlite-lost-writes.ts'
import { renewFile, writeFile } from './sqlite-renew.ts'
import { REVISIONS_SKIPPED, type Scan, scanFile } from './sqlite-scan.ts'
import { StoreError } from './store-error.ts'

interface WholeFile {
  readonly db: DatabaseSync
  readonly content: FileContent
}

/**
 * Opens a storage file and returns its checked contents, after repairing it if necessary.
 * @throws StoreError `Corrupt`, `Unreadable`, `Locked`, `TooNew` or `WriteFailed` if the file cannot be used.
 */
export function openWhole(path: string, mustExist: boolean): WholeFile {
  if (mustExist && sizeOf(path) === 0) throw missing(path)
  const remains = readCrashRemains(path)
  const file = openChecked(path)
  if (!hasLostWrites(remains, file.content.revision)) return file
  try {
    recordLostWrites(path, remains)
    return skipLostRevisions(file)
  } catch (error) {
    file.db.close()
    throw openingError(error, path)
  }
}

/**
 * Moves the revision far ahead after writes were lost. Clients have seen the lost revisions, and would mistake a new
 * write with the same number for one that they know.
 */
function skipLostRevisions({ db, content }: WholeFile): WholeFile {
  const revision = content.revision + REVISIONS_SKIPPED
  db.prepare(SET_REVISION).run(revision, counterChecksum(revision))
  // Truncate the log. The frames that SQLite dropped would otherwise stay in it, and be reported as a new loss after the next crash.
  db.exec('PRAGMA wal_checkpoint(TRUNCATE)')
  return { db, content: { ...content, revision } }
}

function openChecked(path: string): WholeFile {
  const opened = openOrScan(path)
  if ('scan' in opened) return renew(path, opened.scan)
  const { db, format } = opened
  try {
    if (format === 0) return begin(db)
    const scan = scanFile(db, format)
    if (scan.whole && format === FORMAT_VERSION && isSound(db)) return { db, content: scan }
    db.close()
    return renew(path, scan)
  } catch (error) {
    if (db.isOpen) db.close()
    throw openingError(error, path)
  }
}

function openOrScan(path: string): OpenFile | { readonly scan: Scan } {
  try {
    return openFile(path)
  } catch (error) {
    const scan = error instanceof StoreError && error.code === 'Corrupt' ? scanWithoutHeader(path) : undefined
    if (scan === undefined) throw error
    return { scan }
  }
}

function begin(db: DatabaseSync): WholeFile {
  fillFile(db, NO_CONTENT)
  return { db, content: NO_CONTENT }
}

function renew(path: string, scan: Scan): WholeFile {
  if (!scan.whole && scan.rows.length === 0) throw corrupt(path, undefined)
  if (scan.incomplete) throw incomplete(path, scan)
  const setAside = renewFile(path, scan)
  return { db: openFile(path).db, content: { ...scan, setAside } }
}

function missing(path: string): StoreError {
  return new StoreError(
    'Corrupt',
    `The storage file ${path} is missing or empty, though objects were stored in it. Restore it from a backup.`,
  )
}

function incomplete(path: string, scan: Scan): StoreError {
  const recovered = `${path}.recovered`
  writeFile(recovered, scan)
  const named = scan.lost.map(({ resource, key }) => `${resource} ${key}`)
  const lost = named.length === 0 ? 'Others' : `${named.slice(0, 20).join(', ')} and perhaps others`
  return new StoreError(
    'Corrupt',
    `The storage file ${path} is damaged and was left as it was. ${scan.rows.length} objects can be read and are in ${recovered}. ${lost} are lost. Put a copy of the file back; or go on without the lost objects: move ${path} away and ${recovered} into its place.`,
  )
}
