/**
 * Builds the view that the reconciles of a pool's queued leases share: the queue order, the assignment of members to
 * leases, and the list of members. Each part is computed once, on first use.
 */

import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { once } from '../../base/once.ts'
import { teamOf } from '../access/owner.ts'
import { isGolden, type Member, toMember } from '../pool/member.ts'
import { resolvePoolOptions } from '../pool/resolve-options.ts'
import { SPEC_HASH_VERSION } from '../pool/spec-hash.ts'
import { assign, createTally, type Limits } from './assign.ts'
import { type Candidate, candidatesOf } from './candidates.ts'
import { type LastServed, overdueUntil, queueOrder, type Shares } from './queue.ts'

/**
 * How long a probe result stays valid. A member that passed a probe this recently is handed out without another, and
 * one that failed is skipped for this long.
 */
export const PROBE_FRESH_MS = 2_000

/** The result of a member's latest health probe, whichever controller made it. */
export interface LastProbe {
  readonly healthy: boolean
  /** The time of the probe, in epoch milliseconds. */
  readonly at: number
}

export interface QueueView {
  /** Returns the queue position of the lease with this UID, where 1 is next, or 0 if the lease is not queued. */
  position(uid: string): number
  /** Returns the member that is assigned to the lease with this UID. */
  memberFor(uid: string): ClusterInstance | undefined
  /** Reports whether the leases ahead of this one use up its team's limit. */
  isOverTeamLimit(uid: string): boolean
  members(): readonly Member[]
  /** The times at which members that have just failed a probe may be tried again, in epoch milliseconds. The view must be rebuilt then. */
  readonly retryAt: readonly number[]
}

export interface QueueInput extends Limits {
  readonly pool: ClusterPool | undefined
  /** Every Pending lease of the pool. */
  readonly pending: readonly ClusterLease[]
  /** Returns the pool's instances. It is called only to find the free members or to explain why a lease waits. */
  readonly instances: () => readonly ClusterInstance[]
  /** The UIDs of the members that other leases are using or have used. It defaults to an empty set. */
  readonly taken?: ReadonlySet<string>
  /** The free members that no lease has chosen or used, best first. If absent, they are computed from `instances`. */
  readonly candidates?: Iterable<Candidate>
  readonly probes: ReadonlyMap<string, LastProbe>
  readonly lastServed: LastServed
  readonly heldBy?: Shares['heldBy']
  /** Reports whether a lease's client has been silent for too long. Such a lease gets no member, and goes to the back. */
  readonly isPassedOver?: (lease: ClusterLease) => boolean
}

/** Builds the view of a pool's queue. `now` is in epoch milliseconds. */
export function viewQueue(input: QueueInput, now: number): QueueView {
  const { pool, pending, probes, lastServed, heldBy } = input
  const parts = once(() => {
    const queueTimeoutMs = pool && resolvePoolOptions(pool.spec, 1).queueTimeoutMs
    return splitQueue(
      queueOrder(pending, lastServed, { heldBy, overdueUntil: overdueUntil(queueTimeoutMs, now) }),
      input,
    )
  })
  const served = once(() => [...parts().within, ...parts().over])
  const over = once(() => new Set(parts().over.map(({ metadata }) => metadata.uid)))
  const places = once(
    () => new Map([...served(), ...parts().silent].map((lease, index) => [lease.metadata.uid, index + 1])),
  )
  const retryAt: number[] = []
  const matched = once(() => {
    if (pool === undefined) return new Map<string, Candidate>()
    const candidates = input.candidates ?? candidatesOf(pool, input.instances(), input)
    return assign(served(), passing(candidates, { probes, now, retryAt }), input)
  })
  return {
    position: (uid) => places().get(uid) ?? 0,
    memberFor: (uid) => matched().get(uid)?.instance,
    isOverTeamLimit: (uid) => over().has(uid),
    members: once(() => membersOf(pool, input.instances())),
    get retryAt() {
      matched()
      return retryAt
    },
  }
}

/** Separates the leases that are passed over, and those for which their team has no room. They go to the back of the queue, because they hold up nobody. */
function splitQueue(order: readonly ClusterLease[], { teamRoom, isPassedOver }: QueueInput) {
  const { fits, count } = createTally(teamOf, teamRoom)
  const {
    within = [],
    over = [],
    silent = [],
  } = Object.groupBy(order, (lease) => {
    if (isPassedOver?.(lease)) return 'silent'
    if (!fits(lease)) return 'over'
    count(lease)
    return 'within'
  })
  return { within, over, silent }
}

/** Skips members that just failed a probe, and adds the time of their next try to `retryAt`. */
function* passing(
  candidates: Iterable<Candidate>,
  { probes, now, retryAt }: { readonly probes: QueueInput['probes']; readonly now: number; readonly retryAt: number[] },
): Iterable<Candidate> {
  for (const candidate of candidates) {
    const until = failedProbeUntil(probes, candidate.uid, now)
    if (until === undefined) yield candidate
    else retryAt.push(until)
  }
}

/** Returns when a member that has just failed its probe may be offered again, or undefined if it may be offered now. */
export function failedProbeUntil(probes: QueueInput['probes'], uid: string, now: number): number | undefined {
  const probe = probes.get(uid)
  return probe === undefined || probe.healthy || now - probe.at >= PROBE_FRESH_MS
    ? undefined
    : probe.at + PROBE_FRESH_MS
}

function membersOf(pool: ClusterPool | undefined, instances: readonly ClusterInstance[]): readonly Member[] {
  const hash = pool?.status?.currentSpecHash
  const specHash =
    hash === undefined
      ? ({ state: 'unreadable', reason: Reason.NotObserved, message: '' } as const)
      : ({ state: 'known', hash, version: pool?.status?.specHashSources?.version ?? SPEC_HASH_VERSION } as const)
  return instances.filter((instance) => !isGolden(instance)).map((instance) => toMember(instance, specHash))
}
