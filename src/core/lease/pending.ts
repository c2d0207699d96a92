/**
 * Plans the Pending phase of a lease. The lease ends early, is bound to a member, or reports why it waits. A
 * half-written binding is first finished or abandoned.
 */
import { parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { LeaseBinding } from '../../api/v1alpha1/lease-binding.ts'
import { InstancePhase } from '../../api/v1alpha1/phases.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { wantsProof } from '../cleanup/eligibility.ts'
import { extendManifest } from '../cleanup/inspection.ts'
import type { Note } from '../plan.ts'
import { whyWithdrawn } from '../pool/revisions/history.ts'
import type { LeaseAction } from './action.ts'
import { bindingOf, isFree, isReservedFor } from './candidates.ts'
import { needsFinalizer } from './diagnostics.ts'
import { awaitCopy, refuseFork, sourceCheckAt } from './fork.ts'
import { idleDeadline, isClientSilent } from './idle.ts'
import { boundStatus, leaseStatusOf, ttlOf, waitingStatus } from './lease-status.ts'
import type { LeaseObserved } from './observed.ts'
import { positionToRecord } from './queue.ts'
import { queueDeadline, whyTimedOut } from './queue-deadline.ts'
import { PROBE_FRESH_MS, type QueueView, viewQueue } from './queue-view.ts'
import { end, type LeaseStep, leaseNote } from './step.ts'
import { takePlace } from './team-limit.ts'
import { awaitInventory, beginVerifiedBinding, refuseIneligible } from './verified.ts'
import { waitReason } from './wait-reason.ts'

export function planPending(observed: LeaseObserved, now: number): LeaseStep {
  const { lease, bound, refusal } = observed
  if (lease.metadata.deletionTimestamp !== undefined) {
    return end(
      observed,
      'Released',
      { reason: Reason.Cancelled, message: 'the lease was deleted before it was bound' },
      now,
    )
  }
  const binding = lease.status?.binding ?? reservationOf(observed)
  // The member is already reserved for this lease, so the binding is completed even if the lease has timed out in the meantime.
  if (binding !== undefined && bound.state === 'found' && isReserved(bound.instance, binding)) {
    return finish(observed, binding, [], now)
  }
  const ended = endsEarly(observed, now)
  if (ended !== undefined) return ended
  if (needsFinalizer(lease, observed.pool)) return { actions: [{ kind: 'AddFinalizer' }] }
  if (
    binding !== undefined &&
    refusal === undefined &&
    !isClientSilent(observed, now) &&
    bound.state === 'found' &&
    isStillFree(observed, bound.instance)
  ) {
    return resume(observed, binding, bound.instance, now)
  }
  return bindOrWait(observed, now)
}

function resume(observed: LeaseObserved, binding: LeaseBinding, instance: ClusterInstance, now: number): LeaseStep {
  if (!wantsProof(observed.lease)) return finish(observed, binding, [reserve(instance, binding)], now)
  const creationManifest = extendManifest(instance.status?.creationManifest ?? [], observed.inspection ?? [])
  return (
    awaitInventory(observed, now) ??
    finish(observed, binding, [{ ...reserve(instance, binding), creationManifest }], now)
  )
}

/**
 * Reports whether the member that this lease chose earlier can still be reserved. `taken` is checked too, because
 * another lease may have got the member even if the member's status does not show that.
 */
const isStillFree = (observed: LeaseObserved, instance: ClusterInstance): boolean =>
  isFree(instance) &&
  !whyWithdrawn(observed.pool?.status, instance.status) &&
  observed.taken?.has(instance.metadata.uid) !== true

const isReserved = ({ status }: ClusterInstance, { bindingId }: LeaseBinding): boolean =>
  status?.binding?.bindingId === bindingId && status.phase === InstancePhase.Leased

/**
 * Returns the binding from the member's status, if the member is reserved for this lease. It is used when the lease has
 * no `status.binding` yet.
 */
const reservationOf = ({ lease, bound }: LeaseObserved): LeaseBinding | undefined =>
  bound.state === 'found' && isReservedFor(bound.instance, lease) ? bound.instance.status?.binding : undefined

function endsEarly(observed: LeaseObserved, now: number): LeaseStep | undefined {
  const { lease, pool } = observed
  if (pool?.metadata.deletionTimestamp !== undefined) {
    return end(
      observed,
      'Released',
      { reason: Reason.PoolDeleting, message: `pool ${lease.spec.poolRef} is being deleted` },
      now,
    )
  }
  const refused = refuseIneligible(observed, now) ?? refuseFork(observed, now)
  if (refused !== undefined) return refused
  const deadline = queueDeadline(observed, now)
  return deadline === undefined || now < deadline
    ? undefined
    : end(observed, 'Expired', whyTimedOut(observed, now), now)
}

function bindOrWait(observed: LeaseObserved, now: number): LeaseStep {
  const { lease, pool, bindingId } = observed
  const notes = lostNotes(observed)
  const queue = queueOf(observed, now)
  const chosen =
    pool && mayHave(observed) && !isClientSilent(observed, now) ? queue.memberFor(lease.metadata.uid) : undefined
  const binding = pool && chosen && bindingOf(lease, pool, chosen, bindingId)
  if (chosen === undefined || binding === undefined) return wait(observed, queue, notes, now)
  if (!isFresh(observed, chosen, now)) return { actions: [probeOf(chosen)], notes }
  return bind(observed, { chosen, binding, notes }, now)
}

interface Choice {
  readonly chosen: ClusterInstance
  readonly binding: LeaseBinding
  readonly notes: readonly Note[]
}

function bind(observed: LeaseObserved, { chosen, binding, notes }: Choice, now: number): LeaseStep {
  const { lease } = observed
  const place = takePlace(observed)
  if (place.length > 0) return { actions: place, notes }
  if (wantsProof(lease)) return { ...beginVerifiedBinding(lease, binding), notes }
  // If the lease still has a binding to a member that it lost, that binding is replaced first. Otherwise the new member
  // would be recycled, because its binding would not match the lease's.
  const intent: LeaseAction[] = lease.status?.binding === undefined ? [] : [{ kind: 'RecordIntent', binding }]
  const step = finish(observed, binding, [...intent, reserve(chosen, binding)], now)
  return { ...step, notes: [...notes, ...(step.notes ?? [])] }
}

const mayHave = ({ refusal, quota, team }: LeaseObserved): boolean =>
  refusal === undefined &&
  (quota === undefined || quota.held < quota.cap) &&
  (team === undefined || team.vacancy !== undefined)

/**
 * Returns the queue in which this lease waits. The binder's shared view leaves out leases that have a `status.binding`,
 * so a lease whose binding has failed needs a view that includes it.
 */
function queueOf(observed: LeaseObserved, now: number): QueueView {
  if (observed.queue !== undefined && observed.lease.status?.binding === undefined) return observed.queue
  const { pool, instances, probes, lastServed, taken } = observed
  return viewQueue(
    omitUndefined({ pool, instances: () => instances, probes, lastServed, taken, pending: asQueued(observed) }),
    now,
  )
}

function isFresh({ probes }: LeaseObserved, { metadata }: ClusterInstance, now: number): boolean {
  const probe = probes.get(metadata.uid)
  return probe !== undefined && now - probe.at < PROBE_FRESH_MS
}

const probeOf = ({ metadata }: ClusterInstance): LeaseAction => ({
  kind: 'ProbeCandidate',
  name: metadata.name,
  uid: metadata.uid,
})

/** Returns the pool's Pending leases, with this lease's failed binding removed so that it rejoins the queue. */
function asQueued({ lease, pending }: LeaseObserved) {
  const { binding: _lost, ...status } = leaseStatusOf(lease)
  return pending.map((other) => (other.metadata.uid === lease.metadata.uid ? { ...lease, status } : other))
}

function lostNotes({ lease, refusal }: LeaseObserved): Note[] {
  const { binding } = leaseStatusOf(lease)
  return binding === undefined || refusal !== undefined ? [] : [bindLostNote(binding.instance.name)]
}

export const bindLostNote = (instance: string): Note =>
  leaseNote({
    reason: Reason.BindLost,
    message: `instance ${instance} changed before it could be reserved; trying the next`,
  })

function reserve({ metadata }: ClusterInstance, binding: LeaseBinding): LeaseAction & { kind: 'ReserveInstance' } {
  const { name, uid, resourceVersion = '' } = metadata
  return { kind: 'ReserveInstance', name, uid, resourceVersion, binding }
}

/**
 * Finishes a binding: it runs the `first` actions, which reserve the member, then creates the connect token and sets
 * the lease to Bound.
 */
function finish(observed: LeaseObserved, binding: LeaseBinding, first: readonly LeaseAction[], now: number): LeaseStep {
  const reserved = first.length === 0 && observed.bound.state === 'found' ? observed.bound.instance : undefined
  const copying = awaitCopy(observed, reserved, now)
  if (copying !== undefined) return { ...copying, actions: first }
  const token: LeaseAction[] = observed.connectTokenExists ? [] : [{ kind: 'CreateConnectToken' }]
  const { ttlMs, unreadable } = ttlOf(observed)
  const notes = [
    leaseNote({ reason: Reason.Bound, message: `bound to ${binding.instance.name} for ${ttlMs / 1000} s` }),
  ]
  if (unreadable) {
    const message = `ttl ${observed.lease.spec.ttl} is not a duration; ${ttlMs / 1000} s are used`
    notes.push(leaseNote({ reason: Reason.InvalidSpec, message }, 'Warning'))
  }
  return { actions: [...first, ...token], status: boundStatus(observed, binding, now), notes }
}

function wait(observed: LeaseObserved, queue: QueueView, notes: readonly Note[], now: number): LeaseStep {
  const { lease, pool } = observed
  const cause = waitReason(observed, queue, now)
  const position = positionToRecord(leaseStatusOf(lease).queuePosition, queue.position(lease.metadata.uid))
  return {
    status: waitingStatus(lease, position, cause, now),
    notes: [...notes, leaseNote(cause, 'Debug')],
    // Reconcile again when the lease times out or its client counts as silent, when a member that failed its probe may be retried, when the pool's
    // backoff ends, and when a fork must check its source.
    wakeAt: [
      queueDeadline(observed, now),
      idleDeadline(observed),
      ...queue.retryAt,
      parseTimestamp(pool?.status?.nextAttemptAt),
      sourceCheckAt(observed, now),
    ],
  }
}
