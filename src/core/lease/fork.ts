/** The extra step of a lease with `spec.from`: between the reservation and Bound, it waits until its member holds the copy. */
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { isOfEarlierTemplate } from './current-template.ts'
import { whyBackendCannotFork, whyNoFork } from './fork-rules.ts'
import { waitingStatus } from './lease-status.ts'
import type { LeaseObserved } from './observed.ts'
import { end, type LeaseStep, leaseNote } from './step.ts'

/** An ended source sends no event to its queued forks. */
const SOURCE_POLL_MS = 5_000

function refuse(observed: LeaseObserved, why: string, now: number): LeaseStep {
  const message = `lease ${observed.lease.spec.from?.name} cannot be forked: ${why}`
  return end(observed, 'Released', { reason: Reason.ForkFailed, message }, now)
}

/** Ends a fork that cannot succeed before it uses up a member. */
export function refuseFork(observed: LeaseObserved, now: number): LeaseStep | undefined {
  const { lease, pool, source, supportsFork } = observed
  if (lease.spec.from === undefined) return undefined
  const unsupported = pool !== undefined && !supportsFork ? whyBackendCannotFork(pool.spec.backend) : undefined
  const why = whyNoFork(lease.spec, source) ?? unsupported ?? whyStale(observed)
  return why === undefined ? undefined : refuse(observed, why, now)
}

/** A fork has the content of its source, whichever member it is loaded into. */
function whyStale({ lease, pool, source, instances }: LeaseObserved): string | undefined {
  const member = instances.find(({ metadata }) => metadata.uid === source?.status?.binding?.instance.uid)
  const isStale = !lease.spec.allowStale && pool && member && isOfEarlierTemplate(pool, member.status?.specHash)
  return isStale ? 'its cluster was built from an earlier template, and the request is for a fresh one' : undefined
}

export const sourceCheckAt = ({ lease }: LeaseObserved, now: number): number | undefined =>
  lease.spec.from && now + SOURCE_POLL_MS

/** Returns undefined once the reserved member may be handed out. `member` is undefined in the pass that reserves it. */
export function awaitCopy(
  observed: LeaseObserved,
  member: ClusterInstance | undefined,
  now: number,
): LeaseStep | undefined {
  const { lease } = observed
  const { loadedAt, failure } = member?.status?.fork ?? {}
  if (lease.spec.from === undefined || loadedAt !== undefined) return undefined
  if (failure !== undefined) return refuse(observed, failure, now)
  if (member === undefined) return {}
  const cause = { reason: Reason.Forking, message: `copying the cluster of lease ${lease.spec.from.name}` }
  const { binding } = lease.status ?? {}
  const status = { ...waitingStatus(lease, 0, cause, now), ...(binding && { binding }) }
  return { status, notes: [leaseNote(cause, 'Debug')] }
}
