/** Shows progress on stderr: redrawn in place on a terminal, as occasional lines in a log, or as JSON events with `-o json`. */
import { shortDuration } from '../../base/short-duration.ts'
import { jsonLine } from './printable.ts'

export interface Sink {
  write(text: string): unknown
  /** How much has been written, but not yet taken by the reader. */
  readonly writableLength?: number
  readonly isTTY?: boolean
  readonly columns?: number
  readonly rows?: number
}

export interface Progress {
  show(text: string, facts?: object): void
  done(): void
}

export const NO_PROGRESS: Progress = { show: () => undefined, done: () => undefined }

/** Returns the suffix ` - giving up in <duration>` for a progress message, or an empty string if the command has no deadline. */
export function describeTimeLeft(leftMs: number): string {
  return Number.isFinite(leftMs) ? ` - giving up in ${shortDuration(leftMs)}` : ''
}

export function createJsonProgress(stderr: Sink): Progress {
  let last = ''
  return {
    show(text, facts = {}) {
      if (text === last) return
      last = text
      stderr.write(jsonLine({ event: 'progress', message: text, ...facts }))
    },
    done: () => {
      last = ''
    },
  }
}

const FIRST_REPEAT_MS = 30_000
/**
 * The longest interval between two progress lines in a log. It stays below the ten minutes of silence after which CI
 * systems commonly kill a job.
 */
const MAX_REPEAT_MS = 300_000

/**
 * Returns a progress display for logs. A new message is printed at once; one that differs from an earlier message only
 * in its numbers is printed at growing intervals.
 */
export function createLogProgress(stderr: Sink, now = () => performance.now()): Progress {
  const printed = new Set<string>()
  let intervalMs = FIRST_REPEAT_MS
  let printedAt = 0
  return {
    show(text) {
      const wording = text.replaceAll(/(\d+[hms]? ?)+/g, '')
      if (printed.has(wording)) {
        if (now() - printedAt < intervalMs) return
        intervalMs = Math.min(intervalMs * 2, MAX_REPEAT_MS)
      }
      printed.add(wording)
      printedAt = now()
      stderr.write(`${text}\n`)
    },
    done() {
      printed.clear()
      intervalMs = FIRST_REPEAT_MS
    },
  }
}

const ERASE_ROW = '\r\u001b[2K'
const ROW_UP = '\u001b[1A'
const MAX_ROWS = 6

/** Returns a progress display that is redrawn in place. It wraps the text itself, because it has to know how many rows to erase. */
export function createTerminalProgress(stderr: Sink): Progress {
  let rows = 0
  const erase = () => ERASE_ROW + (ROW_UP + ERASE_ROW).repeat(Math.max(0, rows - 1))
  return {
    show(text) {
      const width = Math.max(1, (stderr.columns || 80) - 1)
      const wrapped = (text.match(new RegExp(`(?=\\S)(.{1,${width}}(?=\\s|$)|.{${width}})`, 'g')) ?? []).slice(
        0,
        MAX_ROWS,
      )
      stderr.write(erase() + wrapped.join('\n'))
      rows = wrapped.length
    },
    done() {
      if (rows > 0) stderr.write(erase())
      rows = 0
    },
  }
}
