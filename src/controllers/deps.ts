/** Dependencies shared by all controllers, built once by the composition root. */

import type { ConfigMap, Secret } from '../api/builtin/core.ts'
import type { AccessPolicy } from '../api/v1alpha1/access-policy.ts'
import type { BootstrapConfig } from '../api/v1alpha1/bootstrap-config.ts'
import type { ClusterInstance } from '../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../api/v1alpha1/cluster-pool.ts'
import type { ManagedCluster } from '../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../api/v1alpha1/node-operation.ts'
import type { Backend, BackendRenderer } from '../backends/backend.ts'
import type { LastProbe } from '../core/lease/last-probe.ts'
import type { Informer } from '../kube/cache/informer.ts'
import type { OwnWrites } from '../kube/cache/own-writes.ts'
import type { KubeClient } from '../kube/client/client.ts'
import type { ControllerRuntime } from '../kube/controller/create-controller.ts'
import type { EventRecorder } from '../kube/events/event-recorder.ts'
import type { Provider } from '../providers/provider.ts'
import type { HealthMonitor } from './cluster/health/monitor.ts'
import type { NodeMeter } from './cluster/meter.ts'
import type { ProviderLinks } from './cluster/provider/provider-link.ts'
import type { Sessions } from './cluster/sessions.ts'
import type { CrdGuard } from './crd-guard.ts'
import type { DiagnosticsStore } from './lease/diagnostics/store.ts'
import type { LeaseActivity } from './lease/lease-activity.ts'
import type { OwnTokens } from './lease/own-tokens.ts'
import type { OperatorMetrics } from './metrics.ts'
import type { SpecInputs } from './pool/spec-inputs.ts'

/** Index of instances by their own name: a backend knows no namespace. */
export const BY_NAME = 'name'
/** Index of instances and leases by the name of their pool. */
export const BY_POOL = 'pool'
/** Index of leases by the name of the instance they are bound to, or about to be. */
export const BY_INSTANCE = 'instance'
/** Index of instances by the UID of the lease that they name. */
export const BY_LEASE = 'lease'
/** Index of operations by the name of their cluster. */
export const BY_CLUSTER = 'cluster'

/** Shared by the controllers and the HTTP API, so each sees the others' writes at once. */
export interface ControllerCaches {
  readonly pools: Informer<ClusterPool>
  /** Indexed: `BY_POOL`, `BY_NAME`, `BY_LEASE`. */
  readonly instances: Informer<ClusterInstance>
  /** Indexed: `BY_POOL`, `BY_INSTANCE`. */
  readonly leases: Informer<ClusterLease>
  readonly bootstraps: Informer<BootstrapConfig>
  readonly policies: Informer<AccessPolicy>
  readonly secrets: Informer<Secret>
  readonly clusters: Informer<ManagedCluster>
  /** Indexed: `BY_CLUSTER`. */
  readonly operations: Informer<NodeOperation>
  /** Rotate and freeze triggers. */
  readonly triggers: Informer<ConfigMap>
}

/** What this process wrote and the caches may not show yet; shared, so that controllers see each other's writes at once. */
export interface OwnObjects {
  readonly pools: OwnWrites<ClusterPool>
  readonly instances: OwnWrites<ClusterInstance>
  readonly leases: OwnWrites<ClusterLease>
  readonly tokens: OwnTokens
}

/** Configuration of the operator that shapes members: source 2 of the spec hash, and what `createdWith` records. */
export interface OperatorFacts {
  readonly version: string
  /** `KOBE_SYNC_IMAGE`; vkobe pools only. */
  readonly syncImage?: string
}

export interface ControllerDeps extends Required<ControllerRuntime> {
  readonly client: KubeClient
  readonly caches: ControllerCaches
  readonly own: OwnObjects
  /** The latest probes from any controller, by instance UID. */
  readonly probes: Map<string, LastProbe>
  readonly signs: LeaseActivity
  /** The backends that create clusters, by type. */
  readonly backends: ReadonlyMap<string, Backend>
  /** Describes what a backend would create, by type. Includes backends that this operator cannot run. */
  readonly renderers: ReadonlyMap<string, BackendRenderer>
  /** Guards pools, instances and leases. */
  readonly crdGuard: CrdGuard
  /** Guards managed clusters and node operations, which pause independently of pools. */
  readonly nodeCrdGuard: CrdGuard
  /** Why the API server last refused to create a member, by pool key. */
  readonly createRefusals: Map<string, string>
  readonly specInputs: SpecInputs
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
  /** Every call to a provider goes through these. */
  readonly providerLinks: ProviderLinks
  /** Runs the health checks of the managed clusters. */
  readonly health: HealthMonitor
  readonly meter: NodeMeter
  /** The Node that this process runs on; it is rolled last. */
  readonly ownNode?: string
  /** Returns the HTTP proxy for notifications to this URL, if any. */
  readonly proxyFor: (url: URL) => URL | undefined
}
