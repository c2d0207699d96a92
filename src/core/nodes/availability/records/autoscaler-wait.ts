/** Times the wait for an autoscaler under `allowNoRoom`, where the pods could wait for their own node instead. */

import type { TrimmedPod } from '../../../../api/builtin/pod.ts'
import { formatTimestamp } from '../../../../api/timestamp.ts'
import type { OperationLock } from '../../../../api/v1alpha1/managed-cluster-status.ts'
import { schedulingFailureOf } from '../../../placement/pending-pods.ts'
import { awaitsAutoscaler } from '../../state/make-room.ts'
import type { RunFacts } from '../../state/run-facts.ts'
import { AUTOSCALER_PATIENCE_MS, autoscalerWaitMs } from '../../state/run-facts.ts'
import { letsPodsWait } from '../../state/surge.ts'
import { keptPods } from '../index.ts'
import { workloadOfPod } from '../workloads.ts'

/** Returns the pods without a node for whose sake the drains keep other pods of their workloads. */
function podsAwaitingAutoscaler(facts: RunFacts): TrimmedPod[] {
  if (facts.batch === undefined || !awaitsAutoscaler(facts)) return []
  const workloads = new Set([...keptPods(facts).values()].flatMap(({ pod }) => workloadOfPod(facts, pod) ?? []))
  return [...workloads].flatMap(({ pods }) => pods.filter(schedulingFailureOf))
}

/** Returns the lock with the start of the wait, or with its end. The time that it took is added to the batch's deadline. */
export function withAutoscalerWait(facts: RunFacts, lock: OperationLock): OperationLock {
  if (lock.batch === undefined || !letsPodsWait(facts)) return lock
  const { awaitsNodeSince, ...batch } = lock.batch
  const isWaiting = podsAwaitingAutoscaler(facts).length > 0
  const waitedMs = autoscalerWaitMs(facts)
  if (isWaiting && waitedMs < AUTOSCALER_PATIENCE_MS)
    return { ...lock, batch: { ...batch, awaitsNodeSince: awaitsNodeSince ?? formatTimestamp(facts.now) } }
  if (awaitsNodeSince === undefined) return lock
  const soakSeconds = (batch.soakSeconds ?? 0) + Math.ceil(waitedMs / 1000)
  return { ...lock, ...(isWaiting && { noNodeCame: true }), batch: { ...batch, soakSeconds } }
}
