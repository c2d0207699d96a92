/**
 * Defines how commands print: data goes to stdout, everything else to stderr, and colour is used only on a terminal.
 * Control characters in any text are replaced or escaped here.
 */

import { printable } from '../../base/control-characters.ts'
import { folded, type Line, painted, piece, plainText, type Tone, textColumns, wrapped } from './live/line.ts'
import type { ScreenSize } from './live/screen.ts'
import { createScreen } from './live/screen.ts'
import { jsonLine, printableJson, printableYaml } from './printable.ts'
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
  /**
   * Prints a line to stdout. On a terminal, a long string is wrapped at spaces, unless it is indented, because it may
   * then be a command to copy.
   */
  line(text?: string | Line): void
  /** Prints several lines as `line` does, in one write. */
  lines(texts: readonly string[]): void
  /** Prints a label and text to stdout. The text is wrapped at 80 columns, unless the format is `wide`. */
  wrap(label: string, text: string, tone?: Tone): void
  /** Prints a label and text to stdout. The text is wrapped to the width of a terminal, and stays on one line in a log. */
  say(label: string, text: string, tone?: Tone): void
  /** Draws lines at the bottom of the terminal, replacing those of the previous call. All other output appears above them. */
  live(render: (size: ScreenSize) => readonly Line[]): void
  /** Prints the content of a file to stdout, keeping its line breaks and tabs. */
  file(text: string): void
  /** Prints a table with aligned columns to stdout. */
  table(header: readonly string[], rows: readonly (readonly string[])[]): void
  /** Prints an empty line and a table to stdout, or nothing if the table has no rows. */
  section(header: readonly string[], rows: readonly (readonly string[])[]): void
  /** Prints a value to stdout as JSON or YAML. */
  data(value: unknown, format: OutputFormat): Promise<void>
  /** Prints a command's result to stdout. With `-o json` or `-o yaml` it serializes `value`; otherwise it calls `printText`. */
  result<T>(value: T, printText: (value: T) => void): Promise<undefined>
  /** Prints a value to stdout as one line of a JSON stream. */
  event(value: object): void
  /** Prints several values as `event` does, in one write. */
  events(values: readonly object[]): void
  /** Returns true while so much output waits in memory for a slow reader that a stream without an end must not add to it. */
  isBehind(): boolean
  /** Prints a warning of one or more lines to stderr. With `-o json`, it is printed as one line of JSON. */
  note(text: string | readonly string[]): void
  /** Prints an informational message to stderr, as `note` does, unless `--quiet` is given. */
  hint(text: string | readonly string[]): void
  /**
   * Shows a progress message on stderr, unless `--quiet` is given. With `-o json`, it is printed as an event that also
   * has the fields of `facts`.
   */
  progress(text: string, facts?: object): void
  /** Ends the current progress message, which erases it on a terminal. */
  progressDone(): void
}

const MAX_UNREAD_LENGTH = 8 << 20

interface OutputStyle {
  readonly color: boolean
  readonly format?: OutputFormat
  readonly quiet?: boolean
  /** If true, progress is never redrawn in place, even on a terminal. */
  readonly plain?: boolean
}

/** Returns the width at which output is wrapped. It is unlimited for a pipe or file, and with `-o wide`. */
export const columnsOf = ({ isTTY, columns }: Sink, format: OutputFormat | undefined): number =>
  isTTY && columns && format !== 'wide' ? Math.max(MIN_COLUMNS, columns) : Number.POSITIVE_INFINITY

/**
 * Returns the lines as printable text, wrapped to the terminal's width. An indented line is wrapped only if it starts
 * with a label such as `fix:`, because it may otherwise be a command to copy.
 */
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
    stdout.write(as === 'yaml' ? await printableYaml(value) : printableJson(value))
  }
  const line: Output['line'] = (text = '') => {
    stdout.write(
      typeof text === 'string' ? renderNote([text], out, format) : `${(inColor ? painted : plainText)(text)}\n`,
    )
  }
  return {
    line,
    lines: (texts) => {
      stdout.write(renderNote(texts, out, format))
    },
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
    events: (values) => {
      stdout.write(values.map((value) => jsonLine(value)).join(''))
    },
    isBehind: () => (out.writableLength ?? 0) + (err.writableLength ?? 0) > MAX_UNREAD_LENGTH,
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
