/** Judges a range of seeds. A scenario that gets a verdict is shrunk for as long as it keeps one of that kind. */
import { plural } from '../../../src/base/plural.ts'
import type { Verdict } from './observer.ts'
import { runScenario } from './run-scenario.ts'
import { generateScenario, type Scenario, simplerThan, wayOfSeed } from './scenario.ts'

interface Failure {
  readonly scenario: Scenario
  readonly verdict: Verdict
}

async function shrink(failure: Failure): Promise<Failure> {
  for (const scenario of simplerThan(failure.scenario)) {
    const verdict = (await runScenario(scenario)).find(({ kind }) => kind === failure.verdict.kind)
    if (verdict !== undefined) return await shrink({ scenario, verdict })
  }
  return failure
}

interface Options {
  readonly first: number
  readonly seeds: number
  /** Prints what happens in each run, and does not shrink. */
  readonly trace: boolean
  readonly json: boolean
  /** Skips the seeds of other ways, which then do not count. */
  readonly way?: string | undefined
}

/** Returns the exit code. */
export async function runClusters({ first, seeds, trace, json, way }: Options): Promise<number> {
  const failures: Failure[] = []
  for (let seed = first, left = seeds; left > 0; seed++) {
    if (way !== undefined && wayOfSeed(seed) !== way) continue
    left--
    const scenario = generateScenario(seed)
    const [verdict] = await runScenario(scenario, trace ? console.error : undefined)
    if (verdict === undefined) continue
    const failure = trace ? { scenario, verdict } : await shrink({ scenario, verdict })
    failures.push(failure)
    if (!json)
      console.log(
        `seed ${seed} (${wayOfSeed(seed)}): ${verdict.kind}: ${failure.verdict.message}\n  ${JSON.stringify(failure.scenario)}`,
      )
  }
  const { user, system } = process.cpuUsage()
  const cpuSeconds = Math.round((user + system) / 1e6)
  const summary = `${plural(seeds, 'seed')} from ${first}, ${plural(failures.length, 'verdict')}, ${cpuSeconds} s of CPU`
  console.log(json ? JSON.stringify({ first, seeds, cpuSeconds, failures }, undefined, 2) : summary)
  return failures.length === 0 ? 0 : 1
}
