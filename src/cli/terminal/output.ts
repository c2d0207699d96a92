/** CLI output: data on stdout, everything else on stderr, and colour only on a terminal. All text is made printable here. */

import { folded, type Line, painted, piece, plainText, type Tone, textColumns, wrapped } from './live/line.ts'
import type { ScreenSize } from './live/screen.ts'
import { createScreen } from './live/screen.ts'
import { jsonLine, printable, printableData } from './printable.ts'
import {
  createJsonProgress,
  createLogProgress,
  createTerminalProgress,
  NO_PROGRESS,
  type Progress,
  type Sink,
} from './progress.ts'
import { MIN_COLUMNS, paintCell, renderTable } from './table.ts'

export const OUTPUT_FORMATS = ['text', 'wide', 'json', 'yaml'] as const
export type OutputFormat = (typeof OUTPUT_FORMATS)[number]

export type { Sink }

export interface Output {
  /** A line of text (stdout). On a terminal, a string wraps at spaces unless it is indented, as a command to copy is. */
  line(text?: string | Line): void
  /** Text after a label, wrapped at 80 columns unless the format is `wide` (stdout). */
  wrap(label: string, text: string, tone?: Tone): void
  /** Text after a label, wrapped on a terminal and one line in a log (stdout). */
  say(label: string, text: string, tone?: Tone): void
  /** Lines at the bottom of a terminal, which replace the previous ones. All other output appears above them (stdout). */
  live(render: (size: ScreenSize) => readonly Line[]): void
  /** The content of a file, whose line breaks and tabs stay (stdout). */
  file(text: string): void
  /** An aligned table (stdout). */
  table(header: readonly string[], rows: readonly (readonly string[])[]): void
  /** A table after an empty line; nothing if it has no rows (stdout). */
  section(header: readonly string[], rows: readonly (readonly string[])[]): void
  /** A value as JSON or YAML (stdout). */
  data(value: unknown, format: OutputFormat): Promise<void>
  /** The result of a command (stdout): `value` with `-o json` or `-o yaml`, otherwise what `printText` prints. */
  result<T>(value: T, printText: (value: T) => void): Promise<undefined>
  /** One line of a JSON stream (stdout). */
  event(value: object): void
  /** A warning of one or several lines (stderr); a line of JSON with `-o json`. */
  note(text: string | readonly string[]): void
  /** Like `note`, but informational: `--quiet` suppresses it. */
  hint(text: string | readonly string[]): void
  /** Progress (stderr), suppressed by `--quiet`. With `-o json`, each event also carries `facts`. */
  progress(text: string, facts?: object): void
  /** Ends a progress line. */
  progressDone(): void
}

interface OutputStyle {
  readonly color: boolean
  readonly format?: OutputFormat
  readonly quiet?: boolean
  /** Never redraw in place, even on a terminal. */
  readonly plain?: boolean
}

/** Only a terminal has a width. */
const columnsOf = ({ isTTY, columns }: Sink, format: OutputFormat | undefined): number =>
  isTTY && columns && format !== 'wide' ? Math.max(MIN_COLUMNS, columns) : Number.POSITIVE_INFINITY

/** An indented line without a label may be a command to copy, so it stays whole. */
export function renderNote(lines: readonly string[], sink: Sink, format: OutputFormat | undefined): string {
  const fit = (line: string): string[] => {
    const label = /^ *\w+: /.exec(line)?.[0] ?? ''
    return line.startsWith(' ') && !label ? [line] : folded(line, columnsOf(sink, format), label.length)
  }
  return `${lines.map(printable).flatMap(fit).join('\n')}\n`
}

export function createOutput(out: Sink, err: Sink, style: OutputStyle): Output {
  const screen = createScreen(out)
  const stdout: Sink = { write: (text) => screen.above(() => out.write(text)) }
  const stderr: Sink = { write: (text) => screen.above(() => err.write(text)) }
  const { color, format, quiet } = style
  const inColor = color && out.isTTY === true
  const progress = createProgress(err, style)
  const note = (text: string | readonly string[]) => {
    progress.done()
    const lines = [text].flat()
    const message = lines.join('\n')
    stderr.write(format === 'json' ? jsonLine({ event: 'note', message }) : renderNote(lines, err, format))
  }
  const data = async (value: unknown, as: OutputFormat) => {
    const text = as === 'yaml' ? (await import('yaml')).stringify(value) : `${JSON.stringify(value, null, 2)}\n`
    stdout.write(printableData(text))
  }
  const line: Output['line'] = (text = '') => {
    stdout.write(
      typeof text === 'string' ? renderNote([text], out, format) : `${(inColor ? painted : plainText)(text)}\n`,
    )
  }
  return {
    line,
    wrap: (label, text, tone) => wrapped(label, text, textColumns(format ?? 'text'), tone).forEach(line),
    say(label, text, tone) {
      const indent = label.length <= columnsOf(out, format) - MIN_COLUMNS ? label.length : 2
      for (const part of folded(printable(label + text), columnsOf(out, format), indent)) line([piece(part, tone)])
    },
    live: (render) => screen.draw(render(screen)),
    file: (text) => {
      stdout.write(`${text.trimEnd().replace(/[^\n\t]+/g, printable)}\n`)
    },
    table: (header, rows) => {
      stdout.write(renderTable(header, rows, inColor ? paintCell : undefined, columnsOf(out, format)))
    },
    section: (header, rows) => {
      if (rows.length > 0)
        stdout.write(`\n${renderTable(header, rows, inColor ? paintCell : undefined, columnsOf(out, format))}`)
    },
    data,
    result: async (value, printText) => {
      if (format === 'json' || format === 'yaml') await data(value, format)
      else printText(value)
    },
    event: (value) => {
      stdout.write(jsonLine(value))
    },
    note,
    hint: quiet ? () => undefined : note,
    progress: (text, facts) => progress.show(printable(text), facts),
    progressDone: progress.done,
  }
}

function createProgress(stderr: Sink, { format, quiet, plain }: OutputStyle): Progress {
  if (quiet) return NO_PROGRESS
  if (format === 'json') return createJsonProgress(stderr)
  return stderr.isTTY && !plain ? createTerminalProgress(stderr) : createLogProgress(stderr)
}
