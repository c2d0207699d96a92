/**
 * Turns commander's parse errors into errors with advice: the command or option that was probably meant, or a pointer
 * to the right `--help`.
 */

import type { Command, CommanderError } from 'commander'
import { pathOf } from '../build-command.ts'
import { parseTypedDuration } from '../define-command.ts'
import { EXIT, UserError } from '../user-error.ts'
import { commandGuess, optionGuess } from './guesses.ts'

/** Converts a parse error to a UserError. `error.command` is the command whose parser failed. */
export function parseError(error: CommanderError & { command?: Command }): UserError {
  const { command, code } = error
  // The value of a mistyped option such as `--tokn=VALUE` may be a secret.
  const withoutValue = error.message.replace(/^(error: unknown option '[^'=]*)=.*'/s, "$1'")
  const [message = '', hint] = withoutValue.replace(/^error: /, '').split('\n')
  const path = command === undefined ? ['kobe'] : pathOf(command)
  const guess = command && guessFor(command, code, /'([^'=]*)/.exec(message)?.[1] ?? '')
  // Commander's own hint is not used for an unknown command, because it compares only spelling, and would suggest `start` for `status`.
  const why = guess === undefined && code !== 'commander.unknownCommand' ? hint?.replace(/^\((.*)\)$/, '$1') : undefined
  return new UserError(message, {
    why,
    fix: guess ?? `\`${path.join(' ')} --help\` shows the usage`,
    exitCode: EXIT.usage,
  })
}

const hasOption = ({ options }: Command, flag: string): boolean => options.some(({ long }) => long === flag)

/** Returns advice for a parse error, if there is any. `word` is the command or option that the parser did not know. */
function guessFor(command: Command, code: string, word: string): string | undefined {
  switch (code) {
    case 'commander.unknownCommand':
      return commandGuess(
        pathOf(command),
        word,
        command.commands.map((one) => one.name()),
      )
    case 'commander.unknownOption':
      return forUnknownOption(command, word)
    case 'commander.excessArguments':
      return forExtraArgument(command)
    case 'commander.missingArgument':
      return forMissingKind(command)
    default:
      return undefined
  }
}

const typed = (command: Command, ...words: string[]): string => `\`${[...pathOf(command), ...words].join(' ')}\``

function forUnknownOption(command: Command, flag: string): string | undefined {
  const path = pathOf(command)
  const name = flag.replace(/^-+/, '')
  if (command.registeredArguments.some((argument) => argument.name().split('-').includes(name)))
    return `name the ${name} without an option, as in ${typed(command, `<${name}>`)}`
  const siblings = path.length > 2 ? (command.parent?.commands ?? []) : []
  const owners = siblings.filter((one) => hasOption(one, flag)).map((one) => pathOf(one).join(' '))
  return optionGuess(path, flag, { owners, has: (one) => hasOption(command, one) })
}

function forExtraArgument(command: Command): string | undefined {
  const { args } = command
  const last = args.at(-1) ?? ''
  if (hasOption(command, '--file')) return `name the file with -f, as in ${typed(command, '-f FILE')}`
  if (hasOption(command, '--ttl') && parseTypedDuration(last) !== undefined)
    return `did you mean ${typed(command, ...args.slice(0, -1), '--ttl', last)}?`
  return commandGuess(pathOf(command), args[0] ?? '', [])
}

/**
 * Returns advice for a command such as `kobe explain`, if the user gave an object's name without its kind (`pool` or
 * `lease`) before it.
 */
function forMissingKind(command: Command): string | undefined {
  const kinds = command.registeredArguments[0]?.argChoices
  const [name] = command.args
  if (kinds === undefined || name === undefined || kinds.includes(name)) return undefined
  return `did you mean ${kinds.map((kind) => typed(command, kind, name)).join(' or ')}?`
}
