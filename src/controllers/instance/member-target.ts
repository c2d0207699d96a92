/** Describes a member to its backend. It uses the settings that the member was created with, never the pool's current spec. */
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import { InstancePhase } from '../../api/v1alpha1/phases.ts'
import type { Backend, MemberTarget } from '../../backends/backend.ts'
import type { ControllerDeps } from '../deps.ts'

/** A member whose backend this operator has. */
export interface ServedMember {
  readonly target: MemberTarget
  readonly backend: Backend
}

export interface Member {
  readonly target: MemberTarget
  /** Undefined if this operator does not have the backend. */
  readonly backend: Backend | undefined
}

/**
 * Returns the backend and cluster settings that a member was created with. Returns undefined if they are not recorded
 * yet, in which case nothing was created.
 */
export function madeWith({ spec, status }: ClusterInstance): Pick<MemberTarget, 'backend' | 'cluster'> | undefined {
  const backend = status?.createdWith?.backend ?? spec.backend
  const cluster = status?.createdWith?.cluster ?? spec.cluster
  return backend === undefined || cluster === undefined ? undefined : { backend, cluster }
}

/**
 * Returns an instance's backend and the description of the member that backend calls take. Returns undefined if no
 * backend is recorded, in which case nothing was created.
 */
export function memberOf(deps: ControllerDeps, instance: ClusterInstance): Member | undefined {
  const made = madeWith(instance)
  if (made === undefined) return undefined
  const { backend, cluster } = made
  const { namespace = '', name, uid } = instance.metadata
  const { createdWith, phase, restore } = instance.status ?? {}
  const creationManifest = instance.status?.creationManifest?.filter(({ subject }) => subject === undefined)
  const recorded = { resources: createdWith?.resources, creationManifest, leased: phase === InstancePhase.Leased }
  const restoreFrom = restore && { namespace, ...restore.from, settings: restore.settings }
  const target = { namespace, name, uid, backend, cluster, ...recorded, restoreFrom }
  return { target, backend: deps.backends.get(backend.type) }
}
