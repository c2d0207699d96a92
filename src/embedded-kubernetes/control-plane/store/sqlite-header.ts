/**
 * Reads a storage file whose first page is damaged. That page only says where the tables are, and Kobe always creates
 * them on the same pages, so the rest can be read with the first page of a new file in its place.
 */
import { closeSync, copyFileSync, existsSync, openSync, readSync, rmSync, writeSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'
import { FORMAT_VERSION, NO_CONTENT, PAGE_BYTES, sizeOf } from './sqlite-file.ts'
import { writeFile } from './sqlite-renew.ts'
import { type Scan, scanFile } from './sqlite-scan.ts'

/** The header bytes 18 and 19, which tell SQLite that the file has a write-ahead log. https://www.sqlite.org/fileformat2.html */
const LOG_VERSION = { at: 18, bytes: Buffer.from([2, 2]) }
/**
 * SQLite trusts the header's page count only if the number at byte 92 equals that at byte 24. This value makes them
 * differ, so that SQLite uses the size of the file instead.
 */
const COUNT_VALID_FOR = { at: 92, bytes: Buffer.from([0xff, 0xff, 0xff, 0xff]) }

/** Scans a copy of the file in which the first page is replaced. Returns undefined if no object can be read. */
export function scanWithoutHeader(path: string): Scan | undefined {
  if (sizeOf(path) <= PAGE_BYTES) return undefined
  const copy = `${path}.reading`
  const fresh = `${path}.fresh`
  try {
    copyFileSync(path, copy)
    if (existsSync(`${path}-wal`)) copyFileSync(`${path}-wal`, `${copy}-wal`)
    writeFile(fresh, NO_CONTENT)
    takeHeader(fresh, copy)
    const db = new DatabaseSync(copy)
    try {
      const scan = scanFile(db, FORMAT_VERSION)
      return scan.rows.length === 0 ? undefined : { ...scan, whole: false }
    } finally {
      db.close()
    }
  } finally {
    for (const made of [copy, `${copy}-wal`, `${copy}-shm`, fresh]) rmSync(made, { force: true })
  }
}

function takeHeader(from: string, to: string): void {
  const page = Buffer.alloc(PAGE_BYTES)
  const source = openSync(from, 'r')
  readSync(source, page, 0, PAGE_BYTES, 0)
  closeSync(source)
  for (const { at, bytes } of [LOG_VERSION, COUNT_VALID_FOR]) bytes.copy(page, at)
  const target = openSync(to, 'r+')
  writeSync(target, page, 0, PAGE_BYTES, 0)
  closeSync(target)
}
