/** Renders a table, and fits it to the width of a terminal. */

import { printable } from '../../base/control-characters.ts'
import { folded } from './live/line.ts'

/** The usual minimum width that text gets beside a label, or in the last column of a table. */
export const MIN_COLUMNS = 30
/** The last column may be this narrow if the table would otherwise become lists that take at least twice as many lines. */
const NARROW_COLUMNS = 16

type Cells = readonly string[]
type Paint = (cell: string, row: number) => string

const widthsOf = (lines: readonly Cells[]): number[] =>
  (lines[0] ?? []).map((_, column) => Math.max(...lines.map((line) => (line[column] ?? '').length)))

const startOfLast = (widths: readonly number[], gap: number): number =>
  widths.slice(0, -1).reduce((sum, width) => sum + width + gap, 0)

/** Returns true if the table fits into `columns`. The last column can wrap, so it needs at most `room` characters. */
function fits(lines: readonly Cells[], gap: number, columns: number, room = MIN_COLUMNS): boolean {
  const widths = widthsOf(lines)
  return startOfLast(widths, gap) + Math.min(widths.at(-1) ?? 0, room) <= columns
}

/**
 * Renders a table with aligned columns. If it is wider than `columns`, the columns that contain only zeros or dashes
 * are dropped from the right, and then the gaps are narrowed. If it still does not fit, each row is printed as a list.
 */
export function renderTable(
  header: Cells,
  rows: readonly Cells[],
  paint: Paint = (cell) => cell,
  columns = Number.POSITIVE_INFINITY,
): string {
  const all = [header, ...rows].map((line) => line.map(printable))
  let lines = all
  for (let column = header.length - 1; column > 0 && !fits(lines, 3, columns); column--)
    if (rows.every((row) => row[column] === '0' || row[column] === '-'))
      lines = lines.map((line) => line.toSpliced(column, 1))
  const gap = fits(lines, 3, columns) ? 3 : 2
  const table = aligned(lines, gap, paint, columns)
  const lists = fits(lines, gap, columns) ? undefined : asLists(all, columns)
  const isNarrowBetter = fits(lines, gap, columns, NARROW_COLUMNS) && table.length * 2 <= (lists?.length ?? 0)
  return `${(lists === undefined || isNarrowBetter ? table : lists).join('\n')}\n`
}

function aligned(lines: readonly Cells[], gap: number, paint: Paint, columns: number): string[] {
  const widths = widthsOf(lines)
  const render = (line: Cells, row: number, painter: Paint): string => {
    const last = line.findLastIndex((cell) => cell !== '')
    const padding = (cell: string, column: number): string =>
      ' '.repeat(column === last ? 0 : (widths[column] ?? 0) + gap - cell.length)
    return line
      .slice(0, last + 1)
      .map((cell, column) => painter(cell, row) + padding(cell, column))
      .join('')
  }
  return lines.flatMap((line, row) => {
    const plain = render(line, row, (cell) => cell)
    return plain.length <= columns ? render(line, row, paint) : folded(plain, columns, startOfLast(widths, gap))
  })
}

function asLists([header = [], ...rows]: readonly Cells[], columns: number): string[] {
  const indent = Math.max(...header.map(({ length }) => length)) + 2
  const lineOf = (cell: string, column: number): string[] =>
    cell === '' ? [] : folded((header[column] ?? '').padEnd(indent) + cell, columns, indent)
  return rows.flatMap((row, at) => [...(at > 0 ? [''] : []), ...row.flatMap(lineOf)])
}

const GREEN = 32
const YELLOW = 33
const RED = 31
const WORD_COLORS: Readonly<Record<string, number>> = {
  Bound: GREEN,
  Healthy: GREEN,
  Ready: GREEN,
  current: GREEN,
  'Bound (not ready)': YELLOW,
  Pending: YELLOW,
  Recycling: YELLOW,
  Creating: YELLOW,
  Backoff: YELLOW,
  outdated: YELLOW,
  Failing: RED,
  Failed: RED,
  Exhausted: RED,
  Quarantined: RED,
  Unhealthy: RED,
  Expired: RED,
}

/**
 * Colours a cell that names a known state, and dims the header row. The caller computes the padding from the uncoloured
 * text, so that columns stay aligned.
 */
export function paintCell(cell: string, row: number): string {
  const code = row === 0 ? 2 : (WORD_COLORS[cell] ?? WORD_COLORS[cell.split(' ')[0] ?? ''])
  return code === undefined ? cell : `\u001b[${code}m${cell}\u001b[0m`
}
