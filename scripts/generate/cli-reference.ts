/** Generates the parts of docs/reference/cli.md that come from the command table: commands, global options and exit codes. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { usageOf } from '../../src/cli/build-command.ts'
import { COMMANDS } from '../../src/cli/command-table.ts'
import type { CommandDefinition, CommandEntry, OptionDefinition } from '../../src/cli/define-command.ts'
import { OUTPUT_OPTIONS, TARGET_OPTIONS } from '../../src/cli/global-options.ts'
import { EXIT_MEANINGS } from '../../src/cli/user-error.ts'
import type { Generator } from './generated-files.ts'

const FILE = 'docs/reference/cli.md'

export const cliReference: Generator = {
  name: 'cli-reference',
  async run() {
    const text = await readFile(join(import.meta.dirname, '..', '..', FILE), 'utf8')
    const parts: Readonly<Record<string, string>> = {
      commands: commandIndex(),
      'options of every command': optionTable([...TARGET_OPTIONS, ...OUTPUT_OPTIONS]),
      'exit codes': exitCodeTable(),
      'each command': sections(await loadCommands(COMMANDS, 'kobe')),
    }
    return new Map([[FILE, Object.entries(parts).reduce(replacePart, text)]])
  },
}

/** Between `<!-- generated: name -->` and `<!-- end -->`. */
function replacePart(text: string, [name, content]: readonly [string, string]): string {
  const start = `<!-- generated: ${name} -->`
  const from = text.indexOf(start)
  const to = text.indexOf('<!-- end -->', from)
  if (from < 0 || to < 0) throw new Error(`${FILE} has no part "${name}"`)
  return `${text.slice(0, from + start.length)}\n${content}\n${text.slice(to)}`
}

function commandIndex(): string {
  const links = COMMANDS.filter(({ hidden }) => hidden !== true).map(({ name }) => `[\`${name}\`](#kobe-${name})`)
  return `${links.join(',\n')}.`
}

function exitCodeTable(): string {
  const rows = Object.entries(EXIT_MEANINGS).map(([code, meaning]) => `| ${code} | ${meaning} |`)
  return ['| code | meaning |', '|---|---|', ...rows].join('\n')
}

function optionTable(options: readonly OptionDefinition[]): string {
  return ['| option | meaning |', '|---|---|', ...options.map(optionRow)].join('\n')
}

function optionRow({ flags, description, choices, ...option }: OptionDefinition): string {
  const notes = [
    choices === undefined ? '' : `one of ${choices.join(', ')}`,
    option.default === undefined ? '' : `default ${option.default}`,
  ].filter(Boolean)
  return `| \`${flags}\` | ${description}${notes.length > 0 ? ` (${notes.join('; ')})` : ''} |`
}

interface Command {
  readonly path: string
  readonly summary: string
  readonly definition: CommandDefinition
}

/** Each command is followed by its subcommands. */
async function loadCommands(entries: readonly CommandEntry[], parent: string): Promise<Command[]> {
  const trees = entries.map(async ({ name, summary, load }) => {
    const definition = await load()
    const path = `${parent} ${name}`
    return [{ path, summary, definition }, ...(await loadCommands(definition.subcommands ?? [], path))]
  })
  return (await Promise.all(trees)).flat()
}

function sections(commands: readonly Command[]): string {
  const homeOf = (option: OptionDefinition): string | undefined =>
    commands.find(({ definition }) => definition.options?.some((other) => optionRow(other) === optionRow(option)))?.path
  return commands.flatMap((command) => section(command, homeOf)).join('\n\n')
}

/** An option that several commands share is described under the first of them, its home. The others link there. */
function section(command: Command, homeOf: (option: OptionDefinition) => string | undefined): readonly string[] {
  const { path, summary, definition } = command
  const { details, args = [], options = [] } = definition
  const examples = examplesOf(command)
  const byHome = Map.groupBy(options, (option) => homeOf(option) ?? path)
  const own = byHome.get(path)
  const shared = [...byHome]
    .filter(([home]) => home !== path)
    .map(([home, same]) => {
      const names = same.map(({ flags }) => `\`${/--[\w-]+/.exec(flags)?.[0] ?? flags}\``)
      return `As for [\`${home}\`](#${home.replaceAll(' ', '-')}): ${names.join(', ')}.`
    })
  const argumentItems = args
    .filter(({ name, description }) => description !== `name of the ${name}`)
    .map(({ name, description, choices }) => {
      return `- \`${name}\`: ${prose(description)}${choices === undefined ? '' : ` (one of ${choices.join(', ')})`}`
    })
  return [
    `${path.split(' ').length === 2 ? '###' : '####'} ${path}`,
    `${summary}.`,
    ...(args.length === 0 ? [] : [`\`${[path, ...args.map(usageOf)].join(' ')}\``]),
    ...(argumentItems.length === 0 ? [] : [argumentItems.join('\n')]),
    ...(details === undefined ? [] : [prose(details)]),
    ...(own === undefined ? [] : [optionTable(own)]),
    ...shared,
    ...(examples.length === 0 ? [] : [exampleBlock(examples)]),
  ]
}

/** Leaves out the examples that repeat a subcommand or the usage line, or only add an option that is explained above. */
function examplesOf({ path, definition }: Command): NonNullable<CommandDefinition['examples']> {
  const { args = [], examples = [], subcommands } = definition
  if (subcommands !== undefined) return []
  const usageWords = path.split(' ').length + args.length
  return examples.filter(([line]) => {
    const words = line.replace(/ (--no-wait|-o json)$/, '').split(' ')
    return words.length > usageWords || words.some((word) => word.startsWith('-'))
  })
}

/** Outside of code, `<` would begin a tag. */
function prose(text: string): string {
  const parts = text.split('`')
  return parts.map((part, index) => (index % 2 === 0 ? part.replaceAll('<', '&lt;') : part)).join('`')
}

function exampleBlock(examples: NonNullable<CommandDefinition['examples']>): string {
  const width = Math.max(...examples.map(([line]) => line.length))
  const lines = examples.map(([line, does]) => `${line.padEnd(width)}   # ${does}`)
  return ['```sh', ...lines, '```'].join('\n')
}
