/**
 * Computes the candidates for tab completion from the command table. The names of pools, leases and other resources are
 * looked up through a callback.
 */
import type {
  ArgumentDefinition,
  CommandDefinition,
  CommandEntry,
  OptionDefinition,
  ValueKind,
} from '../../define-command.ts'
import { OUTPUT_OPTIONS, TARGET_OPTIONS } from '../../global-options.ts'

export interface Candidate {
  readonly value: string
  readonly description?: string
}

/** The candidates to offer, or `files` to let the shell complete paths. */
export type Completions = readonly Candidate[] | 'files'

/** Looks up the names of a resource kind, given the options and arguments typed so far. */
export type NameLookup = (
  kind: Exclude<ValueKind, 'file'>,
  given: GivenOptions,
  values: readonly string[],
) => Promise<readonly Candidate[]>

export type GivenOptions = Readonly<Record<string, string>>

interface CommandScope {
  readonly options: readonly OptionDefinition[]
  readonly args: readonly ArgumentDefinition[]
  readonly subcommands: readonly CommandEntry[]
}

const ROOT_OPTIONS = [...TARGET_OPTIONS, ...OUTPUT_OPTIONS]

/**
 * Returns the completions for a command line. `words` are the words after the program's name; the last one is being
 * typed, and may be empty.
 */
export async function complete(
  words: readonly string[],
  entries: readonly CommandEntry[],
  names: NameLookup,
): Promise<Completions> {
  const typed = words.at(-1) ?? ''
  const before = words.slice(0, -1)
  if (before.includes('--')) return 'files'
  const state = await walk(before, entries)
  const { scope, given, open } = state
  const source = { typed, given, values: state.values, names }
  if (open !== undefined) return await valuesOf(open, source)
  if (/^--[\w-]+=/.test(typed)) return await completeAssignment(scope, source)
  if (typed.startsWith('-')) return startingWith(typed, scope.options.flatMap(flagsOf))
  if (scope.subcommands.length > 0) return startingWith(typed, scope.subcommands.filter(isShown).map(asCandidate))
  return await argumentValues(state, source)
}

interface CompletionRequest {
  readonly typed: string
  readonly given: GivenOptions
  readonly values: readonly string[]
  readonly names: NameLookup
}

async function argumentValues({ scope, values }: ParseState, source: CompletionRequest): Promise<Completions> {
  const argument = scope.args[values.length] ?? scope.args.findLast(({ rest, repeatable }) => rest ?? repeatable)
  return argument === undefined ? [] : await valuesOf(refineArgument(argument, values), source)
}

/** Completes an option that is written as `--flag=value`. Each candidate includes the `--flag=` prefix. */
async function completeAssignment(
  { options }: CommandScope,
  { typed, ...source }: CompletionRequest,
): Promise<Completions> {
  const at = typed.indexOf('=')
  const option = find(options, typed.slice(0, at))
  if (option === undefined) return []
  const answer = await valuesOf(option, { ...source, typed: typed.slice(at + 1) })
  if (answer === 'files') return answer
  return answer.map((candidate) => ({ ...candidate, value: `${typed.slice(0, at)}=${candidate.value}` }))
}

interface ParseState {
  readonly scope: CommandScope
  /** The positional arguments that have been typed so far. */
  readonly values: readonly string[]
  readonly given: GivenOptions
  /** The option whose value is being typed. */
  readonly open: OptionDefinition | undefined
}

async function walk(words: readonly string[], entries: readonly CommandEntry[]): Promise<ParseState> {
  const start: CommandScope = { options: ROOT_OPTIONS, args: [], subcommands: entries }
  let state: ParseState = { scope: start, values: [], given: {}, open: undefined }
  for (const word of words) state = await step(state, word)
  return state
}

async function step(state: ParseState, word: string): Promise<ParseState> {
  const { scope, values, given, open } = state
  if (open !== undefined) return { ...state, given: { ...given, [longOf(open)]: word }, open: undefined }
  if (word.startsWith('-')) return stepOption(state, word)
  const entry = scope.subcommands.find(({ name }) => name === word)
  return entry === undefined
    ? { ...state, values: [...values, word] }
    : { ...state, scope: scopeOf(await entry.load()) }
}

function stepOption(state: ParseState, word: string): ParseState {
  const [flag = '', value] = word.split('=', 2)
  if (value !== undefined) return { ...state, given: { ...state.given, [flag]: value } }
  const option = find(state.scope.options, word)
  return { ...state, open: option !== undefined && takesValue(option) ? option : undefined }
}

function scopeOf({ args = [], options = [], subcommands = [], offline = false }: CommandDefinition): CommandScope {
  return { args, options: [...options, ...(offline ? [] : TARGET_OPTIONS), ...OUTPUT_OPTIONS], subcommands }
}

/** Makes a lease argument complete pool names if the first argument is `pool`, as in `kobe explain pool <name>`. */
function refineArgument(argument: ArgumentDefinition, values: readonly string[]): ArgumentDefinition {
  if (values[0] !== 'pool' || argument.complete !== 'lease') return argument
  return { ...argument, complete: 'pool' }
}

async function valuesOf(
  { choices, complete: kind }: Pick<ArgumentDefinition, 'choices' | 'complete'>,
  { typed, given, values, names }: CompletionRequest,
): Promise<Completions> {
  if (kind === 'file') return 'files'
  const all = choices?.map((value) => ({ value })) ?? (kind === undefined ? [] : await names(kind, given, values))
  return startingWith(typed, all)
}

function flagsOf({ flags, description }: OptionDefinition): Candidate[] {
  return flags
    .split(/[ ,]+/)
    .filter((word) => word.startsWith('--'))
    .map((value) => ({ value, description }))
}

const takesValue = ({ flags }: OptionDefinition): boolean => flags.includes('<')
const longOf = ({ flags }: OptionDefinition): string => /--[\w-]+/.exec(flags)?.[0] ?? ''
const find = (options: readonly OptionDefinition[], flag: string): OptionDefinition | undefined =>
  options.find(({ flags }) => flags.split(/[ ,]+/).includes(flag))
const isShown = ({ hidden }: CommandEntry): boolean => hidden !== true
const asCandidate = ({ name, summary }: CommandEntry): Candidate => ({ value: name, description: summary })

function startingWith(typed: string, all: readonly Candidate[]): readonly Candidate[] {
  return all.filter(({ value }) => value.startsWith(typed))
}
