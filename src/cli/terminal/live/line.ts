/**
 * Represents a line of output as pieces of text, each with a tone (a colour or weight), and lays such lines out.
 * Callers then need not handle escape codes or widths.
 */
import { printable } from '../../../base/control-characters.ts'

/** The style of a piece of text. `busy` is for what is in progress or needs attention. */
export type Tone = 'plain' | 'strong' | 'faint' | 'good' | 'busy' | 'bad'

export interface Piece {
  readonly text: string
  readonly tone: Tone
}

export type Line = readonly Piece[]

export const piece = (text: string, tone: Tone = 'plain'): Piece => ({ text: printable(text), tone })

export const plainText = (line: Line): string => line.map(({ text }) => text).join('')

export const widthOf = (line: Line): number => line.reduce((sum, { text }) => sum + text.length, 0)

/** Truncates a line to `columns`, ending it with three dots. */
export function cutTo(line: Line, columns: number): Line {
  if (widthOf(line) <= columns) return line
  let room = Math.max(0, columns - 3)
  const kept = line.map(({ text, tone }) => {
    const taken = text.slice(0, room)
    room -= taken.length
    return { text: taken, tone }
  })
  return [...kept.filter(({ text }) => text !== ''), { text: '...', tone: 'faint' }]
}

const CODES: Readonly<Record<Exclude<Tone, 'plain'>, number>> = { strong: 1, faint: 2, good: 32, busy: 33, bad: 31 }

export function painted(line: Line): string {
  return line.map(({ text, tone }) => (tone === 'plain' ? text : `\u001b[${CODES[tone]}m${text}\u001b[0m`)).join('')
}

/** Lays out rows as aligned columns. Each cell is padded to the widest in its column, except for the last cell of a row. */
export function aligned(rows: readonly (readonly Piece[])[], indent = ''): Line[] {
  const widths: number[] = []
  for (const row of rows) {
    row.forEach(({ text }, column) => {
      widths[column] = Math.max(widths[column] ?? 0, text.length)
    })
  }
  return rows.map((row) => {
    const last = row.findLastIndex(({ text }) => text !== '')
    const cells = row.slice(0, last + 1).flatMap((cell, column): Piece[] => {
      const gap = column === last ? 0 : (widths[column] ?? 0) + 2 - cell.text.length
      return [cell, { text: ' '.repeat(gap), tone: 'plain' }]
    })
    return [piece(indent), ...cells].filter(({ text }) => text !== '')
  })
}

/** Returns the width at which running text is wrapped. With `-o wide` it is unlimited, so that each message stays on one line for grep. */
export const textColumns = (format: string): number => (format === 'wide' ? Number.POSITIVE_INFINITY : 80)

/**
 * Wraps `text` at spaces, with `label` before the first line and the other lines indented to match. A command in
 * backticks is kept on one line if it fits, so that it can be copied.
 */
export function wrapped(label: string, text: string, columns: number, tone: Tone = 'plain'): Line[] {
  const room = columns - label.length
  const words = (printable(text).match(/(?:`[^`]*`|\S)+/g) ?? []).flatMap((word) =>
    word.length > room ? word.split(' ') : word,
  )
  const lines: string[] = []
  for (const word of words) {
    const longer = `${lines.at(-1)} ${word}`
    if (lines.length > 0 && longer.length <= room) lines[lines.length - 1] = longer
    else lines.push(word)
  }
  return lines.map((line, index) =>
    [piece(index === 0 ? label : ' '.repeat(label.length), 'faint'), piece(line, tone)].filter(
      ({ text }) => text !== '',
    ),
  )
}

/**
 * Wraps a long line at spaces, because a terminal would otherwise break it inside a word. Runs of spaces are preserved,
 * so that columns stay aligned, and continuation lines are indented by `indent`.
 */
export function folded(line: string, columns: number, indent: number): string[] {
  if (line.length <= columns) return [line]
  const lines = ['']
  const words = (line.match(/ *(?:`[^`]*`|\S)+/g) ?? []).flatMap((word) =>
    word.length > columns - indent ? (word.match(/ *\S+/g) ?? []) : word,
  )
  for (const word of words) {
    const last = lines.pop() ?? ''
    const start = ' '.repeat(Math.max(0, Math.min(indent, columns - word.trim().length)))
    lines.push(...(last === '' || (last + word).length <= columns ? [last + word] : [last, start + word.trim()]))
  }
  return lines
}
