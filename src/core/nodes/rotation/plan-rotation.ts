/**
 * The Freeze/Rotate state machine of one cluster. It starts and supersedes operations and never touches a node.
 *
 *   Freeze -> Rotate   a rotate request (trigger or API); drift in automatic mode; the last freeze is removed in mid-rotation
 *   Rotate -> Rotate   a newer request or target supersedes the running rotation
 *   Rotate -> Freeze   the operation ends; a freeze object appears; `policy.freeze` is set
 */
import type { ManagedClusterStatus } from '../../../api/v1alpha1/managed-cluster.ts'
import { MAX_LISTED_FREEZES } from '../../../api/v1alpha1/rotation-policy.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { Plan } from '../../plan.ts'
import { requeueAt } from '../../requeue.ts'
import { rotationState } from '../state/freeze.ts'
import type { RotationAction, RotationObserved } from './model.ts'
import { planPolicy } from './plan-policy.ts'
import { planRequests } from './plan-requests.ts'
import { planTriggers } from './plan-triggers.ts'

export type RotationPlan = Plan<RotationAction, ManagedClusterStatus>

/** The poll interval for changes that send no event: health checks, node age, a recovered provider, a granted permission. */
const RECHECK_MS = 10_000

export function planRotation(observed: RotationObserved, now: number): RotationPlan {
  const { cluster, freezes } = observed
  const triggers = planTriggers(observed, now)
  const policy = planPolicy(observed, now)
  const status = omitUndefined<ManagedClusterStatus>({
    ...cluster.status,
    freezes: freezes.length === 0 ? undefined : freezes.slice(0, MAX_LISTED_FREEZES),
    policy: policy.status,
  })
  const isPolling = policy.status !== undefined || observed.triggers.length > 0 || freezes.length > 0
  return omitUndefined({
    actions: [...triggers.actions, ...planRequests(observed), ...policy.actions],
    notes: [...triggers.notes, ...policy.notes],
    status: { ...status, rotation: rotationState(cluster, status) },
    requeueAfterMs: requeueAt(now, [policy.wakeAt, isPolling ? now + RECHECK_MS : undefined]),
  })
}
