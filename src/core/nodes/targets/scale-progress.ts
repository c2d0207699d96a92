/** Stores and reports the progress of a Scale operation. */

import type { OperationCounts } from '../../../api/v1alpha1/node-operation.ts'
import { setLock } from '../state/held-cluster.ts'
import type { Problem } from '../state/problem.ts'
import { nodeDeadline, type RunFacts } from '../state/run-facts.ts'
import { report, type Step } from '../state/step.ts'
import type { ScaleTarget } from './scale-target.ts'

export const storeScale = ({ observed, lock }: RunFacts, scale: ScaleTarget, { reason, message }: Problem): Step => ({
  actions: [setLock(observed.cluster, { ...lock, scale })],
  ...report(reason, message),
})

/** Returns true if the removal of machines has been going on for longer than `nodeTimeout`. */
export const isOverdue = (facts: RunFacts, { removingSince }: ScaleTarget): boolean =>
  facts.now >= nodeDeadline(facts, removingSince)

export function scaleCounts(
  { lock, batch }: RunFacts,
  { from, to, joined, creatingSince }: ScaleTarget,
): OperationCounts {
  const total = Math.abs(to - from)
  const done = Math.min(total, joined?.length ?? lock.done ?? 0)
  const failed = lock.outcome?.phase === 'Failed' ? total - done : 0
  const outOfDate = total - done - failed
  const isWorking = lock.outcome === undefined && (batch ?? creatingSince) !== undefined
  return { total, done, outOfDate, inFlight: isWorking ? outOfDate : 0, failed, skipped: 0 }
}
