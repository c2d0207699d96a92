/**
 * A storage file whose first page is damaged. That page says only where the tables are, and in files of ours they are
 * always in the same places: with the first page of a new file the rest can be read.
 */
import { closeSync, copyFileSync, existsSync, openSync, readSync, rmSync, writeSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'
import { FORMAT_VERSION, NO_CONTENT, PAGE_BYTES, sizeOf } from './sqlite-file.ts'
import { writeFile } from './sqlite-renew.ts'
import { type Scan, scanFile } from './sqlite-scan.ts'

/** Bytes 18 and 19 say that there is a log (`-wal`). https://www.sqlite.org/fileformat2.html */
const LOG_VERSION = { at: 18, bytes: Buffer.from([2, 2]) }
/** The page count of the header counts only when this number is that of byte 24; else the size of the file does. */
const COUNT_VALID_FOR = { at: 92, bytes: Buffer.from([0xff, 0xff, 0xff, 0xff]) }

/** Works on a copy. Returns undefined if the file holds no readable tables. */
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
