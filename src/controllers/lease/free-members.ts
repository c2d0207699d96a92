/**
 * Lists the free members of a pool in order of preference. The sorted list is cached, because sorting a large pool for
 * every new lease would cost more than binding the lease.
 */
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { type Candidate, candidateInputs, compareCandidates, isFree, toCandidate } from '../../core/lease/candidates.ts'
import type { Informer } from '../../kube/cache/informer.ts'

/** Index of free instances by pool. */
const FREE = 'free'

interface Listing {
  /** The pool's free instances in the order in which the informer's index returned them. */
  readonly indexed: readonly ClusterInstance[]
  readonly sorted: Candidate[]
}

export class FreeMembers {
  readonly #instances: Informer<ClusterInstance>
  readonly #listings = new WeakMap<ClusterPool, Listing>()
  readonly #candidates = new WeakMap<ClusterInstance, { template: string; candidate: Candidate | undefined }>()

  constructor(instances: Informer<ClusterInstance>) {
    this.#instances = instances
    instances.addIndex(FREE, (one) => (one.spec.poolRef !== undefined && isFree(one) ? [one.spec.poolRef.name] : []))
  }

  /** Returns a pool's free members in order of preference. The next call may modify the returned array. */
  of(pool: ClusterPool): readonly Candidate[] {
    const indexed = this.#instances.byIndex(FREE, pool.metadata.name)
    const last = this.#listings.get(pool)
    const sorted = (last && shrink(last, indexed)) ?? this.#sort(pool, indexed)
    this.#listings.set(pool, { indexed, sorted })
    return sorted
  }

  #sort(pool: ClusterPool, instances: readonly ClusterInstance[]): Candidate[] {
    const template = candidateInputs(pool)
    const free: Candidate[] = []
    for (const instance of instances) {
      let known = this.#candidates.get(instance)
      if (known?.template !== template) {
        known = { template, candidate: toCandidate(pool, instance) }
        this.#candidates.set(instance, known)
      }
      if (known.candidate !== undefined) free.push(known.candidate)
    }
    return free.sort(compareCandidates)
  }
}

/**
 * Updates a sorted listing in place by removing the members that are not free any more. Returns undefined if a member
 * has become free or has changed, in which case the list must be sorted again.
 */
function shrink({ indexed, sorted }: Listing, now: readonly ClusterInstance[]): Candidate[] | undefined {
  const left: ClusterInstance[] = []
  for (let at = 0; at < indexed.length; at += 1) {
    const instance = indexed[at]
    if (instance !== undefined && instance !== now[at - left.length]) left.push(instance)
  }
  if (indexed.length - left.length !== now.length) return undefined
  for (const instance of left) {
    const place = sorted.findIndex((candidate) => candidate.instance === instance)
    if (place >= 0) sorted.splice(place, 1)
  }
  return sorted
}
