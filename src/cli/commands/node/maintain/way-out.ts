/** Turns the error of a run into that of its command, with an exit code and a command line that can be run. */

import { asTyped } from '../../../../base/shell-quoted.ts'
import { optionOf } from '../../../../core/maintain/checks.ts'
import { fixInRound } from '../../../../core/maintain/requests.ts'
import type { Outcome } from '../../../../runs/caller.ts'
import { interruptCode } from '../../../interrupt.ts'
import { EXIT, type ExitCode, UserError } from '../../../user-error.ts'
import { type TypedRequest, wordsOf } from './request.ts'

/**
 * Returns a check's words as one option value. Kobe splits that value without a shell, so only spaces, quotes,
 * backslashes and a shell's operators need quoting. Double quotes are used because the whole value is printed inside single ones.
 */
const asOptionValue = (words: readonly string[]): string =>
  words.map((word) => (/^(?![|&;<>]+$)[^\s'"\\]+$/.test(word) ? word : `"${word.replace(/["\\]/g, '\\$&')}"`)).join(' ')

/**
 * Returns the command line that resumes the run with these options. Kobe stores neither the command nor the checks, so
 * the line repeats them. The run remembers its other options.
 */
function retryLine(request: TypedRequest, retries: readonly string[]): string {
  if (request.file) return lineWith(request, { resume: true }, retries)
  const words = [
    ...request.clusterOptions,
    ...wordsOf([['change', request.options.change]]),
    '--resume',
    ...retries,
    ...request.checks.flatMap((check) => [optionOf(check), asOptionValue(check.command)]),
    ...wordsOf([['notify', request.given.notify]]),
    ...(request.reportFile === undefined ? [] : ['--report', request.reportFile]),
    ...(request.given.yes ? ['--yes'] : []),
  ]
  return ['kobe node maintain', ...[...words, '--', ...request.command].map(asTyped)].join(' ')
}

/** The options that decide about single nodes or files once, so that the next command line must not repeat them. */
const SPENT: readonly string[] = ['retry', 'retryChanged', 'assumeDone', 'report']

/** Returns the user's command line with more options. The options of a file stay in the file, so that its gate holds for that line too. */
function lineWith(
  request: TypedRequest,
  more: TypedRequest['given'],
  added: readonly string[] = [],
  spent = SPENT,
): string {
  const { options, rest } = request.file?.flags ?? { options: request.given, rest: request.command }
  const words = wordsOf(Object.entries({ ...options, ...more }).filter(([name]) => !spent.includes(name)))
  const all = [...words, ...added, ...(rest.length > 0 ? ['--', ...rest] : [])]
  return [`kobe node ${request.verb}`, ...all.map(asTyped)].join(' ')
}

function skipLine(request: TypedRequest, nodes: readonly string[], resumes: boolean): string {
  const skip = [...(request.options.skip ?? []), ...nodes]
  return lineWith(
    request,
    { ...(resumes && !request.given.scheduled && { resume: true }), skip },
    [],
    resumes ? SPENT : [],
  )
}

/**
 * Returns the exit code of an outcome without an error, and throws the error of any other. `signal` is the one that has
 * interrupted the run, if any has. `cluster` is set if the run is one of several in a round.
 */
export function exitWith(
  { error, exitCode = 0, refusesPlan }: Outcome,
  request: TypedRequest,
  signal: AbortSignal,
  cluster?: string,
): ExitCode {
  if (error === undefined) return refusesPlan ? EXIT.refused : EXIT.ok
  const { kind, message, advice } = error
  const { why, fix, isUnfinished, retries, skip } = advice
  const without = skip?.nodes.length ? skipLine(request, skip.nodes, skip.resumes) : undefined
  const own = without ? `${fix}; the following line goes on without the nodes that are in the way` : fix
  throw new UserError(cluster === undefined ? message : `${cluster}: ${message}`, {
    why,
    fix: cluster === undefined ? own : fixInRound(own, cluster),
    run: retries ? retryLine(request, retries) : without,
    code: isUnfinished ? 'UnfinishedRun' : undefined,
    exitCode: kind === 'Interrupted' ? interruptCode(signal) : exitCode,
  })
}
