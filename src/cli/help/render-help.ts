/** Renders the text of `--help`. Examples come early, and details that do not fit into a few lines are left to the command reference. */

import type {
  ArgumentDefinition,
  CommandDefinition,
  CommandEntry,
  Example,
  OptionDefinition,
} from '../define-command.ts'
import { OUTPUT_OPTIONS, TARGET_OPTIONS } from '../global-options.ts'
import { plainText, wrapped } from '../terminal/live/line.ts'
import { COMMAND_GROUPS, groupOfCommand } from './command-groups.ts'
import { groupOptions } from './option-groups.ts'

const COLUMNS = 80
/** The maximum number of lines of a command's `details` in its help. The summary and the pointer to the reference are not counted. */
const MAX_DETAIL_LINES = 7
/** The maximum width of the left column. A longer option or command name gets a line of its own. */
const MAX_TERM = 28

type Row = readonly [term: string, meaning: string]

const fill = (label: string, text: string): string[] => wrapped(label, text, COLUMNS).map(plainText)
const page = (blocks: readonly (readonly string[])[]): string =>
  `${blocks
    .filter(({ length }) => length > 0)
    .map((lines) => lines.join('\n'))
    .join('\n\n')}\n`

/** Returns an argument as the usage line shows it: `<pool>`, `[lease]` or `-- <command...>`. */
export function usageOf({ name, required, rest, repeatable }: ArgumentDefinition): string {
  if (rest === true) return `-- <${name}...>`
  const words = repeatable ? `${name}...` : name
  return required ? `<${words}>` : `[${words}]`
}

function section(title: string, rows: readonly Row[], minWidth = 0): string[] {
  const width = Math.max(minWidth, ...rows.map(([term]) => term.length).filter((length) => length <= MAX_TERM))
  const lines = rows.flatMap(([term, meaning]) =>
    term.length > width
      ? [`  ${term}`, ...fill(' '.repeat(width + 4), meaning)]
      : fill(`  ${term.padEnd(width)}  `, meaning),
  )
  return rows.length === 0 ? [] : [`${title}:`, ...lines]
}

const withChoices = ({ description, choices }: OptionDefinition | ArgumentDefinition): string =>
  choices ? `${description}; one of ${choices.join(', ')}` : description

const optionRow = (option: OptionDefinition): Row => [
  option.flags,
  withChoices(option) + (option.default ? ` (default: ${option.default})` : ''),
]

const commandRows = (entries: readonly CommandEntry[]): Row[] =>
  entries.filter(({ hidden }) => !hidden).map(({ name, summary }) => [name, summary])

/** Wraps a long example command with backslashes. It does not break inside quotes, or between a `--long` option and its value. */
function commandLines(command: string): string[] {
  if (command.length + 2 <= COLUMNS) return [`  ${command}`]
  const lines = [' ']
  for (const part of command.match(/(?:--\S+ (?!-))?(?:'[^']*'|"[^"]*"|\S)+/g) ?? []) {
    const last = lines.pop()
    lines.push(...(`${last} ${part} \\`.length <= COLUMNS ? [`${last} ${part}`] : [`${last} \\`, `    ${part}`]))
  }
  return lines
}

const examplesOf = (examples: readonly Example[], program: string): string[] => [
  'Examples:',
  ...examples.flatMap(([command, does]) => [
    ...fill('    ', does).map((line) => `  # ${line.trim()}`),
    ...commandLines(command.replace(/^kobe\b/, program)),
  ]),
]

function leadingParagraphs(details = ''): string[][] {
  const paragraphs = details.split('\n\n').map((text) => fill('', text))
  return paragraphs.filter((_, at) => paragraphs.slice(0, at + 1).flat().length <= MAX_DETAIL_LINES)
}

/** Returns the help of one command. `path` is the program's name, followed by the names of the command and any subcommand. */
export function commandHelp(path: readonly string[], summary: string, definition: CommandDefinition): string {
  const [program = '', command = ''] = path
  const { args = [], options = [], examples = [], subcommands, offline } = definition
  const usage = [...path, ...(subcommands ? ['<command>'] : []), '[options]', ...args.map(usageOf)]
  const shared = [...OUTPUT_OPTIONS, ...(offline ? [] : TARGET_OPTIONS)].map(({ flags }) => /--\S+/.exec(flags)?.[0])
  return page([
    fill('', `${summary}.`),
    fill('Usage: ', usage.join(' ')),
    examplesOf(examples, program),
    ...leadingParagraphs(definition.details),
    ...[...Map.groupBy(subcommands ?? [], (entry) => entry.section ?? 'Commands')].map(([title, entries]) =>
      section(title, commandRows(entries)),
    ),
    section(
      'Arguments',
      args.map((one) => [one.name, withChoices(one)]),
    ),
    ...groupOptions(options.filter(({ hidden }) => !hidden)).map(([title, own]) => section(title, own.map(optionRow))),
    [...fill('Global options: ', shared.join(', ')), `More: docs/reference/commands/${groupOfCommand(command).file}`],
  ])
}

const PURPOSE =
  'Kobe patches or replaces Kubernetes nodes a few at a time, and stops a bad change before it spreads. It also keeps pools of clusters ready to lease.'

const FIRST_STEPS: readonly Example[] = [
  ['kobe demo', 'see what Kobe does, in about a minute'],
  ['kobe node check', 'ask what a restart of its nodes would do to your cluster'],
  ['kobe node maintain -- ssh {node} ./patch.sh', 'drain and patch one worker after the other'],
  ['kobe with-lease --local -- kubectl get nodes', 'run a command on a temporary cluster'],
]

export function programHelp(program: string, entries: readonly CommandEntry[]): string {
  const tasks = [...new Set(COMMAND_GROUPS.map(({ task }) => task))]
  const entriesFor = (task: string): CommandEntry[] =>
    COMMAND_GROUPS.filter((group) => group.task === task).flatMap(({ names }) =>
      names.flatMap((name) => entries.filter((one) => one.name === name)),
    )
  const width = Math.max(...entries.map(({ name }) => name.length))
  return page([
    fill('', PURPOSE),
    [`Usage: ${program} <command> [options]`],
    examplesOf(FIRST_STEPS, program),
    ...tasks.map((task) => section(task, commandRows(entriesFor(task)), width)),
    section('Global options', [
      ...[...OUTPUT_OPTIONS, ...TARGET_OPTIONS].map(optionRow),
      ['-V, --version', "print the client's version"],
    ]),
    [`Run \`${program} <command> --help\` for a command's options and examples.`],
  ])
}
