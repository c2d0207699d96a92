/** What each test command runs, and what runs beside what. */
import { type Checks, DECLARATIONS_CHECK, GATE_CHECKS, QUICK_CHECKS } from './checks.ts'
import { LEFT_TO_THE_GATE, RUN_WHEN_CALLED_FOR, SLOW_GATE_FILES } from './gate.ts'
import { filesOfPart, RELEASE_PARTS } from './suites.ts'
import { filesOf, QUEUE_TIERS, QUICK_TIERS, SUITE_TIERS, TIER_NAMES, type TierName } from './tiers.ts'

export interface Stage {
  readonly name: string
  readonly tiers: readonly TierName[]
  readonly files: readonly string[]
  /** They run beside the files. */
  readonly checks?: Checks
  readonly hasLowPriority?: boolean
}

/** Stages that run at the same time. */
export type Phase = readonly Stage[]

export const filesIn = (phases: readonly Phase[]): string[] => phases.flat().flatMap(({ files }) => files)

export const filesAndChecksIn = (phases: readonly Phase[]): string[] =>
  phases.flat().flatMap(({ files, checks = {} }) => [...files, ...Object.keys(checks)])

function stage(tiers: readonly TierName[], more: Partial<Stage> = {}): Stage {
  return { name: tiers.join(', '), tiers, files: more.files ?? tiers.flatMap(filesOf), ...more }
}

/** It counts requests that fail within a deadline, so nothing runs beside it. */
const QUIET_CLUSTER_FILE = 'test/cluster/nodes/availability.test.ts'

/** The first phase is `npm test`. */
function quickPhases(): Phase[] {
  const { costly = [], others = [] } = Object.groupBy(QUICK_TIERS.flatMap(filesOf), (file) =>
    LEFT_TO_THE_GATE.includes(file) ? 'costly' : 'others',
  )
  return [
    [stage(QUICK_TIERS, { files: others, checks: QUICK_CHECKS })],
    [stage(['integration'], { name: 'costly integration', files: costly, checks: GATE_CHECKS })],
  ]
}

export function slowPhases(): Phase[] {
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

export const ciPhases = (): Phase[] => [...quickPhases(), ...slowPhases()]

/** The files outside of the gate's fixed set. */
export const filesOutsideGate = (): string[] => [
  ...RUN_WHEN_CALLED_FOR,
  ...filesIn(slowPhases()).filter((file) => !SLOW_GATE_FILES.includes(file)),
]

/** Each file is a stage, so that an interrupted part keeps the passes that it took an hour to earn. */
const releasePhases = (): Phase[] =>
  [...RELEASE_PARTS.keys()].flatMap(filesOfPart).map((file) => [stage(['release'], { name: file, files: [file] })])

/** A name finds its files also outside of a command's fixed set. */
export const COMMANDS: Readonly<Record<string, (hasNames: boolean) => readonly Phase[]>> = {
  ...Object.fromEntries(TIER_NAMES.map((tier) => [tier, () => [[stage([tier])]]])),
  check: () => [[stage(['unit'], { checks: { ...QUICK_CHECKS, ...GATE_CHECKS, ...DECLARATIONS_CHECK } })]],
  test: (hasNames) => quickPhases().slice(0, hasNames ? undefined : 1),
  proofs: () => [[stage(['explorations'])], [stage(['proofs'])]],
  ci: ciPhases,
  release: releasePhases,
  suites: () => SUITE_TIERS.map((tier) => [stage([tier])]),
}
