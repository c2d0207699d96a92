/** Reads a damaged SQLite table from both ends, skipping the unreadable part. */
import type { DatabaseSync } from 'node:sqlite'
import type { Columns } from './row-check.ts'
import { isDamage } from './sqlite-file.ts'

interface Query {
  /** The query without its ORDER BY clause. */
  readonly select: string
  readonly order: string
  /** The ORDER BY expression that reverses `order`. */
  readonly reversed: string
}

/**
 * Calls `visit` for each readable row. Returns false if it hit damage. Rows between the two ends may then be missing,
 * and a row may be visited twice.
 */
export function walk(db: DatabaseSync, { select, order, reversed }: Query, visit: (row: Columns) => void): boolean {
  if (visitAll(db, `${select} ORDER BY ${order}`, visit)) return true
  visitAll(db, `${select} ORDER BY ${reversed}`, visit)
  return false
}

function visitAll(db: DatabaseSync, sql: string, visit: (row: Columns) => void): boolean {
  const done = readable(() => {
    const statement = db.prepare(sql)
    statement.setReturnArrays(true)
    for (const row of statement.iterate()) visit(asColumns(row))
    return true
  })
  return done ?? false
}

/** Returns undefined if the row is missing or damaged. */
export function readRow(db: DatabaseSync, sql: string, ...values: (string | number)[]): Columns | undefined {
  return readable(() => {
    const statement = db.prepare(sql)
    statement.setReturnArrays(true)
    const row: unknown = statement.get(...values)
    return row === undefined ? undefined : asColumns(row)
  })
}

function asColumns(row: unknown): Columns {
  if (!Array.isArray(row)) throw new TypeError('rows are read as arrays')
  return row
}

function readable<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch (error) {
    if (isDamage(error)) return undefined
    throw error
  }
}
