/** Finds the ClusterInstance that a lease may use right now. The lease and the instance must both record the same binding. */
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
  { readonly ok: true; readonly instance: ClusterInstance } | { readonly ok: false; readonly code: BindingProblem }

export interface LeaseAccess {
  /**
   * Returns the lease's instance, or what is wrong with the binding. A problem is confirmed with the API server,
   * because the cache may lag.
   */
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

/**
 * Checks that a lease and an instance are bound to each other. The pool is not checked, because editing or deleting it
 * does not affect an active lease.
 */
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

/**
 * Checks the instance's side of the binding. A `deletionTimestamp` does not revoke access, because the deletion of a
 * leased instance waits for its lease to end.
 */
function checkInstance(lease: ClusterLease, { status }: ClusterInstance): BindingProblem | undefined {
  if (status?.phase !== 'Leased') return 'instance_phase_mismatch'
  // Either `leaseRef` or `binding` is enough, so that an outdated CRD that drops one of them locks nobody out. Neither
  // may name another lease.
  const { name, uid } = status.leaseRef ?? status.binding?.lease ?? {}
  if (name !== lease.metadata.name || uid !== lease.metadata.uid) return 'lease_ref_mismatch'
  if (status.binding && status.binding.bindingId !== lease.status?.binding?.bindingId)
    return 'reciprocal_binding_mismatch'
  return undefined
}
