/** Reads the user's commands in a command line: `--only-if` and the checks, which are split into words, and the placeholders. */

import { splitWords, wordsAsTyped } from '../../../../base/split-words.ts'
import { type RunCheck, withNames } from '../../../../core/maintain/command/checks.ts'
import { hasPlaceholder } from '../../../../core/maintain/command/targets.ts'
import type { RunOptions } from '../../../../core/maintain/record/record.ts'
import { type CommandInput, listOption, stringOption } from '../../../define-command.ts'
import { usageError } from '../../../user-error.ts'

const EXAMPLES = {
  '--only-if': 'ssh -o LogLevel=ERROR {node} test -f /var/run/reboot-required',
  '--healthy-if': './p99-below 300ms',
  '--next-if': './probe {node}',
}

/** Without a shell, only the first program of a pipe would run, and its exit code would pass for the answer. */
function refuseShellSyntax(option: string, line: string): void {
  // The search stops at `ssh`, because the node's shell interprets an operator after it.
  const operator = wordsAsTyped(line).find((word) => /^(\|\|?|&&|;|>|<)$|(^|\/)ssh$/.test(word))
  if (operator?.endsWith('ssh') === false)
    throw usageError(
      `${option} has no shell, so "${operator}" would only be an argument`,
      `write it like ${option} 'sh -c "..."', or put "${operator}" in quotes if you mean the argument`,
    )
}

function commandOf(option: keyof typeof EXAMPLES, line: string): string[] {
  refuseShellSyntax(option, line)
  const words = splitWords(line)
  if (words?.[0]) return words
  throw usageError(
    `${option} ${words === undefined ? 'has a quote that is not closed' : 'names no program'}`,
    `write it like ${option} '${EXAMPLES[option]}'`,
  )
}

export function onlyIfOf(input: CommandInput): string[] | undefined {
  const line = stringOption(input, 'onlyIf')
  return line === undefined || input.options.resume ? undefined : commandOf('--only-if', line)
}

/** The maximum number of `--healthy-if` and `--next-if` checks in a run. A ManagedCluster has the same limit on its health checks. */
const MAX_CHECKS = 32

export function checksOf(input: CommandInput): RunCheck[] {
  const given = (option: keyof typeof EXAMPLES, lines: readonly string[], role: RunCheck['role']) =>
    lines.map((line) => ({ role, command: commandOf(option, line) }))
  const service = given('--healthy-if', listOption(input, 'healthyIf'), 'Service')
  if (service.some(({ command }) => command.some(hasPlaceholder)))
    throw usageError(
      '--healthy-if checks a service, so it cannot use {node} or {address}',
      'to check each node after its turn, use --next-if',
    )
  const all = [...service, ...given('--next-if', listOption(input, 'nextIf'), 'Recovery')]
  if (all.length > MAX_CHECKS)
    throw usageError(`a run can have at most ${MAX_CHECKS} checks`, 'join some of them in one script')
  return withNames(all)
}

export function countChecks(input: CommandInput): RunOptions['checks'] {
  const counts = {
    '--healthy-if': listOption(input, 'healthyIf').length,
    '--next-if': listOption(input, 'nextIf').length,
  }
  return Object.values(counts).some(Boolean) || input.options.withoutChecks ? counts : undefined
}

/** A script that ignores a misspelt placeholder would exit with 0, and every node would count as patched. */
export function refuseUnknownPlaceholder({ rest }: CommandInput): void {
  if (rest.some((word) => hasPlaceholder(word) || /\{machine\}|KOBE_NODE/.test(word))) return
  const [unknown] = rest.flatMap(
    (word) => /^(?:\S*[=@])?(\{(?!context\}|round-start\})[\w-]+\})$/.exec(word)?.[1] ?? [],
  )
  if (unknown !== undefined)
    throw usageError(
      `the command has ${unknown}, which is not a known parameter`,
      'name the node with {node} or {address}',
    )
}
