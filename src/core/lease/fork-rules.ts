/**
 * Decides whether a lease may be forked. The HTTP API, the lease planner and the instance planner each check this,
 * because the source lease can end at any time.
 */
import type { Backend } from '../../api/v1alpha1/backend.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { LeasePhase } from '../../api/v1alpha1/phases.ts'
import { runsContainers } from '../../api/v1alpha1/runs-containers.ts'
import { ownerKey, ownerOf } from '../access/owner.ts'
import { wantsProof } from '../cleanup/eligibility.ts'
import { isOver, phaseOf } from './lease-state.ts'
import { describeTeamLimit } from './team-limit.ts'

type ForkRequest = Pick<ClusterLease['spec'], 'from' | 'requester' | 'poolRef' | 'cleanupMode'>

const SOURCE_ENDED = 'it ended before the copy was taken'

/**
 * Returns why the fork is refused, or undefined if it is allowed. `source` is the lease that `from` names. If `from`
 * has a UID, the source existed when the fork was requested, so a missing source has ended since.
 */
export function whyNoFork(request: ForkRequest, source: ClusterLease | undefined): string | undefined {
  const uid = request.from?.uid
  if (uid !== undefined && uid !== source?.metadata.uid) return SOURCE_ENDED
  if (source === undefined || ownerOf(source) !== ownerKey(request.requester)) return 'the requester has no such lease'
  if (source.spec.poolRef !== request.poolRef)
    return `it is of pool ${source.spec.poolRef}, and a fork stays in its pool`
  if (isOver(source)) return SOURCE_ENDED
  if (phaseOf(source) !== LeasePhase.Bound) return `it is ${phaseOf(source)}, and only a Bound lease has a cluster`
  return wantsProof(source) && request.cleanupMode !== 'VerifiedDestroy'
    ? 'it has cleanup mode VerifiedDestroy, so a copy of its data needs that mode too (--verified)'
    : undefined
}

/** A fork does not wait for its team's limit, because its source cannot be released before the copy is taken. */
export const whyTeamCannotFork = (team: string, limit: number): string =>
  `${describeTeamLimit(team, limit)}, and has them all; release one first`

export const whyBackendCannotFork = (backend: Backend): string =>
  runsContainers(backend)
    ? 'a cluster with workloads: containers cannot be copied, because its pods and volumes are real'
    : `backend ${backend.type} cannot copy a running cluster; only backend embedded can`
