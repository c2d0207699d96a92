/** Reads objects in the namespace that HTTP serves, by names that callers supply. */

import type { KubeObject, ResourceType } from '../../api/resource.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { CLUSTER_POOLS } from '../../api/v1alpha1/resources.ts'
import type { Principal } from '../../core/access/principal.ts'
import { mayUsePool } from '../../core/access/rule.ts'
import type { KubeClient, ObjectRef } from '../../kube/client/client.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import type { HttpDeps } from '../deps.ts'

/** Invalid names are never sent to the API server. */
export const OBJECT_NAME = /^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/

/** Undefined if it does not exist. */
export async function readObject<T extends KubeObject>(
  client: KubeClient,
  type: ResourceType<T>,
  ref: ObjectRef,
): Promise<T | undefined> {
  if (!OBJECT_NAME.test(ref.name)) return undefined
  return await getIfPresent(client, type, ref)
}

/** Caches may span namespaces; HTTP serves one. */
export function isSameNamespace(namespace: string): (object: KubeObject) => boolean {
  return (object) => object.metadata.namespace === namespace
}

/** Returns the pools that the principal may use, sorted by name. */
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

/** A cache miss falls back to the API server, because the pool may have just been created. */
export async function findPool(
  { caches, client, namespace }: Pick<HttpDeps, 'caches' | 'client' | 'namespace'>,
  name: string,
): Promise<ClusterPool | undefined> {
  return caches.pools.get(namespace, name) ?? (await readObject(client, CLUSTER_POOLS, { name, namespace }))
}
