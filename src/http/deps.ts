/** Dependencies of the HTTP layer. It writes through `client`, reads `caches`, and never calls a controller. */

import type { Readable } from 'node:stream'
import type { Registry } from 'prom-client'
import type { Secret } from '../api/builtin/core.ts'
import type { AccessPolicy } from '../api/v1alpha1/access-policy.ts'
import type { BootstrapConfig } from '../api/v1alpha1/bootstrap-config.ts'
import type { ClusterInstance } from '../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../api/v1alpha1/cluster-pool.ts'
import type { ManagedCluster } from '../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../api/v1alpha1/node-operation.ts'
import { MAX_REQUEST_BYTES } from '../base/size-limits.ts'
import type { Attention } from '../core/attention/entry.ts'
import type { Finding } from '../core/doctor/finding.ts'
import type { LeaseObserved } from '../core/lease/observed.ts'
import type { ClusterInsight } from '../core/nodes/state/cluster-insight.ts'
import type { PoolObserved } from '../core/pool/observed.ts'
import type { Timeline } from '../core/timeline/timeline.ts'
import type { UsageRecord } from '../core/usage/record.ts'
import type { Informer } from '../kube/cache/informer.ts'
import type { KubeClient } from '../kube/client/client.ts'
import type { Clock } from '../kube/clock.ts'
import type { KubeError } from '../kube/errors.ts'
import type { Log } from '../kube/log.ts'
import type { StatusPrunedError } from '../kube/pruned-status.ts'
import type { GuestKubeconfig } from './connect/guest.ts'
import type { ClientEndpoint } from './serving-tls.ts'

export interface Caches {
  readonly pools: Informer<ClusterPool>
  readonly instances: Informer<ClusterInstance>
  readonly leases: Informer<ClusterLease>
  readonly policies: Informer<AccessPolicy>
  readonly secrets: Informer<Secret>
  readonly clusters: Informer<ManagedCluster>
  readonly operations: Informer<NodeOperation>
}

/** Source of random names, tokens and IDs; tests inject their own. */
export interface RandomIds {
  /** That many random bytes in hex. */
  hex(bytes: number): string
  uuid(): string
}

/** A stored diagnostics bundle. */
export interface StoredDiagnostics {
  /** Epoch milliseconds. */
  readonly capturedAt: number
  /** When it is removed at the latest, epoch milliseconds. */
  readonly keptUntil: number
  readonly bytes: number
  /** False if a size or time limit truncated it. */
  readonly complete: boolean
  /** Opens the bundle's JSON. */
  open(): Promise<Readable>
}

export interface DiagnosticsReader {
  /** Finds a bundle only for its owner (`ownerKey`). */
  find(leaseName: string, owner: string): Promise<StoredDiagnostics | undefined>
}

export interface LoginLinks {
  /** Returns the path of a link that hands this token to a browser. */
  issue(token: string): string
  /** Returns the token, once. */
  redeem(code: string): string | undefined
}

/** Limits on what is open at a time are for one principal; `server/shares.ts` says how several share them. */
export interface HttpLimits {
  /** Maximum body size under /v1. Default 1 MiB. */
  readonly bodyBytes: number
  /** Concurrent lease requests; more get a 429. Default 200. */
  readonly leaseRequestsInFlight: number
  /** Other concurrent requests with a body; more get a 429. Default 200. */
  readonly bodiesInFlight: number
  /** Long polls and event streams open at a time; more get a 429. Default 5,000. */
  readonly waits: number
  /** Streams of the overview open at a time, each of which remembers every item that it sent; more get a 429. Default 200. */
  readonly overviewStreams: number
  /** Requests to leased clusters open at a time, watches included; more get a 429. Default 10,000. */
  readonly proxiedRequests: number
  /**
   * Sustained rate per principal; above it, 429 `rate_limited`. Getting, waiting for, extending and releasing a lease, and
   * heartbeats, are exempt. Default 100.
   */
  readonly requestsPerSecond: number
  /** Requests that one principal may send at once. Default 1000. */
  readonly requestBurst: number
  /** Time in which a body under /v1 must have arrived. Default 10 s. */
  readonly bodyTimeoutMs: number
  /** How long a create request waits for the operation to acquire its cluster. Default 10 s. */
  readonly operationStartMs: number
  /** Cap on `?wait=`. Default 60 s. */
  readonly longestWaitMs: number
  /** Tunnels (exec, attach, port-forward) open at a time. Default 64. */
  readonly tunnels: number
  /** Time to reach a leased cluster, and for the handshake of a tunnel. Default 10 s. */
  readonly dialTimeoutMs: number
}

export const DEFAULT_LIMITS: HttpLimits = {
  bodyBytes: MAX_REQUEST_BYTES,
  leaseRequestsInFlight: 200,
  bodiesInFlight: 200,
  waits: 5_000,
  overviewStreams: 200,
  proxiedRequests: 10_000,
  requestsPerSecond: 100,
  requestBurst: 1000,
  bodyTimeoutMs: 10_000,
  operationStartMs: 10_000,
  longestWaitMs: 60_000,
  tunnels: 64,
  dialTimeoutMs: 10_000,
}

export interface HttpDeps {
  readonly client: KubeClient
  readonly caches: Caches
  readonly clock: Clock
  readonly log: Log
  /** Namespace of pools, leases, policies and their Secrets. */
  readonly namespace: string
  readonly version: string
  /** The base URL (no trailing slash) and CA for a client that sent this Host header; without one, the public ones. */
  endpoint(host?: string): ClientEndpoint
  readonly random: RandomIds
  /** The admin kubeconfig text of an instance (from the Secret `<instance>-kubeconfig`). */
  readonly guestKubeconfig: GuestKubeconfig
  readonly registry: Registry
  /** What a reconcile of the pool would observe now; undefined if it is not cached. */
  observePool(name: string): PoolObserved | undefined
  /** What it would observe if this pool and these BootstrapConfigs were stored. */
  observeEdit(pool: ClusterPool, configs: readonly BootstrapConfig[]): PoolObserved
  /** Returns a function that lists the addons and files of a template that a member would fail to parse. */
  createSyntaxCheck(
    configs: readonly BootstrapConfig[],
  ): (template: Pick<ClusterPool['spec'], 'addons' | 'bootstraps'>) => Promise<string[]>
  /** What a reconcile of the lease would observe now; undefined if it is not cached. */
  observeLease(name: string): Promise<LeaseObserved | undefined>
  /** The leases and members that the pool had in the last day. @throws KubeError */
  readUsage(pool: ClusterPool): Promise<UsageRecord>
  /** Undefined if nothing was recorded. @throws KubeError */
  readTimeline(operation: NodeOperation): Promise<Timeline | undefined>
  /** Read-only queries about managed clusters. */
  readonly insight: ClusterInsight
  /** Returns why a cluster cannot be read with this kubeconfig, if it cannot. */
  tryKubeconfig(kubeconfig: string): Promise<KubeError | undefined>
  /** Runs the checks of `kobe doctor`. */
  examine(): Promise<readonly Finding[]>
  /** The machine providers that this operator can run. */
  readonly providerTypes: readonly string[]
  /** Reads the bundles that were captured when leases ended. Absent if none are kept. */
  readonly diagnostics?: DiagnosticsReader
  /** Whether the pool's backend can prove a cleanup. If absent, no backend can. */
  readonly supportsVerifiedDestroy?: (pool: ClusterPool) => boolean
  /** Whether the pool's backend can copy a running cluster. If absent, no backend can. */
  readonly supportsFork?: (pool: ClusterPool) => boolean
  /** Why this replica is not ready, such as an unsynced cache. The Kubernetes API is checked separately. */
  readonly notReady?: () => string | undefined
  /** What this process needs a person for, such as a full disk. */
  readonly ownAttention?: () => readonly Attention[]
  /** Names the status fields that an outdated CRD drops, if any. */
  readonly crdProblem?: () => Promise<string | undefined>
  readonly onStatusPruned?: (error: StatusPrunedError) => void
  /** `/metrics` needs the token in the Secret `kobe-metrics`. Default: it is open. */
  readonly metricsAuth?: boolean
  readonly limits?: Partial<HttpLimits>
  /** Calls the listener with a cluster's key whenever its nodes may have changed. Returns the unsubscribe function. */
  readonly onNodesChange?: (listener: (cluster: string) => void) => () => void
  /** Returns the document of the web page, or undefined if it is not built. */
  readonly readPage?: () => Promise<string | undefined>
  /** Absent if there may be several replicas. */
  readonly loginLinks?: LoginLinks
}
