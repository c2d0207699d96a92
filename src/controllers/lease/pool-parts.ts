/**
 * What the queue of a pool is put together from, kept up to date by the changes of the caches: a pool of thousands of members is
 * not gone through forevery lease. Without following it is found again each time, which is the same at another price.
 */
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { takenBy } from '../../core/instance/holder.ts'
import { type Candidate, chosenBy, compareCandidates, toCandidate } from '../../core/lease/candidates.ts'
import { BY_INSTANCE, BY_POOL, type ControllerDeps } from '../deps.ts'
import { isPending } from './changes.ts'
import { createSortedCandidates, type SortedCandidates } from './sorted-candidates.ts'

export interface PoolParts {
  /** Every lease that waits or has begun a binding. */
  pending(pool: string): readonly ClusterLease[]
  /** Free members that none of `pending` has chosen and that no other lease has, or had, best first. */
  candidates(pool: ClusterPool, pending: readonly ClusterLease[]): Iterable<Candidate>
  instances(pool: string): readonly ClusterInstance[]
  /** Subscribes to the caches; returns the function that unsubscribes. */
  follow(): () => void
}

type Deps = Pick<ControllerDeps, 'caches' | 'own'>

export function createPoolParts({ caches, own }: Deps): PoolParts {
  const free = new Map<string, SortedCandidates>()
  const waiting = new Map<string, Map<string, ClusterLease>>()
  let isFollowing = false

  const freeOf = (pool: ClusterPool): SortedCandidates => {
    const name = pool.metadata.name
    const known = free.get(name)
    if (known?.isOf(pool) === true) return known
    const made = createSortedCandidates(pool, caches.instances.byIndex(BY_POOL, name))
    if (isFollowing) free.set(name, made)
    return made
  }
  const leasesOf = (pool: string): Iterable<ClusterLease> =>
    isFollowing ? (waiting.get(pool)?.values() ?? []) : caches.leases.byIndex(BY_POOL, pool)

  return {
    pending: (pool) => Array.from(leasesOf(pool), (lease) => own.leases.latest(lease)).filter(isPending),
    candidates(pool, pending) {
      const chosen = chosenBy(pending)
      // The sorted list follows the watch, which may be behind the writes of this process.
      const written = [...own.instances.recorded()].filter(({ spec }) => spec.poolRef?.name === pool.metadata.name)
      const ahead = written.flatMap((instance) => toCandidate(pool, instance) ?? []).sort(compareCandidates)
      const uids = new Set(written.map(({ metadata }) => metadata.uid))
      const watched = without(({ uid }) => uids.has(uid), freeOf(pool).all())
      const isTaken = ({ uid, instance }: Candidate): boolean =>
        chosen.has(uid) ||
        caches.leases.byIndex(BY_INSTANCE, instance.metadata.name).some((lease) => takenBy(lease) === uid)
      return without(isTaken, merged(watched, ahead))
    },
    instances: (pool) => caches.instances.byIndex(BY_POOL, pool).map((item) => own.instances.latest(item)),
    follow() {
      free.clear()
      waiting.clear()
      isFollowing = true
      const ends = [
        caches.leases.on(({ type, object, old }) => {
          forget(waiting, old)
          if (type !== 'DELETED' && isPending(object)) keep(waiting, object)
        }),
        caches.instances.on(({ type, object, old }) => {
          const candidates = free.get(object.spec.poolRef?.name ?? '')
          candidates?.remove(old ?? object)
          if (type !== 'DELETED') candidates?.add(object)
        }),
      ]
      return () => {
        isFollowing = false
        for (const end of ends) end()
      }
    },
  }
}

/** Lazily merges two sorted sequences, so that a large pool is not scanned. */
function* merged(candidates: Iterable<Candidate>, few: readonly Candidate[]): Iterable<Candidate> {
  const rest = [...few]
  for (const candidate of candidates) {
    for (let [first] = rest; first !== undefined && compareCandidates(first, candidate) < 0; [first] = rest) {
      yield first
      rest.shift()
    }
    yield candidate
  }
  yield* rest
}

function* without(isTaken: (candidate: Candidate) => boolean, candidates: Iterable<Candidate>): Iterable<Candidate> {
  for (const candidate of candidates) if (!isTaken(candidate)) yield candidate
}

type ByPool = Map<string, Map<string, ClusterLease>>

function keep(waiting: ByPool, lease: ClusterLease): void {
  const { poolRef } = lease.spec
  const held = waiting.get(poolRef) ?? new Map<string, ClusterLease>()
  held.set(lease.metadata.uid, lease)
  waiting.set(poolRef, held)
}

function forget(waiting: ByPool, lease: ClusterLease | undefined): void {
  if (lease === undefined) return
  const held = waiting.get(lease.spec.poolRef)
  held?.delete(lease.metadata.uid)
  if (held?.size === 0) waiting.delete(lease.spec.poolRef)
}
