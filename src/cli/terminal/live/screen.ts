/**
 * A part of the terminal that is redrawn in place. Each redraw is one write that overwrites the old lines and clears only
 * their remainder, so nothing flickers. An unchanged screen is not written again.
 */
import type { Sink } from '../progress.ts'
import { cutTo, type Line, painted, plainText, widthOf } from './line.ts'

export interface ScreenSize {
  /** The number of lines that the drawing may have. More would scroll off the top, where they could not be erased. */
  readonly rows: number
  readonly columns: number
}

interface Screen extends ScreenSize {
  /** Replaces what was drawn before. */
  draw(lines: readonly Line[]): void
  /** Erases the drawing, calls `print` to write permanent lines, and draws it again below them. */
  above(print: () => void): void
}

const ERASE_LINE_END = '\u001b[K'
const ERASE_BELOW = '\u001b[J'
/**
 * The escape sequences that begin and end synchronized output. Terminals that support it show the whole drawing at
 * once; others ignore them.
 */
const BEGIN = '\u001b[?2026h'
const END = '\u001b[?2026l'

const DEFAULT_COLUMNS = 80
const DEFAULT_ROWS = 24

export function createScreen(sink: Sink): Screen {
  let drawn: readonly Line[] = []
  const columns = (): number => Math.max(20, (sink.columns || DEFAULT_COLUMNS) - 1)
  // Returns the number of terminal rows that the last drawing occupies. If the window was made narrower, the terminal
  // has wrapped its lines, so that each may take several rows.
  const height = (): number =>
    drawn.reduce((sum, line) => sum + Math.max(1, Math.ceil(widthOf(line) / (columns() + 1))), 0)
  return {
    get rows() {
      return Math.max(5, (sink.rows || DEFAULT_ROWS) - 1)
    },
    get columns() {
      return columns()
    },
    draw(lines) {
      const next = lines.map((line) => cutTo(line, columns()))
      if (sameLines(next, drawn)) return
      const up = height()
      const text = next.map((line) => `${painted(line)}${ERASE_LINE_END}\n`).join('')
      sink.write(`${BEGIN}${up === 0 ? '' : `\u001b[${up}A\r`}${text}${ERASE_BELOW}${END}`)
      drawn = next
    },
    above(print) {
      const lines = drawn
      this.draw([])
      print()
      this.draw(lines)
    },
  }
}

function sameLines(one: readonly Line[], other: readonly Line[]): boolean {
  if (one.length !== other.length) return false
  return one.every((line, index) => plainText(line) === plainText(other[index] ?? []))
}
