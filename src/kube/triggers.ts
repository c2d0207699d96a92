/** Uncached reads and writes of trigger ConfigMaps, shared by the controllers and the HTTP API. */
import { CONFIG_MAPS, type ConfigMap } from '../api/builtin/core.ts'
import type { Draft, KubeObject } from '../api/resource.ts'
import { Label } from '../api/v1alpha1/labels.ts'
import type { KubeClient } from './client/client.ts'

/** All triggers in the cluster's namespace. @throws KubeError: unreadable freezes must not pass for none */
export async function listTriggers(client: KubeClient, { metadata }: KubeObject): Promise<ConfigMap[]> {
  const { items } = await client.list(CONFIG_MAPS, {
    namespace: metadata.namespace ?? '',
    labelSelector: Label.trigger,
  })
  return items
}

/** Creates or updates the trigger. Idempotent. */
export function applyTrigger(client: KubeClient, trigger: Draft<ConfigMap>): Promise<ConfigMap> {
  const { name = '', namespace = '' } = trigger.metadata
  const body = { apiVersion: 'v1', kind: CONFIG_MAPS.kind, ...trigger }
  return client.patch(CONFIG_MAPS, { name, namespace }, { type: 'apply', body }, { force: true })
}
