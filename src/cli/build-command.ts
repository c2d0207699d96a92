/** Builds a commander parser from a command definition. */

import { Argument, type Command, Option } from 'commander'
import type { ArgumentDefinition, CommandDefinition, CommandInput, OptionDefinition } from './define-command.ts'
import { OUTPUT_OPTIONS, TARGET_OPTIONS } from './global-options.ts'
import { commandHelp } from './help/render-help.ts'
import { usageError } from './user-error.ts'

/** The callback that runs a command once its command line has been parsed and validated. */
export type Invoke = (command: Command, definition: CommandDefinition, input: CommandInput) => Promise<void>

/** Adds the arguments, options, help and subcommands of `definition` to an empty commander command. */
export async function fillCommand(command: Command, definition: CommandDefinition, invoke: Invoke): Promise<void> {
  const { args = [], options = [], offline = false, subcommands = [] } = definition
  for (const argument of args) command.addArgument(toArgument(argument))
  if (args.some(({ rest }) => rest === true)) wrapProgram(command, args)
  for (const option of [...options, ...(offline ? [] : TARGET_OPTIONS), ...OUTPUT_OPTIONS])
    command.addOption(toOption(option))
  addSynonyms(command)
  throwInsteadOfExiting(command)
  command.helpInformation = () => commandHelp(pathOf(command), command.description(), definition)
  for (const entry of subcommands) {
    command.helpCommand(false)
    const sub = command.command(entry.name).description(entry.summary)
    sub.copyInheritedSettings(command)
    await fillCommand(sub, await entry.load(), invoke)
  }
  if (definition.run !== undefined) {
    command.action(async (...received: unknown[]) => {
      await invoke(command, definition, inputOf(command, definition, received.slice(0, args.length)))
    })
  }
}

/**
 * Makes commander throw its parse errors instead of ending the process. Each error gets a `command` property, so that
 * the message can point to that command's own help.
 */
export function throwInsteadOfExiting(command: Command): void {
  command.exitOverride((error) => {
    throw Object.assign(error, { command })
  })
}

/**
 * Pairs of a synonym and the option that it stands for. Commands that can wait name these options differently, so each
 * of them also accepts the other spelling.
 */
const SYNONYMS = [
  ['--wait', '--follow'],
  ['--follow', '--wait'],
  ['--timeout <duration>', '--wait-timeout'],
  ['--wait-timeout <duration>', '--timeout'],
] as const

/**
 * Adds the missing synonyms of `--wait` and `--timeout` to a command. A command that waits by default also accepts
 * `--wait` and ignores it, so that a script need not know which commands wait.
 */
function addSynonyms(command: Command): void {
  const find = (flag: string): Option | undefined => command.options.find(({ long }) => long === flag)
  if ((find('--timeout') || find('--wait-timeout')) && !find('--wait') && !find('--follow'))
    command.addOption(new Option('--wait'))
  for (const [flags, meant] of SYNONYMS) {
    const synonym = new Option(flags)
    const option = find(meant)
    if (option === undefined || find(synonym.long ?? '')) continue
    command.addOption(synonym).on(`option:${synonym.name()}`, (value: string | undefined) => {
      command.setOptionValue(option.attributeName(), value ?? true)
    })
  }
}

/**
 * Sets up parsing for a command that runs another program: `[options] [argument] [options] [--] program...`. Everything
 * from the program's name on is passed through unparsed. If `--` comes before the argument, the argument is empty.
 */
function wrapProgram(command: Command, args: readonly ArgumentDefinition[]): void {
  command.passThroughOptions()
  if (args.length === 1) return
  const parseUpToOperand = command.parseOptions.bind(command)
  command.parseOptions = (words) => {
    const { operands, unknown } = parseUpToOperand(words)
    const [argument, ...others] = operands
    if (argument === undefined) return { operands, unknown }
    if (words.at(-operands.length - 1) === '--') return { operands: ['', ...operands], unknown }
    const program = parseUpToOperand(others)
    return { operands: [argument, ...program.operands], unknown: program.unknown }
  }
}

function inputOf(command: Command, { args = [] }: CommandDefinition, received: readonly unknown[]): CommandInput {
  const restAt = args.findIndex(({ rest, repeatable }) => rest ?? repeatable)
  const rest = restAt < 0 ? [] : received[restAt]
  return {
    args: received.map((value) => (typeof value === 'string' ? value : undefined)),
    rest: Array.isArray(rest) ? rest.map(String) : [],
    options: command.opts(),
  }
}

function toArgument({ name, required, rest, repeatable, description, choices }: ArgumentDefinition): Argument {
  const dots = rest || repeatable ? '...' : ''
  const argument = new Argument(required ? `<${name}${dots}>` : `[${name}${dots}]`, description)
  return choices === undefined ? argument : argument.choices([...choices])
}

export function toOption({ flags, description, choices, repeatable, ...more }: OptionDefinition): Option {
  const option = new Option(flags, description)
  if (choices !== undefined) option.choices([...choices])
  if (more.default !== undefined) option.default(more.default)
  if (repeatable) {
    option.argParser((value: string, previous: readonly string[] | undefined) => [...(previous ?? []), value])
  }
  if (more.once) {
    option.argParser((value: string, previous: string | undefined) => {
      if (previous === undefined) return value
      throw usageError(`${option.long} is given more than once`, 'give it once, and repeat the command for each')
    })
  }
  return option
}

export const pathOf = (command: Command): string[] => [
  ...(command.parent ? pathOf(command.parent) : []),
  command.name(),
]
