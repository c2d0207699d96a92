/** The questions that commands ask on a terminal. Without one, nothing is selected: scripts must be explicit. */

import type { CommandContext, CommandInput, OptionDefinition } from '../define-command.ts'
import { EXIT, UserError, usageError } from '../user-error.ts'
import { folded, textColumns } from './live/line.ts'
import { printable } from './printable.ts'
import { renderTable } from './table.ts'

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

/** @throws UserError unless the answer is yes */
export async function requireYes(context: CommandContext, question: string): Promise<void> {
  const agrees = await confirm(context, question).catch((error: Error) => {
    // This is how the prompt reports Ctrl-C and Ctrl-D.
    if (error.name === 'AbortError') return false
    throw error
  })
  if (!agrees) throw new UserError('nothing was changed', { exitCode: EXIT.operationCancelled })
}

export const YES_OPTION: OptionDefinition = { flags: '-y, --yes', description: 'do not ask for confirmation' }

/** Returns true if a person can answer. A CI job may have a terminal, and a question would hold it until its time is up. */
export const isAttended = ({ ask, env, format }: CommandContext): boolean =>
  ask !== undefined && !env.isCi && format !== 'json' && format !== 'yaml'

/** Asks before something that takes workloads down, unless `--yes` was given. A script goes ahead. Returns true if it has asked. */
export async function askBeforeHarm(context: CommandContext, input: CommandInput, harm: string): Promise<boolean> {
  if (input.options.yes === true || !isAttended(context)) return false
  context.output.note(folded(harm, textColumns(context.format), 0))
  await requireYes(context, 'Continue?')
  return true
}
