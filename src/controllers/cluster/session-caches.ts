/** Starts the informers of one managed cluster, and decides which of their events trigger a reconcile. */

import { DAEMON_SETS, type DaemonSet } from '../../api/builtin/apps.ts'
import { NODES, type Node } from '../../api/builtin/node.ts'
import { PODS, type TrimmedPod } from '../../api/builtin/pod.ts'
import { DISRUPTION_BUDGETS, type DisruptionBudget } from '../../api/builtin/policy.ts'
import type { KubeObject, ResourceType } from '../../api/resource.ts'
import { Label } from '../../api/v1alpha1/labels.ts'
import { budgetState } from '../../core/drain/budgets.ts'
import { controllerKey, podsByController } from '../../core/drain/pod.ts'
import { isEndpoint } from '../../core/nodes/availability/workloads.ts'
import type { SchedulingFacts } from '../../core/placement/model.ts'
import { sameStatus } from '../../core/status-equality.ts'
import { type Change, createInformer, type Informer, type InformerOptions } from '../../kube/cache/informer.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import type { Clock } from '../../kube/clock.ts'
import { isKubeError } from '../../kube/errors.ts'
import type { Selectors } from '../../kube/list-in-pages.ts'
import type { Log } from '../../kube/log.ts'
import type { CacheSize, Reduction } from './cache-size.ts'
import type { FollowedClient } from './followed-client.ts'
import type { SchedulingOptions, SchedulingReader } from './read-scheduling.ts'
import { createSchedulingReader } from './read-scheduling.ts'
import { trimNode } from './trim.ts'
import { createPodTrimmer, isReadByProviders } from './trim-pod.ts'

/** Index of pods by the name of their node. */
export const BY_NODE = 'node'

const BY_CONTROLLER = 'controller'
const POD_INDEXES: InformerOptions<TrimmedPod>['indexes'] = {
  [BY_NODE]: ({ spec }) => (spec?.nodeName ? [spec.nodeName] : []),
  [BY_CONTROLLER]: (pod) => [controllerKey(pod)],
}

/**
 * Returns all cached pods. It also hands the informer's index by controller to `podsByController`, so that the planner
 * need not group the pods again.
 */
export function podsToPlanWith(cache: SessionCaches['pods']): readonly TrimmedPod[] {
  const pods = cache.snapshot()
  podsByController.supply(pods, cache.groups(BY_CONTROLLER))
  return pods
}

export interface SessionCaches extends Pick<FollowedClient, 'heardAt' | 'relist' | 'onLapse'> {
  readonly nodes: Informer<Node>
  /** The pods, with the index `BY_NODE`. */
  readonly pods: Informer<TrimmedPod>
  readonly budgets: Informer<DisruptionBudget>
  readonly daemonSets: Informer<DaemonSet>
  /**
   * Returns the objects other than nodes that decide where pods can run. Kinds that cannot be read are listed in the
   * result's `unreadable`.
   */
  scheduling(options: SchedulingOptions): Promise<Omit<SchedulingFacts, 'nodes'>>
  readonly workloads: SchedulingReader['workloads']
  readonly slices: SchedulingReader['slices']
  /** Reports whether the caches of nodes, pods, budgets and DaemonSets have synced and their watches are open. */
  isCurrent(): boolean
  /** Returns the last list or watch error of a cache that is not in sync. */
  lastError(): string | undefined
  /** Returns how many objects have arrived of the paginated lists that are still running. */
  listedSoFar(): number
}

interface CachesOptions {
  readonly followed: FollowedClient
  /** The plural names of the kinds whose objects are cached with all of their fields. */
  readonly untrimmed: readonly string[]
  readonly size: CacheSize
  /**
   * Whether the cluster is too large for the operator's memory. If so, only nodes and the pods that providers read are
   * cached, which is enough to bring nodes back up. Other objects are measured and dropped.
   */
  readonly isRefused: boolean
  readonly notify: () => void
  readonly clock: Clock
  readonly log: Log
}

interface StartedCache {
  readonly informer: Informer<KubeObject>
  readonly synced: Promise<void>
}

const isInSync = (followed: FollowedClient, informer: Informer<KubeObject>, selectors?: Selectors): boolean =>
  informer.hasSynced() && followed.isFollowing(informer.type, selectors)

const whole = <T>(object: T): T => object

function clientFor<T extends KubeObject>(
  { followed, size, untrimmed, isRefused }: CachesOptions,
  { plural }: ResourceType<T>,
  { trim = whole, keep = () => undefined }: Partial<Reduction<T>>,
): KubeClient {
  return size.clientFor(followed.client, {
    trim: untrimmed.includes(plural) ? whole : trim,
    keep: isRefused ? keep : whole,
  })
}

export function startSessionCaches(cachesOptions: CachesOptions): SessionCaches & { stop(): Promise<void> } {
  const { followed, notify, clock, log } = cachesOptions
  const stopping = new AbortController()
  const started: StartedCache[] = []
  const errors = new Map<string, string>()
  const cache = <T extends KubeObject>(
    type: ResourceType<T>,
    reduction: Partial<Reduction<T>> = {},
    indexes: InformerOptions<T>['indexes'] = {},
  ) => {
    const client = clientFor(cachesOptions, type, reduction)
    const hooks = { failed: (error: unknown) => isKubeError(error) && errors.set(type.plural, error.message) }
    const informer = createInformer(client, type, { clock, log, indexes, hooks })
    started.push({ informer, synced: informer.start(stopping.signal) })
    return informer
  }
  const inSync = (informer: Informer<KubeObject>): boolean => isInSync(followed, informer)
  const watched = {
    nodes: cache(NODES, { trim: trimNode, keep: trimNode }),
    pods: cache<TrimmedPod>(
      PODS,
      { trim: createPodTrimmer(), keep: (pod) => (isReadByProviders(pod) ? pod : undefined) },
      POD_INDEXES,
    ),
    budgets: cache(DISRUPTION_BUDGETS),
    daemonSets: cache(DAEMON_SETS),
  }
  const required: readonly Informer<KubeObject>[] = Object.values(watched)
  let isHeld = false
  subscribe(watched, notify, () => isHeld)
  const optional = startOptionalCaches(cachesOptions, stopping.signal)
  return {
    ...watched,
    heardAt: followed.heardAt,
    relist: followed.relist,
    onLapse: followed.onLapse,
    isCurrent: () => required.every(inSync),
    lastError: () => required.flatMap((one) => (inSync(one) ? [] : (errors.get(one.type.plural) ?? [])))[0],
    listedSoFar: () => cachesOptions.size.listedSoFar,
    async scheduling(options) {
      isHeld = options.isHeld
      const pods = podsToPlanWith(watched.pods)
      const listed = await optional.read.all(pods, options)
      return { ...listed, pods, budgets: watched.budgets.snapshot(), daemonSets: watched.daemonSets.snapshot() }
    },
    workloads: optional.read.workloads,
    slices: optional.read.slices,
    async stop() {
      stopping.abort()
      await Promise.all(
        [...started, ...optional.started].flatMap(({ informer, synced }) => [synced, informer.stopped()]),
      )
    },
  }
}

/**
 * Starts the informers of the kinds that a session can do without. Such an informer stops silently on Forbidden or
 * NotFound. The scheduling reader then lists the kind instead, and reports any error.
 */
function startOptionalCaches(options: CachesOptions, stop: AbortSignal) {
  const { followed, clock } = options
  const started: StartedCache[] = []
  const read = createSchedulingReader({
    client: followed.client,
    clock,
    watch(type, trim, selectors) {
      const refused = new AbortController()
      const hooks = { failed: (error: unknown) => isKubeError(error, 'Forbidden', 'NotFound') && refused.abort() }
      const informer = createInformer(clientFor(options, type, { trim }), type, { ...selectors, clock, hooks })
      started.push({ informer, synced: informer.start(AbortSignal.any([stop, refused.signal])) })
      return () => (isInSync(followed, informer, selectors) ? informer.snapshot() : undefined)
    },
  })
  return { read, started }
}

/**
 * Calls `notify` for the events that need a reconcile. A large cluster never stops changing, so node heartbeats are
 * ignored. A pod event counts only if the pod's node is cordoned, or a running operation waits for the event.
 */
function subscribe(
  { nodes, pods, budgets }: Pick<SessionCaches, 'nodes' | 'pods' | 'budgets'>,
  notify: () => void,
  isHeld: () => boolean,
): void {
  nodes.on((change) => {
    if (!isHeartbeat(change)) notify()
  })
  budgets.on(({ object, old = object }) => {
    if (isHeld() && budgetState(object) === 'open' && budgetState(old) !== 'open') notify()
  })
  pods.on((change) => {
    const node = nodes.get(undefined, change.object.spec?.nodeName ?? '')
    if (node?.spec?.unschedulable || (isHeld() && isAwaited(change))) notify()
  })
}

/**
 * Reports whether a pod event matters to a running operation, which waits for pods to be scheduled and become Ready,
 * and records when a Service loses a Ready pod.
 */
function isAwaited({ type, object, old = object }: Change<TrimmedPod>): boolean {
  if (type === 'DELETED' && object.metadata.labels?.[Label.placeholderFor] !== undefined) return true
  if (!old.spec?.nodeName || isEndpoint(object) !== isEndpoint(old)) return true
  return isEndpoint(old) && (type === 'DELETED' || !sameStatus(object.metadata.labels, old.metadata.labels))
}

function isHeartbeat({ type, object, old }: Change<Node>): boolean {
  const essence = (node: Node) => trimNode({ ...node, metadata: { ...node.metadata, resourceVersion: '' } })
  return type === 'MODIFIED' && old !== undefined && sameStatus(essence(old), essence(object))
}
