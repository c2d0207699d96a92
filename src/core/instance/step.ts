/** What one stage of an instance plan returns. */

import { parseTimestamp } from '../../api/timestamp.ts'
import type { InstanceStatus } from '../../api/v1alpha1/cluster-instance.ts'
import { Finalizer } from '../../api/v1alpha1/labels.ts'
import { InstancePhase } from '../../api/v1alpha1/phases.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import type { Note } from '../plan.ts'
import type { InstanceAction } from './action.ts'
import { type Cause, failedStatus, recyclingStatus, statusOf } from './instance-status.ts'
import type { InstanceObserved, Look } from './observed.ts'

export interface Step {
  readonly actions?: readonly InstanceAction[]
  readonly notes?: readonly Note[]
  /** The instance's new status. If it is absent, the status stays unchanged. */
  readonly status?: InstanceStatus
  /** The times at which to reconcile again, because something may change then without a watch event. */
  readonly wakeAt?: readonly (number | undefined)[]
}

export const note = (cause: Cause, level: Note['level'] = 'Info'): Note => ({ ...cause, level })

/**
 * Moves the member to Recycling. Nothing is destroyed in the same pass: the status must be written first, and that write may lose to a
 * lease that has taken the member in the meantime.
 */
export const toRecycling = ({ instance }: InstanceObserved, cause: Cause, now: number): Step => ({
  status: recyclingStatus(instance, cause, now),
  notes: [note(cause, cause.reason === 'Released' || cause.reason === 'Expired' ? 'Info' : 'Warning')],
})

export const toFailed = ({ instance }: InstanceObserved, cause: Cause, now: number): Step => ({
  status: failedStatus(instance, cause, now),
  notes: [note(cause, 'Warning')],
})

/** Whether anybody may be using the member: a reference to a lease counts even before the phase is written. */
export function isInUse({ instance }: InstanceObserved): boolean {
  const { phase, leaseRef, binding } = statusOf(instance)
  if (phase === InstancePhase.Recycling || phase === InstancePhase.Quarantined) return false
  return phase === InstancePhase.Leased || leaseRef !== undefined || binding !== undefined
}

/**
 * How long after the pool or lease controller changed a member's phase the Event for that change is still emitted. The
 * limit keeps a later operator restart from repeating the Event.
 */
const REPORT_WINDOW_MS = 60_000

/** Returns the note for the Event about a recent phase change that the pool or lease controller wrote. */
export function arrival({ instance }: InstanceObserved, cause: Cause, now: number): Note[] {
  const since = parseTimestamp(instance.status?.stateSince)
  return since !== undefined && now - since < REPORT_WINDOW_MS ? [note(cause)] : []
}

/** Polling interval for a member that is not running; the backend usually notifies sooner. */
export const ENSURE_POLL_MS = 2_000

/** Polling interval for a copy in progress; the backend may notify sooner. */
const COPY_POLL_MS = 1_000

export const pollCopy = (action: InstanceAction, last: Look | undefined, now: number): Step =>
  pollSoon(action, last, COPY_POLL_MS, now)

const MIN_POLL_MS = 100

/**
 * Polls at an interval of one fifth of the time waited so far, between `MIN_POLL_MS` and `longestMs`. Most waits are
 * short, and this notices their end quickly without polling long waits too often.
 */
export function pollSoon(action: InstanceAction, last: Look | undefined, longestMs: number, now: number): Step {
  const fifth = last?.since === undefined ? longestMs : Math.round((last.at - last.since) / 5)
  const intervalMs = Math.min(Math.max(fifth, MIN_POLL_MS), longestMs)
  return poll(action, last === undefined ? now : last.at + intervalMs, intervalMs, now)
}

/**
 * Plans the `Backend.ensure` calls for an existing member: when there is no result yet, when the last result expires,
 * and repeatedly while the member is not running. No call follows a `Failed` result.
 */
export function keepRunning({ evidence }: InstanceObserved, now: number): Pick<Step, 'actions' | 'wakeAt'> {
  const { member, kubeconfigPublished } = evidence
  if (member?.state === 'Failed') return {}
  // Publish the kubeconfig again if its Secret was deleted, because the cluster cannot be accessed without it.
  if (member?.state === 'Running' && kubeconfigPublished === false) return { actions: [{ kind: 'PublishKubeconfig' }] }
  const intervalMs = member?.state === 'Running' ? member.validForMs : ENSURE_POLL_MS
  if (intervalMs === undefined) return {}
  return poll({ kind: 'EnsureMember' }, member === undefined ? now : member.at + intervalMs, intervalMs, now)
}

/** Runs the action once it is due, and wakes up when it is due next. */
export const poll = (action: InstanceAction, due: number, intervalMs: number, now: number): Step =>
  now >= due ? { actions: [action], wakeAt: [now + intervalMs] } : { wakeAt: [due] }

/** Returns the current spec of the member's pool, or the member's own spec if it has no pool. */
export const currentSpec = ({ instance, pool }: Pick<InstanceObserved, 'instance' | 'pool'>) =>
  pool.state === 'found' ? pool.pool.spec : instance.spec

export type TemplateSources = Pick<InstanceObserved, 'instance' | 'pool' | 'template'>

/** Returns the spec from which the member is set up: its stored template if it has one, or else the current spec. */
export const templateSpec = (observed: TemplateSources) => observed.template?.spec ?? currentSpec(observed)

const DESTROYED: Cause = { reason: Reason.Destroyed, message: 'the cluster is destroyed' }

/** Plans the last step of a teardown, which deletes the ClusterInstance and then removes its finalizer. */
export function removeObject({ instance }: InstanceObserved, cause = DESTROYED): Step {
  const { uid, resourceVersion, deletionTimestamp, finalizers } = instance.metadata
  const notes = [note(cause, cause.reason === Reason.Destroyed ? 'Info' : 'Warning')]
  if (deletionTimestamp === undefined) {
    const remove: InstanceAction = { kind: 'DeleteInstance', uid, resourceVersion: resourceVersion ?? '' }
    return { actions: [remove], notes }
  }
  return finalizers?.includes(Finalizer.instanceCleanup) ? { actions: [{ kind: 'RemoveFinalizer' }] } : {}
}
