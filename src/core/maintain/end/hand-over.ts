/**
 * Decides whether a run in a CronJob's pod hands its own node to the Job's next pod. It taints that node, so that the
 * next pod lands elsewhere. The taint also tells that pod when this has happened, and how many nodes were finished.
 */

import type { Node } from '../../../api/builtin/node.ts'
import { type Account, leftNodes } from './account.ts'

export const HAND_OVER_TAINT = 'kobe.kunobi.ninja/hand-over'

/** The next pod needs time to start, and one that starts outside of the window would send nothing. */
const MIN_TIME_LEFT_MS = 600_000
/** An older taint is that of an earlier night, whose next pod has never started. */
const NIGHT_MS = 12 * 3_600_000

type Taints = NonNullable<NonNullable<Node['spec']>['taints']>

/** What the last pod of this night has left. */
export interface Predecessor {
  readonly finished: number
}

export const hasHandOverTaint = ({ spec }: Node): boolean => !!spec?.taints?.some(({ key }) => key === HAND_OVER_TAINT)

export const withoutHandOver = ({ spec }: Node): Taints =>
  spec?.taints?.filter(({ key }) => key !== HAND_OVER_TAINT) ?? []

export const withHandOver = (node: Node, finished: number, now: number): Taints => [
  ...withoutHandOver(node),
  { key: HAND_OVER_TAINT, value: `${Math.floor(now / 1000)}-${finished}`, effect: 'PreferNoSchedule' },
]

export function predecessorOf(nodes: readonly Node[], now: number): Predecessor | undefined {
  const taint = nodes.flatMap(({ spec }) => spec?.taints ?? []).find(({ key }) => key === HAND_OVER_TAINT)
  const [seconds = 0, finished = 0] = taint?.value?.split('-').map(Number) ?? []
  return Math.abs(now - seconds * 1000) < NIGHT_MS ? { finished: finished || 0 } : undefined
}

interface Pod {
  /** The nodes that this process runs on. */
  readonly ownNodes?: readonly string[]
  readonly predecessor?: Predecessor | undefined
  readonly until?: number | undefined
}

export const isOnlyOwnLeft = (account: Account, { ownNodes = [] }: Pod): boolean =>
  leftNodes(account).every(({ node, outcome }) => outcome === 'Blocked' && ownNodes.includes(node))

/** Returns the node to hand over. That happens once in a night, so that two pods on the same node cannot go on for ever. */
export function nodeToHandOver(account: Account, pod: Pod, now: number): string | undefined {
  const hasTime = now + MIN_TIME_LEFT_MS <= (pod.until ?? Number.POSITIVE_INFINITY)
  return hasTime && !pod.predecessor && isOnlyOwnLeft(account, pod) ? leftNodes(account)[0]?.node : undefined
}
