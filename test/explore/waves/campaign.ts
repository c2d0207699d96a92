/** Generates a fleet, the script that a schedule brings to it every night, and what goes wrong over the months. */

import { DAY_MS } from '../../../src/base/day.ts'
import type { Wave } from '../../../src/core/maintain/rounds/round.ts'
import { seededRandom } from '../../support/fixtures/seeded-random.ts'
import type { ClusterSize } from '../../support/harness/virtual-round.ts'

const NIGHTS = 66
export const HOUR_MS = 3_600_000
/** A window has to outlast the five minutes after which Kobe takes trouble seriously. */
export const WINDOW_MS = 420_000
export const NODE_TIMEOUT_MS = 180_000

const FLAWS = [
  'fails',
  'killsNode',
  'killsNode',
  'killsNode',
  'breaksPods',
  'breaksPods',
  'failsCheck',
  'failsCheck',
] as const
const MISHAPS = [
  ...(['killed', 'killed', 'silent', 'stopped', 'frozen', 'frozenForDays', 'secondPerson', 'startsLate'] as const),
  ...(['abort', 'byHand', 'editsScript', 'editsWaves', 'holiday'] as const),
] as const

export interface Mishap {
  readonly kind: (typeof MISHAPS)[number]
  readonly context: string
  readonly night: number
  /** When a short one begins, counted from the opening of the window, and how long it lasts. */
  readonly atMs: number
  readonly forMs: number
  /** How long a long one lasts. */
  readonly nights: number
  /** The number of the write after which the process is killed. */
  readonly writes: number
}

export interface Flaw {
  readonly kind: (typeof FLAWS)[number]
  /** It shows in this cluster, and in all of later waves. */
  readonly context: string
  /** The night before which the bad script is put into the file. */
  readonly night: number
  /** The time from the end of the command until the harm. */
  readonly afterMs: number
  /** Set if it harms only the machines with an even number, which are of another kind. */
  readonly isOfOneKind: boolean
  /** Set if the harm lasts for two hours only, and comes back at this interval. */
  readonly everyMs: number | undefined
}

/** What people do about the bad script. The numbers are noons, counted from its first harm. */
export interface Response {
  readonly remedy: 'repaired' | 'deleted' | 'rebuilt'
  /** With 0, a controller applies the remedy to each dead node after an hour, so that no process sees it. */
  readonly repairsAt: number
  readonly uncordons: boolean
  readonly decision: 'approves' | 'aborts' | undefined
  readonly decidesAt: number
  readonly correctsAt: number
  /** Set if somebody puts the bad script back, for four nights. */
  readonly returnsAt: number | undefined
}

export interface Campaign {
  readonly seed: number
  readonly nights: number
  readonly sizes: Readonly<Record<string, ClusterSize>>
  readonly waves: readonly Wave[]
  /** It is undefined for a change that is applied once. */
  readonly periodMs: number | undefined
  readonly maxFailed: number
  readonly usesRoundStart: boolean
  /** Where people edit a script. Kobe learns of an edit in an included file only by `--retry-changed`. */
  readonly edits: 'argument' | 'content' | 'includedFile'
  readonly flaw: Flaw | undefined
  readonly response: Response
  readonly mishaps: readonly Mishap[]
  /** What autoscalers do, and when a node is not Ready for half a minute. The times count from the first window. */
  readonly routines: readonly { kind: 'adds' | 'replaces' | 'flaps'; context: string; atMs: number }[]
}

class Dice {
  readonly #random: () => number

  constructor(seed: number) {
    this.#random = seededRandom(seed)
    // The first numbers of neighbouring seeds are alike.
    for (let skipped = 0; skipped < 4; skipped++) this.#random()
  }

  below = (limit: number): number => Math.floor(this.#random() * limit)
  oneIn = (count: number): boolean => this.below(count) === 0
  oneOf = <const T>(values: readonly T[]): T => values[this.below(values.length)]!
}

function wavesOf(
  { below, oneIn, oneOf }: Dice,
  contexts: readonly string[],
  flaw: Flaw | undefined,
): Campaign['waves'] {
  const groups: string[][] = []
  for (const [at, context] of contexts.entries())
    if (at === 0 || (groups.length === 1 && at === contexts.length - 1) || oneIn(2)) groups.push([context])
    else groups.at(-1)!.push(context)
  // Harm that comes late mostly gets a bake time in which it can show.
  const isLate = (own: readonly string[]): boolean => !!flaw && flaw.afterMs > HOUR_MS && own.includes(flaw.context)
  return groups.map((own, at) => ({
    contexts: own,
    bakeMs: oneOf(isLate(own) ? [20, 40, 40, 64] : [0, 6, 20, 40]) * HOUR_MS,
    maxClusters: 1 + below(2),
    requireProof: !oneIn(8),
    needsApproval: at > 0 && oneIn(5),
  }))
}

function flawOf({ oneIn, oneOf }: Dice, contexts: readonly string[], night: number): Flaw {
  const kind = oneOf(FLAWS)
  const comesAndGoes = (kind === 'breaksPods' || kind === 'failsCheck') && !oneIn(3)
  // Harm that begins after 23 hours covers the next window, and harm that begins after 5 is over by then.
  const hours = comesAndGoes ? oneOf([5, 23, 23, 23]) : oneOf([0, 0, 1 / 80, 3, 15, 30])
  return {
    ...{ kind, night, context: oneIn(4) ? oneOf(contexts) : contexts[0]! },
    ...{
      afterMs: hours * HOUR_MS,
      isOfOneKind: oneIn(3),
      everyMs: comesAndGoes ? oneOf([1, 2, 9, 9]) * DAY_MS : undefined,
    },
  }
}

function responseOf({ below, oneIn, oneOf }: Dice): Response {
  const correctsAt = oneOf([1, 6, 9, 9, 9])
  return {
    ...{ remedy: oneOf(['repaired', 'deleted', 'rebuilt']), repairsAt: oneOf([0, 1, 2, 2, 3]), uncordons: oneIn(2) },
    ...{ decision: oneOf(['approves', 'aborts', undefined, undefined]), decidesAt: 2 + below(3) },
    ...{ correctsAt, returnsAt: oneIn(3) ? correctsAt + 1 + below(8) : undefined },
  }
}

function routinesOf({ below, oneIn, oneOf }: Dice, contexts: readonly string[], nights: number): Campaign['routines'] {
  const [scaled, flapping] = [oneIn(2) && oneOf(contexts), oneIn(2) && oneOf(contexts)]
  const offsets = { scaled: below(4), flapping: below(3) }
  const timeIn = (night: number): number => night * DAY_MS + (oneIn(3) ? below(WINDOW_MS) : (1 + below(20)) * HOUR_MS)
  return Array.from({ length: Math.ceil(nights / 30) }, (_, month) => [
    ...(scaled
      ? [
          {
            kind: month === 0 && oneIn(2) ? 'adds' : 'replaces',
            context: scaled,
            atMs: timeIn(month * 30 + offsets.scaled),
          } as const,
        ]
      : []),
    ...(flapping ? [{ kind: 'flaps', context: flapping, atMs: timeIn(month * 30 + offsets.flapping) } as const] : []),
  ]).flat()
}

export function generateCampaign(seed: number, nights = NIGHTS): Campaign {
  const dice = new Dice(seed)
  const { below, oneIn, oneOf } = dice
  const contexts = Array.from({ length: oneOf([2, 2, 3, 3, 4]) }, (_, at) => `c${at + 1}`)
  const sizes = Object.fromEntries(
    contexts.map((context) => [context, { workers: oneOf([2, 2, 3, 3, 4]), replicas: 4 }]),
  )
  const isAppliedOnce = oneIn(6)
  // Little happens between two rounds, so trouble comes when one is due. The last month is left for the recovery.
  const startOfRound = (): number => (isAppliedOnce ? 0 : 31 * below(Math.max(1, Math.floor(nights / 31))))
  const flaw = oneIn(4) ? undefined : flawOf(dice, contexts, startOfRound())
  const waves = wavesOf(dice, contexts, flaw)
  const mishaps = Array.from({ length: below(4) * Math.ceil(nights / 120) }, () => ({
    ...{ kind: oneOf(MISHAPS), context: oneOf(contexts), night: startOfRound() + oneOf([0, 0, 0, 1, 2]) },
    ...{ atMs: below(WINDOW_MS / 2), forMs: oneOf([20_000, 90_000, 420_000]), nights: oneOf([3, 40, 70]) },
    writes: 1 + below(contexts.length * 25),
  }))
  return {
    ...{ seed, nights, sizes, waves, periodMs: isAppliedOnce ? undefined : 30 * DAY_MS },
    ...{ maxFailed: oneOf([0, 2]), usesRoundStart: oneIn(3) },
    edits: isAppliedOnce ? 'includedFile' : oneOf(['argument', 'content', 'content', 'includedFile']),
    ...{ flaw, response: responseOf(dice), mishaps, routines: routinesOf(dice, contexts, nights) },
  }
}

export const waveIndexOf = ({ waves }: Campaign, context: string): number =>
  waves.findIndex(({ contexts }) => contexts.includes(context))

export const earlierThan = (campaign: Campaign, context: string): string[] =>
  campaign.waves.slice(0, waveIndexOf(campaign, context)).flatMap(({ contexts }) => contexts)

export const hasLaterWave = (campaign: Campaign, context: string): boolean =>
  waveIndexOf(campaign, context) < campaign.waves.length - 1
