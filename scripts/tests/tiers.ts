/** The tiers of tests. The folder of a test file decides its tier; CONTRIBUTING.md says what belongs where. */
import { globSync } from 'node:fs'
import { join } from 'node:path'

export const ROOT = join(import.meta.dirname, '..', '..')

/** With it, only the first process strips the types of a source file. */
export const COMPILE_CACHE = join(ROOT, 'node_modules', '.cache', 'kobe-tests')

export interface Tier {
  readonly folders: readonly string[]
  readonly exclude?: string[]
  /** How many files run at a time. Most tests wait more than they compute, so this may exceed the number of cores. */
  readonly workers: number
  readonly timeoutMs: number
  /** Files share a process, which then loads the sources only once. No test mocks a module. */
  readonly sharesProcess?: boolean
}

/** The proofs and the e2e tests can share one queue, because they have the same number of workers. */
const QUEUE_WORKERS = 4

export const TIERS = {
  unit: {
    folders: ['src', 'scripts', 'test/support', 'test/simulate'],
    workers: 3,
    timeoutMs: 30_000,
    sharesProcess: true,
  },
  integration: { folders: ['test/integration'], workers: 3, timeoutMs: 90_000, sharesProcess: true },
  smoke: { folders: ['test/smoke'], workers: 3, timeoutMs: 180_000 },
  // They run beside a cluster. `nice` has no effect across cgroups, so a second worker would slow down its nodes.
  explorations: { folders: ['test/proofs/explore'], workers: 1, timeoutMs: 600_000 },
  proofs: { folders: ['test/proofs'], exclude: ['test/proofs/explore/**'], workers: QUEUE_WORKERS, timeoutMs: 240_000 },
  e2e: { folders: ['test/e2e'], workers: QUEUE_WORKERS, timeoutMs: 240_000 },
  serial: { folders: ['test/serial'], workers: 1, timeoutMs: 180_000 },
  cluster: { folders: ['test/cluster'], workers: 1, timeoutMs: 180_000 },
  release: { folders: ['test/release'], workers: 1, timeoutMs: 180_000 },
} satisfies Record<string, Tier>

export type TierName = keyof typeof TIERS

export const TIER_NAMES = Object.keys(TIERS) as readonly TierName[]

/** The tiers of `npm test`. They share one run of vitest. */
export const QUICK_TIERS: readonly TierName[] = ['unit', 'integration', 'smoke']

/** The tiers that `.ci/run` takes from one queue, so that no core waits for the last file of a tier. */
export const QUEUE_TIERS: readonly TierName[] = ['proofs', 'e2e']

/** The tiers in which `npm run e2e -- NAME` looks. */
export const SUITE_TIERS: readonly TierName[] = ['smoke', 'e2e', 'serial', 'cluster', 'release']

export const patternsOf = (tier: TierName): string[] => TIERS[tier].folders.map((folder) => `${folder}/**/*.test.ts`)

export function filesOf(tier: TierName): string[] {
  const { exclude = [] }: Tier = TIERS[tier]
  return globSync(patternsOf(tier), { cwd: ROOT, exclude }).sort()
}

/** A name may begin at any folder, so one name spans tiers and survives a move. */
export const isInSuite = (file: string, name: string): boolean => `/${file}`.includes(`/${name}`)
