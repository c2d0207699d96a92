/**
 * Follows the gaps that outlast their operation. They stay `ongoing` in its record until the workload is back, so that
 * the record always says what is down now. A workload that the last operation left short gets a gap there if it goes down later.
 */

import { findCondition } from '../../../api/builtin/common.ts'
import type { Damage } from '../../../api/v1alpha1/inherited-status.ts'
import type { NodeOperation } from '../../../api/v1alpha1/node-operation.ts'
import type { GapRecord, RecordedGap } from '../../../api/v1alpha1/operation-result.ts'
import { findWorkload, isEndpoint, unreadableWorkloads } from '../availability/workloads.ts'
import { hasEnded } from '../state/operation.ts'
import { momentOf, type RunFacts } from '../state/run-facts.ts'
import { gapsThatAreOver } from './record-gaps.ts'
import { finalGaps } from './report-gaps.ts'
import { type Subject, subjectKey, subjectsOfWorkload } from './subjects.ts'

export const lastingGaps = (operation: NodeOperation): RecordedGap[] =>
  hasEnded(operation) ? (operation.status?.gaps?.items ?? []).filter(({ ongoing }) => ongoing) : []

/**
 * Returns the record of an ended operation as it is now, or undefined if nothing has changed. `damage` lists the
 * workloads that this operation has left with too few Ready pods.
 */
export function followedGaps(
  facts: RunFacts,
  operation: NodeOperation,
  damage: readonly Damage[],
): GapRecord | undefined {
  const { scheduling } = facts.observed
  const record = operation.status?.gaps
  if (record === undefined || scheduling === undefined || unreadableWorkloads(facts) !== undefined) return undefined
  const over = gapsThatAreOver(facts, scheduling, lastingGaps(operation))
  const items = (record.items ?? []).map((gap) => (over.has(gap) ? closed(gap, over.get(gap), facts.now) : gap))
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

/** How soon after its pods became Ready a recovery must be seen. Later, those pods may be successors of the ones that ended the gap. */
const MAX_DELAY_MS = 300_000

/** A gap whose end was not seen keeps the length that it had when its operation ended. */
function closed({ ongoing: _over, ...gap }: RecordedGap, subject: Subject | undefined, now: number): RecordedGap {
  const readySince = (subject?.pods ?? [])
    .filter(isEndpoint)
    .map(({ status }) => momentOf(findCondition(status?.conditions, 'Ready')?.lastTransitionTime, now))
    .sort((a, b) => a - b)
  const backAt = readySince[(gap.majority ?? 1) - 1]
  if (backAt === undefined || now - backAt > MAX_DELAY_MS) return gap
  const seconds = Math.round((Math.min(backAt, now) - momentOf(gap.since, now)) / 1000)
  return { ...gap, seconds: Math.max(gap.seconds ?? 1, seconds) }
}
