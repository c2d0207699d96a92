/** Renders the current plan and explanation of a lease. */
import { formatTimestamp } from '../../api/timestamp.ts'
import type { LeaseStatus } from '../../api/v1alpha1/cluster-lease.ts'
import { ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { assertNever } from '../../base/assert-never.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { LeaseAction } from '../../core/lease/action.ts'
import { phaseOf } from '../../core/lease/lease-state.ts'
import { leaseMoments } from '../../core/lease/moments.ts'
import type { LeaseObserved } from '../../core/lease/observed.ts'
import { planLease } from '../../core/lease/plan-lease.ts'
import { nextLookSeconds, noteView } from '../server/note-schema.ts'
import type { LeaseExplanation, LeasePlan } from './lease-plan-schema.ts'
import { leaseDetail, type WaitingView } from './lease-view.ts'

/** Returns what the lease's next reconcile would do at `now`, which is in epoch milliseconds. */
export function leasePlan(observed: LeaseObserved, now: number): LeasePlan {
  const plan = planLease(observed, now)
  return omitUndefined({
    id: observed.lease.metadata.name,
    phase: phaseOf(observed.lease),
    next_phase: plan.status.phase,
    at: formatTimestamp(now),
    actions: plan.actions.map(actionView),
    notes: plan.notes.map(noteView),
    upcoming: upcoming(observed, now),
    next_look_seconds: nextLookSeconds(plan.requeueAfterMs),
  })
}

/** Explains why a lease is in its phase. The estimated wait comes from `waiting`, because the planner does not compute it. */
export function leaseExplanation(observed: LeaseObserved, waiting: WaitingView, now: number): LeaseExplanation {
  const plan = planLease(observed, now)
  const { teardown_receipt: _, ...detail } = leaseDetail(observed.lease, waiting)
  return {
    ...detail,
    because: causeOf(plan.status),
    at: formatTimestamp(now),
    notes: plan.notes.map(noteView),
    upcoming: upcoming(observed, now),
  }
}

const upcoming = (observed: LeaseObserved, now: number): LeasePlan['upcoming'] =>
  leaseMoments(observed, now).map(({ kind, at, message }) => ({ kind, at: formatTimestamp(at), message }))

/** Returns why a lease is in its phase: what blocks a pending lease, or what bound or ended any other. */
function causeOf({ conditions, phase }: LeaseStatus): LeaseExplanation['because'] {
  const decisive = phase === 'Pending' ? ConditionType.Satisfiable : ConditionType.Ready
  const condition = findCondition(conditions, decisive) ?? findCondition(conditions, ConditionType.Bound)
  if (condition === undefined)
    return { reason: Reason.NotObserved, message: 'the operator has not reported a reason yet' }
  const { reason, message, lastTransitionTime } = condition
  return omitUndefined({ reason, message: message ?? '', since: lastTransitionTime })
}

type ActionView = LeasePlan['actions'][number]

function actionView(action: LeaseAction): ActionView {
  const { kind } = action
  switch (kind) {
    case 'AddFinalizer':
      return { kind, message: 'add a finalizer, so that cleanup runs before the lease is deleted' }
    case 'RemoveFinalizer':
      return { kind, message: 'cleanup is done: remove the finalizer' }
    case 'ProbeCandidate':
      return { kind, cluster: action.name, message: 'probe the cluster before handing it out' }
    case 'TakePlace':
      return { kind, message: "take one of the team's places under the pool's maxLeasedPerTeam" }
    case 'LeavePlace':
      return { kind, message: 'give a place back to the team' }
    case 'RecordIntent':
      return { kind, cluster: action.binding.instance.name, message: 'record the chosen cluster on the lease' }
    case 'ReserveInstance':
      return { kind, cluster: action.name, message: 'reserve the cluster, if it is still free' }
    case 'CreateConnectToken':
      return { kind, message: "create the lease's token" }
    case 'CaptureDiagnostics':
      return { kind, message: 'capture diagnostics, unless a capture is running' }
    case 'DeleteConnectToken':
      return { kind, message: "delete the lease's token to revoke access" }
    case 'DeleteLease':
      return { kind, message: 'cleanup is done: delete the lease' }
    default:
      return assertNever(action)
  }
}
