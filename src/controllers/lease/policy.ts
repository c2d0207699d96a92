/** A lease's current AccessPolicy grant, given the requester's existing leases. */
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { type LeaseGrant, leaseGrant } from '../../core/access/lease-grant.ts'
import { ownerOf } from '../../core/access/owner.ts'
import type { Allowance } from '../../core/lease/assign.ts'
import type { LeaseObserved } from '../../core/lease/observed.ts'
import type { ControllerDeps } from '../deps.ts'
import type { Holders } from './holders.ts'

type Deps = Pick<ControllerDeps, 'caches'>

export function policyOf(
  deps: Deps,
  holders: Holders,
  lease: ClusterLease,
): Pick<LeaseObserved, 'refusal' | 'policy' | 'quota'> {
  const grant = grantOf(deps, lease)
  if (grant.kind === 'unlimited') return {}
  if (grant.kind === 'refused') return { refusal: grant.message }
  return { policy: grant.policy, quota: { held: holders.heldByOthers(lease), cap: grant.maxConcurrentLeases } }
}

/** How many more members the requester of a lease may hold, for matching a whole queue: counted once per requester. */
export function allowanceOf(deps: Deps, holders: Holders): Allowance {
  const known = new Map<string, number>()
  return (lease) => {
    const grant = grantOf(deps, lease)
    if (grant.kind !== 'granted') return grant.kind === 'refused' ? 0 : Number.POSITIVE_INFINITY
    const owner = ownerOf(lease)
    const held = known.get(owner) ?? holders.held(owner)
    known.set(owner, held)
    return Math.max(0, grant.maxConcurrentLeases - held)
  }
}

const grantOf = ({ caches }: Deps, lease: ClusterLease): LeaseGrant =>
  leaseGrant(lease, (name) => caches.policies.get(lease.metadata.namespace, name))
