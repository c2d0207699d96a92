/** Judges the seeds that this worker thread was started with. A scenario with a verdict is shrunk for as long as it keeps one of that kind. */
import { parentPort, workerData } from 'node:worker_threads'
import type { Uses } from './exemptions.ts'
import type { Verdict } from './observer.ts'
import { runScenario } from './run-scenario.ts'
import { generateScenario, type Scenario, simplerThan } from './scenario.ts'

export interface SeedsJob {
  readonly seeds: readonly number[]
  /** Prints what happens in each run. */
  readonly trace: boolean
  readonly shrinks: boolean
}

export interface Failure {
  readonly scenario: Scenario
  readonly verdict: Verdict
}

export interface SeedsAnswer {
  readonly failures: readonly Failure[]
  readonly uses: Uses
}

async function shrink(failure: Failure): Promise<Failure> {
  for (const scenario of simplerThan(failure.scenario)) {
    const verdict = (await runScenario(scenario)).find(({ kind }) => kind === failure.verdict.kind)
    if (verdict !== undefined) return await shrink({ scenario, verdict })
  }
  return failure
}

/** An operation that throws or never ends must not cost the verdicts of the other seeds. */
const asVerdicts = (error: Error): Verdict[] => [
  { kind: 'Needless stop', message: `${error.message} ${error.cause ?? ''}` },
]

const { seeds, trace, shrinks } = workerData as SeedsJob
const failures: Failure[] = []
const uses: Uses = {}
for (const seed of seeds) {
  const scenario = generateScenario(seed)
  const [verdict] = await runScenario(scenario, trace ? console.error : undefined, uses).catch(asVerdicts)
  const failure = verdict && { scenario, verdict }
  if (failure) failures.push(shrinks ? await shrink(failure).catch(() => failure) : failure)
}
parentPort?.postMessage({ failures, uses } satisfies SeedsAnswer)
