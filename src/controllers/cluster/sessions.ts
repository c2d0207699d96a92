/**
 * Keeps a session for each managed cluster: a client and its informers. A session opens on first use, and closes when
 * the cluster is deleted or its connection or kubeconfig changes. It is reopened if its watches stay down, if the
 * cluster outgrows the operator's memory, or if the cluster fits again.
 */

import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import { createKeyedQueue } from '../../base/keyed-queue.ts'
import { lockOf } from '../../core/nodes/state/held-cluster.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import type { Clock } from '../../kube/clock.ts'
import type { EventRecorder } from '../../kube/events/event-recorder.ts'
import type { Log } from '../../kube/log.ts'
import { objectKey } from '../../kube/object-key.ts'
import type { ClientAt } from '../../providers/provider.ts'
import { followClient } from './followed-client.ts'
import type { MemoryBudget } from './memory-budget.ts'
import { type SessionCaches, startSessionCaches } from './session-caches.ts'
import { untrimmedKinds } from './trim.ts'

/** How long a closing session waits for its queued Events to be written. */
const FLUSH_MS = 1_000

export interface ClusterSession extends SessionCaches {
  readonly client: KubeClient
  /** Records Events in the managed cluster. */
  readonly recorder: EventRecorder
  readonly clientAt?: ClientAt | undefined
  /**
   * Present only if the cluster does not fit in the operator's memory, in which case the caches lack its pods and
   * workloads. Returns a message that says how much memory it needs.
   */
  readonly tooLarge?: (() => string) | undefined
}

/** Returns the session if its caches have the pods and workloads. */
export const ifComplete = (session: ClusterSession | undefined): ClusterSession | undefined =>
  session?.tooLarge === undefined ? session : undefined

export interface ClosableClient extends KubeClient {
  close?(): void
  readonly clientAt?: ClientAt
}

interface SessionsOptions {
  /**
   * Creates a client for the cluster.
   * @throws if the kubeconfig is missing or unusable
   */
  readonly connect: (cluster: ManagedCluster) => Promise<ClosableClient>
  /** Returns the cluster's kubeconfig from the cache. The value is used only to notice that the kubeconfig has changed. */
  readonly kubeconfigOf: (cluster: ManagedCluster) => string | undefined
  readonly recorderOf: (client: KubeClient) => EventRecorder
  readonly memory: MemoryBudget
  readonly clock: Clock
  readonly log: Log
}

export interface Sessions {
  /**
   * Returns the cluster's session, and opens it if needed.
   * @throws if no client can be created for the cluster
   */
  of(cluster: ManagedCluster): Promise<ClusterSession>
  /** Calls the listener with a cluster's key when its caches see a change that needs a reconcile, or `notify` is called. */
  on(listener: (cluster: string) => void): () => void
  /** Calls the listeners for a change that the informers do not see, such as a late answer from the provider. */
  notify(cluster: string): void
  /** Returns the keys of other ManagedClusters whose open sessions reach the same Kubernetes cluster. */
  sameClusterAs(cluster: string): string[]
  forget(cluster: string): Promise<void>
  close(): Promise<void>
}

interface OpenSession {
  readonly connection: string
  readonly session: ClusterSession
  /** The monotonic time at which the session was opened, or its caches were last seen to be in sync. */
  currentAt: number
  wasCurrent: boolean
  /** The latest version of the ManagedCluster that a caller has passed. */
  cluster: ManagedCluster
  readonly lastPageAt: () => number
  /** Reports whether the cluster is currently too large to be cached in full. */
  isTooLarge(): boolean
  close(): Promise<void>
}

/**
 * How long a session may be out of sync, without progress in a list, before it is reopened in case its credentials were
 * rotated. The first sync gets longer, because a large cluster takes time to list.
 */
const MAX_UNSYNCED_MS = { firstSync: 300_000, later: 60_000 }

export function createSessions(options: SessionsOptions): Sessions {
  const held = new Map<string, OpenSession>()
  /** Serializes access per cluster, so that concurrent reconciles share one session. */
  const queue = createKeyedQueue()
  const listeners = new Set<(cluster: string) => void>()
  const notify = (cluster: string): void => {
    for (const listener of listeners) listener(cluster)
  }
  const close = async (key: string): Promise<void> => {
    const open = held.get(key)
    held.delete(key)
    await open?.close()
  }
  const current = async (key: string, cluster: ManagedCluster): Promise<ClusterSession> => {
    const connection = fingerprint(options, cluster)
    const present = held.get(key)
    const isSame = present?.connection === connection
    if (isSame) present.cluster = cluster
    const isRefused = isSame && present.isTooLarge()
    const wasRefused = present?.session.tooLarge !== undefined
    if (isSame && isRefused === wasRefused && isUsable(present, options.clock.monotonic())) return present.session
    await close(key)
    const opened = await open(options, cluster, { connection, isRefused, notify: () => notify(key) })
    held.set(key, opened)
    return opened.session
  }
  const forget = (key: string): Promise<void> => queue.run(key, () => close(key))
  return {
    of: (cluster) => queue.run(objectKey(cluster), () => current(objectKey(cluster), cluster)),
    on(listener) {
      listeners.add(listener)
      return () => listeners.delete(listener)
    },
    notify,
    forget,
    sameClusterAs: (key) => sharingNodes(held, key),
    async close() {
      await Promise.all([...held.keys(), ...queue.busyKeys()].map(forget))
    },
  }
}

const fingerprint = ({ kubeconfigOf }: SessionsOptions, cluster: ManagedCluster): string =>
  JSON.stringify([cluster.metadata.uid, cluster.spec.connection, kubeconfigOf(cluster), untrimmedKinds(cluster)])

/**
 * Returns the keys of the other sessions that see the same Nodes. It compares the UIDs of a few Nodes, because one
 * cluster can be reached with different addresses and credentials.
 */
function sharingNodes(held: ReadonlyMap<string, OpenSession>, key: string): string[] {
  const sample = held.get(key)?.session.nodes.list().slice(0, 3) ?? []
  const shares = ({ session }: OpenSession): boolean =>
    sample.some(({ metadata }) => session.nodes.get(undefined, metadata.name)?.metadata.uid === metadata.uid)
  return [...held].flatMap(([other, open]) => (other !== key && shares(open) ? other : []))
}

function isUsable(held: OpenSession, now: number): boolean {
  if (held.session.isCurrent()) {
    held.currentAt = now
    held.wasCurrent = true
  }
  return (
    now - Math.max(held.currentAt, held.lastPageAt()) <
    (held.wasCurrent ? MAX_UNSYNCED_MS.later : MAX_UNSYNCED_MS.firstSync)
  )
}

/**
 * The minimum time before a cluster that did not fit in memory is accepted again. Accepting it means listing all of its
 * objects again, which is costly.
 */
const MIN_REFUSAL_MS = 60_000

async function open(
  { connect, recorderOf, memory, clock, log }: SessionsOptions,
  cluster: ManagedCluster,
  { connection, isRefused, notify }: { connection: string; isRefused: boolean; notify: () => void },
): Promise<OpenSession> {
  const closable = await connect(cluster)
  const followed = followClient(closable, clock, notify)
  const { client } = followed
  const untrimmed = untrimmedKinds(cluster)
  const openedAt = clock.monotonic()
  const ownLog = log.child({ cluster: objectKey(cluster) })
  let stopping: Promise<void> | undefined
  const refuse = (): void => {
    ownLog.warn({}, "the cluster does not fit in the operator's memory; its status will say how much it needs")
    stopping = caches.stop()
    notify()
  }
  const { size, fits, describe, release } = memory.allot(
    isRefused ? undefined : { refuse, isEstablished: () => opened.wasCurrent || lockOf(opened.cluster) !== undefined },
  )
  const caches = startSessionCaches({ followed, untrimmed, size, isRefused, notify, clock, log: ownLog })
  const recorder = recorderOf(client)
  const otherwise =
    untrimmed.length === 0 ? '' : `, or remove the cel health checks that read ${untrimmed.join(' or ')}`
  const fitsAgain = (): boolean => clock.monotonic() - openedAt >= MIN_REFUSAL_MS && caches.isCurrent() && fits()
  const opened: OpenSession = {
    connection,
    cluster,
    currentAt: openedAt,
    wasCurrent: false,
    lastPageAt: followed.lastPageAt,
    isTooLarge: () => (isRefused ? !fitsAgain() : stopping !== undefined),
    session: {
      ...caches,
      client,
      recorder,
      clientAt: closable.clientAt,
      tooLarge: isRefused ? () => describe() + otherwise : undefined,
    },
    async close() {
      release()
      await Promise.all([stopping ?? caches.stop(), recorder.flush(FLUSH_MS)])
      recorder.close()
      closable.close?.()
    },
  }
  return opened
}
