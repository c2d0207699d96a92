/** Decides which leases can get a verified cleanup. The HTTP API and the lease planner both check this before a lease is bound. */

import type { Backend } from '../../api/v1alpha1/backend.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { runsContainers } from '../../api/v1alpha1/runs-containers.ts'

export const wantsProof = ({ spec }: ClusterLease): boolean => spec.cleanupMode === 'VerifiedDestroy'

export interface ProofRequest {
  readonly backend: Backend
  /** Whether the backend can prove that a destroyed cluster is gone. */
  readonly supportsVerifiedDestroy: boolean
  /** Whether the lease itself asks for diagnostics. */
  readonly diagnostics: boolean | undefined
}

/** Returns why the lease cannot get a verified cleanup, or undefined if it can. */
export function whyIneligible({ backend, supportsVerifiedDestroy, diagnostics }: ProofRequest): string | undefined {
  if (runsContainers(backend)) return 'with workloads: containers, pods can write anywhere on the machine'
  if (!supportsVerifiedDestroy) return `backend ${backend.type} cannot prove that a cluster is gone`
  if (backend.datastore !== undefined)
    return 'an external datastore (spec.backend.datastore) may keep the data in its logs and backups'
  if (backend.type === 'vkobe' && backend.vkobe?.dataStoreRef !== undefined)
    return 'a KobeStore (spec.backend.vkobe.dataStoreRef) keeps deleted keys in its history and backups'
  if (backend.embedded?.isolation === 'shared')
    return 'with spec.backend.embedded.isolation: shared, the process that held the data outlives the cluster'
  return diagnostics === true ? 'diagnostics keep a copy of the resources and logs of the cluster' : undefined
}
