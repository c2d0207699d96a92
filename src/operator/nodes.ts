/** Wiring of the ManagedCluster and NodeOperation controllers. */

import { Registry } from 'prom-client'
import { CONFIG_MAPS } from '../api/builtin/core.ts'
import { Label, OPERATOR_NAME } from '../api/v1alpha1/labels.ts'
import { MANAGED_CLUSTERS, NODE_OPERATIONS } from '../api/v1alpha1/resources.ts'
import { omitUndefined } from '../base/omit-undefined.ts'
import type { NodeCaches } from '../controllers/cluster/caches.ts'
import { BY_CLUSTER } from '../controllers/cluster/caches.ts'
import { createClusterController } from '../controllers/cluster/controller.ts'
import type { NodeDeps } from '../controllers/cluster/deps.ts'
import { createHealthMonitor } from '../controllers/cluster/health/monitor.ts'
import { createNodeMeter } from '../controllers/cluster/meter.ts'
import { createProviderLinks } from '../controllers/cluster/provider/provider-link.ts'
import { createSessions } from '../controllers/cluster/sessions.ts'
import { createCrdGuard } from '../controllers/crd-guard.ts'
import { createOperationController } from '../controllers/node-operation/controller.ts'
import { createNotificationController } from '../controllers/notifications/controller.ts'
import { createRotationController } from '../controllers/rotation/controller.ts'
import { createIgnoredTriggerController } from '../controllers/rotation/ignored-triggers.ts'
import { createInformer } from '../kube/cache/informer.ts'
import type { KubeClient } from '../kube/client/client.ts'
import type { FallbackOptions } from '../kube/client/fallback-client.ts'
import type { Clock } from '../kube/clock.ts'
import type { Controller } from '../kube/controller/controller.ts'
import { createEventRecorder } from '../kube/events/event-recorder.ts'
import type { Log } from '../kube/log.ts'
import { objectKey } from '../kube/object-key.ts'
import { environmentProxy } from '../net/request.ts'
import type { Provider } from '../providers/provider.ts'
import { ownWritesOf } from './caches.ts'
import { createProviders } from './catalog.ts'
import { connectCluster } from './connect-cluster.ts'

export interface NodeDepsOptions extends Pick<NodeDeps, 'recorder' | 'metrics'> {
  readonly client: KubeClient
  readonly caches: NodeCaches
  /** The reporting instance in Events on the managed clusters. */
  readonly identity?: string
  /** Registry for cluster and operation metrics. Default: a private one. */
  readonly registry?: Registry
  /** The Node this process runs on; it is rolled last. */
  readonly ownNode?: string
  /** Default: every implemented provider. */
  readonly providers?: readonly Provider[]
  /** How the clusters' API servers are probed; see `FallbackOptions` for the defaults. */
  readonly probing?: Omit<FallbackOptions, 'clock'>
  readonly clock: Clock
  readonly log: Log
}

interface NodeCacheOptions {
  readonly client: KubeClient
  readonly namespace: string
  readonly clock: Clock
  readonly log: Log
}

export function createNodeCaches({ client, namespace, clock, log }: NodeCacheOptions): NodeCaches {
  const common = { namespace, clock, log }
  return {
    clusters: createInformer(client, MANAGED_CLUSTERS, common),
    triggers: createInformer(client, CONFIG_MAPS, { ...common, labelSelector: Label.trigger }),
    operations: createInformer(client, NODE_OPERATIONS, {
      ...common,
      indexes: { [BY_CLUSTER]: ({ spec }) => [spec.clusterRef.name] },
    }),
  }
}

/** An older Role may not list triggers, which must not keep the operator from serving pools. */
export const requiredCaches = ({ clusters, operations }: NodeCaches) => ({ clusters, operations })

/** Starts all caches. Resolves when the required ones have synced, or on abort. */
export async function startNodeCaches(
  { clusters, operations, triggers }: NodeCaches,
  signal: AbortSignal,
): Promise<void> {
  const required = Promise.all([clusters.start(signal), operations.start(signal)])
  await Promise.race([required, triggers.start(signal).then(() => required)])
}

export function createNodeDeps(options: NodeDepsOptions): NodeDeps {
  const { client, caches, clock, log, recorder, metrics, ownNode } = options
  const sessions = createSessions({
    connect: (cluster) => connectCluster(client, cluster, { ...options.probing, clock }, log),
    recorderOf: (inner) =>
      createEventRecorder({ client: inner, component: OPERATOR_NAME, instance: options.identity ?? '', clock, log }),
    clock,
    log,
  })
  const meter = createNodeMeter({ registry: options.registry ?? new Registry(), clock, log })
  const providers = options.providers ?? createProviders({ client, clock, log })
  const deps: NodeDeps = omitUndefined({
    client,
    caches,
    clock,
    log,
    recorder,
    metrics,
    own: { clusters: ownWritesOf(caches.clusters), operations: ownWritesOf(caches.operations) },
    sessions,
    providers: new Map(providers.map((provider) => [provider.type, provider])),
    providerLinks: createProviderLinks({ providers, clock, log, notify: sessions.tell }),
    meter,
    health: createHealthMonitor({
      client,
      clock,
      log,
      tell: sessions.tell,
      checked: (result) => meter.checked(result),
    }),
    crdGuard: createCrdGuard({ client, clock, log, recorder }),
    proxyFor: environmentProxy,
    random: Math.random,
    ownNode,
  })
  forgetDeletedClusters(deps)
  return deps
}

/** Runs on followers too, because their HTTP API connects to clusters. */
function forgetDeletedClusters({ caches, sessions, providerLinks, log }: NodeDeps): void {
  caches.clusters.on(({ type, object }) => {
    if (type !== 'DELETED') return
    const key = objectKey(object)
    providerLinks.forget(key)
    sessions
      .forget(key)
      .catch((err: unknown) => log.error({ cluster: key, err }, 'cannot disconnect from a deleted cluster'))
  })
}

const CONTROLLERS: readonly ((deps: NodeDeps) => Controller)[] = [
  createClusterController,
  createRotationController,
  createIgnoredTriggerController,
  createOperationController,
  createNotificationController,
]

/** Runs until the signal aborts, then waits for reconciles in progress and closes all connections. */
export async function runNodeControllers(deps: NodeDeps, signal: AbortSignal): Promise<void> {
  // A link dates the takeover, and one that served HTTP requests before it would cut short the wait for the last leader's calls.
  deps.providerLinks.close()
  deps.health.start()
  const stopMeter = deps.meter.follow(deps.caches)
  signal.addEventListener('abort', deps.providerLinks.close, { once: true })
  await Promise.all(CONTROLLERS.map((create) => create(deps).run(signal)))
  stopMeter()
  deps.providerLinks.close()
  await deps.health.stop()
  await deps.sessions.close()
}
