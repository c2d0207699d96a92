/** A command is data: help, parsing, completion and the reference come from it; its `run` is thin. */

import { formatDuration, parseDuration } from '../api/duration.ts'
import type { KobeApi } from '../client/api.ts'
import type { Environment } from '../config.ts'
import type { OptionValues } from './generated/option-values.ts'
import type { EndingSignal } from './interrupt.ts'
import type { Output, OutputFormat, Sink } from './terminal/output.ts'
import { usageError } from './user-error.ts'

/** One line of `kobe --help`. Its module is loaded only when the command is used: that keeps every start fast. */
export interface CommandEntry {
  /** What is typed, such as `lease`. */
  readonly name: string
  /** One line, without a full stop. */
  readonly summary: string
  /** Not shown in help; for shells and other programs. */
  readonly hidden?: boolean
  /** The heading under which the help of its parent lists a subcommand. Default: `Commands`. */
  readonly section?: string
  load(): Promise<CommandDefinition>
}

export interface CommandDefinition {
  /** Paragraphs for the reference. The help shows the first ones, as far as they fit into seven lines. */
  readonly details?: string
  readonly examples?: readonly Example[]
  readonly args?: readonly ArgumentDefinition[]
  readonly options?: readonly OptionDefinition[]
  /** Uses no endpoint, so it takes no endpoint options. */
  readonly offline?: boolean
  readonly subcommands?: readonly CommandEntry[]
  /** Returns the exit code, by default 0. Absent for a command that only groups subcommands. */
  run?(context: CommandContext, input: CommandInput): Promise<number | undefined>
}

/** A whole command line and what it does. */
export type Example = readonly [command: string, does: string]

/**
 * What to complete a value with. `any-lease` includes ended leases, `operation` includes clusters, and `group` uses the
 * cluster named earlier.
 */
const VALUE_KINDS = ['pool', 'lease', 'any-lease', 'target', 'cluster', 'operation', 'group', 'file'] as const
export type ValueKind = (typeof VALUE_KINDS)[number]

export interface ArgumentDefinition {
  readonly name: string
  readonly description: string
  readonly required: boolean
  /** Takes all remaining arguments. */
  readonly rest?: boolean
  readonly choices?: readonly string[]
  readonly complete?: ValueKind
}

export interface OptionDefinition {
  /** `--ttl <duration>`, `--json`, `--no-wait`. */
  readonly flags: string
  readonly description: string
  readonly default?: string
  /** Only the reference lists it. */
  readonly hidden?: boolean
  /** May be given more than once; the values are an array. */
  readonly repeatable?: boolean
  readonly choices?: readonly string[]
  readonly complete?: ValueKind
}

/** The name of an option in camel case, such as `waitTimeout`. After you add an option, `npm run fix` adds its name. */
export type OptionName = keyof OptionValues
type NameOf<Value> = { [Name in OptionName]: Value extends OptionValues[Name] ? Name : never }[OptionName]
export type StringOptionName = NameOf<string>
export type ListOptionName = NameOf<readonly string[]>

export interface CommandInput {
  readonly args: readonly (string | undefined)[]
  /** Values of an argument with `rest`. */
  readonly rest: readonly string[]
  readonly options: OptionValues
}

export interface CommandContext {
  readonly env: Environment
  readonly cwd: string
  readonly output: Output
  readonly format: OutputFormat
  /** `--quiet`. */
  readonly quiet: boolean
  /** Stdout, if it can be redrawn in place; absent for pipes, `-o json` and plain terminals. */
  readonly terminal: Sink | undefined
  /** Aborted by Ctrl-C, SIGTERM or SIGHUP. */
  readonly signal: AbortSignal
  /** Subscribes to every such signal, including the first. Returns the unsubscribe function. */
  onSignal(listener: (signal: EndingSignal) => void): () => void
  /** Whether the reader of stdout has left. */
  readonly isStdoutClosed?: () => boolean
  /** Prompts the user; undefined without a terminal. */
  readonly ask: ((question: string) => Promise<string>) | undefined
  /** Client of the chosen endpoint; throws a `KobeError` when none is known. */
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

/** A string option, or undefined when it was not given. */
export function stringOption(input: CommandInput, name: StringOptionName): string | undefined {
  const value = input.options[name]
  return typeof value === 'string' ? value : undefined
}

/** The values of a repeatable option. */
export function listOption(input: CommandInput, name: ListOptionName): readonly string[] {
  const value = input.options[name]
  return Array.isArray(value) ? value : []
}

/** Like `listOption`, but undefined if the option was not given. */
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

/** Returns `--wait-timeout` for `waitTimeout`. */
export const flagOf = (name: string): string => `--${name.replace(/[A-Z]/g, '-$&').toLowerCase()}`

const UNIT_WORD = / ?(days?|hours?|hrs?|minutes?|mins?|seconds?|secs?) ?/g

/** Like `parseDuration`, but also accepts units written as words. */
export const parseTypedDuration = (text = ''): number | undefined =>
  parseDuration(text.replaceAll(UNIT_WORD, (word) => word.trim().charAt(0)))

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

/** Returns a duration option in whole hours, minutes and seconds, which servers of every release read. */
export function durationText(input: CommandInput, name: StringOptionName): string | undefined {
  const ms = durationOption(input, name)
  const text = stringOption(input, name) ?? ''
  if (ms === undefined) return undefined
  return /^(\d+[hms])+$/.test(text) ? text : formatDuration(ms)
}
