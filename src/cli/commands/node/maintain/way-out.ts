/** Turns the ending of a run into that of its command, with the command lines that follow its advice. */

import { existsSync } from 'node:fs'
import { format, parse, resolve } from 'node:path'
import { asTyped } from '../../../../base/shell-quoted.ts'
import { someOf } from '../../../../base/some-of.ts'
import type { NextLine, RunError } from '../../../../core/maintain/maintain-request.ts'
import type { Outcome } from '../../../../runs/caller.ts'
import type { CommandContext } from '../../../define-command.ts'
import { interruptCode } from '../../../interrupt.ts'
import { EXIT, type ExitCode, UserError } from '../../../user-error.ts'
import { type TypedRequest, wordsOf } from './request.ts'

/** The command line that has ended. `failedIn` is set if the error is that of one cluster's run in a round. */
interface EndedLine {
  readonly context: Pick<CommandContext, 'cwd' | 'signal'>
  readonly request: TypedRequest
  readonly failedIn?: string | undefined
}

type Skip = NonNullable<RunError['advice']['skip']>

/** The options that decide about single nodes once, so that the next command line must not repeat them. */
const SPENT: readonly string[] = ['retry', 'retryChanged', 'assumeDone', 'acceptDamage']
const OF_ABORT: readonly string[] = ['file', 'kubeconfig', 'context', 'change', 'yes', 'output', 'abort']

/** A resume overwrites no report, so it gets the next free name, such as `report-2.md`. */
function nextReport({ context, request: { reportFile } }: EndedLine): string | undefined {
  if (reportFile === undefined) return undefined
  const { dir, name, ext } = parse(reportFile)
  for (let file = reportFile, number = 2; ; number++) {
    if (!existsSync(resolve(context.cwd, file))) return file
    file = format({ dir, name: `${name.replace(/-\d{1,2}$/, '')}-${number}`, ext })
  }
}

/** Returns the user's command line with more options. The options of a file stay in the file, so that its gate holds for that line too. */
function lineWith(line: EndedLine, more: NextLine & { skip?: readonly string[] }, spent: readonly string[]): string {
  const { request, failedIn } = line
  const { options, rest } = request.file?.flags ?? { options: request.given, rest: request.command }
  const own = Object.fromEntries(Object.entries(options).filter(([name]) => !spent.includes(name)))
  const context = failedIn !== undefined && Object.keys(more).length > 0 && { context: failedIn }
  const report = (more.resume || options.resume) && { report: nextReport(line) }
  // The cluster and the added options come first, so that a reader finds them in a long line.
  const first = { file: undefined, kubeconfig: undefined, context: undefined, ...more }
  const all = Object.entries({ ...first, ...own, ...context, ...more, ...report })
  // The change tells the abort whose cordons it leaves, so that the next night lifts them.
  const change = request.isScheduled && !request.options.change ? ['--change', 'scheduled'] : []
  const words = more.abort
    ? [...wordsOf(all.filter(([name]) => OF_ABORT.includes(name))), ...change]
    : [...wordsOf(all), ...(rest.length > 0 ? ['--', ...rest] : [])]
  return [`kobe node ${request.verb}`, ...words.map(asTyped)].join(' ')
}

/** Returns the line that goes on without some nodes, and what it is for. */
function skipLine(line: EndedLine, skip: Skip, spent: readonly string[]): UserError['otherwise'] {
  const { request, failedIn } = line
  const resume = skip.resumes && !request.given.scheduled && ({ resume: true } as const)
  const nodes = [...(request.options.skip ?? []), ...skip.nodes]
  const opens = failedIn === undefined ? '' : ', which lets later waves get the command'
  return {
    fix: `to go on without ${someOf(skip.nodes)}${opens}`,
    run: lineWith(line, { ...resume, skip: nodes }, skip.resumes ? SPENT : spent),
  }
}

/** The first line finishes the nodes. It is left out if it is the same line, and there is no other. */
function linesOf(
  line: EndedLine,
  { kind, advice: { next = {}, skip } }: RunError,
): Pick<UserError, 'run' | 'otherwise'> {
  const { request } = line
  // A run that was refused has not acted on the user's decisions.
  const spent = kind === 'Refused' ? [] : SPENT
  const merged = kind === 'Refused' && next.retry ? { ...next, retry: [...request.retry, ...next.retry] } : next
  const run = lineWith(line, merged, spent)
  if (!skip?.nodes.length) return { run: Object.keys(next).length > 0 ? run : undefined, otherwise: undefined }
  return { run: skip.isOnlyWay ? undefined : run, otherwise: skipLine(line, skip, spent) }
}

/** Returns the exit code of an outcome without an error, and throws the error of any other. */
export function exitWith({ error, exitCode = 0, refusesPlan }: Outcome, line: EndedLine): ExitCode {
  if (error === undefined) return refusesPlan ? EXIT.refused : EXIT.ok
  const { why, fix, isUnfinished } = error.advice
  throw new UserError([line.failedIn ?? [], error.message].flat().join(': '), {
    why,
    fix,
    ...linesOf(line, error),
    code: isUnfinished ? 'UnfinishedRun' : undefined,
    exitCode: error.kind === 'Interrupted' ? interruptCode(line.context.signal) : exitCode,
  })
}
