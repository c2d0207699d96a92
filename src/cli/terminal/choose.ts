/** The questions that commands ask on a terminal. Without a terminal, nothing is chosen for the user, so scripts must be explicit. */

import { printable } from '../../base/control-characters.ts'
import type { CommandContext, CommandInput, OptionDefinition } from '../define-command.ts'
import { EXIT, UserError, usageError } from '../user-error.ts'
import { folded, textColumns } from './live/line.ts'
import { renderTable } from './table.ts'

/**
 * Asks the user to pick one of the rows, and returns that row's first cell. Returns undefined without a terminal, or
 * with JSON or YAML output.
 */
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

/** Asks a yes/no question, and returns true for yes. Without a terminal, returns false. */
export async function confirm({ ask }: CommandContext, question: string): Promise<boolean> {
  return /^y(es)?$/i.test((await ask?.(`${printable(question)} [y/N] `))?.trim() ?? '')
}

/**
 * Asks a yes/no question.
 * @throws UserError unless the answer is yes.
 */
export async function requireYes(context: CommandContext, question: string): Promise<void> {
  const agrees = await confirm(context, question).catch((error: Error) => {
    // The prompt rejects with an AbortError on Ctrl-C and Ctrl-D, which count as no.
    if (error.name === 'AbortError') return false
    throw error
  })
  if (!agrees) throw new UserError('nothing was changed', { exitCode: EXIT.operationCancelled })
}

export const YES_OPTION: OptionDefinition = { flags: '-y, --yes', description: 'do not ask for confirmation' }

/**
 * Returns true if a person can answer a question. CI never counts, because a CI job may have a terminal, and a question
 * would block it until it times out.
 */
export const isAttended = ({ ask, env, format }: CommandContext): boolean =>
  ask !== undefined && !env.isCi && format !== 'json' && format !== 'yaml'

/** Asks before something that takes workloads down, unless `--yes` was given. A script goes ahead. Returns true if it has asked. */
export async function askBeforeHarm(context: CommandContext, input: CommandInput, harm: string): Promise<boolean> {
  if (input.options.yes === true || !isAttended(context)) return false
  context.output.note(folded(harm, textColumns(context.format), 0))
  await requireYes(context, 'Continue?')
  return true
}
