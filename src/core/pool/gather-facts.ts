/** Turns what is observed of a pool into the facts that its rules share. */

import { parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { InstancePhase } from '../../api/v1alpha1/phases.ts'
import { heldBy, leaseUidOf } from '../instance/holder.ts'
import { whyUnmanaged } from '../instance/unmanaged.ts'
import { chosenBy } from '../lease/candidates.ts'
import { phaseOf } from '../lease/lease-state.ts'
import { teamDemand } from '../lease/team-limit.ts'
import type { PoolFacts } from './facts.ts'
import { accountFailures } from './failures.ts'
import { gatherFallback, markAwaited, markFallback } from './fallback.ts'
import { type Bucket, isGolden, type Member, toMember } from './member.ts'
import type { PoolObserved } from './observed.ts'
import { markOldGates, proofOf } from './proof.ts'
import { type PoolOptions, resolvePoolOptions } from './resolve-options.ts'
import type { History } from './revisions/history.ts'
import { whyWithdrawn } from './revisions/history.ts'
import { advanceHistory, withFindingsOfPass } from './revisions/record.ts'
import type { Substitute } from './revisions/serving.ts'
import { substituteOf, withTemplate } from './revisions/serving.ts'
import { revisionTrialOf } from './revisions/trial.ts'
import { scheduleOf } from './schedule.ts'
import { gatherSnapshots } from './snapshots/gather.ts'
import { unsupportedParts } from './unsupported.ts'

export function gatherFacts(observed: PoolObserved, now: number): PoolFacts {
  const { pool, instances, leases, specHash } = observed
  const held = new Set(leases.flatMap((lease) => heldBy(lease) ?? []))
  const advanced = advanceHistory(observed, now)
  const stored = markOldGates(
    instances
      .filter((instance) => !isGolden(instance))
      .map((instance) => asHeld(asUnmanaged(toMember(instance, specHash), instance, observed), instance, held)),
    advanced,
  )
  const proof = proofOf(observed, advanced, stored, now)
  const substitute = substituteOf(observed, advanced, proof)
  const history = withFindingsOfPass(advanced, proof, substitute)
  const schedule = scheduleOf(observed, stored, now)
  const options = optionsOf(observed, history, substitute, schedule?.size)
  const template = substitute?.template.state === 'usable' ? substitute.template : undefined
  const waiting = leases.filter(isWaiting)
  const chosen = chosenBy(waiting)
  const reserving = new Set(waiting.length === 0 ? [] : instances.filter(isLeased).map(leaseUidOf))
  const queued = waiting.filter(({ metadata, status }) => !status?.binding && !reserving.has(metadata.uid))
  const members = template ? markFallback(stored, observed, template) : markAwaited(stored, history, queued)
  const current = template ? members.filter(({ fallback }) => !fallback) : members
  const { offered = [], withdrawn = [] } = Object.groupBy(members, (member) =>
    member.bucket === 'ready' && whyWithdrawn(history, member) ? 'withdrawn' : 'offered',
  )
  const by = byBucket(offered)
  const facts = {
    observed,
    now,
    options,
    schedule,
    forecast: forecastOf(observed, now),
    members,
    snapshots: gatherSnapshots(observed, { members, options, now }),
    by,
    withdrawn,
    claimed: new Set(by.ready.map((member) => member.uid).filter((uid) => chosen.has(uid))),
    named: new Set(leases.flatMap((lease) => lease.status?.binding?.instance.uid ?? [])),
    queueLength: queued.length,
    queueDepth: teamDemand(pool, leases, queued),
    failures: accountFailures({ status: pool.status, members: current, all: members, options, specHash, now }),
    proof,
    history,
    substitute,
    fallback:
      substitute &&
      template &&
      gatherFallback(observed, { revision: substitute.revision.number, template }, { members, options, now }),
    unsupported: unsupportedParts(observed),
  }
  return { ...facts, trial: revisionTrialOf(facts) }
}

function forecastOf(
  { pool: { spec, status }, forecast = status?.forecast }: PoolObserved,
  now: number,
): PoolFacts['forecast'] {
  return spec.forecast !== undefined && now < (parseTimestamp(forecast?.validUntil) ?? 0) ? forecast : undefined
}

/**
 * Resolves the pool's settings. A pause sets `maxRecycling` to 0 so that no outdated member is replaced, unless the
 * pool is returning to a pinned revision.
 */
function optionsOf(
  { pool, capabilities }: PoolObserved,
  { pause, pin }: History,
  substitute: Substitute | undefined,
  scheduled: number | undefined,
): PoolOptions {
  const options = resolvePoolOptions(pool.spec, capabilities.maxConcurrentCreates, scheduled)
  return pause === undefined || (pin !== undefined && substitute === undefined)
    ? options
    : { ...options, maxRecycling: 0 }
}

/**
 * Flags a member that this operator cannot manage. It is never recycled, and counts as unhealthy if it was Ready or
 * Creating. A lost `createdWith` is written again if the member has the current template.
 */
function asUnmanaged(member: Member, instance: ClusterInstance, { backends, specHash }: PoolObserved): Member {
  const unmanaged = whyUnmanaged(instance, backends)
  if (unmanaged === undefined) return member
  const isCurrent = specHash.state === 'known' && member.specHash === specHash.hash
  const { backend, cluster } = instance.status?.createdWith ?? {}
  const bucket = member.bucket === 'ready' || member.bucket === 'creating' ? 'unhealthy' : member.bucket
  return { ...member, unmanaged, bucket, failed: false, needsStamp: isCurrent && !(backend && cluster) }
}

/** Counts a member as leased if a Bound lease names it, even if the member's status was edited and has not been repaired yet. */
function asHeld(member: Member, { status }: ClusterInstance, held: ReadonlySet<string>): Member {
  const isGoing = status?.phase === InstancePhase.Recycling || member.bucket === 'quarantined'
  return member.bucket === 'leased' || isGoing || !held.has(member.uid) ? member : { ...member, bucket: 'leased' }
}

const isLeased = ({ status }: ClusterInstance): boolean => status?.phase === InstancePhase.Leased

const isWaiting = (lease: ClusterLease): boolean =>
  phaseOf(lease) === 'Pending' && lease.metadata.deletionTimestamp === undefined

function byBucket(members: readonly Member[]): Record<Bucket, Member[]> {
  const by: Record<Bucket, Member[]> = {
    ready: [],
    leased: [],
    creating: [],
    recycling: [],
    unhealthy: [],
    quarantined: [],
  }
  for (const member of members) by[member.bucket].push(member)
  return by
}

/** Returns the pool with the template that it serves, which is an earlier one while it is paused or falls back. */
export function asServed(observed: PoolObserved, now: number): ClusterPool {
  const { pool } = observed
  // The facts are gathered only if they can matter, because that reads every member.
  const fallback = (pool.status?.pause ?? pool.status?.trial) && gatherFacts(observed, now).fallback
  return fallback ? withTemplate(pool, fallback.template.spec) : pool
}
