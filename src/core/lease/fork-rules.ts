/** Who may fork what. The HTTP API, the lease and the member that is loaded each check it, because the source can end at any time. */
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { LeasePhase } from '../../api/v1alpha1/phases.ts'
import { ownerKey, ownerOf } from '../access/owner.ts'
import { wantsProof } from '../cleanup/eligibility.ts'
import { phaseOf } from './lease-state.ts'

type ForkRequest = Pick<ClusterLease['spec'], 'from' | 'requester' | 'poolRef' | 'cleanupMode'>

/** `source` is the lease that has the name in `from`. Somebody else's lease is reported like a missing one. */
export function whyNoFork(request: ForkRequest, source: ClusterLease | undefined): string | undefined {
  if (source === undefined || !isSourceOf(request, source)) return 'the requester has no such lease'
  if (source.spec.poolRef !== request.poolRef)
    return `it is of pool ${source.spec.poolRef}, and a fork stays in its pool`
  if (source.metadata.deletionTimestamp !== undefined) return 'it is being deleted'
  if (phaseOf(source) !== LeasePhase.Bound) return `it is ${phaseOf(source)}, and only a Bound lease has a cluster`
  return wantsProof(source) && request.cleanupMode !== 'VerifiedDestroy'
    ? 'it has cleanup mode VerifiedDestroy, so a copy of its data needs that mode too (--verified)'
    : undefined
}

const isSourceOf = ({ from, requester }: ForkRequest, source: ClusterLease): boolean =>
  (from?.uid ?? source.metadata.uid) === source.metadata.uid && ownerOf(source) === ownerKey(requester)

export const whyBackendCannotFork = (type: string): string =>
  `backend ${type} cannot copy a running cluster; only backend embedded can`
