/** Generates a fleet, a change, and what goes wrong while the change travels. */

import type { Wave } from '../../../src/core/maintain/rounds/round.ts'
import { seededRandom } from '../../support/fixtures/seeded-random.ts'
import type { ClusterSize } from '../../support/harness/virtual-round.ts'

const FLAWS = ['fails', 'breaksPods', 'killsNodeLater', 'failsCheck'] as const
const MISHAPS = ['killed', 'killed', 'silent', 'frozen', 'secondPerson', 'timeEnds'] as const

export interface Mishap {
  readonly kind: (typeof MISHAPS)[number]
  readonly context: string
  /** When it begins, counted from the first start of the line, and how long it lasts. */
  readonly atMs: number
  readonly forMs: number
  /** The number of the write after which the process is killed. */
  readonly writes: number
}

export interface Campaign {
  readonly seed: number
  readonly sizes: Readonly<Record<string, ClusterSize>>
  readonly waves: readonly Wave[]
  readonly isAppliedOnce: boolean
  /** What is wrong with the first script. It shows in one cluster, and in all of later waves. */
  readonly flaw?:
    | { readonly kind: (typeof FLAWS)[number]; readonly context: string; readonly isMendedInPlace: boolean }
    | undefined
  readonly mishaps: readonly Mishap[]
}

/** About how long the run of one cluster takes. */
const RUN_MS = 100_000

export function generateCampaign(seed: number): Campaign {
  const random = seededRandom(seed)
  const below = (limit: number): number => Math.floor(random() * limit)
  const oneOf = <T>(values: readonly T[]): T => values[below(values.length)]!
  // The first numbers of neighbouring seeds are alike.
  for (let skipped = 0; skipped < 4; skipped++) random()
  const contexts = Array.from({ length: 3 + below(7) }, (_, at) => `c${at + 1}`)
  const groups: string[][] = []
  for (const [at, context] of contexts.entries())
    if (at < 2 || below(3) === 0) groups.push([context])
    else groups.at(-1)!.push(context)
  const waves = groups.map((own) => ({
    contexts: own,
    bakeMs: oneOf([0, 60_000, 180_000]),
    maxClusters: 1 + below(3),
    requireProof: below(6) > 0,
  }))
  const mishaps = Array.from({ length: below(4) }, () => ({
    ...{ kind: oneOf(MISHAPS), context: oneOf(contexts), atMs: below(contexts.length * RUN_MS) },
    ...{ forMs: oneOf([20_000, 90_000, 420_000]), writes: 1 + below(contexts.length * 25) },
  }))
  const flaw =
    below(2) === 0 ? { kind: oneOf(FLAWS), context: oneOf(contexts), isMendedInPlace: below(2) === 0 } : undefined
  const sizes = Object.fromEntries(contexts.map((context) => [context, { workers: 2 + below(2), replicas: 4 }]))
  return { seed, sizes, waves, isAppliedOnce: below(2) === 0, flaw, mishaps }
}

export const waveIndexOf = ({ waves }: Campaign, context: string): number =>
  waves.findIndex(({ contexts }) => contexts.includes(context))
