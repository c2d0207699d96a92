/** `npm run test:budget` adds up the recorded times of the gate, and fails if they exceed its budget. */
import { SLOW_GATE_FILES } from './gate.ts'
import { ciPhases, filesIn, filesOutsideGate, type Phase, type Stage, slowPhases } from './phases.ts'
import { TIERS } from './tiers.ts'
import { RECORD, readTimes, type Times } from './times.ts'

/** In seconds of the reference machine. The budget does not grow with the tests: a new file has to fit, or displace another. */
const BUDGET_SECONDS = 2377
const CORES = 2

/** A file that was recorded alone has a shorter wall time than in the queue, so its processor time is a lower bound. */
function stageSeconds({ tiers, files }: Stage, times: Times): number {
  const workers = Math.max(...tiers.map((tier) => TIERS[tier].workers))
  return files.reduce((sum, file) => {
    const [wall = 0, cpu = 0] = times.files[file] ?? []
    return sum + Math.max(wall / workers, cpu / CORES)
  }, 0)
}

/** A phase lasts as long as its longest stage. */
export function estimateSeconds(phases: readonly Phase[], times: Times, leftOut: readonly string[] = []): number {
  const secondsOf = (stage: Stage): number =>
    stageSeconds({ ...stage, files: stage.files.filter((file) => !leftOut.includes(file)) }, times)
  return Math.round(phases.reduce((sum, phase) => sum + Math.max(...phase.map(secondsOf)), 0))
}

export function checkBudget(times: Times): { summary: string; problems: string[] } {
  const phases = ciPhases()
  const slowFiles = filesIn(slowPhases())
  const whole = estimateSeconds(phases, times)
  const gate = estimateSeconds(phases, times, filesOutsideGate())
  const problems = [
    ...SLOW_GATE_FILES.filter((file) => !slowFiles.includes(file)).map(
      (file) => `scripts/tests/gate.ts lists ${file}, which does not exist. Correct the list.`,
    ),
    ...slowFiles
      .filter((file) => times.files[file] === undefined)
      .map((file) => `A file has no recorded time. Run: .ci/run ${file} && npm run test:record -- ${file}`),
  ]
  if (gate > BUDGET_SECONDS)
    problems.push(
      `The gate is ${gate - BUDGET_SECONDS} s over its budget. Make a file faster, or take one out of scripts/tests/gate.ts.`,
    )
  const share = (gate / whole).toFixed(2)
  const summary = `The gate takes ${gate} s, which is ${share} of the full run's ${whole} s. Its budget is ${BUDGET_SECONDS} s.`
  return { summary, problems }
}

if (import.meta.main) {
  const { summary, problems } = checkBudget(readTimes(RECORD))
  console.log([summary, ...problems].join('\n'))
  process.exitCode = problems.length === 0 ? 0 : 1
}
