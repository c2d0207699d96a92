/** Lets several clusters share one terminal. Each line of text names its cluster, and so does each JSON event. */

import type { CommandContext } from '../../../define-command.ts'
import { plainText } from '../../../terminal/live/line.ts'
import type { Output } from '../../../terminal/output.ts'
import { renderTable } from '../../../terminal/table.ts'

/** `keep` gets the value of a command's result, so that the results of all clusters can be printed as one document. */
export function contextFor(
  context: CommandContext,
  name: string,
  keep: (value: unknown) => void = () => undefined,
): CommandContext {
  const { output: shared, format } = context
  const label = `[${name}] `
  const labelled = (texts: readonly string[]): string[] =>
    texts.filter((text) => text.trim() !== '').map((text) => label + text)
  const lines: Output['lines'] = (texts) => {
    if (labelled(texts).length > 0) shared.lines(labelled(texts))
  }
  const say: Output['say'] = (own, text, tone) => shared.say(label + own, text, tone)
  const table: Output['table'] = (header, rows) =>
    lines(renderTable(header, rows, undefined, Number.POSITIVE_INFINITY).split('\n'))
  const events: Output['events'] = (values) => shared.events(values.map((value) => ({ ...value, context: name })))
  const output: Output = {
    ...shared,
    ...{ lines, say, wrap: say, table, events },
    line: (text = '') => lines([typeof text === 'string' ? text : plainText(text)]),
    section: (header, rows) => (rows.length > 0 ? table(header, rows) : undefined),
    event: (value) => events([value]),
    note: (text) => shared.note(labelled([text].flat())),
    hint: (text) => shared.hint(labelled([text].flat())),
    progress: (text, facts) => shared.progress(label + text, { ...facts, context: name }),
    data: async (value) => keep(value),
    async result(value, printText) {
      if (format === 'json' || format === 'yaml') keep(value)
      else printText(value)
    },
  }
  // Several runs cannot redraw one screen, so each prints lines as it does in a log.
  return { ...context, output, terminal: undefined }
}
