/** Reads objects in the operator's namespace by the names that callers supply. */

import type { KubeObject, ResourceType } from '../../api/resource.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { CLUSTER_POOLS } from '../../api/v1alpha1/resources.ts'
import type { Principal } from '../../core/access/principal.ts'
import { mayUsePool } from '../../core/access/rule.ts'
import type { KubeClient, ObjectRef } from '../../kube/client/client.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import type { HttpDeps } from '../deps.ts'

/** Matches a valid Kubernetes object name. `readObject` does not send other names to the API server. */
export const OBJECT_NAME = /^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/

/** Reads an object from the API server. Returns undefined if it does not exist or its name is invalid. */
export async function readObject<T extends KubeObject>(
  client: KubeClient,
  type: ResourceType<T>,
  ref: ObjectRef,
): Promise<T | undefined> {
  if (!OBJECT_NAME.test(ref.name)) return undefined
  return await getIfPresent(client, type, ref)
}

/** Returns a filter for the objects of one namespace. The caches may contain several namespaces, but the HTTP API serves only one. */
export function isSameNamespace(namespace: string): (object: KubeObject) => boolean {
  return (object) => object.metadata.namespace === namespace
}

/** Returns the pools that the caller may use, sorted by name. */
export function usablePools(
  { caches, namespace }: Pick<HttpDeps, 'caches' | 'namespace'>,
  principal: Principal,
): ClusterPool[] {
  return caches.pools
    .list()
    .filter(isSameNamespace(namespace))
    .filter((pool) => mayUsePool(principal.rule, pool.metadata.name))
    .sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1))
}

/** Returns the named pool, or undefined. A cache miss falls back to the API server, because the pool may have just been created. */
export async function findPool(
  { caches, client, namespace }: Pick<HttpDeps, 'caches' | 'client' | 'namespace'>,
  name: string,
): Promise<ClusterPool | undefined> {
  return caches.pools.get(namespace, name) ?? (await readObject(client, CLUSTER_POOLS, { name, namespace }))
}
