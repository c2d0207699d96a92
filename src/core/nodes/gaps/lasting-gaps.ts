/**
 * Follows the gaps that outlast their operation. They stay `ongoing` in its record until the workload is back, so that
 * the record always says what is down now.
 */

import { findCondition } from '../../../api/builtin/common.ts'
import type { NodeOperation } from '../../../api/v1alpha1/node-operation.ts'
import type { GapRecord, RecordedGap } from '../../../api/v1alpha1/operation-result.ts'
import { isEndpoint, unreadableWorkloads } from '../availability/workloads.ts'
import { hasEnded } from '../state/operation.ts'
import { momentOf, type RunFacts } from '../state/run-facts.ts'
import { gapsThatAreOver } from './record-gaps.ts'
import type { Subject } from './subjects.ts'

export const lastingGaps = (operation: NodeOperation): RecordedGap[] =>
  hasEnded(operation) ? (operation.status?.gaps?.items ?? []).filter(({ ongoing }) => ongoing) : []

/** Returns the record of an ended operation with the gaps closed that are over now, or undefined if there are none. */
export function withClosedGaps(facts: RunFacts, operation: NodeOperation): GapRecord | undefined {
  const { scheduling } = facts.observed
  const record = operation.status?.gaps
  if (record === undefined || scheduling === undefined || unreadableWorkloads(facts) !== undefined) return undefined
  const over = gapsThatAreOver(facts, scheduling, lastingGaps(operation))
  const items = (record.items ?? []).map((gap) => (over.has(gap) ? closed(gap, over.get(gap), facts.now) : gap))
  return over.size === 0 ? undefined : { ...record, items }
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
