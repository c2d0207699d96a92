/** Judges a range of seeds on all cores, and prints the verdicts and how often the observer used each of its exemptions. */
import { availableParallelism } from 'node:os'
import { plural } from '../../../src/base/plural.ts'
import { inParallel, workerAnswer } from '../run-worlds.ts'
import { EXEMPTIONS, type Exemption } from './exemptions.ts'
import type { Failure, SeedsAnswer, SeedsJob } from './judge-seeds.ts'
import { wayOfSeed } from './scenario.ts'

interface Options extends Omit<SeedsJob, 'seeds'> {
  /** The first seed, or a list of single seeds. */
  readonly first: readonly number[]
  /** How many seeds follow each entry of `first`, with that entry. */
  readonly seeds: number
  readonly json: boolean
  /** Skips the seeds of other ways, which then do not count. */
  readonly way?: string | undefined
}

/** A worker needs some seconds to load and optimize the planners, and reports only at its end. */
const MAX_SEEDS_PER_WORKER = 50

function seedsFrom(first: number, { seeds, way }: Options): number[] {
  const found: number[] = []
  for (let seed = first; found.length < seeds; seed++)
    if (way === undefined || wayOfSeed(seed) === way) found.push(seed)
  return found
}

const describe = ({ scenario, verdict }: Failure): string =>
  `seed ${scenario.seed} (${wayOfSeed(scenario.seed)}): ${verdict.kind}: ${verdict.message}\n  ${JSON.stringify(scenario)}`

/** Returns the exit code. */
export async function runClusters(options: Options): Promise<number> {
  const { first, trace, shrinks, json } = options
  const all = first.flatMap((seed) => seedsFrom(seed, options))
  const lanes = trace ? 1 : availableParallelism()
  const size = Math.min(MAX_SEEDS_PER_WORKER, Math.ceil(all.length / lanes))
  const shares = [...Map.groupBy(all, (_, index) => Math.floor(index / size)).values()]
  const answers = await inParallel(shares, lanes, async (seeds) => {
    const job: SeedsJob = { seeds, trace, shrinks }
    const answer = await workerAnswer<SeedsAnswer>(new URL('./judge-seeds.ts', import.meta.url), job)
    if (!json) for (const failure of answer.failures) console.log(describe(failure))
    return answer
  })
  const failures = answers.flatMap((answer) => answer.failures)
  const uses = (Object.keys(EXEMPTIONS) as Exemption[]).map((name) => {
    const [rule, accepts] = EXEMPTIONS[name]
    return { name, rule, accepts, count: answers.reduce((sum, answer) => sum + (answer.uses[name] ?? 0), 0) }
  })
  const { user, system } = process.cpuUsage()
  const cpuSeconds = Math.round((user + system) / 1e6)
  const kinds = [...Map.groupBy(failures, ({ verdict }) => verdict.kind)].map(
    ([kind, own]) => `, ${kind}: ${own.length}`,
  )
  const lines = [
    ...uses
      .filter(({ count }) => count > 0)
      .map(({ count, rule, accepts }) => `${String(count).padStart(7)}  ${rule.padEnd(3)}  ${accepts}`),
    `${plural(all.length, 'seed')} from ${first[0]}, ${plural(failures.length, 'verdict')}${kinds.join('')}, ${cpuSeconds} s of CPU`,
  ]
  console.log(
    json ? JSON.stringify({ first, seeds: all.length, cpuSeconds, failures, uses }, undefined, 2) : lines.join('\n'),
  )
  return failures.length === 0 ? 0 : 1
}
