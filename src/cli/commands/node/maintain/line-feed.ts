/**
 * Splits a command's output into lines for a reader. If the reader cannot keep up, output is left out, because a queue
 * would exhaust Kobe's memory, and a command that had to wait for the reader could run into its timeout.
 */
import { StringDecoder } from 'node:string_decoder'
import { stripVTControlCharacters } from 'node:util'
import type { Clock } from '../../../../kube/clock.ts'

export interface LineReader {
  /** Receives complete lines, without their colours. */
  lines(lines: readonly string[]): void
  /** Is told how many bytes are missing before the next lines. */
  omitted?(bytes: number): void
  /** Returns true while the reader can take no more lines. */
  isBehind?(): boolean
}

export interface LineFeed {
  write(chunk: Buffer): void
  /** Passes on the output that was held back, if the reader has caught up. */
  catchUp(): void
  /** Passes on the output that was held back, and an unfinished last line, even if the reader is behind. */
  end(): void
}

/** A longer line is passed on in pieces. */
const MAX_LINE_LENGTH = 256 << 10
/** How much of the latest output is kept while the reader is behind. The last lines usually say why a command has failed. */
const MAX_HELD_BYTES = 16 << 10
/** How long the reader may slow down a command without a break. After that, it gets only `READER_SHARE` of the time. */
const MAX_READING_MS = 10_000
const READER_SHARE = 0.1
/** The most time that one chunk is charged for. A terminal that was paused for an hour must not silence the output for ten. */
const MAX_CHARGE_MS = 100

export function createLineFeed(reader: LineReader, clock: Pick<Clock, 'monotonic'>): LineFeed {
  const decoder = new StringDecoder()
  let partial = ''
  let held: Buffer = Buffer.alloc(0)
  let omittedBytes = 0
  let creditMs = MAX_READING_MS
  let creditedAt = clock.monotonic()

  function isBehind(): boolean {
    const now = clock.monotonic()
    creditMs = Math.min(MAX_READING_MS, creditMs + (now - creditedAt) * READER_SHARE)
    creditedAt = now
    return creditMs <= 0 || reader.isBehind?.() === true
  }

  function emit(lines: readonly string[]): void {
    if (lines.length > 0) reader.lines(lines.map((line) => stripVTControlCharacters(line)))
  }

  function endLine(): void {
    const rest = partial + decoder.end()
    partial = ''
    if (rest !== '') emit([rest.trimEnd()])
  }

  function passOn(): void {
    const startedAt = clock.monotonic()
    if (omittedBytes > 0) {
      endLine()
      // The output goes on with a whole line, if one has begun.
      const start = held.subarray(0, -1).indexOf('\n') + 1
      reader.omitted?.(omittedBytes + start)
      held = held.subarray(start)
      omittedBytes = 0
    }
    const lines = (partial + decoder.write(held)).split(/\r?\n|\r(?!$)/)
    held = Buffer.alloc(0)
    partial = (lines.at(-1)?.length ?? 0) < MAX_LINE_LENGTH ? (lines.pop() ?? '') : ''
    emit(lines)
    creditMs -= Math.min(MAX_CHARGE_MS, clock.monotonic() - startedAt)
  }

  return {
    write(chunk) {
      held = Buffer.concat([held, chunk])
      if (!isBehind()) return passOn()
      omittedBytes += Math.max(0, held.length - MAX_HELD_BYTES)
      held = held.subarray(-MAX_HELD_BYTES)
    },
    catchUp() {
      if (held.length > 0 && !isBehind()) passOn()
    },
    end() {
      passOn()
      endLine()
    },
  }
}
