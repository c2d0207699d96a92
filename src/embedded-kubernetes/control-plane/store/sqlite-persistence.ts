/**
 * Persists the store in one SQLite file in WAL mode. With the default `synchronous=NORMAL`, a commit is handed to the
 * operating system before it is acknowledged, so it survives a crash of the process. A power cut may lose the last
 * writes, but does not corrupt the file. The file is locked exclusively while it is open, because two servers on one
 * file would not see each other's writes.
 * Every row is read and checked once, when the file is opened (`sqlite-recovery.ts`).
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
  /** The maximum size of the file in bytes. A write beyond it fails as on a full disk. By default there is no limit. */
  readonly maxBytes?: number
  /** Set this if objects were stored before, so that a missing or empty file is an error. Defaults to false. */
  readonly mustExist?: boolean
  /** Whether every commit waits until it has reached the disk. Defaults to false. */
  readonly durable?: boolean
  /** If given, these objects replace the contents of the file. */
  readonly content?: StoreContent | undefined
}

/** @throws StoreError `Corrupt`, `Unreadable`, `Locked`, `TooNew` or `WriteFailed` if the file cannot be used. */
export function openSqlitePersistence(options: SqliteOptions): Persistence {
  const { path, maxBytes, mustExist = false } = options
  if (options.content !== undefined) {
    // The old file's logs are removed first, because SQLite would apply them to the new file.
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
