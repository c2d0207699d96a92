/**
 * Stores a cluster's outbox of unsent notifications. It has its own ConfigMap, so that retries never conflict with a
 * rollout's writes to the cluster's status.
 */
import { CONFIG_MAPS, type ConfigMap } from '../../api/builtin/core.ts'
import { ownerReference } from '../../api/resource.ts'
import { MANAGED_CLUSTERS } from '../../api/v1alpha1/resources.ts'
import type { ClusterRef } from '../../core/notifications/payloads.ts'
import type { Outbox } from '../../core/notifications/plan-outbox.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'

const KEY = 'outbox.json'

const outboxRef = ({ namespace, uid }: ClusterRef): { namespace: string; name: string } => ({
  namespace,
  name: `kobe-notifications-${uid}`,
})

export const getOutboxMap = (client: KubeClient, cluster: ClusterRef): Promise<ConfigMap | undefined> =>
  getIfPresent(client, CONFIG_MAPS, outboxRef(cluster))

export function parseOutbox(map: ConfigMap | undefined): Outbox | undefined {
  const text = map?.data?.[KEY]
  try {
    return text === undefined ? undefined : JSON.parse(text)
  } catch (cause) {
    throw new Error(`ConfigMap ${map?.metadata.name} is not valid JSON; delete it to resume notifications`, { cause })
  }
}

/**
 * Writes the outbox, and throws a Conflict if the ConfigMap has changed since `before` was read. An undefined outbox
 * empties the ConfigMap.
 */
export async function storeOutbox(
  client: KubeClient,
  cluster: ClusterRef,
  before: ConfigMap | undefined,
  outbox: Outbox | undefined,
): Promise<void> {
  const data: Record<string, string> = outbox === undefined ? {} : { [KEY]: JSON.stringify(outbox) }
  if (data[KEY] === before?.data?.[KEY]) return
  if (before !== undefined) {
    await client.replace(CONFIG_MAPS, { ...before, data })
    return
  }
  const owner = ownerReference(MANAGED_CLUSTERS, cluster)
  await client.create(CONFIG_MAPS, { metadata: { ...outboxRef(cluster), ownerReferences: [owner] }, data })
}
