/** What the arguments of a test command choose. */
import { parseArgs } from 'node:util'
import { latestChange } from './git.ts'
import { readFailed } from './history.ts'
import { RECORDED_TIMES, readStandings } from './passes.ts'
import { COMMANDS, filesAndChecksIn, filesIn, filesOutsideGate, type Phase } from './phases.ts'
import { type Selection, selectFiles } from './selection.ts'
import { RELEASE_PARTS } from './suites.ts'
import { filesOf, isInSuite, TIER_NAMES } from './tiers.ts'
import { RECORD, readTimes, splitIntoShards } from './times.ts'

const OPTIONS = {
  testNamePattern: { type: 'string', short: 't' },
  update: { type: 'boolean', short: 'u' },
  failed: { type: 'boolean' },
  repeat: { type: 'string', default: '1' },
  all: { type: 'boolean' },
  resume: { type: 'boolean' },
  /** With `--resume`, a pass counts only if nothing at all has changed since. */
  'one-tree': { type: 'boolean' },
  list: { type: 'boolean' },
  shard: { type: 'string' },
  lag: { type: 'boolean' },
  'no-skips': { type: 'boolean' },
  /** `.ci/run` sets this. `npm test` does not run again, and the summary includes its results. */
  'after-npm-test': { type: 'boolean' },
  since: { type: 'string' },
  kubernetes: { type: 'string' },
  host: { type: 'string', default: 'embedded' },
} as const

export type Request = ReturnType<typeof parseRequest>

type Options = ReturnType<typeof parseArgs<{ options: typeof OPTIONS }>>['values']

function checkOptions(command: string, { host, repeat, resume, all, 'one-tree': oneTree }: Options): void {
  if (!['embedded', 'real'].includes(host)) throw new Error(`--host ${host}: use embedded or real.`)
  if (!/^[1-9]\d*$/.test(repeat)) throw new Error(`--repeat ${repeat}: use a number of runs, such as 5.`)
  if (all && command !== 'ci') throw new Error('--all is for `.ci/run`.')
  if (resume && !all && command !== 'release')
    throw new Error('--resume is for `npm run test:release` and `.ci/run --all`.')
  if (oneTree && !resume) throw new Error('--one-tree says which passes --resume accepts, so add --resume.')
}

function phasesLeft(phases: readonly Phase[], command: string, options: Options): readonly Phase[] {
  const { all, shard } = options
  // The shards of a full run include `npm test`, so that their passes add up to a pass of everything.
  const leavesNpmTest = command === 'ci' && (options['after-npm-test'] || (shard !== undefined && !all))
  return phases.slice(leavesNpmTest ? 1 : 0)
}

function selectForGate({ since }: Options): Selection {
  const standingOf = readStandings()
  const changed = latestChange(since).paths?.filter((path) => path !== RECORDED_TIMES) ?? []
  return selectFiles((file) => !standingOf(file).isCurrent, changed, readTimes(RECORD))
}

function withoutPass(names: readonly string[], options: Options): string[] {
  const standingOf = readStandings()
  return names.filter((name) => !standingOf(name)[options['one-tree'] ? 'isOnThisTree' : 'isCurrent'])
}

/** @throws Error if the arguments are wrong */
export function parseRequest(args: string[]) {
  const { values, positionals } = parseArgs({ args, options: OPTIONS, allowPositionals: true })
  const [word = '', ...names] = positionals
  const hasNames = names.length > 0
  const choosesFiles = hasNames || values.failed === true
  // Without a name, `npm run e2e` is the tier of that name.
  const command = word === 'suites' && !choosesFiles ? 'e2e' : word
  const allPhases = COMMANDS[command]?.(choosesFiles)
  if (allPhases === undefined) throw new Error(`Unknown command "${word}". Use ${Object.keys(COMMANDS).join(', ')}.`)
  checkOptions(command, values)
  const phases = phasesLeft(allPhases, command, values)
  const selection = command === 'ci' && !values.all && !choosesFiles ? selectForGate(values) : undefined
  const unselected = selection ? filesOutsideGate().filter((file) => !selection.added.includes(file)) : []
  const offered = filesAndChecksIn(phases).filter((name) => !unselected.includes(name))
  const choices = [
    shardOf(offered, values.shard),
    hasNames ? named(filesIn(allPhases), names, command) : offered,
    values.failed ? readFailed() : offered,
    values.resume ? withoutPass(offered, values) : offered,
  ]
  const isChosen = (name: string): boolean => choices.every((choice) => choice.includes(name))
  return { ...values, command, phases, isChosen, selection, repeat: Number(values.repeat), hasNames }
}

function named(files: readonly string[], names: readonly string[], command: string): string[] {
  const matches = ['release', 'suites'].includes(command)
    ? isInSuite
    : (file: string, name: string) => file.includes(name)
  return names.flatMap((name) => {
    // A part's name stands for its folder, because files of other parts begin with the same word.
    const pattern = command === 'release' && RELEASE_PARTS.has(name) ? `${name}/` : name
    const found = files.filter((file) => matches(file, pattern))
    if (found.length > 0) return found
    const elsewhere = TIER_NAMES.flatMap(filesOf).find((file) => file.includes(name))
    const hint =
      elsewhere === undefined ? '' : ` Did you mean ${elsewhere}? CONTRIBUTING.md lists the command of each tier.`
    throw new Error(`No test file of this command matches "${name}".${hint}`)
  })
}

function shardOf(files: readonly string[], shard = '1/1'): string[] {
  const [, index = 0, count = 0] = /^([1-9]\d?)\/([1-9]\d?)$/.exec(shard)?.map(Number) ?? []
  const chosen = index <= count && count > 0 && splitIntoShards(files, count, readTimes(RECORD))[index - 1]
  if (!chosen) throw new Error(`--shard ${shard}: use the form 2/4, for the second of four shards.`)
  return chosen
}
