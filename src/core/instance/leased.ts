/**
 * Plans the Leased phase. The member keeps running until its lease ends or its data is lost, regardless of health, drift or deletion. When
 * the lease is released, expired or gone, the member goes to Recycling, never back to Ready: a used member is never offered again.
 */

import { parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { type Condition, ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { diagnosticsDue } from '../lease/diagnostics.ts'
import { planFork } from './fork.ts'
import { type Cause, withNotice } from './instance-status.ts'
import { endOfUse } from './lease-holds.ts'
import type { InstanceObserved, ProbeEvidence } from './observed.ts'
import { nextProbeAt } from './probe-schedule.ts'
import { arrival, keepRunning, note, poll, type Step, toRecycling } from './step.ts'
import { proveInUse } from './workloads.ts'

export function planLeased(observed: InstanceObserved, now: number): Step {
  const { instance, lease } = observed
  if (lease.state === 'none') {
    const message = 'Leased without naming a lease: recycling'
    return toRecycling(observed, { reason: Reason.BindingUnverified, message }, now)
  }
  if (lease.state === 'absent') {
    const name = instance.status?.leaseRef?.name ?? instance.status?.binding?.lease.name ?? 'unknown'
    return toRecycling(observed, { reason: Reason.LeaseVanished, message: `lease ${name} is gone: recycling` }, now)
  }
  const end = endOfUse(instance, lease.lease)
  const due = end === undefined ? undefined : diagnosticsDue(lease.lease, poolOf(observed), now)
  if (due !== undefined) return holdForDiagnostics(lease.lease, due)
  if (end !== undefined) return toRecycling(observed, { ...end, message: `${end.message}: recycling` }, now)
  const { name } = lease.lease.metadata
  const deletion = note({ reason: Reason.WaitingForLease, message: `deletion waits for lease ${name} to end` })
  const waiting = instance.metadata.deletionTimestamp === undefined ? [] : [deletion]
  const leased = { reason: Reason.Leased, message: `leased by ${name}` }
  const step = planFork(observed, lease.lease, now) ?? keepLeased(observed, lease.lease, now)
  return { ...step, notes: [...arrival(observed, leased, now), ...waiting, ...(step.notes ?? [])] }
}

/**
 * Keeps a leased member running. A broken cluster stays leased, because it may recover. A cluster that has lost its
 * data is recycled, which ends its lease.
 */
function keepLeased(observed: InstanceObserved, { spec }: ClusterLease, now: number): Step {
  const {
    instance,
    evidence: { member },
  } = observed
  const kept = keepRunning(observed, now)
  if (member === undefined) return kept
  const { state, reason, message } = member
  if (state === 'Failed' && reason === Reason.DataLost) return toRecycling(observed, { reason, message }, now)
  if (state === 'Running') {
    const running = watchAnswers(observed, kept, now)
    // A fork's workloads were copied from another cluster, so they do not show whether this member's template works.
    return spec.from === undefined ? proveInUse(observed, running, now) : running
  }
  const fallback = state === 'Failed' ? Reason.UnhealthyMember : Reason.Restarting
  const cause = { reason: reason ?? fallback, message: `${NOT_READY}${message}` }
  const level = cause.reason === Reason.Restarting ? 'Info' : 'Warning'
  return { ...kept, status: withNotice(instance, cause, now), notes: [note(cause, level)] }
}

const NOT_READY = 'leased, but not ready: '

/**
 * How a leased member is probed. The pool's `healthCheck` does not apply, because it decides when to destroy a member.
 * With a probe's timeout of 5 s, a lease shows the outage after 50 s at the latest.
 */
const PROBES = { intervalMs: 30_000, afterFailureMs: 10_000, failureThreshold: 2 }

/**
 * Adds to `step` the probes of a leased member whose backend reports it as running, because a process that runs may
 * still hang. Only the beginning and the end of an outage are written.
 */
function watchAnswers({ instance, evidence, watchingSince }: InstanceObserved, step: Step, now: number): Step {
  const leasedAt = parseTimestamp(instance.status?.stateSince) ?? 0
  // A probe from before the lease does not count, because the member passed another one when it was handed out.
  const probe = evidence.probe !== undefined && evidence.probe.at >= leasedAt ? evidence.probe : undefined
  const reported = findCondition(instance.status?.conditions, ConditionType.Notice)
  const cause = silenceOf(probe, reported)
  const isFailing = cause !== undefined || probe?.healthy === false
  const due = isFailing
    ? (probe?.at ?? 0) + PROBES.afterFailureMs
    : nextProbeAt(instance.metadata.uid, PROBES.intervalMs, probe?.at ?? Math.max(leasedAt, watchingSince))
  const { actions = [], wakeAt = [] } = poll({ kind: 'ProbeMember' }, due, PROBES.intervalMs, now)
  return {
    actions: actions.concat(step.actions ?? []),
    wakeAt: wakeAt.concat(step.wakeAt ?? []),
    status: withNotice(instance, cause, now),
    notes: cause ? [note(cause, 'Warning')] : [],
  }
}

/** Returns why the member counts as not answering. A reported outage lasts until a probe passes, also across a restart of Kobe. */
function silenceOf(probe: ProbeEvidence | undefined, reported: Condition | undefined): Cause | undefined {
  const reason = Reason.NotAnswering
  if (probe?.healthy) return undefined
  if (reported?.reason === reason) return { reason, message: reported.message }
  if (probe === undefined || probe.failuresInARow < PROBES.failureThreshold) return undefined
  return { reason, message: `${NOT_READY}its API server does not answer: ${probe.message ?? 'no details'}` }
}

/** Returns why a leased member is down, from the Notice condition that `keepLeased` sets. */
export function outageOf({ status }: ClusterInstance): { reason: string; message: string } | undefined {
  const notice = findCondition(status?.conditions, ConditionType.Notice)
  return notice && { reason: notice.reason, message: notice.message.replace(NOT_READY, '') }
}

const poolOf = ({ pool }: InstanceObserved): ClusterPool | undefined => (pool.state === 'found' ? pool.pool : undefined)

function holdForDiagnostics({ metadata }: ClusterLease, due: number): Step {
  const message = `lease ${metadata.name} has ended; recycling waits for its diagnostics`
  return { notes: [note({ reason: Reason.WaitingForDiagnostics, message }, 'Debug')], wakeAt: [due] }
}
