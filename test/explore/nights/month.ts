/** Generates what happens to a cluster that is patched every night, and that nobody watches. */

import { seededRandom } from '../../support/fixtures/seeded-random.ts'

export const NIGHTS = 12
/** A node is due once its last patch is older than this. */
export const OLDER_THAN_DAYS = 6

/** These last from one night to another. */
const LASTING = ['failing', 'blocked', 'longJob', 'dying', 'frozen', 'receiversFail'] as const
/** These happen once. A script stays edited or bad. */
const SINGLE = ['rebuilt', 'joins', 'killed', 'late', 'cancelled', 'edited', 'badScript'] as const

/**
 * These are drawn after all else. `--only-if` crashes for one node or for all, for some nights. The content of the script
 * changes between two nights, or during one.
 */
const LATER = ['crashesOnNode', 'crashes', 'rewritten', 'rewrittenAtNight'] as const

export interface Fault {
  readonly kind: (typeof LASTING)[number] | (typeof SINGLE)[number] | (typeof LATER)[number]
  readonly node: string
  /** The first night of the fault, and the first one without it. */
  readonly from: number
  readonly to: number
  /** How long after its start a run is killed or cancelled, or its script is rewritten. */
  readonly seconds: number
}

export interface Month {
  readonly seed: number
  readonly workers: number
  readonly maxFailed: number
  /** With the default, a long job is evicted in the second night that waits for it. */
  readonly jobTimeout?: string
  readonly faults: readonly Fault[]
  /** The day from which a person applies an urgent change, each noon until that succeeds. It is no fault. */
  readonly urgentFrom?: number | undefined
  /** Whether that person corrects its script once it has succeeded, and runs the same line again. */
  readonly correctsUrgent?: boolean
  /** Whether the cluster has control nodes, which the schedule does not choose. */
  readonly hasControlNodes?: boolean
  /** The night from which a person answers each page: they remove the causes, and paste the printed line in the next window. */
  readonly attendedFrom?: number | undefined
  /** After how many nights somebody corrects a bad script, and does nothing else. */
  readonly correctsAfter?: number | undefined
  /** Whether the scheduler's clock is a few seconds ahead of the API server's. */
  readonly startsEarly?: boolean
}

export function generateMonth(seed: number): Month {
  const random = seededRandom(seed)
  const below = (limit: number): number => Math.floor(random() * limit)
  // The first numbers of neighbouring seeds are alike.
  for (let skipped = 0; skipped < 4; skipped++) random()
  const workers = 4 + below(3)
  const kinds: Fault['kind'][] = [...LASTING, ...SINGLE]
  const faults = Array.from({ length: below(4) }, (): Fault => {
    const kind = kinds.splice(below(kinds.length), 1)[0]!
    const from = below(NIGHTS - 3)
    const length = (LASTING as readonly string[]).includes(kind) ? 1 + below(NIGHTS) : 1
    return { kind, node: `worker-${1 + below(workers)}`, from, to: from + length, seconds: 2 + below(110) }
  })
  const month = { seed, workers, maxFailed: below(3), urgentFrom: below(2) === 0 ? below(NIGHTS - 2) : undefined }
  const kind = LATER[below(LATER.length * 2)]
  const from = below(NIGHTS - 3)
  const to = from + (kind?.startsWith('crashes') ? 1 + below(4) : 1)
  const later = kind ? [{ kind, node: `worker-${1 + below(workers)}`, from, to, seconds: 2 + below(110) }] : []
  return {
    ...month,
    faults: [...faults, ...later],
    correctsUrgent: below(3) === 0,
    hasControlNodes: below(4) === 0,
    attendedFrom: below(2) === 0 ? below(NIGHTS / 2) : undefined,
    correctsAfter: below(3) === 0 ? undefined : 1 + below(3),
    startsEarly: below(8) === 0,
  }
}
