/** A replica's leader election identity, and the state of its pod as reported by the kubelet. */
import { type ContainerState, PODS } from '../api/builtin/pod.ts'
import { createInformer } from '../kube/cache/informer.ts'
import type { KubeClient } from '../kube/client/client.ts'
import { parseReplicaIdentity } from '../kube/election/replica-pod.ts'
import type { Log } from '../kube/log.ts'

/** The name of the container in the chart. The exit of a sidecar says nothing about the operator. */
const CONTAINER = 'operator'

export const replicaIdentity = (hostname: string, pid: number, startedAt: number): string =>
  `${hostname}-${pid}-${startedAt}`

/**
 * Whether the kubelet reports that the replica's container has exited since the replica started. Both times come from the
 * same node's clock. A missing pod proves nothing: after a forced deletion the process may still run.
 */
export async function hasReplicaExited(client: KubeClient, namespace: string, identity: string): Promise<boolean> {
  const replica = parseReplicaIdentity(identity)
  if (replica === undefined) return false
  const { pod, startedAt } = replica
  const { items } = await client.list(PODS, { namespace, fieldSelector: `metadata.name=${pod}` })
  const status = items[0]?.status?.containerStatuses?.find(({ name }) => name === CONTAINER)
  const exitedSince = (state: ContainerState | undefined): boolean =>
    state?.terminated?.reason !== 'ContainerStatusUnknown' &&
    Date.parse(state?.terminated?.finishedAt ?? '') > startedAt
  return exitedSince(status?.state) || exitedSince(status?.lastState)
}

/**
 * Returns a signal that aborts when the pod is being deleted. SIGTERM comes too late to hand over leadership: it follows the
 * preStop sleep, and by then a force-deleted pod's token is no longer valid.
 */
export function watchPodDeletion(
  client: KubeClient,
  { namespace, name }: { readonly namespace: string; readonly name: string },
  log: Log,
  stop: AbortSignal,
): AbortSignal {
  const deleted = new AbortController()
  const informer = createInformer(client, PODS, { namespace, fieldSelector: `metadata.name=${name}`, log })
  informer.on(({ type, object }) => {
    if (type === 'DELETED' || object.metadata.deletionTimestamp !== undefined) deleted.abort()
  })
  informer.start(stop).catch((error: unknown) => log.warn({ err: error }, 'cannot watch its own pod'))
  return deleted.signal
}
