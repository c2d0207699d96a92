/**
 * Reads every object of a storage file and finds those that are damaged.
 * Each name is in the file twice: in the table of objects, and in its index. So an object that cannot be read is still
 * known by name, and a damaged name is repaired from the other copy. Only if both are unreadable can an object be lost
 * without its name being known.
 */
import type { DatabaseSync } from 'node:sqlite'
import type { DamagedObject, ObjectName, PersistedRow } from './persistence.ts'
import type { Columns, Layout } from './row-check.ts'
import { layoutOf, wholeRow } from './row-check.ts'
import { readRow, walk } from './sqlite-walk.ts'

export interface LostObject extends ObjectName {
  readonly reason: string
  /** The part of the object that is still readable. */
  readonly text?: string
}

export interface Scan {
  /** The intact rows, ordered by resource and then key. */
  readonly rows: readonly PersistedRow[]
  readonly lost: readonly LostObject[]
  /** The objects that were found damaged at an earlier start. */
  readonly setAside: readonly DamagedObject[]
  /** The highest revision in the file, plus `REVISIONS_SKIPPED` if the scan found damage. */
  readonly revision: number
  /** True if the file is undamaged. */
  readonly whole: boolean
  /** True if objects may have been lost whose names are unknown. */
  readonly incomplete: boolean
}

/** After damage, the revision jumps ahead by this much, so that no lost revision is reused. */
export const REVISIONS_SKIPPED = 1_000_000

export function scanFile(db: DatabaseSync, format: number): Scan {
  const layout = layoutOf(format)
  const { objects, incomplete } = readObjects(db, layout)
  const counter = readCounter(db, layout)
  const setAside: DamagedObject[] = []
  const asideWhole = !layout.hasSetAside || readSetAside(db, setAside)
  const whole = objects.whole && counter !== undefined && asideWhole
  const { rows, lost } = objects.whole ? objects : withoutDoubles(objects)
  const highest = rows.reduce((most, { revision }) => Math.max(most, revision), counter ?? 0)
  return { rows, lost, setAside, whole, incomplete, revision: whole ? highest : highest + REVISIONS_SKIPPED }
}

/** Returns the stored revision counter, or undefined if it is damaged. */
function readCounter(db: DatabaseSync, layout: Layout): number | undefined {
  const [value, checksum] =
    readRow(db, `SELECT value, ${layout.checksumColumn} FROM counters WHERE name = 'revision'`) ?? []
  if (typeof value !== 'number' || value < 0) return undefined
  return layout.isWholeCounter(value, checksum) ? value : undefined
}

function readSetAside(db: DatabaseSync, found: DamagedObject[]): boolean {
  const query = { select: 'SELECT resource, key, reason, kept_in FROM set_aside', order: 'key', reversed: 'key DESC' }
  return walk(db, query, ([resource, key, reason, keptIn]) => {
    found.push({ resource: String(resource), key: String(key), reason: String(reason), keptIn: String(keptIn) })
  })
}

interface Sorted {
  readonly rows: PersistedRow[]
  readonly lost: LostObject[]
  whole: boolean
}

/** Marks a row that was already visited, because an index that is read from both ends may name it twice. */
const PLACED: Columns = []

function readObjects(db: DatabaseSync, layout: Layout): { objects: Sorted; incomplete: boolean } {
  const select = `SELECT rowid, resource, key, revision, body, ${layout.checksumColumn} FROM objects NOT INDEXED`
  const table = new Map<unknown, Columns>()
  const tableWhole = walk(db, { select, order: 'rowid', reversed: 'rowid DESC' }, (row) => {
    // A damaged row ID may equal that of another row, and neither row may hide the other.
    table.set(table.has(row[0]) ? Symbol('double') : row[0], row)
  })
  const objects: Sorted = { rows: [], lost: [], whole: tableWhole }
  const readAgain = (id: unknown) => (tableWhole ? undefined : readRow(db, `${select} WHERE rowid = ?`, Number(id)))
  const indexWhole = walk(db, INDEX, ([id, resource, key]) => {
    const row = table.get(id) ?? readAgain(id)
    if (row === PLACED) return
    table.set(id, PLACED)
    place(objects, { resource: String(resource), key: String(key) }, row, layout)
  })
  const unnamed = [...table.values()].filter((row) => row !== PLACED)
  for (const row of unnamed) placeUnnamed(objects, row, layout, indexWhole)
  objects.whole &&= indexWhole && unnamed.length === 0
  return { objects, incomplete: !tableWhole && !indexWhole }
}

const INDEX = {
  select: 'SELECT rowid, resource, key FROM objects INDEXED BY sqlite_autoindex_objects_1',
  order: 'resource, key',
  reversed: 'resource DESC, key DESC',
}

/**
 * Adds a row to the intact or the lost objects. `name` is the row's name in the index, which differs from its name in
 * the table if one of them is damaged.
 */
function place(objects: Sorted, name: ObjectName, row: Columns | undefined, layout: Layout): void {
  const [, resource, key, ...columns] = row ?? []
  const own = { resource: String(resource), key: String(key) }
  const agreed = own.resource === name.resource && own.key === name.key
  const whole = wholeRow(name, columns, layout) ?? (agreed ? undefined : wholeRow(own, columns, layout))
  objects.whole &&= agreed && whole !== undefined
  if (whole !== undefined) objects.rows.push(whole)
  else if (row === undefined) objects.lost.push({ ...name, reason: UNREADABLE })
  else objects.lost.push({ ...name, reason: CHANGED, text: String(columns[1]) })
}

const UNREADABLE = 'the part of the file that holds it cannot be read'
const CHANGED = 'its text is not what was written'

/**
 * Handles a table row that the index does not list. If the index is intact, such a row is either the misplaced row of
 * an object that was counted as lost, or the remnant of a deleted one.
 */
function placeUnnamed({ rows, lost }: Sorted, row: Columns, layout: Layout, indexWhole: boolean): void {
  const [, resource, key, ...columns] = row
  if (typeof resource !== 'string' || typeof key !== 'string') return
  const name = { resource, key }
  if (indexWhole && !lost.some((other) => nameOf(other) === nameOf(name))) return
  const whole = wholeRow(name, columns, layout)
  if (whole !== undefined) rows.push(whole)
  else lost.push({ ...name, reason: CHANGED, text: String(columns[1]) })
}

/**
 * Removes duplicate rows, keeping the later revision, and drops lost objects that were also found intact. With a
 * damaged index, one object can be found twice.
 */
function withoutDoubles({ rows, lost }: Sorted): Pick<Scan, 'rows' | 'lost'> {
  const byName = new Map<string, PersistedRow>()
  for (const row of rows) {
    const other = byName.get(nameOf(row))
    if (other === undefined || other.revision < row.revision) byName.set(nameOf(row), row)
  }
  const sorted = [...byName].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, row]) => row)
  const missing = new Map(lost.filter((name) => !byName.has(nameOf(name))).map((name) => [nameOf(name), name]))
  return { rows: sorted, lost: [...missing.values()] }
}

const nameOf = ({ resource, key }: ObjectName): string => `${resource}\n${key}`
