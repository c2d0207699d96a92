/** Whether the cluster of a lease may be used right now, and which one it is. Both sides of the binding have to agree. */
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { CLUSTER_INSTANCES } from '../../api/v1alpha1/resources.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import type { HttpDeps } from '../deps.ts'

type BindingProblem =
  | 'binding_missing'
  | 'binding_lease_mismatch'
  | 'cluster_name_mismatch'
  | 'instance_not_found'
  | 'instance_uid_mismatch'
  | 'instance_phase_mismatch'
  | 'lease_ref_mismatch'
  | 'reciprocal_binding_mismatch'

export type Access =
  | { readonly ok: true; readonly instance: ClusterInstance }
  | { readonly ok: false; readonly code: BindingProblem }

export interface LeaseAccess {
  /** Uses the cache, but confirms a negative result with the API server, because the cache may lag. */
  resolve(lease: ClusterLease): Promise<Access>
}

type Deps = Pick<HttpDeps, 'client' | 'namespace'> & { readonly cache: HttpDeps['caches']['instances'] }

export function createLeaseAccess({ client, cache, namespace }: Deps): LeaseAccess {
  return {
    async resolve(lease) {
      const name = lease.status?.binding?.instance.name
      if (name === undefined) return { ok: false, code: 'binding_missing' }
      const cached = checkBinding(lease, cache.get(namespace, name))
      return cached.ok ? cached : checkBinding(lease, await fresh(client, namespace, name))
    },
  }
}

async function fresh(
  client: HttpDeps['client'],
  namespace: string,
  name: string,
): Promise<ClusterInstance | undefined> {
  return await getIfPresent(client, CLUSTER_INSTANCES, { name, namespace })
}

/** Ignores the pool: editing or deleting it does not affect a live lease. */
function checkBinding(lease: ClusterLease, instance: ClusterInstance | undefined): Access {
  const binding = lease.status?.binding
  if (binding === undefined) return { ok: false, code: 'binding_missing' }
  if (binding.lease.uid !== lease.metadata.uid) return { ok: false, code: 'binding_lease_mismatch' }
  if (lease.status?.clusterName !== binding.instance.name) return { ok: false, code: 'cluster_name_mismatch' }
  if (instance === undefined) return { ok: false, code: 'instance_not_found' }
  if (instance.metadata.uid !== binding.instance.uid) return { ok: false, code: 'instance_uid_mismatch' }
  const problem = checkInstance(lease, instance)
  return problem === undefined ? { ok: true, instance } : { ok: false, code: problem }
}

/** Deleting a leased instance waits for its lease, so deletion alone does not revoke access. */
function checkInstance(lease: ClusterLease, { status }: ClusterInstance): BindingProblem | undefined {
  if (status?.phase !== 'Leased') return 'instance_phase_mismatch'
  // Either record is proof enough, so that a CRD that drops one locks nobody out; neither may name another lease.
  const { name, uid } = status.leaseRef ?? status.binding?.lease ?? {}
  if (name !== lease.metadata.name || uid !== lease.metadata.uid) return 'lease_ref_mismatch'
  if (status.binding && status.binding.bindingId !== lease.status?.binding?.bindingId)
    return 'reciprocal_binding_mismatch'
  return undefined
}
