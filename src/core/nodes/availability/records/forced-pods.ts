/**
 * Records the pods that a forced drain deletes despite a PodDisruptionBudget. Once such a pod is gone, nothing shows
 * what happened to it, so the drain deletes it only after it has been recorded.
 */

import { isDeleting } from '../../../../api/resource.ts'
import { type ForcedPod, MAX_RECORDED } from '../../../../api/v1alpha1/availability-status.ts'
import type { OperationLock } from '../../../../api/v1alpha1/managed-cluster-status.ts'
import { setLock } from '../../state/held-cluster.ts'
import type { RunFacts } from '../../state/run-facts.ts'
import type { Step } from '../../state/step.ts'
import { merged } from '../../state/stored-lists.ts'
import { titled, withoutSpared } from './interruptions.ts'

const isFull = ({ forcedPods = [] }: OperationLock): boolean => forcedPods.length >= MAX_RECORDED

/**
 * Returns the UIDs of the pods that are recorded for forced deletion. It returns undefined once the list is full,
 * because the drain must not wait for a record that cannot be stored.
 */
export const recordedAsForced = (lock: OperationLock): ReadonlySet<string> | undefined =>
  isFull(lock) ? undefined : new Set(lock.forcedPods?.map(({ uid }) => uid))

/** Replaces the step's actions with a status write if its drains are about to force-delete pods that are not recorded yet. */
export function withForcedPods({ lock, observed, byName }: RunFacts, step: Step): Step {
  const due = (step.actions ?? []).flatMap((action) =>
    action.kind === 'DrainNode' ? (byName.get(action.node)?.drain?.forced ?? []) : [],
  )
  if (due.length === 0) return step
  const stored = lock.forcedPods ?? []
  const forcedPods = merged(stored, due).slice(0, MAX_RECORDED)
  if (forcedPods.length === stored.length) return step
  return { ...step, actions: [setLock(observed.cluster, { ...lock, forcedPods })] }
}

/**
 * Returns the pods that were deleted despite a budget. Recorded pods that still run are left out, because the operation
 * may have been cancelled between the record and the deletion.
 */
export const deletedPods = (facts: RunFacts): ForcedPod[] =>
  withoutSpared(facts, facts.lock.forcedPods, (pod) => !isDeleting(pod))

export const describeDeletedPods = (facts: RunFacts): string[] =>
  titled(
    `Deleted despite a disruption budget${isFull(facts.lock) ? `, counting only the first ${MAX_RECORDED}` : ''}`,
    [...new Set(deletedPods(facts).map(({ name }) => name))],
  )
