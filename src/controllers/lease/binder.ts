/**
 * Assigns the free members of each pool to its queue, as kube-scheduler assigns nodes to pods. A pool is assigned in one synchronous
 * step, and each choice is then assumed: the member is offered to no other lease, and the lease counts against its quota. The lease
 * controller makes the fenced writes of all assumed leases concurrently.
 *
 * An assumption is only a hint. The reservation of a member is a compare-and-swap, so losing or repeating one is safe.
 */

import { LRUCache } from 'lru-cache'
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { once } from '../../base/once.ts'
import { leaseGrant } from '../../core/access/lease-grant.ts'
import { ownerOf } from '../../core/access/owner.ts'
import { rootPoolsIn } from '../../core/access/rule.ts'
import { takenBy } from '../../core/instance/holder.ts'
import { accepts, type Candidate, chosenBy, isFree, isReservedFor, toCandidate } from '../../core/lease/candidates.ts'
import { isActive, isPending } from '../../core/lease/lease-state.ts'
import type { LeaseObserved } from '../../core/lease/observed.ts'
import { isQueued } from '../../core/lease/queue.ts'
import { failedProbeUntil, type QueueView, viewQueue } from '../../core/lease/queue-view.ts'
import { BY_INSTANCE, BY_LEASE, BY_POOL, type ControllerDeps } from '../deps.ts'
import { FreeMembers } from './free-members.ts'

/** Index of Pending leases by pool. */
export const PENDING = 'pending'
/** Index of the leases that count against a quota, by requester. */
export const ACTIVE = 'active'

/** CI systems can have a new identity for every run. A forgotten requester counts as never served. */
const MAX_REQUESTERS = 10_000

type Deps = Pick<ControllerDeps, 'caches' | 'clock' | 'crdGuard' | 'probes'>

interface Assumption {
  readonly member: ClusterInstance
  /** The choice is being written, so it cannot be withdrawn. */
  isWriting: boolean
}

/** The result of assigning a pool. */
interface Assignment {
  /** The leases that got no member. */
  readonly waiting: QueueView
  /** When members that failed their probe may be offered again, in epoch milliseconds. */
  readonly retryAt: readonly number[]
}

export class Binder {
  /** When each requester was last assigned a member, in epoch milliseconds. */
  readonly lastServed = new LRUCache<string, number>({ maxSize: MAX_REQUESTERS, sizeCalculation: () => 1 })
  /** Called for each lease that is assigned a member. */
  onAssumed: (lease: ClusterLease) => void = () => undefined
  /** Called for each lease that loses its assumed member. */
  onWithdrawn: (lease: ClusterLease) => void = () => undefined
  readonly #deps: Deps
  /** By lease UID. */
  readonly #assumed = new Map<string, Assumption>()
  /** By pool name. A pool without an entry is assigned again when it is next needed. */
  readonly #assignments = new Map<string, Assignment>()
  readonly #free: FreeMembers

  constructor(deps: Deps) {
    this.#deps = deps
    const { leases, instances } = deps.caches
    leases.addIndex(PENDING, (lease) => (isPending(lease) ? [lease.spec.poolRef] : []))
    leases.addIndex(ACTIVE, (lease) => (isActive(lease) || lease.status?.phase === 'Bound' ? [ownerOf(lease)] : []))
    this.#free = new FreeMembers(instances)
  }

  /** Returns the queue as a Pending lease sees it. Withdraws an assumption that no longer holds, and assigns the pool if needed. */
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
      const input = { pool, pending: leases, candidates, probes, lastServed: this.lastServed }
      return viewQueue({ ...input, instances, allowance: this.#allowance() }, clock.now())
    }
    const free = pool && queued.length > 0 && crdGuard.problem() === undefined ? this.#free.of(pool) : []
    const matched = free.length > 0 ? view(queued, this.#offered(free, pending)) : undefined
    const unserved = queued.filter((lease) => !this.#assume(lease, matched?.memberFor(lease.metadata.uid)))
    const returning = pending.filter((lease) => this.#isAboutToLose(lease))
    const assignment = { waiting: view([...unserved, ...returning], []), retryAt: matched?.retryAt ?? [] }
    if (unserved.length > 0 && crdGuard.problem() === undefined) this.#assignments.set(name, assignment)
    else this.#assignments.delete(name)
    return assignment
  }

  /** The pool is assigned again when it is next needed. */
  invalidate(pool: string): void {
    this.#assignments.delete(pool)
  }

  /** Returns the UID of the member that is assumed for the lease. */
  assumedFor({ metadata }: ClusterLease): string | undefined {
    return this.#assumed.get(metadata.uid)?.member.metadata.uid
  }

  /** Keeps the choice of a member while `write` stores it. */
  async whileWriting<R>({ metadata }: ClusterLease, member: ClusterInstance, write: () => Promise<R>): Promise<R> {
    const assumption = { member, isWriting: true }
    this.#assumed.set(metadata.uid, assumption)
    try {
      return await write()
    } finally {
      assumption.isWriting = false
      // No event follows for a lease that was deleted while it was observed.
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
    // The quota of an assumed lease was checked when it was assigned.
    const held = isPending(lease) && !this.assumedFor(lease) ? this.#heldByOthers(lease, cap) : undefined
    return held === undefined ? { policy } : { policy, quota: { held, cap } }
  }

  #isCurrent({ waiting, retryAt }: Assignment, uid: string): boolean {
    return waiting.position(uid) > 0 && retryAt.every((at) => this.#deps.clock.now() < at)
  }

  #assume(lease: ClusterLease, member: ClusterInstance | undefined): boolean {
    if (member === undefined) return false
    this.#assumed.set(lease.metadata.uid, { member, isWriting: false })
    this.lastServed.set(ownerOf(lease), this.#deps.clock.now())
    this.onAssumed(lease)
    return true
  }

  /** Returns false if the lease has an assumption that must be withdrawn. */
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
    return failedProbeUntil(probes, candidate.uid, clock.now()) === undefined && this.#grantOf(lease).kind !== 'refused'
  }

  /** A write in flight for a member that is no longer free will fail, so its lease keeps its place in the queue. */
  #isAboutToLose(lease: ClusterLease): boolean {
    const assumption = this.#assumed.get(lease.metadata.uid)
    if (assumption?.isWriting !== true || !isQueued(lease)) return false
    const member = this.#latest(assumption)
    return member === undefined || !(isFree(member) || isReservedFor(member, lease))
  }

  #latest({ member: { metadata } }: Assumption): ClusterInstance | undefined {
    const member = this.#deps.caches.instances.get(metadata.namespace, metadata.name)
    return member?.metadata.uid === metadata.uid ? member : undefined
  }

  /** Leaves out the members that a lease has chosen, has or had. It is lazy, because a queue needs only the first few. */
  *#offered(free: readonly Candidate[], pending: readonly ClusterLease[]): Iterable<Candidate> {
    const assumed = pending.flatMap((lease) => this.assumedFor(lease) ?? [])
    const chosen = new Set([...chosenBy(pending), ...assumed])
    for (const candidate of free) if (!chosen.has(candidate.uid) && !this.#isTaken(candidate)) yield candidate
  }

  #isTaken({ instance, uid }: Candidate): boolean {
    return this.#deps.caches.leases.byIndex(BY_INSTANCE, instance.metadata.name).some((lease) => takenBy(lease) === uid)
  }

  /** Whether the lease is bound, or its binding has begun. */
  #holdsMember(lease: ClusterLease): boolean {
    if (!isPending(lease) || lease.status?.binding !== undefined || this.assumedFor(lease)) return true
    return this.#deps.caches.instances.byIndex(BY_LEASE, lease.metadata.uid).some((one) => isReservedFor(one, lease))
  }

  /** Returns undefined if all leases of the requester fit into its quota, as the HTTP API ensures. */
  #heldByOthers(lease: ClusterLease, cap: number): number | undefined {
    const active = this.#deps.caches.leases.byIndex(ACTIVE, ownerOf(lease))
    if (active.length <= cap) return undefined
    return active.filter((other) => other.metadata.uid !== lease.metadata.uid && this.#holdsMember(other)).length
  }

  /** Returns a function that tells how many more members a requester may hold. It counts once for each requester and quota. */
  #allowance(): (lease: ClusterLease) => number | undefined {
    const known = new Map<string, number | undefined>()
    return (lease) => {
      const grant = this.#grantOf(lease)
      if (grant.kind !== 'granted') return grant.kind === 'refused' ? 0 : undefined
      const cap = grant.maxConcurrentLeases
      const key = `${cap} ${ownerOf(lease)}`
      if (!known.has(key)) known.set(key, this.#heldByOthers(lease, cap))
      const held = known.get(key)
      return held === undefined ? undefined : Math.max(0, cap - held)
    }
  }

  #grantOf(lease: ClusterLease) {
    const { policies, pools } = this.#deps.caches
    const { namespace } = lease.metadata
    return leaseGrant(lease, (name) => policies.get(namespace, name), rootPoolsIn(pools, namespace))
  }
}
