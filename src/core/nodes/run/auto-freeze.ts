/**
 * Freezes a rotation after a hard failure, and resumes it when the freeze is deleted. Each arrow is one write, so a
 * crash at any point neither loses the freeze nor repeats it:
 *
 *   failure stored -> freeze object created -> `created` stored -> (somebody deletes the object) -> failure cleared
 */

import { describeRemedy, remedyOfFreeze } from '../../../api/remedy.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import type { OperationLock } from '../../../api/v1alpha1/managed-cluster-status.ts'
import { OperationPhase } from '../../../api/v1alpha1/node-phases.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { freezeName } from '../state/freeze.ts'
import { setLock } from '../state/held-cluster.ts'
import { after } from '../state/lifetimes.ts'
import { type Problem, storedAs } from '../state/problem.ts'
import { momentOf, type RunFacts } from '../state/run-facts.ts'
import { holding, note, report, type Step } from '../state/step.ts'
import { truncate } from '../state/step-view.ts'

/**
 * The longest time for which the phase Frozen is delayed while the batch uncordons its nodes. The limit keeps an
 * unreachable cluster from delaying the report of the freeze.
 */
const CLEANUP_MS = 30_000

/** Returns true if the rotation has failed or suspects its new nodes, so that its batch only cleans up. */
export const isStopping = ({ lock }: RunFacts): boolean => (lock.freeze ?? lock.suspicion) !== undefined

export const withFailure = ({ lock, now }: RunFacts, problem: Problem): OperationLock => ({
  ...lock,
  freeze: { ...storedAs(problem, truncate(problem.message)), at: formatTimestamp(now) },
})

/**
 * Plans the next step of a rotation that has a stored failure. `cleanup` is the step that the rotation still has to
 * take for its nodes, if any.
 */
export function planAutoFreeze(
  facts: RunFacts,
  freeze: NonNullable<OperationLock['freeze']>,
  cleanup: Step | undefined,
): Step {
  const { cluster, freezes } = facts.observed
  const name = freezeName(cluster, 'autofreeze')
  const exists = freezes.some((one) => one.name === name)
  const reason = freeze.reason as NodeReason
  const freezing = { reason, message: `freezing: ${freeze.message}` }
  if (!freeze.created) {
    if (exists)
      return { ...freezing, actions: [setLock(cluster, { ...facts.lock, freeze: { ...freeze, created: true } })] }
    return { ...freezing, actions: [{ kind: 'CreateFreeze', name, reason: `${reason}: ${freeze.message}` }] }
  }
  if (!exists) return resume(facts)
  const showAt = momentOf(freeze.at, facts.now) + CLEANUP_MS
  if (cleanup !== undefined && facts.now < showAt) return { ...cleanup, ...freezing }
  const step = holding('Frozen', storedAs(freeze, freeze.message))
  // The remedy is added only to the note, which becomes an Event and is read on its own. Clients add it to the status message themselves.
  const remedy = describeRemedy(remedyOfFreeze(cluster.metadata.name, reason, freeze.obstacle))
  const notes = [note(reason, `${step.message}. To continue, ${remedy}`, 'Warning')]
  return { ...cleanup, ...step, notes, phase: OperationPhase.Frozen }
}

function resume({ lock, observed, now }: RunFacts): Step {
  const { batch, resumes = 0, suspicion } = lock
  const rest = after(lock, 'Wait', 'Failure')
  const next = omitUndefined<OperationLock>({
    // The suspect machines are replaced next, perhaps from a corrected image, so their successors need a new trial.
    ...(suspicion ? after(rest, 'Proof', 'Targets') : rest),
    resumes: resumes + 1,
    batch: batch && {
      ...batch,
      startedAt: formatTimestamp(now),
      nodes: batch.nodes.map(({ startedAt: _old, soakSeconds: _spent, ...entry }) => entry),
    },
  })
  const message = 'the freeze was deleted: resuming with fresh timeouts'
  return { ...report(NodeReason.Resumed, message), actions: [setLock(observed.cluster, next)] }
}
