/**
 * Reads and writes triggers, which are the ConfigMaps that request a node rotation or a freeze. The controllers and the
 * HTTP API share these functions, which bypass the caches.
 */
import { CONFIG_MAPS, type ConfigMap } from '../api/builtin/core.ts'
import type { Draft, KubeObject } from '../api/resource.ts'
import { Label } from '../api/v1alpha1/labels.ts'
import type { KubeClient } from './client/client.ts'

/**
 * Returns all trigger ConfigMaps in the ManagedCluster's namespace.
 * @throws KubeError if they cannot be listed. Callers must not treat that as an empty list, because they would miss a
 * freeze.
 */
export async function listTriggers(client: KubeClient, { metadata }: KubeObject): Promise<ConfigMap[]> {
  const { items } = await client.list(CONFIG_MAPS, {
    namespace: metadata.namespace ?? '',
    labelSelector: Label.trigger,
  })
  return items
}

/** Creates or updates a trigger ConfigMap with server-side apply, so repeating the call is safe. */
export function applyTrigger(client: KubeClient, trigger: Draft<ConfigMap>): Promise<ConfigMap> {
  const { name = '', namespace = '' } = trigger.metadata
  const body = { apiVersion: 'v1', kind: CONFIG_MAPS.kind, ...trigger }
  return client.patch(CONFIG_MAPS, { name, namespace }, { type: 'apply', body }, { force: true })
}
