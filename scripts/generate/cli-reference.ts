/** Generates a page for each group of commands, and the parts of docs/reference/cli.md that come from the command table. */

import { COMMANDS } from '../../src/cli/command-table.ts'
import type { CommandDefinition, CommandEntry, OptionDefinition } from '../../src/cli/define-command.ts'
import { OUTPUT_OPTIONS, TARGET_OPTIONS } from '../../src/cli/global-options.ts'
import { COMMAND_GROUPS, type CommandGroup, groupOfCommand } from '../../src/cli/help/command-groups.ts'
import { usageOf } from '../../src/cli/help/render-help.ts'
import { EXIT_MEANINGS } from '../../src/cli/user-error.ts'
import { type Generator, withParts } from './generated-files.ts'

const FILE = 'docs/reference/cli.md'
const FOLDER = 'docs/reference/commands'

/** With the exit codes in cli.md, these pages say what the help of their command says, so a link takes the place of that text. */
const OWN_PAGES: Readonly<Record<string, string>> = {
  'kobe backup': '../guides/back-up-and-restore.md#back-up-the-state-directory',
  'kobe cluster delete': 'node-operations.md#unregistering-and-destroying',
  'kobe cluster upgrade': 'cluster-upgrades.md',
  'kobe cluster scale': 'cluster-upgrades.md#scaling',
  'kobe doctor': '../guides/troubleshooting.md#check-an-installation-with-kobe-doctor',
  'kobe envtest': '../guides/envtest.md#how-kobe-envtest-works',
  'kobe node': 'node-operations.md',
  'kobe node check': '../guides/check-a-cluster.md#how-the-check-works',
  'kobe node drill': '../guides/drill.md#drills',
  'kobe node freeze': 'node-operations.md#how-a-freeze-works',
  'kobe node maintain': 'node-maintain.md',
  'kobe node power': '../guides/drill.md#power',
  'kobe node report': 'node-operations.md#reports-of-node-operations',
  'kobe pool': 'pool-upgrades.md',
  'kobe pool history': 'pool-upgrades.md#revisions',
  'kobe pool pause': 'pool-upgrades.md#pause',
  'kobe pool restart': 'pool-upgrades.md#restart',
  'kobe pool resume': 'pool-upgrades.md#pause',
  'kobe pool status': 'pool-upgrades.md#the-result-of-an-upgrade',
  'kobe pool undo': 'pool-upgrades.md#undo',
  'kobe pool wait': 'commands/lease.md#kobe-wait',
  'kobe quarantine': 'pools.md#quarantine',
  'kobe quarantine release': 'pools.md#quarantine',
  'kobe receipt': '../guides/verified-destroy.md#states-of-a-receipt',
  'kobe save': 'pools.md#cluster-files',
}

/** cli.md explains these arguments once, for all commands. */
const COMMON_ARGUMENTS = [
  'name of the pool (default: the only pool)',
  'lease id, alias or pool',
  'lease id, alias or pool (default: your only active lease)',
  'pool to lease from (default: the only pool)',
  'name of the pool; id, alias or pool of the lease',
  'id, alias or pool of the lease; name of the pool',
  'name of the operation, or of the cluster that it holds',
  'command to run, after `--`',
]

const groupOf = (path: string): CommandGroup => groupOfCommand(path.split(' ')[1] ?? '')
const linkTo = (path: string): string => `${groupOf(path).file}#${path.replaceAll(' ', '-')}`

export const cliReference: Generator = {
  name: 'cli-reference',
  owns: [FOLDER],
  async run() {
    const parts: Readonly<Record<string, string>> = {
      commands: commandIndex(),
      'options of every command': optionTable([...TARGET_OPTIONS, ...OUTPUT_OPTIONS]),
      'exit codes': exitCodeTable(),
    }
    const commands = await loadCommands(COMMANDS, 'kobe')
    const pages = COMMAND_GROUPS.map((group) => [`${FOLDER}/${group.file}`, page(group, commands)] as const)
    return new Map([withParts(FILE, parts), ...pages])
  },
}

function commandIndex(): string {
  const rows = COMMAND_GROUPS.map((group) => {
    const shown = COMMANDS.filter(({ name, hidden }) => hidden !== true && groupOf(`kobe ${name}`) === group)
    const links = shown.map(({ name }) => `[\`${name}\`](commands/${linkTo(`kobe ${name}`)})`)
    return `| [${group.title}](commands/${group.file}) | ${links.join(', ')} |`
  })
  return ['| page | commands |', '|---|---|', ...rows].join('\n')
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
export async function loadCommands(entries: readonly CommandEntry[], parent: string): Promise<Command[]> {
  const trees = entries.map(async ({ name, summary, load }) => {
    const definition = await load()
    const path = `${parent} ${name}`
    return [{ path, summary, definition }, ...(await loadCommands(definition.subcommands ?? [], path))]
  })
  return (await Promise.all(trees)).flat()
}

function page(group: CommandGroup, commands: readonly Command[]): string {
  const homeOf = (option: OptionDefinition): string | undefined =>
    commands.find(({ definition }) => definition.options?.some((other) => optionRow(other) === optionRow(option)))?.path
  const paragraphs = [
    `<!-- Generated by scripts/generate from src/cli. Do not edit. -->\n# ${group.title}`,
    'See also [what all commands share](../cli.md).',
    ...commands.filter(({ path }) => groupOf(path) === group).flatMap((command) => section(command, homeOf)),
  ]
  return `${paragraphs.join('\n\n')}\n`
}

/** Most readers look for an option, so all but the first paragraph of a longer description follow the options. */
const MAX_PARAGRAPHS_BEFORE_OPTIONS = 4

/** An option that several commands share is described under the first of them, its home. The others link there. */
function section(command: Command, homeOf: (option: OptionDefinition) => string | undefined): readonly string[] {
  const { path, summary, definition } = command
  const { args = [], options = [] } = definition
  const details = path in OWN_PAGES ? `See [how it works](../${OWN_PAGES[path]}).` : definition.details
  const paragraphs = details === undefined ? [] : prose(details).split('\n\n')
  const lead = paragraphs.length > MAX_PARAGRAPHS_BEFORE_OPTIONS ? 1 : paragraphs.length
  const examples = examplesOf(command)
  const byHome = Map.groupBy(options, (option) => homeOf(option) ?? path)
  const own = byHome.get(path)
  const shared = [...byHome]
    .filter(([home]) => home !== path)
    .map(([home, same]) => {
      const names = same.map(({ flags }) => `\`${/--[\w-]+/.exec(flags)?.[0] ?? flags}\``)
      return `It also takes these options of [\`${home}\`](${linkTo(home)}): ${names.join(', ')}.`
    })
  const argumentItems = args
    .filter(({ name, description }) => description !== `name of the ${name}` && !COMMON_ARGUMENTS.includes(description))
    .map(({ name, description, choices }) => {
      return `- \`${name}\`: ${prose(description)}${choices === undefined ? '' : ` (one of ${choices.join(', ')})`}`
    })
  return [
    `${path.split(' ').length === 2 ? '##' : '###'} ${path}`,
    `${summary}.`,
    ...(args.length === 0 ? [] : [`\`${[path, ...args.map(usageOf)].join(' ')}\``]),
    ...(argumentItems.length === 0 ? [] : [argumentItems.join('\n')]),
    ...paragraphs.slice(0, lead),
    ...(own === undefined ? [] : [optionTable(own)]),
    ...shared,
    ...paragraphs.slice(lead),
    ...(examples.length === 0 ? [] : [exampleBlock(examples)]),
  ]
}

/** Leaves out the examples that repeat a subcommand or the usage line, or only add one option that is explained above. */
function examplesOf({ definition }: Command): NonNullable<CommandDefinition['examples']> {
  const { examples = [], subcommands } = definition
  if (subcommands !== undefined) return []
  return examples.filter(([line]) => {
    const options = line.replace(/ (--no-wait|--dry-run|-o json)$/, '').match(/ --?\w/g) ?? []
    // No row says what `-o wide` adds to a command, or how its command line continues in the shell.
    return options.length > 1 || / (-o wide|--|[|>]) |[$<]\(/.test(`${line} `)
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
