/**
 * Plans the Ready phase. The member is kept running and probed once per interval. After `failureThreshold` consecutive
 * failures it goes straight to Recycling. A probe causes a status write only if it changes the failure count.
 */

import { formatTimestamp } from '../../api/timestamp.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { settle, statusOf } from './instance-status.ts'
import type { InstanceObserved, ProbeEvidence } from './observed.ts'
import { DEFAULT_PROBE_POLICY, nextProbeAt, type ProbePolicy } from './probe-schedule.ts'
import { currentSpec, keepRunning, note, poll, type Step, toRecycling } from './step.ts'
import { watchWorkloads } from './workloads.ts'

export function planReady(observed: InstanceObserved, now: number): Step {
  const { evidence } = observed
  const policy = probePolicy(observed)
  if (evidence.member?.state === 'Failed') {
    const message = `the cluster is broken: ${evidence.member.message}: recycling`
    return toRecycling(observed, { reason: Reason.UnhealthyMember, message }, now)
  }
  const { probe } = evidence
  if (probe !== undefined && probe.failuresInARow >= policy.failureThreshold) {
    const message = `health check failed ${probe.failuresInARow} times in a row (${probe.message ?? 'no details'}): recycling`
    return toRecycling(observed, { reason: Reason.HealthCheckFailed, message }, now)
  }
  const due = probeDueAt(observed, policy)
  const kept = keepRunning(observed, now)
  const steps = [kept, poll({ kind: 'ProbeMember' }, due, policy.intervalMs, now), watchWorkloads(observed, now)]
  return {
    actions: steps.flatMap(({ actions = [] }) => actions),
    ...withWorkloads(observed, probe === undefined ? {} : afterProbe(observed, probe, policy, now)),
    wakeAt: steps.flatMap(({ wakeAt = [] }) => wakeAt),
  }
}

function withWorkloads({ instance, evidence }: InstanceObserved, step: Step): Step {
  const workloads = evidence.workloads?.result
  return workloads === undefined ? step : { ...step, status: { ...(step.status ?? statusOf(instance)), workloads } }
}

/**
 * Returns the probe policy from the pool's current spec, or from the instance's spec if it has no pool. Without a
 * `healthCheck` in that spec, the defaults apply.
 */
export function probePolicy(observed: InstanceObserved): ProbePolicy {
  const spec = currentSpec(observed).healthCheck
  if (spec === undefined) return DEFAULT_PROBE_POLICY
  return { intervalMs: Math.max(1, spec.intervalSeconds) * 1000, failureThreshold: Math.max(1, spec.failureThreshold) }
}

function probeDueAt({ instance, evidence, watchingSince }: InstanceObserved, { intervalMs }: ProbePolicy): number {
  return nextProbeAt(instance.metadata.uid, intervalMs, evidence.probe?.at ?? watchingSince)
}

function afterProbe({ instance }: InstanceObserved, probe: ProbeEvidence, policy: ProbePolicy, now: number): Step {
  const before = statusOf(instance)
  if (before.healthFailures === probe.failuresInARow) return {}
  const cause = probe.healthy
    ? { reason: Reason.HealthCheckRecovered, message: 'ready; health check recovered' }
    : {
        reason: Reason.HealthCheckFailing,
        message: `health check failing (${probe.failuresInARow}/${policy.failureThreshold}): ${probe.message ?? 'no details'}`,
      }
  const status = { ...before, healthFailures: probe.failuresInARow, lastProbeTime: formatTimestamp(probe.at) }
  return { status: settle(instance, status, cause, now), notes: [note(cause, probe.healthy ? 'Info' : 'Warning')] }
}
