/** The dependencies that all controllers share. They are built once, in `src/operator/`. */

import type { Backend } from '../backends/backend.ts'
import type { LastProbe } from '../core/lease/queue-view.ts'
import type { KubeClient } from '../kube/client/client.ts'
import type { ControllerRuntime } from '../kube/controller/controller.ts'
import type { EventRecorder } from '../kube/events/event-recorder.ts'
import type { Provider } from '../providers/provider.ts'
import type { ControllerCaches } from './caches.ts'
import type { HealthMonitor } from './cluster/health/monitor.ts'
import type { NodeMeter } from './cluster/meter.ts'
import type { ProviderLinks } from './cluster/provider/provider-link.ts'
import type { Sessions } from './cluster/sessions.ts'
import type { CrdGuard } from './crd-guard.ts'
import type { Departures } from './departures.ts'
import type { ChartSettings } from './instance/setup/charts/helm.ts'
import type { DiagnosticsStore } from './lease/diagnostics/store.ts'
import type { LeaseActivity } from './lease/lease-activity.ts'
import type { OperatorMetrics } from './metrics.ts'
import type { Timelines } from './node-operation/timelines.ts'
import type { Forecasts } from './pool/forecasts.ts'
import type { SpecInputs } from './pool/spec-inputs.ts'
import type { UsageLog } from './pool/usage-log.ts'

export { BY_CLUSTER, BY_INSTANCE, BY_LEASE, BY_NAME, BY_POOL, type ControllerCaches } from './caches.ts'

/** The facts about this operator that are recorded in a member's `status.createdWith`. `syncImage` is also an input of the spec hash. */
export interface OperatorFacts {
  readonly version: string
  /** The syncer image from `KOBE_SYNC_IMAGE`. Only vkobe pools use it. */
  readonly syncImage?: string
}

export interface ControllerDeps extends Required<ControllerRuntime> {
  readonly client: KubeClient
  readonly caches: ControllerCaches
  /** The result of each member's latest health probe, whichever controller ran it, by instance UID. */
  readonly probes: Map<string, LastProbe>
  readonly activity: LeaseActivity
  readonly usage: UsageLog
  readonly forecasts: Forecasts
  readonly departures: Departures
  /** The backends that create clusters, by type. */
  readonly backends: ReadonlyMap<string, Backend>
  /** Pauses the pool, instance and lease controllers while one of their CRDs is outdated. */
  readonly crdGuard: CrdGuard
  /** Pauses the controllers of managed clusters and node operations while one of their CRDs is outdated, independently of pools. */
  readonly nodeCrdGuard: CrdGuard
  /** Why the API server last refused to create a member, by pool key. */
  readonly createRefusals: Map<string, string>
  /** The time at which to try again to store a template that the API server has refused, by pool key and template digest. */
  readonly storeRefusals: Map<string, Map<string, number>>
  readonly specInputs: SpecInputs
  /** The settings for running Helm. If they are undefined, chart addons cannot be installed. */
  readonly charts?: ChartSettings | undefined
  /** Stores the diagnostics of leases. Without it, none are collected. */
  readonly diagnostics?: DiagnosticsStore
  readonly recorder: EventRecorder
  readonly metrics: OperatorMetrics
  readonly operator: OperatorFacts
  /** Generates UUIDs and secrets. */
  readonly random: { uuid(): string; hex(bytes: number): string }
  /** Connections to the managed clusters. */
  readonly sessions: Sessions
  /** The providers that run machines, by type. */
  readonly providers: ReadonlyMap<string, Provider>
  /** The connection to each managed cluster's provider, with its caches and backoff. */
  readonly providerLinks: ProviderLinks
  /** Runs the health checks of the managed clusters. */
  readonly health: HealthMonitor
  readonly timelines: Timelines
  readonly meter: NodeMeter
  /** The name of the Node that this process runs on. A rollout changes that node last. */
  readonly ownNode?: string
  /** Returns the HTTP proxy for notifications to this URL, if any. */
  readonly proxyFor: (url: URL) => URL | undefined
}
