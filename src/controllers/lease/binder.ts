/**
 * Assigns the free members of each pool to its queued leases, as kube-scheduler assigns nodes to pods. A pool is
 * assigned in one synchronous step, and each choice is then assumed, that is, recorded in memory: the member is offered
 * to no other lease, and the lease counts against its quota. The lease controller then stores the choices concurrently.
 *
 * An assumption is only a hint. Reserving a member is a compare-and-swap on the API server, so losing or repeating an
 * assumption is safe.
 */

import { LRUCache } from 'lru-cache'
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { once } from '../../base/once.ts'
import { leaseGrant } from '../../core/access/lease-grant.ts'
import { ownerOf, teamOf } from '../../core/access/owner.ts'
import { rootPoolsIn } from '../../core/access/rule.ts'
import { takenBy } from '../../core/instance/holder.ts'
import { accepts, type Candidate, chosenBy, isFree, isReservedFor, toCandidate } from '../../core/lease/candidates.ts'
import { isClientSilent } from '../../core/lease/idle.ts'
import { isActive, isPending } from '../../core/lease/lease-state.ts'
import type { LeaseObserved } from '../../core/lease/observed.ts'
import { isQueued, lastServedIn } from '../../core/lease/queue.ts'
import { failedProbeUntil, type QueueView, viewQueue } from '../../core/lease/queue-view.ts'
import { BY_INSTANCE, BY_LEASE, BY_POOL, type ControllerDeps } from '../deps.ts'
import { FreeMembers } from './free-members.ts'
import { TeamPlaces } from './team-places.ts'

/** Index of Pending leases by pool. */
export const PENDING = 'pending'
/** Index of the leases that count against a quota, by requester. */
export const ACTIVE = 'active'

/**
 * The maximum number of requesters whose last assignment is remembered, since a CI system can have a new identity for
 * every run. A forgotten requester counts as never served.
 */
const MAX_REQUESTERS = 10_000

type Deps = Pick<ControllerDeps, 'activity' | 'caches' | 'clock' | 'crdGuard' | 'probes'>

interface Assumption {
  readonly member: ClusterInstance
  /** Whether the choice of this member is being written to the API server. While it is, the choice cannot be withdrawn. */
  isWriting: boolean
}

/** The result of assigning a pool. */
interface Assignment {
  /** The leases that got no member. */
  readonly waiting: QueueView
  /** The times at which members that failed their health probe may be offered again, in epoch milliseconds. */
  readonly retryAt: readonly number[]
}

export class Binder {
  /** When each requester and team was last assigned a member, in epoch milliseconds. */
  readonly lastServed = new LRUCache<string, number>({ maxSize: MAX_REQUESTERS, sizeCalculation: () => 1 })
  /** Called for each lease that is assigned a member. */
  onAssumed: (lease: ClusterLease) => void = () => undefined
  /** Called for each lease whose assigned member is withdrawn before it was bound. */
  onWithdrawn: (lease: ClusterLease) => void = () => undefined
  readonly teams: TeamPlaces
  readonly #deps: Deps
  /** The member that has been chosen for each lease but is not bound yet, by lease UID. */
  readonly #assumed = new Map<string, Assumption>()
  /** The latest assignment of each pool, by pool name. A pool without an entry is assigned again when its queue is next needed. */
  readonly #assignments = new Map<string, Assignment>()
  readonly #free: FreeMembers

  constructor(deps: Deps) {
    this.#deps = deps
    const { leases, instances } = deps.caches
    leases.addIndex(PENDING, (lease) => (isPending(lease) ? [lease.spec.poolRef] : []))
    leases.addIndex(ACTIVE, (lease) => (isActive(lease) || lease.status?.phase === 'Bound' ? [ownerOf(lease)] : []))
    this.#free = new FreeMembers(instances)
    this.teams = new TeamPlaces(deps.caches, {
      hasMember: (lease) => this.#hasMember(lease),
      isAssumed: (lease) => this.assumedFor(lease) !== undefined,
    })
  }

  /**
   * Returns a Pending lease's view of its pool's queue. It first withdraws the member chosen for the lease if that
   * choice has become invalid, and assigns the pool's free members if needed.
   */
  queueOf(lease: ClusterLease): QueueView {
    const { namespace, uid } = lease.metadata
    const { poolRef } = lease.spec
    if (!this.#stillHolds(lease)) {
      this.forget(lease)
      this.invalidate(poolRef)
      this.onWithdrawn(lease)
    }
    const assignment = once(() => {
      const known = this.#assignments.get(poolRef)
      return known !== undefined && this.#isCurrent(known, uid) ? known : this.assign(namespace, poolRef)
    })
    const retryAt = this.#holdsMember(lease) ? [] : assignment().retryAt
    const assumed = this.#assumed.get(uid)
    const member = assumed && this.#latest(assumed)
    return {
      memberFor: (other) => (other === uid && member && isFree(member) ? member : undefined),
      position: (other) => assignment().waiting.position(other),
      isOverTeamLimit: (other) => assignment().waiting.isOverTeamLimit(other),
      members: () => assignment().waiting.members(),
      retryAt,
    }
  }

  /** Assigns the free members of the pool to its queued leases. */
  assign(namespace: string | undefined, name: string): Assignment {
    const { caches, clock, crdGuard, probes } = this.#deps
    const pool = caches.pools.get(namespace, name)
    const pending = caches.leases.byIndex(PENDING, name)
    const queued = pending.filter((lease) => isQueued(lease) && !this.#holdsMember(lease))
    const instances = once(() => caches.instances.byIndex(BY_POOL, name))
    const view = (leases: readonly ClusterLease[], candidates: Iterable<Candidate>): QueueView => {
      const input = {
        pool,
        pending: leases,
        candidates,
        probes,
        lastServed: this.lastServed,
        heldBy: this.teams.heldBy,
        isPassedOver: this.#isSilent,
      }
      return viewQueue(
        { ...input, instances, allowance: this.#allowance(), teamRoom: this.teams.room(pool) },
        clock.now(),
      )
    }
    const free = pool && queued.length > 0 && crdGuard.problem() === undefined ? this.#free.of(pool) : []
    const matched = free.length > 0 ? view(queued, this.#offered(free, pending)) : undefined
    const unserved = queued.filter((lease) => !this.#assume(lease, matched?.memberFor(lease.metadata.uid)))
    const losing = pending.filter((lease) => this.#isAboutToLose(lease))
    // A lease that loses its member does not return to the queue if one is left over, as when the queue waits for a limit.
    const returning = losing.length === 0 ? [] : losing.slice([...this.#offered(free, pending)].length)
    const assignment = { waiting: view([...unserved, ...returning], []), retryAt: matched?.retryAt ?? [] }
    if (unserved.length > 0 && crdGuard.problem() === undefined) this.#assignments.set(name, assignment)
    else this.#assignments.delete(name)
    return assignment
  }

  /** Takes over the turns of teams and requesters from the stored leases, which another process may have served. */
  resumeTurns(): void {
    this.lastServed.clear()
    for (const [party, at] of lastServedIn(this.#deps.caches.leases.list())) this.lastServed.set(party, at)
    this.#assignments.clear()
  }

  /** Drops a pool's cached assignment, so that it is computed again when it is next needed. */
  invalidate(pool: string): void {
    this.#assignments.delete(pool)
  }

  /** Returns the UID of the member that has been chosen for the lease, if any. */
  assumedFor({ metadata }: ClusterLease): string | undefined {
    return this.#assumed.get(metadata.uid)?.member.metadata.uid
  }

  /** Runs `write`, which stores the choice of a member for a lease, and keeps that choice from being withdrawn meanwhile. */
  async whileWriting<R>({ metadata }: ClusterLease, member: ClusterInstance, write: () => Promise<R>): Promise<R> {
    const assumption = { member, isWriting: true }
    this.#assumed.set(metadata.uid, assumption)
    try {
      return await write()
    } finally {
      assumption.isWriting = false
      // If the lease was deleted during this reconcile, its DELETED event has already passed, and nothing else would remove this entry.
      if (this.#deps.caches.leases.isGone(metadata.uid)) this.#assumed.delete(metadata.uid)
    }
  }

  forget({ metadata }: ClusterLease): void {
    this.#assumed.delete(metadata.uid)
  }

  /** Returns what the requester's AccessPolicy grants the lease. */
  policyOf(lease: ClusterLease): Pick<LeaseObserved, 'refusal' | 'policy' | 'quota'> {
    const grant = this.#grantOf(lease)
    if (grant.kind !== 'granted') return grant.kind === 'refused' ? { refusal: grant.message } : {}
    const { policy, maxConcurrentLeases: cap } = grant
    // The quota is not checked again for a lease that already has a member chosen, because it was checked at that choice.
    const held = isPending(lease) && !this.assumedFor(lease) ? this.#heldByOthers(lease, cap) : undefined
    return held === undefined ? { policy } : { policy, quota: { held, cap } }
  }

  #isCurrent({ waiting, retryAt }: Assignment, uid: string): boolean {
    return waiting.position(uid) > 0 && retryAt.every((at) => this.#deps.clock.now() < at)
  }

  #assume(lease: ClusterLease, member: ClusterInstance | undefined): boolean {
    if (member === undefined) return false
    this.#assumed.set(lease.metadata.uid, { member, isWriting: false })
    for (const party of [ownerOf(lease), teamOf(lease)]) this.lastServed.set(party, this.#deps.clock.now())
    this.onAssumed(lease)
    return true
  }

  /** Reports whether the member chosen for a lease is still valid for it. Returns true if no member has been chosen. */
  #stillHolds(lease: ClusterLease): boolean {
    const { caches, clock, probes } = this.#deps
    const assumption = this.#assumed.get(lease.metadata.uid)
    if (assumption === undefined || assumption.isWriting) return true
    const member = this.#latest(assumption)
    if (member === undefined || !isQueued(lease)) return false
    if (isReservedFor(member, lease)) return true
    const pool = caches.pools.get(lease.metadata.namespace, lease.spec.poolRef)
    const candidate = pool && toCandidate(pool, member)
    if (candidate === undefined || !accepts(lease, candidate) || this.#isTaken(candidate)) return false
    return failedProbeUntil(probes, candidate.uid, clock.now()) === undefined && this.#mayBeServed(lease)
  }

  readonly #isSilent = (lease: ClusterLease): boolean =>
    lease.spec.awaited === true &&
    isClientSilent({ lease, heardAt: this.#deps.activity.heardAt(lease) }, this.#deps.clock.now())

  #mayBeServed(lease: ClusterLease): boolean {
    if (this.#isSilent(lease)) return false
    const team = this.teams.standing(lease)
    return (team === undefined || team.vacancy !== undefined) && this.#grantOf(lease).kind !== 'refused'
  }

  /**
   * Reports whether a lease is trying to reserve a member that has been taken or deleted meanwhile. That write will
   * fail, so the lease keeps its position in the queue.
   */
  #isAboutToLose(lease: ClusterLease): boolean {
    const assumption = this.#assumed.get(lease.metadata.uid)
    if (assumption?.isWriting !== true || !isQueued(lease) || this.#hasMember(lease)) return false
    const member = this.#latest(assumption)
    return member === undefined || !isFree(member)
  }

  #latest({ member: { metadata } }: Assumption): ClusterInstance | undefined {
    const member = this.#deps.caches.instances.get(metadata.namespace, metadata.name)
    return member?.metadata.uid === metadata.uid ? member : undefined
  }

  /**
   * Yields the free members that no lease has chosen, holds or has held. It is a generator, because a queue usually
   * needs only the first few.
   */
  *#offered(free: readonly Candidate[], pending: readonly ClusterLease[]): Iterable<Candidate> {
    const assumed = pending.flatMap((lease) => this.assumedFor(lease) ?? [])
    const chosen = new Set([...chosenBy(pending), ...assumed])
    for (const candidate of free) if (!chosen.has(candidate.uid) && !this.#isTaken(candidate)) yield candidate
  }

  #isTaken({ instance, uid }: Candidate): boolean {
    return this.#deps.caches.leases.byIndex(BY_INSTANCE, instance.metadata.name).some((lease) => takenBy(lease) === uid)
  }

  /** Reports whether a lease has left the queue: it is not Pending, or a member has been chosen or reserved for it. */
  #holdsMember(lease: ClusterLease): boolean {
    return this.assumedFor(lease) !== undefined || this.#hasMember(lease)
  }

  #hasMember(lease: ClusterLease): boolean {
    if (!isPending(lease) || lease.status?.binding !== undefined) return true
    return this.#deps.caches.instances.byIndex(BY_LEASE, lease.metadata.uid).some((one) => isReservedFor(one, lease))
  }

  /**
   * Returns how many members the requester's other leases hold. Returns undefined without counting if all of the
   * requester's active leases fit in its quota, as they do when they come through the HTTP API.
   */
  #heldByOthers(lease: ClusterLease, cap: number): number | undefined {
    const active = this.#deps.caches.leases.byIndex(ACTIVE, ownerOf(lease))
    if (active.length <= cap) return undefined
    return active.filter((other) => other.metadata.uid !== lease.metadata.uid && this.#holdsMember(other)).length
  }

  /**
   * Returns a function that tells how many more members a lease's requester may hold, or undefined if no limit applies.
   * The count is computed once for each requester and quota.
   */
  #allowance(): (lease: ClusterLease) => number | undefined {
    const known = new Map<string, number | undefined>()
    return (lease) => {
      const grant = this.#grantOf(lease)
      if (grant.kind !== 'granted') return grant.kind === 'refused' ? 0 : undefined
      const cap = grant.maxConcurrentLeases
      const key = `${cap} ${ownerOf(lease)}`
      const held = known.getOrInsertComputed(key, () => this.#heldByOthers(lease, cap))
      return held === undefined ? undefined : Math.max(0, cap - held)
    }
  }

  #grantOf(lease: ClusterLease) {
    const { policies, pools } = this.#deps.caches
    const { namespace } = lease.metadata
    return leaseGrant(lease, (name) => policies.get(namespace, name), rootPoolsIn(pools, namespace))
  }
}
