/** Builds the dependencies that the operator's controllers share, and runs the controllers. */

import { randomUUID } from 'node:crypto'
import { Registry } from 'prom-client'
import { OPERATOR_NAME } from '../api/v1alpha1/labels.ts'
import type { ManagedCluster } from '../api/v1alpha1/managed-cluster.ts'
import type { Backend } from '../backends/backend.ts'
import { omitUndefined } from '../base/omit-undefined.ts'
import { processEnv } from '../config.ts'
import { createClusterController } from '../controllers/cluster/controller.ts'
import type { AsyncCheck } from '../controllers/cluster/health/check.ts'
import { createHealthMonitor } from '../controllers/cluster/health/monitor.ts'
import { heapLimit, MemoryBudget } from '../controllers/cluster/memory-budget.ts'
import { createNodeMeter } from '../controllers/cluster/meter.ts'
import { createProviderLinks } from '../controllers/cluster/provider/provider-link.ts'
import { createSessions } from '../controllers/cluster/sessions.ts'
import { createCrdGuard } from '../controllers/crd-guard.ts'
import { Departures } from '../controllers/departures.ts'
import type { ControllerCaches, ControllerDeps } from '../controllers/deps.ts'
import { createInstanceController } from '../controllers/instance/controller.ts'
import type { ChartSettings } from '../controllers/instance/setup/charts/helm.ts'
import { createLeaseController } from '../controllers/lease/controller.ts'
import { followLeaseActivity } from '../controllers/lease/lease-activity.ts'
import { controllerMetrics, createOperatorMetrics } from '../controllers/metrics.ts'
import { createOperationController } from '../controllers/node-operation/controller.ts'
import { Timelines } from '../controllers/node-operation/timelines.ts'
import { createNotificationController } from '../controllers/notifications/controller.ts'
import { createPoolController } from '../controllers/pool/controller.ts'
import { Forecasts } from '../controllers/pool/forecasts.ts'
import { createSpecInputs } from '../controllers/pool/spec-inputs.ts'
import { UsageLog } from '../controllers/pool/usage-log.ts'
import { createRotationController } from '../controllers/rotation/controller.ts'
import { createIgnoredTriggerController } from '../controllers/rotation/ignored-triggers.ts'
import type { KubeClient } from '../kube/client/client.ts'
import type { FallbackOptions } from '../kube/client/fallback-client.ts'
import type { Clock } from '../kube/clock.ts'
import type { Controller } from '../kube/controller/controller.ts'
import { createEventRecorder } from '../kube/events/event-recorder.ts'
import type { Log } from '../kube/log.ts'
import { objectKey } from '../kube/object-key.ts'
import { environmentProxy } from '../net/request.ts'
import type { Provider } from '../providers/provider.ts'
import { KOBE_VERSION } from '../version.ts'
import { createProviders } from './catalog.ts'
import { cachedKubeconfig, connectCluster, followKubeconfigs } from './connect-cluster.ts'
import { randomHex } from './random-hex.ts'

export interface ControllerDepsOptions extends Pick<ControllerDeps, 'diagnostics' | 'ownNode'> {
  readonly client: KubeClient
  readonly caches: ControllerCaches
  /** The name of this replica, which Events show as their reporting instance. */
  readonly identity: string
  /** The program that Events show as their source. Default: the operator. */
  readonly component?: string
  readonly backends: readonly Backend[]
  /** The machine providers. Default: every implemented provider. */
  readonly providers?: readonly Provider[]
  /** How the API servers of managed clusters are probed; see `FallbackOptions` for the defaults. */
  readonly probing?: Omit<FallbackOptions, 'clock'>
  /** Returns the client for a managed cluster. By default, Kobe connects as the cluster's spec says. */
  readonly clientOf?: (cluster: ManagedCluster) => KubeClient | undefined
  /** Runs the health checks that are commands. Only `kobe node maintain` has such checks. */
  readonly runCheckCommand?: AsyncCheck | undefined
  /** The memory that the caches of managed clusters may use. Default: a share of this process's heap. */
  readonly memory?: MemoryBudget | undefined
  /** Whether the embedded members stop with this process, so that the time until its next start is no idle time. */
  readonly stopsMembers?: boolean | undefined
  /** The metrics registry. Default: a new one. */
  readonly registry?: Registry
  /** The image of the syncer in vkobe members, from `KOBE_SYNC_IMAGE`. */
  readonly syncImage?: string
  /** The settings for installing Helm charts as addons. If they are absent, no chart is installed. */
  readonly charts?: ChartSettings | undefined
  readonly clock: Clock
  readonly log: Log
}

export function createControllerDeps(options: ControllerDepsOptions): ControllerDeps {
  const { client, caches, clock, log, identity, backends, registry = new Registry() } = options
  const { providers = createProviders({ client, clock, log }) } = options
  const recorderOf = (target: KubeClient) =>
    createEventRecorder({
      client: target,
      component: options.component ?? OPERATOR_NAME,
      instance: identity,
      clock,
      log,
    })
  const recorder = recorderOf(client)
  const metrics = createOperatorMetrics(registry)
  const meter = createNodeMeter({ registry, clock, log })
  const sessions = createSessions({
    connect: async (cluster) =>
      options.clientOf?.(cluster) ?? (await connectCluster(client, cluster, { ...options.probing, clock }, log)),
    kubeconfigOf: (cluster) => cachedKubeconfig(caches, cluster),
    recorderOf,
    memory: options.memory ?? new MemoryBudget(heapLimit(processEnv()['NODE_OPTIONS'])),
    clock,
    log,
  })
  const ofPools = { client, caches, clock, log, recorder, backends: byType(backends) }
  const usage = new UsageLog({ ...ofPools, stopsMembers: options.stopsMembers })
  const deps: ControllerDeps = omitUndefined({
    client,
    caches,
    clock,
    log,
    recorder,
    metrics,
    meter,
    sessions,
    timelines: new Timelines({ client, clock, log }),
    controllerMetrics: (name) => controllerMetrics(metrics, name),
    random: { uuid: () => randomUUID(), hex: randomHex },
    jitter: Math.random,
    probes: new Map(),
    departures: new Departures(),
    activity: followLeaseActivity(caches.leases, clock),
    usage,
    forecasts: new Forecasts(ofPools, usage),
    backends: byType(backends),
    providers: byType(providers),
    providerLinks: createProviderLinks({ providers, clock, log, notify: sessions.notify }),
    health: createHealthMonitor({
      client,
      clock,
      log,
      notify: sessions.notify,
      runCommand: options.runCheckCommand,
      checked: (result) => meter.checked(result),
    }),
    storeRefusals: new Map(),
    specInputs: createSpecInputs(options.charts?.isLocal),
    charts: options.charts,
    crdGuard: createCrdGuard({ client, clock, log, recorder }),
    nodeCrdGuard: createCrdGuard({ client, clock, log, recorder }),
    createRefusals: new Map(),
    diagnostics: options.diagnostics,
    operator: omitUndefined({ version: KOBE_VERSION, syncImage: options.syncImage }),
    proxyFor: environmentProxy,
    ownNode: options.ownNode,
  })
  forgetDeleted(deps)
  followKubeconfigs(deps)
  return deps
}

const byType = <T extends { readonly type: string }>(items: readonly T[]): Map<string, T> =>
  new Map(items.map((item) => [item.type, item]))

/**
 * Drops the metrics of deleted pools and the connections of deleted clusters. This runs on followers too, because their
 * HTTP API also labels metrics by pool and connects to managed clusters.
 */
function forgetDeleted({ caches, metrics, sessions, providerLinks, log }: ControllerDeps): void {
  caches.pools.on(({ type, object }) => {
    if (type !== 'DELETED') return
    const pool = object.metadata.name
    metrics
      .forgetPool(pool)
      .catch((err: unknown) => log.error({ pool, err }, 'cannot remove the metrics of a deleted pool'))
  })
  caches.clusters.on(({ type, object }) => {
    if (type !== 'DELETED') return
    const key = objectKey(object)
    providerLinks.forget(key)
    sessions
      .forget(key)
      .catch((err: unknown) => log.error({ cluster: key, err }, 'cannot disconnect from a deleted cluster'))
  })
}

const CONTROLLERS: readonly ((deps: ControllerDeps) => Controller)[] = [
  createPoolController,
  createInstanceController,
  createLeaseController,
  createClusterController,
  createRotationController,
  createIgnoredTriggerController,
  createOperationController,
  createNotificationController,
]

/** Runs all controllers until the signal aborts, then waits for reconciles in progress and disconnects from managed clusters. */
export async function runControllers(deps: ControllerDeps, signal: AbortSignal): Promise<void> {
  // A link to a provider waits for the previous leader's calls to finish, counting from the link's creation. A link
  // that an HTTP request opened before this replica became leader would wait too briefly, so close all links first.
  deps.providerLinks.close()
  deps.health.start()
  const stopMeter = deps.meter.follow(deps.caches)
  signal.addEventListener('abort', deps.providerLinks.close, { once: true })
  await Promise.all([
    ...CONTROLLERS.map((create) => create(deps).run(signal)),
    deps.usage.keepSaving(deps.client, signal),
    deps.forecasts.keepRenewing(signal),
  ])
  stopMeter()
  deps.providerLinks.close()
  await deps.health.stop()
  await deps.sessions.close()
}

const SAVE_MS = 2_000

/**
 * Stores the pool usage and operation timelines that exist only in memory. It gives up after `SAVE_MS`, so that an
 * unresponsive API server cannot delay the shutdown.
 */
export async function saveHistory({ usage, timelines, clock }: ControllerDeps): Promise<void> {
  const saved = new AbortController()
  await Promise.race([Promise.all([usage.saveAtEnd(), timelines.save()]), clock.after(SAVE_MS, saved.signal)])
  saved.abort()
}
