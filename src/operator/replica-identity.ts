/** Builds a replica's leader election identity, and detects when a replica's pod has exited or is being deleted. */
import { type ContainerState, PODS } from '../api/builtin/pod.ts'
import { createInformer } from '../kube/cache/informer.ts'
import type { KubeClient } from '../kube/client/client.ts'
import { parseReplicaIdentity } from '../kube/election/replica-pod.ts'
import type { Log } from '../kube/log.ts'

/** The name of the operator's container in the Helm chart. Only this container's exit counts, not a sidecar's. */
const CONTAINER = 'operator'

export const replicaIdentity = (hostname: string, pid: number, startedAt: number): string =>
  `${hostname}-${pid}-${startedAt}`

/**
 * Reports whether the kubelet has seen the replica's container exit since the replica started. Both times come from the
 * same node's clock. A missing pod does not count as exited, because the process may still run after a forced deletion.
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
function watchPodDeletion(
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

interface Replica {
  readonly client: KubeClient
  readonly namespace: string
  readonly podName?: string
  readonly log: Log
}

/** Returns the options of the leader election that depend on whether the replica runs in a pod. */
export function electionOf({ client, namespace, podName: name, log }: Replica, stop: AbortSignal) {
  if (name === undefined) return { signal: stop }
  return {
    signal: AbortSignal.any([stop, watchPodDeletion(client, { namespace, name }, log, stop)]),
    hasExited: (holder: string) => hasReplicaExited(client, namespace, holder),
    // Retry often, because pods are replaced routinely, and no ClusterLease is bound until another replica has taken over.
    retryPeriodMs: 1000,
  }
}
