/** Decides whether the proof and the bake time of a finished cluster still count, once it has no trouble and a later wave waits for it. */

import { formatTimestamp } from '../../../api/timestamp.ts'
import { named } from '../../nodes/state/problem.ts'
import { momentOf } from '../../nodes/state/run-facts.ts'
import type { ChangedNode } from './changed-nodes.ts'
import type { Finding } from './decisions.ts'
import { type RoundMark, type StoredTrouble, withoutProof } from './round-mark.ts'

interface BakeObserved {
  readonly mark: RoundMark
  /** The changed nodes that no approval has set aside, and how many changed nodes there are in all. */
  readonly changed: readonly ChangedNode[]
  readonly present: number
  /** How many of them may still flap without any effect. */
  readonly tolerated: number
  /** The trouble that has just ended, if it has lasted, or if nobody has seen it end sooner. */
  readonly healed: StoredTrouble | undefined
  readonly requireProof: boolean
  readonly watchedSince: number
  readonly now: number
}

interface BakeJudgement {
  readonly mark: RoundMark
  readonly rejection?: Finding | undefined
  readonly remarks: readonly string[]
}

/** The bake time may begin anew so often in a round. The next time, the command is rejected. */
const MAX_RESTARTS = 2

/** Without a proof, the round gives the cluster another run, which also takes the nodes that lack the change by now. */
/** Returns why the command is rejected, if the cluster has had to begin anew too often. */
export const restartsFinding = (
  { restarts = 0, setback }: RoundMark,
  workloads: readonly number[] = [],
): Finding | undefined =>
  restarts > MAX_RESTARTS
    ? { cause: `the bake time had to begin anew ${restarts} times, last because ${setback}`, nodes: [], workloads }
    : undefined

function restarted({ healed }: BakeObserved, before: RoundMark, setback: string): BakeJudgement {
  const mark = { ...before, restarts: (before.restarts ?? 0) + 1, setback }
  return { mark, rejection: restartsFinding(mark, healed?.workloads), remarks: [] }
}

function eventsOf({ mark, changed, present, tolerated, requireProof, watchedSince }: BakeObserved) {
  const bakesFrom = momentOf(mark.bakesFrom, 0)
  const back = changed.filter(({ backAt = 0, hasRebooted }) => backAt > bakesFrom || hasRebooted)
  // In a wave without a proof, the nodes may be switched off at night.
  const counted = back.filter(({ backAt = 0 }) => requireProof || backAt > Math.max(bakesFrom, watchedSince))
  const flapped = counted.length > tolerated ? counted : []
  // A mark of release 0.10.0 has no count, but its bake time began with at least one node.
  const had = mark.changed ?? 1
  // The nodes of an earlier round can show harm, but prove nothing about the packages of this one.
  const isOfEarlierRound = ({ changedAt }: ChangedNode): boolean => changedAt < momentOf(mark.startedAt, 0)
  const gone = had - present
  const hasNoOwn = mark.firstRound !== undefined && !mark.isCarriedOver && changed.every(isOfEarlierRound)
  return {
    flapped,
    others: back.filter((node) => !flapped.includes(node)),
    had,
    gone,
    isVoid: gone > (hasNoOwn ? 0 : had / 2),
  }
}

export function judgeBake(observed: BakeObserved): BakeJudgement {
  const { mark, healed, now } = observed
  if (mark.bakesFrom === undefined) return { mark, remarks: [] }
  if (!mark.ended) return judgeEvents(observed)
  // No wave waits for a round that has ended, but a further one may keep its bake time.
  return { mark: healed ? { ...mark, bakesFrom: formatTimestamp(now) } : mark, remarks: [] }
}

function judgeEvents(observed: BakeObserved): BakeJudgement {
  const { mark, present, healed, requireProof, now } = observed
  const { flapped, others, had, gone, isVoid } = eventsOf(observed)
  const loss = `${gone} of ${had} changed nodes are gone`
  if (requireProof && isVoid) {
    const voided = { ...withoutProof(mark, now), changed: present, voids: (mark.voids ?? 0) + 1, setback: loss }
    return { mark: voided, remarks: [] }
  }
  const rebooted = requireProof ? flapped.filter(({ hasRebooted }) => hasRebooted) : []
  if (rebooted.length > 0) {
    const repeats = rebooted.map(({ name }) => name)
    return restarted(
      observed,
      { ...withoutProof(mark, now), repeats },
      `${named(rebooted)} rebooted outside of any turn`,
    )
  }
  const setback = flapped.length > 0 ? `${named(flapped)} became Ready again` : healed?.message
  if (setback !== undefined) return restarted(observed, { ...mark, bakesFrom: formatTimestamp(now) }, setback)
  const remarks = [gone > 0 ? loss : [], others.length > 0 ? `Restarted or flapped: ${named(others)}` : []].flat()
  return { mark, remarks }
}
