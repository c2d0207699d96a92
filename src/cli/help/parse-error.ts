/** Turns an error of the parser into one that leads somewhere: to the command that was meant, or to the help of the one that was typed. */

import type { Command, CommanderError } from 'commander'
import { pathOf } from '../build-command.ts'
import { EXIT, UserError } from '../user-error.ts'
import { commandGuess, optionGuess } from './guesses.ts'

/** `command` is the one whose parser has failed. */
export function parseError(error: CommanderError & { command?: Command }, argv: readonly string[]): UserError {
  const { command, code } = error
  const [message = '', hint] = error.message.replace(/^error: /, '').split('\n')
  const path = command === undefined ? ['kobe'] : pathOf(command)
  const guess = command && guessFor(command, code, /'([^'=]*)/.exec(message)?.[1] ?? '', argv)
  // The parser's own hint goes by spelling alone, and would offer `start` for `status`.
  const why = guess === undefined && code !== 'commander.unknownCommand' ? hint?.replace(/^\((.*)\)$/, '$1') : undefined
  return new UserError(message, {
    why,
    fix: guess ?? `\`${path.join(' ')} --help\` shows the usage`,
    exitCode: EXIT.usage,
  })
}

const hasOption = ({ options }: Command, flag: string): boolean => options.some(({ long }) => long === flag)

/** `word` is the command or option that the parser did not know. */
function guessFor(command: Command, code: string, word: string, argv: readonly string[]): string | undefined {
  const path = pathOf(command)
  if (code === 'commander.unknownCommand')
    return commandGuess(
      path,
      word,
      command.commands.map((one) => one.name()),
    )
  if (code === 'commander.unknownOption') {
    const siblings = path.length > 2 ? (command.parent?.commands ?? []) : []
    const owners = siblings.filter((one) => hasOption(one, word)).map((one) => pathOf(one).join(' '))
    return optionGuess(path, word, { owners, has: (flag) => hasOption(command, flag) })
  }
  if (code !== 'commander.excessArguments') return undefined
  if (hasOption(command, '--file')) return `name the file with -f, as in \`${path.join(' ')} -f FILE\``
  return commandGuess(path, argv[argv.indexOf(command.name()) + 1] ?? '', [])
}
