/** Estimates the time of a run. `npm run test:budget` fails if the gate's fixed set leaves too little room for what a change calls for. */
import { SLOW_GATE_FILES } from './gate.ts'
import { ciPhases, filesIn, filesOutsideGate, type Phase, type Stage, slowPhases } from './phases.ts'
import { TIERS } from './tiers.ts'
import { RECORD, readTimes, type Times } from './times.ts'

/**
 * The budget of the whole gate, in seconds of the reference machine. `.ci/run` must end within 45 minutes, and this leaves a sixth of
 * them to downloads, builds and errors of the estimate.
 */
export const BUDGET_SECONDS = 2250
/** The share of the fixed set. It does not grow with the tests: a new file has to fit, or displace another. */
const FIXED_BUDGET_SECONDS = 1550
const CORES = 2

/** A file that was recorded alone has a shorter wall time than in the queue, so its processor time is a lower bound. */
export function costOf(file: string, { tiers }: Stage, times: Times): number {
  const [wall = 0, cpu = 0] = times.files[file] ?? []
  return Math.max(wall / Math.max(...tiers.map((tier) => TIERS[tier].workers)), cpu / CORES)
}

/** A phase lasts as long as its longest stage. A stage lasts at least as long as its longest file, which only one worker runs. */
export function estimateSeconds(
  phases: readonly Phase[],
  times: Times,
  leftOut: ReadonlySet<string> = new Set(),
): number {
  const secondsOf = (stage: Stage): number => {
    const files = stage.files.filter((file) => !leftOut.has(file))
    const shared = files.reduce((sum, file) => sum + costOf(file, stage, times), 0)
    return Math.max(shared, ...files.map((file) => times.files[file]?.[0] ?? 0))
  }
  return Math.round(phases.reduce((sum, phase) => sum + Math.max(...phase.map(secondsOf)), 0))
}

export function checkBudget(times: Times): { summary: string; problems: string[] } {
  const phases = ciPhases()
  const slowFiles = filesIn(slowPhases())
  const fixed = estimateSeconds(phases, times, new Set(filesOutsideGate()))
  const problems = [
    ...SLOW_GATE_FILES.filter((file) => !slowFiles.includes(file)).map(
      (file) => `scripts/tests/gate.ts lists ${file}, which does not exist. Correct the list.`,
    ),
    ...[...new Set([...slowFiles, ...filesOutsideGate()])]
      .filter((file) => times.files[file] === undefined)
      .map((file) => `A file has no recorded time. Run: .ci/run ${file} && npm run test:record -- ${file}`),
  ]
  if (fixed > FIXED_BUDGET_SECONDS)
    problems.push(
      `The gate's fixed set is ${fixed - FIXED_BUDGET_SECONDS} s over its budget. Make a file faster, or take one out of scripts/tests/gate.ts.`,
    )
  const summary = [
    `The gate's fixed set takes ${fixed} s of its ${FIXED_BUDGET_SECONDS} s, and a change may fill the gate up to ${BUDGET_SECONDS} s.`,
    `The full run takes ${estimateSeconds(phases, times)} s.`,
  ].join(' ')
  return { summary, problems }
}

if (import.meta.main) {
  const { summary, problems } = checkBudget(readTimes(RECORD))
  console.log([summary, ...problems].join('\n'))
  process.exitCode = problems.length === 0 ? 0 : 1
}
