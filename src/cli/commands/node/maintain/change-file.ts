/** Reads the file of `--file`, and merges it with the flags. Every error names the line. */

import { dirname, resolve } from 'node:path'
import { closest } from '../../../../base/closest.ts'
import { isRecord } from '../../../../base/is-record.ts'
import { type FieldPath, type ParsedFile, readUserFile } from '../../../../client/user-file.ts'
import { parseYaml, valueAsWritten } from '../../../../client/user-yaml.ts'
import type { Wave } from '../../../../core/maintain/rounds/round.ts'
import {
  type CommandContext,
  type CommandInput,
  flagOf,
  parseTypedDuration,
  stringOption,
} from '../../../define-command.ts'
import { contextsOf } from '../../../host/user-cluster.ts'
import { UserError, usageError } from '../../../user-error.ts'
import { clusterChoice } from '../kubeconfig-options.ts'
import { FILE_KEYS, type FileKey, FLAGS_ONLY, MAX_CLUSTERS, OF_ONE_CLUSTER, WAVE_KEYS } from './file-keys.ts'

export interface ChangeFile {
  /** The file's options and command, where no flag has replaced them. */
  readonly input: CommandInput
  /** The folder in which the commands run. */
  readonly folder: string
  readonly waves: readonly Wave[] | undefined
  /** Runs a parser of `input`, and points to the line if that refuses a value of the file. */
  parse<T>(parser: () => T): T
}

/** `written` has the shape of `value`, with the text of each word where YAML would see a number or a boolean. */
type WrittenFile = ParsedFile & { readonly written: unknown }

function requireKnown(file: ParsedFile, path: FieldPath, value: object, known: readonly string[]): void {
  // A key such as `x-defaults` only holds an anchor, as it does in a Compose file.
  const key = Object.keys(value).find((one) => !known.includes(one) && !(path.length === 0 && one.startsWith('x-')))
  if (key === undefined) return
  if (path.length === 0 && FLAGS_ONLY.includes(key))
    throw file.mistake(
      [key],
      'is a decision about one incident, and cannot stand in a file',
      `remove it, and give ${flagOf(key)} on the command line`,
    )
  const meant = closest(key.replace(/^-+|[-_]/g, ''), known)
  throw file.mistake(
    [...path, key],
    'is not a known key',
    meant
      ? `did you mean ${meant}?`
      : 'the keys are the options of `kobe node maintain --help` in camel case, `command` and `waves`',
  )
}

const durationMs = (text: unknown): number | undefined =>
  typeof text === 'string' ? (/^0[smhd]$/.test(text) ? 0 : parseTypedDuration(text)) : undefined

function textAt(file: WrittenFile, path: FieldPath, value: unknown, type: FileKey['type']): string {
  if (type === 'duration' && durationMs(value) === undefined)
    throw file.mistake(path, 'must be a duration with a unit', 'write it like 90s, 30m, 12h or 30d')
  if (typeof value === 'string') return value
  const written = path.reduce((parent, key) => (parent as Record<PropertyKey, unknown> | null)?.[key], file.written)
  // Null after a key says that the option has no value, and only in a command is it a word.
  if (typeof written === 'string' && (value !== null || path[0] === 'command')) return written
  throw file.mistake(
    path,
    'must be text',
    isRecord(value) ? 'put it in quotes, because YAML gives braces and colons a meaning' : 'put it in quotes',
  )
}

function flagAt(file: ParsedFile, path: FieldPath, value: unknown): boolean {
  if (typeof value === 'boolean') return value
  throw file.mistake(path, 'must be true or false')
}

function listAt(file: ParsedFile, path: FieldPath, value: unknown, example: string): unknown[] {
  if (Array.isArray(value) && value.length > 0) return value
  throw file.mistake(path, 'must be a list that is not empty', `write it like ${example}`)
}

function textsAt(file: WrittenFile, name: string, type: FileKey['type']): string[] {
  const value = file.value[name]
  if (!Array.isArray(value)) return [textAt(file, [name], value, type)]
  if (value.length === 0) throw file.mistake([name], 'is an empty list', 'remove it')
  return value.map((one, at) => textAt(file, [name, at], one, type))
}

const withSourcesIn = (folder: string, receiver: string): string =>
  receiver.replace(/(?<==file:)[^,]+/g, (path) => resolve(folder, path))

/** Returns the value as the parser of the command line would have it. A path is meant from the file's folder. */
function optionAt(file: WrittenFile, name: string, { type, isList }: FileKey, folder: string): unknown {
  const value = file.value[name]
  // Only a flag that is on by default has to be turned off.
  if (type === 'flag') return flagAt(file, [name], value) || (name === 'settleEveryNode' ? false : undefined)
  if (isList) return textsAt(file, name, type).map((text) => (name === 'notify' ? withSourcesIn(folder, text) : text))
  const text = textAt(file, [name], value, type)
  return name === 'kubeconfig' || name === 'report' ? resolve(folder, text) : text
}

function waveAt(file: WrittenFile, path: FieldPath, wave: unknown): Wave {
  if (!isRecord(wave))
    throw file.mistake(path, 'must be a mapping of fields', 'write it like {contexts: [dev], bakeTime: 12h}')
  requireKnown(file, path, wave, Object.keys(WAVE_KEYS))
  const { contexts, bakeTime = '0s', maxClusters = 1, requireProof = true, approval = false } = wave
  if (typeof maxClusters !== 'number' || !Number.isInteger(maxClusters) || maxClusters < 1)
    throw file.mistake([...path, 'maxClusters'], 'must be a whole number from 1 on')
  return {
    contexts: listAt(file, [...path, 'contexts'], contexts, '[dev]').map((one, at) =>
      textAt(file, [...path, 'contexts', at], one, 'text'),
    ),
    bakeMs: durationMs(textAt(file, [...path, 'bakeTime'], bakeTime, 'duration')) ?? 0,
    maxClusters,
    needsApproval: flagAt(file, [...path, 'approval'], approval),
    requireProof: flagAt(file, [...path, 'requireProof'], requireProof),
  }
}

function wavesOf(file: WrittenFile): Wave[] | undefined {
  const { waves } = file.value
  if (waves === undefined) return undefined
  const stray = ['context', ...OF_ONE_CLUSTER].find((key) => key in file.value)
  if (stray)
    throw file.mistake(
      [stray],
      'is about one cluster, and cannot stand beside waves',
      'remove it; with --context, you can give it as a flag',
    )
  const all = listAt(file, ['waves'], waves, '[{contexts: [dev]}, {contexts: [prod]}]').map((wave, at) =>
    waveAt(file, ['waves', at], wave),
  )
  if (all[0]?.needsApproval)
    throw file.mistake(
      ['waves', 0, 'approval'],
      'cannot be set for the first wave, which has no evidence to approve',
      'move it to a later wave',
    )
  if (all.flatMap(({ contexts }) => contexts).length > MAX_CLUSTERS)
    throw file.mistake(['waves'], `has more than ${MAX_CLUSTERS} clusters`, 'split the file')
  return all
}

function unknownContext(file: ParsedFile, path: FieldPath, name: string, known: readonly string[]): Error {
  const meant = closest(name, known)
  const fix = meant ? `did you mean ${meant}?` : 'see `kubectl config get-contexts`, or name another --kubeconfig'
  return file.mistake(path, `names the context ${name}, which your kubeconfig does not have`, fix)
}

function requireContexts(
  context: CommandContext,
  file: ParsedFile,
  { input, flags }: { input: CommandInput; flags: CommandInput },
  waves: readonly Wave[] | undefined,
): void {
  const named = waves?.flatMap(({ contexts }, wave) =>
    contexts.map((name, at): [FieldPath, unknown] => [['waves', wave, 'contexts', at], name]),
  )
  const { context: own } = input.options
  const isOfFile = own !== undefined && !('context' in flags.options)
  const entries = named ?? (isOfFile ? [[['context'], own] as const] : [])
  const known = entries.length === 0 ? [] : contextsOf(clusterChoice(context, input))
  for (const [at, [path, name]] of entries.entries()) {
    if (entries.findIndex(([, other]) => other === name) < at)
      throw file.mistake(path, `names ${name} a second time`, 'remove one of them')
    if (!known.includes(String(name))) throw unknownContext(file, path, String(name), known)
  }
}

function requireInWaves(only: string | undefined, waves: readonly Wave[] | undefined): void {
  const contexts = waves?.flatMap((wave) => wave.contexts)
  if (only !== undefined && contexts?.includes(only) === false)
    throw usageError(`--context ${only} is in no wave of the file`, `choose one of ${contexts.join(', ')}`)
}

export async function readChangeFile(context: CommandContext, flags: CommandInput): Promise<ChangeFile> {
  const path = stringOption(flags, 'file') ?? ''
  const parsed = await parseYaml(readUserFile(path, { flag: '--file', cwd: context.cwd }))
  const file = { ...parsed, written: await valueAsWritten(parsed.document) }
  const folder = path === '-' ? context.cwd : dirname(resolve(context.cwd, path))
  requireKnown(file, [], file.value, [...FILE_KEYS.keys(), 'command', 'waves'])
  if (file.value['change'] === undefined)
    throw file.mistake(['change'], 'is missing', 'name the change, as in `change: os-updates`')
  const own = [...FILE_KEYS].flatMap(([name, key]) =>
    name in file.value ? [[name, optionAt(file, name, key, folder)] as const] : [],
  )
  const options = { ...Object.fromEntries(own.filter(([, value]) => value !== undefined)), ...flags.options }
  const { command } = file.value
  const words = command === undefined ? [] : listAt(file, ['command'], command, '[./patch.sh, "{node}"]')
  const rest = words.map((word, at) => textAt(file, ['command', at], word, 'text'))
  const input = { args: flags.args, options, rest: flags.rest.length > 0 ? flags.rest : rest }
  const waves = wavesOf(file)
  requireContexts(context, file, { input, flags }, waves)
  requireInWaves(stringOption(input, 'context'), waves)
  function parse<T>(parser: () => T): T {
    try {
      return parser()
    } catch (error) {
      const flag = error instanceof UserError ? /^--[\w-]+/.exec(error.message)?.[0] : undefined
      const [name] = own.find(([one]) => flagOf(one) === flag && !(one in flags.options)) ?? []
      throw name === undefined || !(error instanceof UserError)
        ? error
        : file.mistake([name], `cannot be used: ${error.message}`, error.fix)
    }
  }
  return { input, folder, waves, parse }
}
