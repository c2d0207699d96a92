/**
 * `npm run explore -- pools`: every reachable state of small worlds of one pool, its members and its leases.
 * `npm run explore -- leases`: of small queues, with two operators and the requests of two people.
 * `npm run explore -- nodes`: of small standing clusters whose nodes are rolled.
 * `npm run explore -- rotation`: of a node group whose machines are replaced.
 * `npm run explore -- syncer`: of a guest's pod and claim, and their copies on the host.
 * `npm run explore -- crash`: the operator dies after every single write of some scenarios, over a real API server.
 *   --scenario NAME only this one; may be given more than once
 *   --fault KIND    after (default), before: dies at each write; lost: never gets the answer to it
 * `npm run explore -- clusters`: generated clusters with careless tenants, under the real operator on a virtual clock.
 *   --seeds N       how many (default: 300)
 *   --seed N        the first seed (default: 1); N,M runs that many from each
 *   --no-shrink     print a scenario with a verdict as it is
 *   --way NAME      only the seeds of this way, such as rotation or scale-down
 *   --trace         print what happens, and do not shrink
 * `npm run explore -- nights`: generated months of unattended patching. It takes --seeds, --seed and --trace too.
 * `npm run explore -- waves`: generated fleets, through which a schedule takes a change for months. It takes the same options.
 *   --nights N      how many nights each fleet lives through (default: 66)
 * Options of all but the last four:
 *   --mutants       instead: plant one defect after the other and see that each is caught
 *   --update        instead: write the golden logs anew
 *   --world NAME    only this world; may be given more than once
 *   --max-states N  stop a world after so many states (default: 600 000; then nothing is said about convergence)
 *   --json          one JSON object on standard output
 * Exit code 1 when anything is violated, a world is not complete, or a defect is not caught.
 */

import { availableParallelism } from 'node:os'
import { parseArgs } from 'node:util'
import { runClusters } from './clusters/run-clusters.ts'
import { WAYS } from './clusters/ways.ts'
import { FAULT_KINDS, runCrash } from './crash/run-crash.ts'
import type { Exploration } from './engine/model.ts'
import { SUBJECTS } from './models.ts'
import { ALL_DEFECTS } from './mutants/index.ts'
import { runMutants } from './mutants/run-mutants.ts'
import { runNights } from './nights/run-nights.ts'
import { exploreIn, inParallel } from './run-worlds.ts'
import { updateGoldenLogs } from './sequences/golden.ts'
import { runWaves } from './waves/run-waves.ts'

const LANES = availableParallelism()
/** Loading and optimizing the planners takes longer than most worlds do. */
const WORLDS_PER_WORKER = 10
const MAX_STATES = 600_000

export async function main(args: readonly string[]): Promise<number> {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      mutants: { type: 'boolean', default: false },
      update: { type: 'boolean', default: false },
      json: { type: 'boolean', default: false },
      world: { type: 'string', multiple: true },
      'max-states': { type: 'string' },
      scenario: { type: 'string', multiple: true },
      fault: { type: 'string', default: 'after' },
      seeds: { type: 'string', default: '300' },
      seed: { type: 'string', default: '1' },
      trace: { type: 'boolean', default: false },
      'no-shrink': { type: 'boolean', default: false },
      way: { type: 'string' },
      nights: { type: 'string' },
    },
  })
  if (positionals[0] === 'crash') return crash(values)
  if (positionals[0] === 'clusters') return clusters(values)
  if (positionals[0] === 'nights') return stories(runNights, values)
  if (positionals[0] === 'waves') return stories(runWaves, values)
  const [subject = 'pools', ...more] = positionals
  const worlds = SUBJECTS.get(subject)
  if (worlds === undefined || more.length > 0) {
    console.error(
      `there is nothing to explore called ${positionals.join(' ')}: say ${[...SUBJECTS.keys()].join(', ')}, clusters, nights, waves or crash`,
    )
    return 2
  }
  if (values.mutants) {
    const defects = ALL_DEFECTS.filter(
      (defect) => positionals.length === 0 || defect.worlds.some((name) => worlds.includes(name)),
    )
    return runMutants({ defects, lanes: LANES, json: values.json })
  }
  if (values.update) return updateGoldenLogs()
  const names = values.world ?? worlds
  return exploreAll(names, Number(values['max-states'] ?? MAX_STATES), values.json)
}

interface CrashValues {
  readonly scenario?: string[]
  readonly fault: string
  readonly json: boolean
}

async function crash({ scenario, fault, json }: CrashValues): Promise<number> {
  const kind = FAULT_KINDS.find((name) => name === fault)
  if (kind !== undefined) return await runCrash({ lanes: LANES, json, scenarios: scenario, fault: kind })
  console.error(`there is no fault called ${fault}: say ${FAULT_KINDS.join(', ')}`)
  return 2
}

type ClustersValues = Record<'seed' | 'seeds', string> &
  Record<'trace' | 'json' | 'no-shrink', boolean> &
  Partial<Record<'way' | 'nights', string | undefined>>

async function clusters(values: ClustersValues): Promise<number> {
  const [first, seeds] = [values.seed.split(',').map(Number), Number(values.seeds)]
  if (values.way !== undefined && !Object.hasOwn(WAYS, values.way)) {
    console.error(`there is no way called ${values.way}: say ${Object.keys(WAYS).join(', ')}`)
    return 2
  }
  if (first.every(Number.isInteger) && Number.isInteger(seeds) && seeds > 0)
    return await runClusters({ ...values, first, seeds, shrinks: !values.trace && !values['no-shrink'] })
  console.error('--seed and --seeds take whole numbers, and at least one seed must run')
  return 2
}

async function stories(run: typeof runNights, { seed, seeds, nights, trace, json }: ClustersValues): Promise<number> {
  const all = Array.from({ length: Number(seeds) }, (_, at) => Number(seed) + at)
  if (/^\d+$/.test(seed) && [seeds, nights ?? '1'].every((count) => /^[1-9]\d*$/.test(count)))
    return await run({ seeds: all, nights: nights === undefined ? undefined : Number(nights), trace, json })
  console.error('--seed, --seeds and --nights take whole numbers, and at least one seed and one night must run')
  return 2
}

async function exploreAll(names: readonly string[], maxStates: number, json: boolean): Promise<number> {
  const startedAt = performance.now()
  const shares = Math.max(LANES, Math.ceil(names.length / WORLDS_PER_WORKER))
  const groups = [...Map.groupBy(names, (_, index) => Math.floor((index * shares) / names.length)).values()]
  const answers = await inParallel(groups, LANES, async (worlds) => {
    const own = await exploreIn(worlds.map((world) => ({ world, maxStates })))
    if (!json) for (const { exploration } of own) console.log(line(exploration))
    return own
  })
  const explorations = answers.flat().map(({ exploration }) => exploration)
  const summary = summaryOf(explorations, performance.now() - startedAt)
  if (json) console.log(JSON.stringify({ ...summary, worlds: explorations }, undefined, 2))
  else sayAll(explorations, summary)
  return summary.violations === 0 && summary.converges ? 0 : 1
}

function line({
  model,
  states,
  transitions,
  depth,
  complete,
  violations,
  converges,
  milliseconds,
}: Exploration): string {
  const verdict =
    violations.length > 0 ? 'VIOLATED' : complete ? (converges ? 'converges' : 'does not converge') : 'not complete'
  const numbers = [states, transitions].map((number) => number.toLocaleString('en').padStart(11))
  return `${model.padEnd(26)}${numbers[0]} states${numbers[1]} transitions  depth ${String(depth).padStart(3)}  ${verdict.padEnd(12)} ${(milliseconds / 1000).toFixed(1)} s`
}

interface Summary {
  readonly worldCount: number
  readonly states: number
  readonly transitions: number
  readonly violations: number
  readonly converges: boolean
  readonly seconds: number
}

const total = (numbers: readonly number[]): number => numbers.reduce((sum, number) => sum + number, 0)

const summaryOf = (explorations: readonly Exploration[], milliseconds: number): Summary => ({
  worldCount: explorations.length,
  states: total(explorations.map(({ states }) => states)),
  transitions: total(explorations.map(({ transitions }) => transitions)),
  violations: total(explorations.map(({ violations }) => violations.length)),
  converges: explorations.every(({ converges }) => converges),
  seconds: Math.round(milliseconds / 1000),
})

function sayAll(explorations: readonly Exploration[], summary: Summary): void {
  for (const { model, violations } of explorations) {
    for (const { message, trace } of violations) {
      console.log(`\n${model}: ${message}`)
      for (const [at, label] of trace.entries()) console.log(`  ${String(at + 1).padStart(3)}. ${label}`)
    }
  }
  const { worldCount, states, transitions, violations, converges, seconds } = summary
  const counts = `${worldCount} worlds, ${states.toLocaleString('en')} distinct states, ${transitions.toLocaleString('en')} transitions`
  console.log(`\n${counts}, ${violations} violations, ${converges ? 'converges' : 'does not converge'}, ${seconds} s`)
}
