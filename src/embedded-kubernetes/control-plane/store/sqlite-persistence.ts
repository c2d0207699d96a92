/**
 * One SQLite file in WAL mode. `synchronous=NORMAL`: a commit is in the operating system's hands before it is
 * acknowledged, so it survives the death of the process; a power cut may lose the last moments, never the file.
 * The file is locked exclusively while it is open: two servers on one file would each hide the other's writes.
 *
 * Every row is checked when the file is opened (`sqlite-recovery.ts`), and never read again.
 */
import { rmSync } from 'node:fs'
import type { DatabaseSync, StatementSync } from 'node:sqlite'
import { errorMessage } from '../../../base/error-message.ts'
import type { DamagedObject, ObjectName, PersistedRow, Persistence, StoreContent } from './persistence.ts'
import { counterChecksum, rowChecksum } from './row-check.ts'
import { type FileContent, pragma, SET_REVISION } from './sqlite-file.ts'
import { describeLostWrites, RevisionMark } from './sqlite-lost-writes.ts'
import { openWhole } from './sqlite-recovery.ts'
import { writeFile } from './sqlite-renew.ts'
import { StoreError } from './store-error.ts'

interface SqliteOptions {
  readonly path: string
  /** Upper limit of the file in bytes; a write beyond it fails as on a full disk. Default: none. */
  readonly maxBytes?: number
  /** Set if the file has held objects, so that a missing or empty file is an error. Defaults to false. */
  readonly mustExist?: boolean
  /** Waits for the disk at every commit. Defaults to false. */
  readonly durable?: boolean
  /** Replaces what the file holds. */
  readonly content?: StoreContent | undefined
}

/** @throws StoreError `Corrupt`, `Unreadable`, `Locked`, `TooNew`, `WriteFailed`; the file is left as it was. */
export function openSqlitePersistence(options: SqliteOptions): Persistence {
  const { path, maxBytes, mustExist = false } = options
  if (options.content !== undefined) {
    // SQLite would apply a log of the old file to the new one.
    for (const log of ['wal', 'shm', 'journal', 'mark']) rmSync(`${path}-${log}`, { force: true })
    writeFile(path, { ...options.content, setAside: [] })
  }
  const { db, content } = openWhole(path, mustExist)
  if (options.durable) db.exec('PRAGMA synchronous = FULL')
  if (maxBytes !== undefined) limitSize(db, maxBytes)
  return new SqlitePersistence(db, path, content)
}

function limitSize(db: DatabaseSync, maxBytes: number): void {
  const pages = Math.max(1, Math.floor(maxBytes / pragma(db, 'page_size')))
  db.exec(`PRAGMA max_page_count = ${pages}`)
}

class SqlitePersistence implements Persistence {
  readonly revision: number
  readonly damaged: readonly DamagedObject[]
  readonly lostWrites: string | undefined
  /** The rows read at startup. `load` returns them once and releases them. */
  #rows: readonly PersistedRow[]
  readonly #db: DatabaseSync
  readonly #path: string
  readonly #mark: RevisionMark
  readonly #put: StatementSync
  readonly #remove: StatementSync
  readonly #count: StatementSync
  readonly #giveUp: StatementSync
  readonly #begin: StatementSync
  readonly #commit: StatementSync

  constructor(db: DatabaseSync, path: string, { revision, rows, setAside }: FileContent) {
    this.#db = db
    this.#path = path
    this.revision = revision
    this.damaged = setAside
    this.lostWrites = describeLostWrites(path)
    this.#mark = new RevisionMark(path)
    this.#mark.set(revision)
    this.#rows = rows
    this.#put = db.prepare(
      'INSERT INTO objects (resource, key, revision, body, checksum) VALUES (?, ?, ?, ?, ?) ON CONFLICT (resource, key) ' +
        'DO UPDATE SET revision = excluded.revision, body = excluded.body, checksum = excluded.checksum',
    )
    this.#remove = db.prepare('DELETE FROM objects WHERE resource = ? AND key = ?')
    this.#count = db.prepare(SET_REVISION)
    this.#giveUp = db.prepare('DELETE FROM set_aside WHERE resource = ? AND key = ?')
    this.#begin = db.prepare('BEGIN IMMEDIATE')
    this.#commit = db.prepare('COMMIT')
  }

  load(): Iterable<PersistedRow> {
    const rows = this.#rows
    this.#rows = []
    return rows
  }

  put(row: PersistedRow): void {
    this.#write(() => this.#put.run(row.resource, row.key, row.revision, row.text, rowChecksum(row)))
    this.#mark.set(row.revision)
  }

  remove(resource: string, key: string, revision: number): void {
    this.#write(() => {
      this.#begin.run()
      try {
        this.#remove.run(resource, key)
        this.#count.run(revision, counterChecksum(revision))
        this.#commit.run()
      } catch (error) {
        if (this.#db.isTransaction) this.#db.exec('ROLLBACK')
        throw error
      }
    })
    this.#mark.set(revision)
  }

  giveUp({ resource, key }: ObjectName): void {
    this.#write(() => this.#giveUp.run(resource, key))
  }

  #write(action: () => void): void {
    try {
      action()
    } catch (error) {
      throw new StoreError(
        'WriteFailed',
        `The storage file ${this.#path} could not be written (${errorMessage(error)}). Nothing was changed. Free disk space or check the file system, then try again.`,
        error,
      )
    }
  }

  close(): void {
    if (!this.#db.isOpen) return
    this.#mark.remove()
    this.#db.close()
  }
}
