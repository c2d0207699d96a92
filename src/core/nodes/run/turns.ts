/** Records the finished turns of nodes, and estimates from them when the operation will end. */

import { parseDuration } from '../../../api/duration.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { MAX_BATCH } from '../../../api/v1alpha1/batch-status.ts'
import type { OperationLock } from '../../../api/v1alpha1/managed-cluster-status.ts'
import { placesIn, workOf } from '../batches/pick-batch.ts'
import { budgetOf } from '../limits/budget.ts'
import { isCancelled } from '../state/cancellation.ts'
import { isStaying } from '../state/node-progress.ts'
import { momentOf, type RunFacts, turnStart } from '../state/run-facts.ts'
import type { StepView } from '../state/step-view.ts'

/** Three times the default duration of a node's Lease. */
const RECENT_MS = 120_000

/** Returns `turns` with further turns that began at these times and end now. */
export function turnsWith({ lock, now }: RunFacts, starts: readonly number[]): NonNullable<OperationLock['turns']> {
  const { count = 0, seconds = 0 } = lock.turns ?? {}
  const addedMs = starts.reduce((sum, start) => sum + Math.max(0, now - start), 0)
  return { count: count + starts.length, seconds: seconds + Math.round(addedMs / 1000) }
}

/** Returns the records after these nodes have left their window. The last `maxUnavailable` nodes are kept, and all recent ones. */
export function withFinishedTurns(
  facts: RunFacts,
  done: readonly StepView[],
): Pick<OperationLock, 'finished' | 'turns'> {
  const finishedAt = formatTimestamp(facts.now)
  const added = done.map(({ entry: { name, stopRequestedAt, terminateRequestedAt } }) => ({
    name,
    startedAt: formatTimestamp(turnStart(facts, name)),
    drainedAt: stopRequestedAt ?? terminateRequestedAt ?? finishedAt,
    finishedAt,
  }))
  const all = [...(facts.lock.finished ?? []).filter(({ name }) => !added.some((one) => one.name === name)), ...added]
  const firstKept = all.length - budgetOf(facts, facts.batch?.group ?? '')
  const finished = all.filter((one, at) => at >= firstKept || facts.now < momentOf(one.finishedAt, 0) + RECENT_MS)
  const starts = added.map(({ startedAt }) => momentOf(startedAt, facts.now))
  return { finished: finished.slice(-MAX_BATCH), turns: turnsWith(facts, starts) }
}

/**
 * Returns how long the remaining work takes, and from when. It leaves out the waits between turns, such as freezes. The
 * result does not depend on the current time, so an idle reconcile writes nothing.
 */
export function estimateOf(facts: RunFacts): { readonly since: number; readonly leftMs: number } | undefined {
  const { lock, batch, entries, spec } = facts
  if (!lock.done || !lock.turns?.count) return undefined
  const turnMs = (lock.turns.seconds * 1000) / lock.turns.count + (parseDuration(spec.pace.bakeTime) ?? 0)
  const rounds = (isCancelled(facts.observed) ? [] : workOf(facts).queue).map((stage) => {
    const waiting = stage.candidates.filter(({ name }) => !entries.has(name)).length / placesIn(facts, stage)
    return batch?.window ? waiting : Math.ceil(waiting)
  })
  const starts = (batch?.nodes ?? []).filter((entry) => !isStaying(entry)).map(({ name }) => turnStart(facts, name))
  const since = Math.max(momentOf(lock.lastBatchAt, 0), ...starts)
  return { since, leftMs: turnMs * rounds.reduce((sum, count) => sum + count, Math.min(1, starts.length)) }
}
