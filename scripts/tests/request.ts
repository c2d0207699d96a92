/** The test commands, and what their arguments choose. */
import { parseArgs } from 'node:util'
import { type Checks, DECLARATIONS_CHECK, STATIC_CHECKS } from './checks.ts'
import { readFailed } from './history.ts'
import { RELEASE_PARTS, standingOf } from './release-parts.ts'
import { filesOf, isInSuite, QUEUE_TIERS, QUICK_TIERS, SUITE_TIERS, TIER_NAMES, type TierName } from './tiers.ts'
import { RECORD, readTimes, splitIntoShards } from './times.ts'

export interface Stage {
  readonly name: string
  readonly tiers: readonly TierName[]
  readonly files: readonly string[]
  /** They run beside the files. */
  readonly checks?: Checks
  readonly hasLowPriority?: boolean
  readonly isReleasePart?: boolean
}

/** Stages that run at the same time. */
export type Phase = readonly Stage[]

function stage(tiers: readonly TierName[], more: Partial<Stage> = {}): Stage {
  return { name: tiers.join(', '), tiers, files: tiers.flatMap(filesOf), ...more }
}

/** It counts requests that fail within a deadline, so nothing runs beside it. */
const QUIET_CLUSTER_FILE = 'test/cluster/nodes/availability.test.ts'

const quickPhase = (): Phase => [stage(QUICK_TIERS, { checks: STATIC_CHECKS })]

function slowPhases(): Phase[] {
  const { quiet = [], others = [] } = Object.groupBy(filesOf('cluster'), (file) =>
    file === QUIET_CLUSTER_FILE ? 'quiet' : 'others',
  )
  return [
    [stage(QUEUE_TIERS)],
    // A cluster takes about one core, and at times both. Beside it, e2e tests time out, but explorations read no clock.
    [stage(['explorations'], { hasLowPriority: true }), stage(['cluster'], { files: others })],
    [stage(['serial'])],
    [stage(['cluster'], { name: 'cluster, alone', files: quiet })],
  ]
}

const releasePhases = (): Phase[] =>
  Object.keys(RELEASE_PARTS).map((name) => {
    const files = filesOf('release').filter((file) => isInSuite(file, `${name}/`))
    return [stage(['release'], { name, files, isReleasePart: true })]
  })

const COMMANDS: Readonly<Record<string, () => readonly Phase[]>> = {
  ...Object.fromEntries(TIER_NAMES.map((tier) => [tier, () => [[stage([tier])]]])),
  check: () => [[stage(['unit'], { checks: { ...STATIC_CHECKS, ...DECLARATIONS_CHECK } })]],
  test: () => [quickPhase()],
  proofs: () => [[stage(['explorations'])], [stage(['proofs'])]],
  ci: () => [quickPhase(), ...slowPhases()],
  release: releasePhases,
  suites: () => SUITE_TIERS.map((tier) => [stage([tier])]),
}

const OPTIONS = {
  testNamePattern: { type: 'string', short: 't' },
  update: { type: 'boolean', short: 'u' },
  failed: { type: 'boolean' },
  repeat: { type: 'string', default: '1' },
  resume: { type: 'boolean' },
  shard: { type: 'string' },
  lag: { type: 'boolean' },
  'no-skips': { type: 'boolean' },
  /** `.ci/run` sets this. The quick tiers do not run again, and the summary includes their results. */
  'after-npm-test': { type: 'boolean' },
  'oldest-node': { type: 'boolean' },
  since: { type: 'string' },
  host: { type: 'string', default: 'embedded' },
} as const

export type Request = ReturnType<typeof parseRequest>

const filesIn = (phases: readonly Phase[]): string[] => phases.flat().flatMap(({ files }) => files)

function checkOptions(
  command: string,
  { host, repeat, resume }: { host: string; repeat: string; resume?: boolean },
): void {
  if (!['embedded', 'real'].includes(host)) throw new Error(`--host ${host}: use embedded or real.`)
  if (!/^[1-9]\d*$/.test(repeat)) throw new Error(`--repeat ${repeat}: use a number of runs, such as 5.`)
  if (resume && command !== 'release') throw new Error('--resume is for `npm run test:release`.')
}

/** @throws Error if the arguments are wrong */
export function parseRequest(args: string[]) {
  const { values, positionals } = parseArgs({ args, options: OPTIONS, allowPositionals: true })
  const [word = '', ...names] = positionals
  // Without a name, `npm run e2e` is the tier of that name.
  const command = word === 'suites' && names.length === 0 && !values.failed ? 'e2e' : word
  const all = COMMANDS[command]?.()
  if (all === undefined) throw new Error(`Unknown command "${word}". Use ${Object.keys(COMMANDS).join(', ')}.`)
  checkOptions(command, values)
  const leavesQuickTiers = command === 'ci' && (values['after-npm-test'] || values.shard !== undefined)
  const phases = all
    .slice(leavesQuickTiers ? 1 : 0)
    .filter(([first]) => !values.resume || !standingOf(first?.name ?? '').isCurrent)
  const failed = values.failed ? readFailed() : undefined
  const choices = [
    names.length > 0 ? named(filesIn(all), names, command) : undefined,
    values.shard === undefined ? undefined : shardOf(filesIn(phases), values.shard),
    failed,
  ].filter((choice) => choice !== undefined)
  const isChosen = (name: string): boolean => choices.every((choice) => choice.includes(name))
  return { ...values, command, phases, isChosen, repeat: Number(values.repeat), hasNames: names.length > 0 }
}

function named(files: readonly string[], names: readonly string[], command: string): string[] {
  const matches = ['release', 'suites'].includes(command)
    ? isInSuite
    : (file: string, name: string) => file.includes(name)
  return names.flatMap((name) => {
    // A part's name stands for its folder, because files of other parts begin with the same word.
    const pattern = command === 'release' && Object.hasOwn(RELEASE_PARTS, name) ? `${name}/` : name
    const found = files.filter((file) => matches(file, pattern))
    if (found.length > 0) return found
    const elsewhere = TIER_NAMES.flatMap(filesOf).find((file) => file.includes(name))
    const hint =
      elsewhere === undefined ? '' : ` Did you mean ${elsewhere}? CONTRIBUTING.md lists the command of each tier.`
    throw new Error(`No test file of this command matches "${name}".${hint}`)
  })
}

function shardOf(files: readonly string[], shard: string): string[] {
  const [, index = 0, count = 0] = /^([1-9]\d?)\/([1-9]\d?)$/.exec(shard)?.map(Number) ?? []
  const chosen = index <= count && count > 0 && splitIntoShards(files, count, readTimes(RECORD))[index - 1]
  if (!chosen) throw new Error(`--shard ${shard}: use the form 2/4, for the second of four shards.`)
  return chosen
}
