/**
 * The types with which commands are defined, and helpers for reading their options. Help, parsing, completion and the
 * command reference are all generated from these definitions.
 */

import { formatDuration, parseDuration } from '../api/duration.ts'
import type { KobeApi } from '../client/api.ts'
import type { Environment } from '../config.ts'
import type { OptionValues } from './generated/option-values.ts'
import type { Section } from './help/option-groups.ts'
import type { EndingSignal } from './interrupt.ts'
import type { Output, OutputFormat, Sink } from './terminal/output.ts'
import { usageError } from './user-error.ts'

/**
 * A command's name and summary, as `--help` lists them. Its definition is loaded only when the command is used, which
 * keeps the CLI's startup fast.
 */
export interface CommandEntry {
  /** The word that the user types, such as `lease`. */
  readonly name: string
  /** A one-line description, without a full stop. */
  readonly summary: string
  /** Whether to leave the command out of the help, because only other programs call it. */
  readonly hidden?: boolean
  /** The heading under which the help of its parent lists a subcommand. Default: `Commands`. */
  readonly section?: string
  load(): Promise<CommandDefinition>
}

export interface CommandDefinition {
  /**
   * The long description, in paragraphs. The reference prints all of them; `--help` prints the first ones, as many as
   * fit into seven lines.
   */
  readonly details?: string
  readonly examples?: readonly Example[]
  readonly args?: readonly ArgumentDefinition[]
  readonly options?: readonly OptionDefinition[]
  /**
   * True if the command does not call the API of a configured endpoint. It then does not get the shared
   * `TARGET_OPTIONS`, such as `--target`.
   */
  readonly offline?: boolean
  readonly subcommands?: readonly CommandEntry[]
  /** Runs the command, and returns its exit code; undefined means 0. A command that only groups subcommands has no `run`. */
  run?(context: CommandContext, input: CommandInput): Promise<number | undefined>
}

/** A whole command line and what it does. */
export type Example = readonly [command: string, does: string]

/**
 * The kinds of values that tab completion can offer. `any-lease` includes ended leases, `operation` also offers cluster
 * names, and `group` offers the node groups of the cluster that was named earlier on the line.
 */
const VALUE_KINDS = ['pool', 'lease', 'any-lease', 'target', 'cluster', 'operation', 'group', 'file'] as const
export type ValueKind = (typeof VALUE_KINDS)[number]

export interface ArgumentDefinition {
  readonly name: string
  readonly description: string
  readonly required: boolean
  /** Whether this argument takes all remaining words of the command line. */
  readonly rest?: boolean
  /** Whether this last argument may be given several times. Unlike with `rest`, options may follow it. */
  readonly repeatable?: boolean
  readonly choices?: readonly string[]
  readonly complete?: ValueKind
}

export interface OptionDefinition {
  /** The option's flags in commander's syntax, such as `--ttl <duration>` or `--no-wait`. */
  readonly flags: string
  readonly description: string
  readonly default?: string
  /** Whether to leave the option out of `--help`. The command reference still lists it. */
  readonly hidden?: boolean
  /** Whether the option may be given more than once. Its value is then an array. */
  readonly repeatable?: boolean
  /** Whether a second value is refused, because a user could expect the command to act on both. Otherwise the last one wins. */
  readonly once?: boolean
  readonly choices?: readonly string[]
  readonly complete?: ValueKind
  readonly section?: Section
}

/** The name of an option in camel case, such as `waitTimeout`. After you add an option, `npm run fix` adds its name. */
export type OptionName = keyof OptionValues
type NameOf<Value> = { [Name in OptionName]: Value extends OptionValues[Name] ? Name : never }[OptionName]
export type StringOptionName = NameOf<string>
export type ListOptionName = NameOf<readonly string[]>

export interface CommandInput {
  readonly args: readonly (string | undefined)[]
  /** The words of the argument that is defined with `rest` or `repeatable`. */
  readonly rest: readonly string[]
  readonly options: OptionValues
}

export interface CommandContext {
  readonly env: Environment
  readonly cwd: string
  readonly output: Output
  readonly format: OutputFormat
  /** True if `--quiet` was given. */
  readonly quiet: boolean
  /** The stdout stream, if it is a terminal that can be redrawn in place. It is undefined for pipes, `-o json` and plain terminals. */
  readonly terminal: Sink | undefined
  /** The signal that Ctrl-C, SIGTERM or SIGHUP aborts. */
  readonly signal: AbortSignal
  /** Calls `listener` for every SIGINT, SIGTERM and SIGHUP, including the first. Returns a function that removes the listener. */
  onSignal(listener: (signal: EndingSignal) => void): () => void
  /** Whether the process runs under `nohup`, so that SIGHUP neither aborts `signal` nor reaches a listener. */
  readonly ignoresHangup?: boolean | undefined
  /** Returns true if the reader of stdout has closed the pipe. */
  readonly isStdoutClosed?: () => boolean
  /** Asks the user a question and returns the answer. This property is undefined if there is no terminal. */
  readonly ask: ((question: string) => Promise<string>) | undefined
  readonly virtual?: object | undefined
  /** Returns the API client for the chosen endpoint. Throws a `KobeError` if no endpoint is configured. */
  api(): Promise<KobeApi>
  /** Calls the API of the chosen endpoint. Ctrl-C aborts the call. */
  readonly call: KobeApi['call']
}

export function defineCommand(definition: CommandDefinition): CommandDefinition {
  return definition
}

/** Returns the first of the named options that was given. */
export const firstGiven = ({ options }: CommandInput, names: readonly OptionName[]): OptionName | undefined =>
  names.find((name) => options[name] !== undefined)

/** Returns the value of a string option, or undefined if it was not given and has no default. */
export function stringOption(input: CommandInput, name: StringOptionName): string | undefined {
  const value = input.options[name]
  return typeof value === 'string' ? value : undefined
}

/** Returns the values of a repeatable option, or an empty list if it was not given. */
export function listOption(input: CommandInput, name: ListOptionName): readonly string[] {
  const value = input.options[name]
  return Array.isArray(value) ? value : []
}

/** Returns the values of a repeatable option, or undefined if it was not given. */
export function givenList(input: CommandInput, name: ListOptionName): string[] | undefined {
  const values = listOption(input, name)
  return values.length === 0 ? undefined : [...values]
}

/** Parses a repeatable `name=value` option. `invalid` returns the error for a value without a name. */
export function pairsOption(
  input: CommandInput,
  name: ListOptionName,
  invalid: (text: string) => Error,
): Record<string, string> | undefined {
  const pairs = givenList(input, name)?.map((text) => {
    const at = text.indexOf('=')
    if (at > 0) return [text.slice(0, at), text.slice(at + 1)] as const
    throw invalid(text)
  })
  return pairs && Object.fromEntries(pairs)
}

/** Converts an option's camelCase name to its flag, such as `waitTimeout` to `--wait-timeout`. */
export const flagOf = (name: string): string => `--${name.replace(/[A-Z]/g, '-$&').toLowerCase()}`

const UNIT_WORD = / ?(days?|hours?|hrs?|minutes?|mins?|seconds?|secs?) ?/g

/** Parses a duration into milliseconds like `parseDuration`, but also accepts units that are written as words, as in `2 hours`. */
export const parseTypedDuration = (text = ''): number | undefined =>
  parseDuration(
    text
      .replace(/^(\d+) ?w(?:eeks?)?\b ?/, (_all, weeks) => `${7 * Number(weeks)}d`)
      .replaceAll(UNIT_WORD, (word) => word.trim().charAt(0)),
  )

/** Parses a duration such as `1h30m`, `1.5h` or `30min` into milliseconds; undefined if the option was not given. */
export function durationOption(input: CommandInput, name: StringOptionName): number | undefined {
  const text = stringOption(input, name)
  if (text === undefined) return undefined
  const ms = parseTypedDuration(text)
  if (ms !== undefined) return ms
  throw usageError(
    `${flagOf(name)} ${text} is not a duration`,
    'use a value such as 90s, 30m, 1.5h or 1d, above zero and up to 365d',
  )
}

/**
 * Returns a duration option as text that has only whole hours, minutes and seconds, because the published Kobe does not
 * accept forms such as `1.5h` or `1d`.
 */
export function durationText(input: CommandInput, name: StringOptionName): string | undefined {
  const ms = durationOption(input, name)
  const text = stringOption(input, name) ?? ''
  if (ms === undefined) return undefined
  return /^(\d+[hms])+$/.test(text) ? text : formatDuration(ms)
}
