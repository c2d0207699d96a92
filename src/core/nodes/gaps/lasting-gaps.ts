/**
 * Follows the gaps that outlast their operation. They stay `ongoing` in its record until the workload is back, so that
 * the record always says what is down now. A workload that the last operation left short gets a gap there if it goes down later.
 */

import type { Damage } from '../../../api/v1alpha1/inherited-status.ts'
import type { NodeOperation } from '../../../api/v1alpha1/node-operation.ts'
import type { GapRecord, RecordedGap } from '../../../api/v1alpha1/operation-result.ts'
import { findWorkload, unreadableWorkloads } from '../availability/workloads.ts'
import { hasEnded } from '../state/operation.ts'
import { momentOf, type RunFacts } from '../state/run-facts.ts'
import { gapsThatAreOver } from './record-gaps.ts'
import { finalGaps } from './report-gaps.ts'
import { subjectKey, subjectsOfWorkload } from './subjects.ts'

export const lastingGaps = (operation: NodeOperation): RecordedGap[] =>
  hasEnded(operation) ? (operation.status?.gaps?.items ?? []).filter(({ ongoing }) => ongoing) : []

/**
 * Returns the record of an ended operation as it is now, or undefined if nothing has changed. `damage` lists the
 * workloads that this operation has left with too few Ready pods. `lookedAt` is when the pods were last compared with the record.
 */
export function followedGaps(
  facts: RunFacts,
  operation: NodeOperation,
  damage: readonly Damage[],
  lookedAt: number | undefined,
): GapRecord | undefined {
  const { scheduling } = facts.observed
  const record = operation.status?.gaps
  if (record === undefined || scheduling === undefined || unreadableWorkloads(facts) !== undefined) return undefined
  const over = gapsThatAreOver(facts, scheduling, lastingGaps(operation))
  const items = (record.items ?? []).map((gap) => (over.has(gap) ? closed(gap, facts.now, lookedAt) : gap))
  const known = new Set([...lastingGaps(operation), ...(record.stopped ?? [])].map(subjectKey))
  const candidates = damage.flatMap((one) => gapsFromNow(facts, one)).filter((gap) => !known.has(subjectKey(gap)))
  const serving = gapsThatAreOver(facts, scheduling, candidates)
  const begun = candidates.filter((gap) => !serving.has(gap))
  return over.size + begun.length === 0 ? undefined : finalGaps({ ...record, items: [...items, ...begun] }, facts.now)
}

/** Returns the gaps that a damaged workload would begin now, if it lacks the pods for them. */
function gapsFromNow(facts: RunFacts, { uid, ready = 0 }: Damage): RecordedGap[] {
  const workload = findWorkload(facts, uid)
  const since = new Date(facts.now).toISOString()
  return (workload === undefined ? [] : subjectsOfWorkload(workload))
    .filter(({ majority = 1 }) => ready >= majority)
    .map(({ pods: _now, ...subject }) => ({ ...subject, since, ongoing: true, nodes: [] }))
}

/** The longest pause between two looks at the pods after which a gap's end is still known. */
const MAX_PAUSE_MS = 90_000

/**
 * Ends the gap now if it was seen a moment ago. Otherwise it keeps its stored length, because an
 * operator that was stopped for a week would record an outage of a week.
 */
function closed({ ongoing: _over, ...gap }: RecordedGap, now: number, lookedAt = 0): RecordedGap {
  const since = momentOf(gap.since, now)
  const seenAt = Math.max(lookedAt, since + (gap.seconds ?? 0) * 1000)
  return now - seenAt > MAX_PAUSE_MS ? gap : { ...gap, seconds: Math.max(1, Math.round((now - since) / 1000)) }
}

const RECENT_MS = 3_600_000
const POLL_MS = 5_000

/**
 * Returns when to look at the pods again, if an outage of the last hour has outlasted its operation. Somebody is then
 * probably waiting for its end, and pod events cause no reconcile of an idle cluster.
 */
export const outagePollMs = (operations: readonly NodeOperation[], now: number): number | undefined =>
  operations.flatMap(lastingGaps).some(({ since }) => now - momentOf(since, now) < RECENT_MS) ? POLL_MS : undefined
