/**
 * Plans the extra step of a forked lease (one with `spec.from`). After a member is reserved, the lease stays Pending
 * until the copy of the source cluster has been loaded into that member.
 */
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { teamNameOf } from '../access/owner.ts'
import { isOfEarlierTemplate } from './current-template.ts'
import { whyBackendCannotFork, whyNoFork, whyTeamCannotFork } from './fork-rules.ts'
import { waitingStatus } from './lease-status.ts'
import type { LeaseObserved } from './observed.ts'
import { end, type LeaseStep, leaseNote } from './step.ts'

/**
 * How often a queued fork checks its source lease. Polling is needed because the end of the source does not trigger a
 * reconcile of the fork.
 */
const SOURCE_POLL_MS = 5_000

function refuse(observed: LeaseObserved, why: string, now: number): LeaseStep {
  const message = `lease ${observed.lease.spec.from?.name} cannot be forked: ${why}`
  return end(observed, 'Released', { reason: Reason.ForkFailed, message }, now)
}

/** Ends a forked lease that cannot succeed, so that it does not use up a member. It returns undefined if the lease may proceed. */
export function refuseFork(observed: LeaseObserved, now: number): LeaseStep | undefined {
  const { lease, pool, source, supportsFork } = observed
  if (lease.spec.from === undefined) return undefined
  const unsupported = pool !== undefined && !supportsFork ? whyBackendCannotFork(pool.spec.backend) : undefined
  const why = whyNoFork(lease.spec, source) ?? unsupported ?? whyStale(observed) ?? whyTeamIsFull(observed)
  return why === undefined ? undefined : refuse(observed, why, now)
}

/**
 * Returns why a fork that asks for the current template must be refused. The source's template decides this, because a
 * fork has its source's content whichever member it is loaded into.
 */
function whyStale({ lease, pool, source, instances }: LeaseObserved): string | undefined {
  const member = instances.find(({ metadata }) => metadata.uid === source?.status?.binding?.instance.uid)
  const isStale = !lease.spec.allowStale && pool && member && isOfEarlierTemplate(pool, member.status?.specHash)
  return isStale ? 'its cluster was built from an earlier template, and the request is for a fresh one' : undefined
}

function whyTeamIsFull({ lease, pool, team }: LeaseObserved): string | undefined {
  const limit = pool?.spec.maxLeasedPerTeam
  return limit !== undefined && team?.isFull ? whyTeamCannotFork(teamNameOf(lease), limit) : undefined
}

export const sourceCheckAt = ({ lease }: LeaseObserved, now: number): number | undefined =>
  lease.spec.from && now + SOURCE_POLL_MS

/**
 * Keeps a forked lease waiting until the copy is loaded, and returns undefined once the reserved member may be handed
 * out. `member` is undefined in the reconcile that reserves it.
 */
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
