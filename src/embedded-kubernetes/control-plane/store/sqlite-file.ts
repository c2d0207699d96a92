/**
 * Opens the SQLite storage file, creates its tables and interprets SQLite's errors. The tables are:
 * - `objects`: every object as JSON, with a checksum over its name, revision and text.
 * - `counters`: the row `revision`, with the revision of the last deletion, which no object records.
 * - `set_aside`: the names of objects that were found damaged and are in no other table.
 */

import { closeSync, openSync, readSync, statSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'
import { errorMessage } from '../../../base/error-message.ts'
import { FIRST_STORAGE_LAYOUT } from '../../../migrations/format-1-storage-file.ts'
import type { DamagedObject, PersistedRow } from './persistence.ts'
import { counterChecksum, rowChecksum } from './row-check.ts'
import { StoreError } from './store-error.ts'

export const FORMAT_VERSION = 2
export const PAGE_BYTES = 4096
/** `Kobe` in ASCII, which distinguishes storage files from other SQLite files. */
const APPLICATION_ID = 0x4b6f6265
const MAGIC = 'SQLite format 3\0'

/** A valid query fails with this code if the table definitions are damaged. */
const SQLITE_ERROR = 1
const SQLITE_BUSY = 5
const SQLITE_LOCKED = 6
const SQLITE_IOERR = 10
const SQLITE_CORRUPT = 11
const SQLITE_NOTADB = 26
/** The mask for the primary SQLite error code, which is the lowest byte of an extended code. */
const PRIMARY = 0xff

export interface OpenFile {
  readonly db: DatabaseSync
  /** The file's format version, or 0 if the file is empty. */
  readonly format: number
}

/**
 * Opens or creates a storage file and locks it.
 * @throws StoreError if the file cannot be used.
 */
export function openFile(path: string): OpenFile {
  checkHeader(path)
  let db: DatabaseSync | undefined
  try {
    db = new DatabaseSync(path)
    return { db, format: lockFile(db, path) }
  } catch (error) {
    db?.close()
    throw openingError(error, path)
  }
}

/** Checks that the file starts with SQLite's magic string, so that a file of another type is refused before SQLite touches it. */
function checkHeader(path: string): void {
  const head = Buffer.alloc(MAGIC.length)
  if (sizeOf(path) === 0) return
  let length: number
  try {
    const file = openSync(path, 'r')
    try {
      length = readSync(file, head, 0, MAGIC.length, 0)
    } finally {
      closeSync(file)
    }
  } catch (error) {
    throw unreadable(path, error)
  }
  if (length > 0 && head.toString('latin1') !== MAGIC) throw corrupt(path, undefined)
}

/** Returns the size of a file in bytes, or 0 if it does not exist. */
export function sizeOf(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.size ?? 0
}

/**
 * Locks the file, checks that it is a storage file and returns its format version. The lock is taken now so that a
 * second server fails at its start and not at its first write.
 */
function lockFile(db: DatabaseSync, path: string): number {
  db.exec('PRAGMA locking_mode = EXCLUSIVE')
  const format = pragma(db, 'user_version')
  const empty = db.prepare('SELECT count(*) AS n FROM sqlite_schema').get()?.['n'] === 0
  if (!empty && pragma(db, 'application_id') !== APPLICATION_ID) throw corrupt(path, undefined)
  if (format > FORMAT_VERSION) {
    throw new StoreError(
      'TooNew',
      `The storage file ${path} has format ${format}; this version reads up to ${FORMAT_VERSION}. Start a newer version, or use another file.`,
    )
  }
  db.exec('PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA cache_size = -1024')
  db.exec('BEGIN IMMEDIATE; COMMIT')
  if (empty) return 0
  if (format === FIRST_STORAGE_LAYOUT.version) return format
  if (schemaOf(db) !== ownSchema()) throw corrupt(path, undefined)
  return FORMAT_VERSION
}

/** Returns the definitions and root pages of a database's tables, as a text for comparison. */
function schemaOf(db: DatabaseSync): string {
  return JSON.stringify(db.prepare('SELECT name, rootpage, sql FROM sqlite_schema').all())
}

function ownSchema(): string {
  const db = new DatabaseSync(':memory:')
  db.exec(TABLES)
  const schema = schemaOf(db)
  db.close()
  return schema
}

export interface FileContent {
  readonly rows: readonly PersistedRow[]
  readonly setAside: readonly DamagedObject[]
  readonly revision: number
}

export const SET_REVISION = "UPDATE counters SET value = ?, checksum = ? WHERE name = 'revision'"

export const NO_CONTENT: FileContent = { rows: [], setAside: [], revision: 0 }

/** Creates the tables in an empty file and fills them. */
export function fillFile(db: DatabaseSync, { rows, setAside, revision }: FileContent): void {
  db.exec('BEGIN IMMEDIATE')
  db.exec(TABLES)
  const put = db.prepare('INSERT INTO objects VALUES (?, ?, ?, ?, ?)')
  for (const row of rows) put.run(row.resource, row.key, row.revision, row.text, rowChecksum(row))
  db.prepare("INSERT INTO counters VALUES ('revision', ?, ?)").run(revision, counterChecksum(revision))
  const aside = db.prepare('INSERT OR REPLACE INTO set_aside VALUES (?, ?, ?, ?)')
  for (const { resource, key, reason, keptIn } of setAside) aside.run(resource, key, reason, keptIn)
  db.exec('COMMIT')
}

/**
 * IMPORTANT: the order of these tables determines their page numbers, on which `sqlite-header.ts` relies to read a file
 * whose first page is damaged.
 */
const TABLES = `
  CREATE TABLE objects (
    resource TEXT NOT NULL, key TEXT NOT NULL, revision INTEGER NOT NULL, body TEXT NOT NULL,
    checksum INTEGER NOT NULL, PRIMARY KEY (resource, key)
  ) STRICT;
  CREATE TABLE counters (name TEXT PRIMARY KEY, value INTEGER NOT NULL, checksum INTEGER NOT NULL)
    STRICT, WITHOUT ROWID;
  CREATE TABLE set_aside (
    resource TEXT NOT NULL, key TEXT NOT NULL, reason TEXT NOT NULL, kept_in TEXT NOT NULL,
    PRIMARY KEY (resource, key)
  ) STRICT, WITHOUT ROWID;
  PRAGMA application_id = ${APPLICATION_ID};
  PRAGMA user_version = ${FORMAT_VERSION};
`

export function pragma(db: DatabaseSync, name: string): number {
  return Number(db.prepare(`PRAGMA ${name}`).get()?.[name] ?? 0)
}

/** Returns true if SQLite finds the file's structure intact. That covers the list of free pages, which reading every object does not touch. */
export function isSound(db: DatabaseSync): boolean {
  try {
    return db.prepare('PRAGMA quick_check(1)').get()?.['quick_check'] === 'ok'
  } catch (error) {
    if (isDamage(error)) return false
    throw error
  }
}

/** Returns true if the error means that a part of the file is damaged, so that the rest may still be intact. */
export function isDamage(error: unknown): boolean {
  // Kobe never writes a number that is too large for JavaScript, so reading one means that the file is damaged.
  if (error instanceof RangeError && 'code' in error) return error.code === 'ERR_OUT_OF_RANGE'
  return [SQLITE_CORRUPT, SQLITE_NOTADB, SQLITE_IOERR].includes(sqliteCode(error))
}

export function openingError(error: unknown, path: string): StoreError {
  if (error instanceof StoreError) return error
  const code = sqliteCode(error)
  if ([SQLITE_ERROR, SQLITE_CORRUPT, SQLITE_NOTADB].includes(code)) return corrupt(path, error)
  if (code === SQLITE_BUSY || code === SQLITE_LOCKED) {
    return new StoreError(
      'Locked',
      `The storage file ${path} is in use by another process. Stop that process, or use another file.`,
      error,
    )
  }
  return unreadable(path, error)
}

function sqliteCode(error: unknown): number {
  if (typeof error !== 'object' || error === null || !('errcode' in error)) return 0
  return typeof error.errcode === 'number' ? error.errcode & PRIMARY : 0
}

export function corrupt(path: string, cause: unknown): StoreError {
  return new StoreError(
    'Corrupt',
    `The storage file ${path} is damaged or is not a control plane's file. It was left untouched. Restore a copy of it, or move it away to start with an empty store.`,
    cause,
  )
}

function unreadable(path: string, cause: unknown): StoreError {
  return new StoreError(
    'Unreadable',
    `The storage file ${path} cannot be opened (${errorMessage(cause)}). Check that its folder exists and that this user may read and write it.`,
    cause,
  )
}
