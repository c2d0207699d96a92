/**
 * Corrects the start of gaps (times without enough Ready pods) that a lost node has caused. The pods of a node that has
 * lost power stay Ready for about 40 seconds, so their gaps are dated back to the node's last renewal of its Lease.
 */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { isEndpoint, nodeNameOf } from '../availability/workloads.ts'
import { lostNodes } from '../state/leases.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { podsOn } from '../state/run-facts.ts'
import { type Subject, subjectKey, subjectsOfPod } from './subjects.ts'

/** A change to a pod. `before` and `after` are each set only if the pod was a Ready endpoint at that point. */
export interface PodEvent {
  /** The time of the change, in epoch milliseconds. */
  readonly at: number
  readonly before: TrimmedPod | undefined
  readonly after: TrimmedPod | undefined
  /** Whether the pod is meant to run to completion and has stopped by itself, which does not start a gap. */
  readonly isDone?: boolean
  /** Whether somebody has deleted the pod, as opposed to an eviction, a preemption or the loss of its node. */
  readonly isDeleted?: boolean
}

export interface BackdatedGaps {
  readonly subject: Subject
  /** The time from which `gaps` apply, in epoch milliseconds. They replace the subject's recorded gaps that began at or after this time. */
  readonly from: number
  readonly gaps: readonly { readonly since: number; until?: number }[]
}

/**
 * Returns the corrected gaps of each workload or Service that had a Ready pod on a lost node. `history` must reach back
 * to before the loss.
 */
export function backdatedGaps(facts: RunFacts, history: readonly PodEvent[]): BackdatedGaps[] {
  const lost = new Map([...lostNodes(facts)].filter(([name]) => facts.byName.get(name)?.node?.ready === false))
  if (lost.size === 0) return []
  const lostAt = (pod: TrimmedPod): number => lost.get(nodeNameOf(pod)) ?? Number.POSITIVE_INFINITY
  const stillReady = [...lost.keys()].flatMap((name) => podsOn(facts, name)).filter(isEndpoint)
  const events = [...history, ...stillReady.map((before) => ({ at: facts.now, before, after: undefined }))]
  const changes = events
    .flatMap(({ at, before, after }) => [
      ...(before ? [{ pod: before, at, change: -1 }] : []),
      ...(after ? [{ pod: after, at, change: 1 }] : []),
    ])
    .flatMap(({ pod, at, change }) =>
      subjectsOfPod(facts, pod).map((subject) => ({
        subject,
        change,
        at: Math.min(at, lostAt(pod)),
        isLoss: at >= lostAt(pod),
      })),
    )
  return [...Map.groupBy(changes, ({ subject }) => subjectKey(subject)).values()].flatMap((own) => {
    const losses = own.filter(({ isLoss }) => isLoss)
    if (losses[0] === undefined) return []
    const { subject } = losses[0]
    const from = Math.min(...losses.map(({ at }) => at))
    const ready = subject.pods.filter((pod) => isEndpoint(pod) && !lost.has(nodeNameOf(pod))).length
    const sinceLoss = own.filter(({ at }) => at >= from)
    return { subject, from, gaps: shortPeriods(sinceLoss, ready, subject.majority ?? 1) }
  })
}

/** Returns the periods that began during `changes` and had fewer than `needed` Ready pods. `ready` is the count after the last change. */
function shortPeriods(
  changes: readonly { at: number; change: number }[],
  ready: number,
  needed: number,
): BackdatedGaps['gaps'] {
  const periods: { since: number; until?: number }[] = []
  let count = changes.reduce((sum, { change }) => sum - change, ready)
  for (const { at, change } of changes.toSorted((a, b) => a.at - b.at || b.change - a.change)) {
    const last = periods.at(-1)
    if (count === needed && change < 0) periods.push({ since: at })
    count += change
    if (count >= needed && last !== undefined) last.until ??= at
  }
  return periods
}
