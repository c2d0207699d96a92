/**
 * Patches and rotates three generated clusters of 60 workers on a virtual clock, beside two loops around `kubectl drain`.
 * `--seed N` chooses the clusters, and `--part` runs only `pace`, `full`, `bad-changes` or `waves`, which has nine clusters.
 */

import { availableParallelism } from 'node:os'
import { parseArgs } from 'node:util'
import { inParallel, workerAnswer } from '../test/explore/run-worlds.ts'
import { appsOfFleet } from './support/fleet/fleet.ts'
import type { Job, Measured } from './support/fleet/measure.ts'
import type { MeasuredRound } from './support/fleet/measure-round.ts'
import { summarize } from './support/statistics.ts'

const TEN_PERCENT = 6
const A_QUARTER = 15
const FILL = 0.7

/** The most that each way may take, as a multiple of the sliding loop's time. */
const BOUNDS = [
  { way: 'maintain', places: TEN_PERCENT, maxRatio: 1.4 },
  { way: 'maintain', places: A_QUARTER, maxRatio: 1.5 },
  { way: 'rotation', places: A_QUARTER, maxRatio: 2.25 },
] as const
const GOAL_RATIO = 1.15
const MAX_ESTIMATE_ERROR_PERCENT = 25

/** How many nodes the bad changes reached with seed 1 while Kobe worked in batches. Other seeds have no such bound. */
const IN_BATCHES = { oneWorkload: 13, readiness: 1 }

const { values } = parseArgs({ options: { seed: { type: 'string', default: '1' }, part: { type: 'string' } } })
const seed = Number(values.seed)
const seeds = [seed, seed + 1, seed + 2]
const misses: string[] = []

type Run = Job & Measured

const measure = (jobs: readonly Job[]): Promise<Run[]> =>
  inParallel(jobs, availableParallelism(), async (job) => {
    const measured = await workerAnswer<Measured>(new URL('./support/fleet/measure.ts', import.meta.url), job)
    console.error(`${JSON.stringify(job)}: ${measured.phase} after ${measured.minutes} minutes`)
    return { ...job, ...measured }
  })

function expect(isMet: boolean, what: string): void {
  if (!isMet) misses.push(what)
}

function expectSafe(runs: readonly Run[]): void {
  for (const { way, seed, fill, places, phase, message, outages, mostCordoned } of runs) {
    const run = `${way} with seed ${seed}, ${fill * 100}% full, ${places} at a time`
    expect(phase === 'Succeeded', `${run} succeeds, but it ends as ${phase}: ${message}`)
    expect(outages === 0, `${run} causes no outage, but it causes ${outages}`)
    expect(mostCordoned <= places, `${run} keeps its limit, but it cordons ${mostCordoned} nodes`)
  }
}

async function pace() {
  const loops = [TEN_PERCENT, A_QUARTER].flatMap((places) =>
    (['slidingLoop', 'batchLoop'] as const).map((way) => ({ way, places })),
  )
  const runs = await measure(
    [...BOUNDS, ...loops].flatMap(({ way, places }) => seeds.map((one) => ({ way, places, seed: one, fill: FILL }))),
  )
  const runsOf = (way: Job['way'], places: number): Run[] =>
    runs.filter((run) => run.way === way && run.places === places)
  const total = (way: Job['way'], places: number, field: 'minutes' | 'outages' = 'minutes'): number =>
    Math.round(runsOf(way, places).reduce((sum, run) => sum + run[field], 0))
  const totals = BOUNDS.map(({ way, places, maxRatio }) => {
    const [minutes, slidingLoop, batchLoop] = [
      total(way, places),
      total('slidingLoop', places),
      total('batchLoop', places),
    ]
    const ratio = Math.round((100 * minutes) / slidingLoop) / 100
    const errors = runsOf(way, places).map((run) => run.estimateErrorPercent ?? 100)
    const name = `${way} with ${places} at a time`
    expectSafe(runsOf(way, places))
    expect(
      ratio <= maxRatio,
      `${name} takes at most ${maxRatio} times the sliding loop's time, but it takes ${ratio} times`,
    )
    expect(
      way !== 'maintain' || minutes < batchLoop,
      `${name} beats the batch loop, but it takes ${minutes} minutes against ${batchLoop}`,
    )
    expect(
      summarize(errors).p50 <= MAX_ESTIMATE_ERROR_PERCENT,
      `${name} estimates its end within 25%, but the errors are ${errors}`,
    )
    const outagesOfLoops = {
      sliding: total('slidingLoop', places, 'outages'),
      batch: total('batchLoop', places, 'outages'),
    }
    return { way, places, minutes, slidingLoop, batchLoop, ratio, meetsGoal: ratio <= GOAL_RATIO, outagesOfLoops }
  })
  return { totals, runs }
}

async function full(): Promise<Run[]> {
  const runs = await measure(
    BOUNDS.flatMap(({ way, places }) => seeds.map((one) => ({ way, places, seed: one, fill: 0.75 }))),
  )
  expectSafe(runs)
  return runs
}

async function badChanges() {
  const replicated = appsOfFleet(seed, FILL).filter(({ replicas }) => replicas > 1)
  const victims = replicated.filter((_, at) => at % 7 === 3).map(({ name }) => ({ app: name }))
  const job = { way: 'maintain', places: TEN_PERCENT, seed, fill: FILL } as const
  const runs = await measure([...victims, 'readiness' as const].map((breaks) => ({ ...job, breaks })))
  const ofOne = runs.slice(0, -1)
  const reached = {
    oneWorkload: summarize(ofOne.map((run) => run.changedNodes)).p50,
    readiness: runs.at(-1)?.changedNodes ?? 0,
  }
  for (const { breaks, brokenPods, outages, phase } of runs) {
    const name = `the change that breaks ${JSON.stringify(breaks)}`
    expect(phase === 'Failed' || brokenPods === 0, `${name} fails the run, but it ends as ${phase}`)
    expect(outages === 0, `${name} causes no outage, but it causes ${outages}`)
    expect(breaks === 'readiness' || brokenPods <= 1, `${name} reaches one pod, but it reaches ${brokenPods}`)
  }
  if (seed === 1) {
    expect(
      reached.oneWorkload <= IN_BATCHES.oneWorkload + 2,
      `a change that breaks one workload reaches ${reached.oneWorkload} nodes`,
    )
    expect(
      reached.readiness <= IN_BATCHES.readiness + TEN_PERCENT,
      `a change that breaks all reaches ${reached.readiness} nodes`,
    )
  }
  return {
    reached,
    runs: runs.map(({ breaks, phase, changedNodes, brokenPods }) => ({ breaks, phase, changedNodes, brokenPods })),
  }
}

const MAX_ROUND_RATIO = 1.05
const MAX_MEMORY_RATIO = 2.5

/** Returns the time of a wave whose clusters take these times, if each begins as soon as it has a place. */
function minutesOfWave(minutes: readonly number[], maxClusters: number): number {
  const lanes = Array.from({ length: maxClusters }, () => 0)
  for (const own of minutes) lanes.push(own + (lanes.sort((a, b) => a - b).shift() ?? 0))
  return Math.max(...lanes)
}

/** The reference is each cluster's run without a round, so that what the round costs inside a run counts against it too. */
async function waves() {
  const wave = (from: number, size: number, bakeMinutes: number) => ({
    contexts: Array.from({ length: size }, (_, at) => String(seed + from + at)),
    ...{ bakeMs: bakeMinutes * 60_000, maxClusters: 3, requireProof: true },
  })
  const job = { waves: [wave(0, 1, 10), wave(1, 2, 10), wave(3, 6, 0)], places: A_QUARTER, fill: FILL }
  const contexts = job.waves.flatMap((one) => one.contexts)
  const [round, alone] = await Promise.all([
    workerAnswer<MeasuredRound>(new URL('./support/fleet/measure-round.ts', import.meta.url), job),
    measure(contexts.map((context) => ({ way: 'maintain', places: A_QUARTER, fill: FILL, seed: Number(context) }))),
  ])
  const longestPath = job.waves.reduce((sum, { contexts: own, maxClusters, bakeMs }) => {
    const minutes = alone.flatMap((run) => (own.includes(String(run.seed)) ? run.minutes : []))
    return sum + minutesOfWave(minutes, maxClusters) + bakeMs / 60_000
  }, 0)
  const ratio = Number((round.minutes / longestPath).toFixed(3))
  const memory = await (await import('./support/fleet/round-memory.ts')).measureMemory(A_QUARTER)
  const memoryRatio = Number((memory.threeMiB / memory.oneMiB).toFixed(2))
  expect(round.verdict === 'Succeeded', `the round succeeds, but it ends as ${round.verdict}`)
  expect(
    ratio <= MAX_ROUND_RATIO,
    `the round takes at most ${MAX_ROUND_RATIO} of its longest path, but it takes ${ratio}`,
  )
  expect(
    memoryRatio <= MAX_MEMORY_RATIO,
    `three clusters need at most ${MAX_MEMORY_RATIO} times the memory, but they need ${memoryRatio} times`,
  )
  return { minutes: Math.round(round.minutes), longestPath: Math.round(longestPath), ratio, ...memory, memoryRatio }
}

const PARTS = { pace, full, 'bad-changes': badChanges, waves }
const parts = Object.entries(PARTS).filter(([name]) => name === (values.part ?? name))
if (parts.length === 0 || !Number.isInteger(seed))
  throw new Error(`usage: npm run bench -- fleet [--seed NUMBER] [--part ${Object.keys(PARTS).join('|')}]`)
const results: Record<string, unknown> = {}
for (const [name, run] of parts) results[name] = await run()
console.log(JSON.stringify({ bench: 'fleet', seed, ok: misses.length === 0, misses, ...results }, null, 2))
for (const miss of misses) console.error(`expected that ${miss}`)
process.exitCode = misses.length === 0 ? 0 : 1
