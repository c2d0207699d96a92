/**
 * Loads a copy of another lease's cluster into a member that is reserved for a lease with `spec.from`. The outcome is
 * written to the member's `status.fork`, which the lease waits for.
 */
import { formatTimestamp, parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { whyNoFork } from '../lease/fork-rules.ts'
import { isPending } from '../lease/lease-state.ts'
import { statusOf } from './instance-status.ts'
import type { InstanceObserved } from './observed.ts'
import { keepRunning, note, pollCopy, type Step } from './step.ts'

const FORK_TIMEOUT_MS = 300_000

/**
 * Plans the loading of the copy, or returns undefined if there is nothing to load. A cluster whose lease has ever been
 * bound is never overwritten, even if its `status.fork` is missing.
 */
export function planFork(observed: InstanceObserved, lease: ClusterLease, now: number): Step | undefined {
  const isDue = observed.instance.status?.fork === undefined && isPending(lease) && !lease.status?.boundAt
  return lease.spec.from !== undefined && isDue ? load(observed, lease, now) : undefined
}

function load(observed: InstanceObserved, lease: ClusterLease, now: number): Step {
  const { instance, evidence, source } = observed
  const before = statusOf(instance)
  if (evidence.fork?.state === 'Done') {
    const loaded = note({ reason: Reason.Forking, message: `loaded with a copy of lease ${lease.spec.from?.name}` })
    return { status: { ...before, fork: { loadedAt: formatTimestamp(now) } }, notes: [loaded] }
  }
  const deadline = (parseTimestamp(before.stateSince) ?? now) + FORK_TIMEOUT_MS
  const failure = whyNoFork(lease.spec, source?.lease) ?? failureOf(observed, now >= deadline)
  if (failure !== undefined || source?.instance === undefined)
    return { status: { ...before, fork: { failure: (failure ?? 'its cluster is gone').slice(0, 4096) } } }
  const step =
    evidence.member?.state === 'Running'
      ? pollCopy({ kind: 'ForkMember', source: source.instance }, evidence.fork, now)
      : keepRunning(observed, now)
  return { ...step, wakeAt: [...(step.wakeAt ?? []), deadline] }
}

function failureOf({ evidence: { member, fork } }: InstanceObserved, isOverdue: boolean): string | undefined {
  const failed = [fork, member].find((one) => one?.state === 'Failed')
  if (failed !== undefined || !isOverdue) return failed?.message
  return `the copy was not loaded within ${FORK_TIMEOUT_MS / 1000} s: ${(fork ?? member)?.message ?? 'no details'}`
}
