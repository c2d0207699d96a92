/** Hands out free members to leases. It reads the candidates lazily, because a large pool has far more of them than its queue needs. */
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { accepts, type Candidate } from './candidates.ts'

interface Supply {
  /** Whether no candidate is left. */
  isEmpty(): boolean
  /** Takes the best member that the lease can use. Skipped members remain available to other leases. */
  takeFor(lease: ClusterLease): Candidate | undefined
}

/** Creates a supply of free members from `candidates`, which must be sorted best first. */
export function createSupply(candidates: Iterable<Candidate>): Supply {
  const source = candidates[Symbol.iterator]()
  /** The candidates that have been read from `source` but not taken yet. */
  const passedOver: Candidate[] = []
  const pull = (): Candidate | undefined => {
    const { done, value } = source.next()
    return done === true ? undefined : value
  }
  return {
    isEmpty() {
      if (passedOver.length > 0) return false
      const next = pull()
      if (next !== undefined) passedOver.push(next)
      return next === undefined
    },
    takeFor(lease) {
      const place = passedOver.findIndex((candidate) => accepts(lease, candidate))
      if (place >= 0) return passedOver.splice(place, 1)[0]
      for (let next = pull(); next !== undefined; next = pull()) {
        if (accepts(lease, next)) return next
        passedOver.push(next)
      }
      return undefined
    },
  }
}
