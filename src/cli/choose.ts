/** A numbered prompt. Without a terminal nothing is selected: scripts must be explicit. */

import type { CommandContext } from './define-command.ts'
import { printable } from './printable.ts'
import { renderTable } from './table.ts'
import { usageError } from './user-error.ts'

/** Returns the first cell of the selected row; undefined without a terminal or with JSON or YAML output. */
export async function choose(
  { ask, format, output }: CommandContext,
  question: string,
  rows: readonly (readonly string[])[],
): Promise<string | undefined> {
  if (ask === undefined || format === 'json' || format === 'yaml') return undefined
  const [first = [], ...others] = rows.map((row, index) => [`${index + 1})`, ...row])
  output.note(renderTable(first, others).trimEnd().split('\n'))
  const answer = (await ask(`${question} [1-${rows.length}] `)).trim()
  const row = /^\d+$/.test(answer) ? rows[Number(answer) - 1] : undefined
  if (row !== undefined) return row[0]
  throw usageError(`${answer === '' ? 'an empty answer' : answer} is not a valid choice`)
}

/** A yes/no prompt; false without a terminal. */
export async function confirm({ ask }: CommandContext, question: string): Promise<boolean> {
  return /^y(es)?$/i.test((await ask?.(`${printable(question)} [y/N] `))?.trim() ?? '')
}
