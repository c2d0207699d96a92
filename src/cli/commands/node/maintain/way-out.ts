/** Tells the user how to repair the nodes that a command of `kobe node maintain` has broken, as a command line that can be run. */

import { asTyped } from '../../../../base/shell-quoted.ts'
import { someOf } from '../../../../base/some-of.ts'
import { nodesWithSameCommand } from '../../../../core/maintain/changed-command.ts'
import { optionOf } from '../../../../core/maintain/checks.ts'
import { isFinished, type RunRecord } from '../../../../core/maintain/record.ts'
import { flagOf } from '../../../define-command.ts'
import type { MaintainRequest } from './request.ts'

/** Adds every node whose command has run to the nodes to retry, if the request has `--retry-changed`. */
export function withChangedRetried(request: MaintainRequest, record: RunRecord | undefined): MaintainRequest {
  const spared = [...request.assumeDone, ...(request.options.skip ?? []), ...(record?.options.skip ?? [])]
  const changed = [...((request.retriesChanged && record?.commands) || [])].flatMap(([name, command]) =>
    command.outcome === undefined || spared.includes(name) ? [] : name,
  )
  return changed.length === 0 ? request : { ...request, retry: [...new Set([...request.retry, ...changed])] }
}

/**
 * Returns a check's words as one option value. Kobe splits that value without a shell, so only spaces, quotes and
 * backslashes need quoting. Double quotes are used because the whole value is printed inside single ones.
 */
const asOptionValue = (words: readonly string[]): string =>
  words.map((word) => (/^[^\s'"\\]+$/.test(word) ? word : `"${word.replace(/["\\]/g, '\\$&')}"`)).join(' ')

export interface WayOut {
  /** The advice, which has no word of the user's commands, and so can be written to a report. */
  readonly advice: string
  readonly commandLine: string
}

/**
 * Returns how to run a corrected command on the suspect nodes, or on all changed nodes if nothing speaks for those.
 * Kobe stores neither the command nor the checks, so the command line repeats them. The run remembers its other options.
 */
export function wayOut(request: MaintainRequest, record: RunRecord, suspects: readonly string[]): WayOut {
  const { commands, operation } = record
  const finished = [...commands].flatMap(([name, one]) => (isFinished(one) ? name : []))
  const others = suspects.length === 0 ? finished : nodesWithSameCommand(record, suspects)
  const checks = request.checks.flatMap((check) => [optionOf(check), asOptionValue(check.command)])
  const retriesAll = suspects.length === 0 || (others.length > 0 && operation?.result?.isChangeInDoubt === true)
  const retries = [...suspects.flatMap((name) => ['--retry', name]), ...(retriesAll ? ['--retry-changed'] : [])]
  const aboutOthers = retriesAll
    ? 'where the failing workload was never tried, so --retry-changed corrects those too'
    : 'and --retry-changed would correct those too'
  const words = [
    ...request.clusterOptions,
    '--resume',
    ...retries,
    ...checks,
    ...wordsOf([['notify', request.given.notify]]),
    ...(request.reportFile === undefined ? [] : ['--report', request.reportFile]),
    ...(request.isConfirmed ? ['--yes'] : []),
  ]
  const choices =
    suspects.length === 0
      ? [
          `if the command is the cause, correct it and run it again on ${someOf(others)} with --resume --retry-changed`,
          'otherwise repeat your command line with --resume',
        ]
      : [
          `continue with --resume ${retries.join(' ')} and a corrected command`,
          ...(others.length === 0 ? [] : [`it has also run on ${someOf(others)}, ${aboutOthers}`]),
          'if you have repaired a node by hand or accept it as it is, use --assume-done in place of --retry',
        ]
  return {
    advice: [...choices, 'or give up with --abort'].join('; '),
    commandLine: ['kobe node maintain', ...[...words, '--', ...request.command].map(asTyped)].join(' '),
  }
}

/** Turns parsed options back into the words of a command line. */
export const wordsOf = (options: readonly [string, unknown][]): string[] =>
  options.flatMap(([name, value]) => {
    if (typeof value === 'boolean') return value ? flagOf(name) : flagOf(name).replace('--', '--no-')
    return [value ?? []].flat().flatMap((one) => [flagOf(name), String(one)])
  })

/** The options that decide about single nodes or files once, so that the next command line must not repeat them. */
const SPENT: readonly string[] = ['retry', 'retryChanged', 'assumeDone', 'report']

/** Returns the user's command line with `--skip` for these nodes, or undefined if there are none. */
export function skipLine(request: MaintainRequest, nodes: readonly string[], resumes: boolean): string | undefined {
  if (nodes.length === 0) return undefined
  const { verb, given, command } = request
  const options = {
    ...given,
    ...(resumes && !given.scheduled && { resume: true }),
    skip: [...(request.options.skip ?? []), ...nodes],
  }
  const words = wordsOf(Object.entries(options).filter(([name]) => !(resumes && SPENT.includes(name))))
  return [`kobe node ${verb}`, ...[...words, ...(command.length > 0 ? ['--', ...command] : [])].map(asTyped)].join(' ')
}

/** The end of an error's advice that introduces a `skipLine`. */
export const OR_SKIP = '; the following line goes on without the nodes that are in the way'
