/** Declares the dependencies and limits of the HTTP layer, which writes through `client`, reads `caches`, and never calls a controller. */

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
import type { FullRecord } from '../core/usage/history.ts'
import type { Learn } from '../core/usage/pool-forecast.ts'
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

/** The source of random names, tokens and IDs. Tests inject their own. */
export interface RandomIds {
  /** Returns `bytes` random bytes as a hex string. */
  hex(bytes: number): string
  uuid(): string
}

/** A stored diagnostics bundle. */
export interface StoredDiagnostics {
  /** The time of the capture, in epoch milliseconds. */
  readonly capturedAt: number
  /**
   * The time at which the bundle stops being served, in epoch milliseconds. It is deleted at the next prune after that,
   * or sooner if the storage exceeds its size limit.
   */
  readonly keptUntil: number
  readonly bytes: number
  /** False if something is missing from the bundle, for example because a size or time limit was reached. */
  readonly complete: boolean
  /** Opens the bundle's JSON. */
  open(): Promise<Readable>
}

export interface DiagnosticsReader {
  /** Returns a lease's diagnostics bundle, but only if the lease belonged to `owner`, which is a caller's `ownerKey`. */
  find(leaseName: string, owner: string): Promise<StoredDiagnostics | undefined>
}

export interface LoginLinks {
  /** Returns the path of a link that logs a browser in with the rights of this token. */
  issue(token: string): string
  /** Returns a new session token for the code in a login link. Each code works only once. */
  redeem(code: string): string | undefined
  /** Returns the token that a session token stands for, or undefined for any other text. */
  tokenOf(session: string): string | undefined
}

/**
 * The limits of the HTTP server. A limit on concurrent requests is the most that one caller can use. `server/shares.ts`
 * lowers it when several callers compete.
 */
export interface HttpLimits {
  /** The maximum size of a request body. Default 1 MiB. */
  readonly bodyBytes: number
  /** The maximum number of concurrent requests to create a lease. Further ones get a 429. Default 200. */
  readonly leaseRequestsInFlight: number
  /** The maximum number of other concurrent requests that have a body. Further ones get a 429. Default 200. */
  readonly bodiesInFlight: number
  /** The maximum number of open long polls and event streams. Further ones get a 429. Default 5,000. */
  readonly waits: number
  /** The maximum number of open overview streams, each of which remembers every item that it sent. Further ones get a 429. Default 200. */
  readonly overviewStreams: number
  /** The maximum number of open requests to leased clusters, including watches. Further ones get a 429. Default 10,000. */
  readonly proxiedRequests: number
  /**
   * The sustained rate of expensive requests for each caller, above which they get 429 `rate_limited`. Cheap requests,
   * such as heartbeats and those that get, extend or release a lease, are not counted. Default 100.
   */
  readonly requestsPerSecond: number
  /** The number of requests that one caller may send in a burst before `requestsPerSecond` applies. Default 1000. */
  readonly requestBurst: number
  /** The time within which a request's body must arrive. Default 10 s. */
  readonly bodyTimeoutMs: number
  /** How long a request that creates a NodeOperation waits for the operation to lock its cluster. Default 10 s. */
  readonly operationStartMs: number
  /** The longest wait that a long poll gets, whatever its `?wait=` asks for. Default 60 s. */
  readonly longestWaitMs: number
  /** The maximum number of open tunnels (exec, attach and port-forward). Default 64. */
  readonly tunnels: number
  /** The timeout for connecting to a leased cluster, and for the handshake of a tunnel. Default 10 s. */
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
  /** The namespace of the pools, leases, AccessPolicies and their Secrets. */
  readonly namespace: string
  readonly version: string
  /**
   * Returns the base URL (without a trailing slash) and CA with which a client that sent this Host header reaches Kobe.
   * Without `host`, it returns the public URL and its CA.
   */
  endpoint(host?: string): ClientEndpoint
  readonly random: RandomIds
  /** Reads the admin kubeconfig of a ClusterInstance from the Secret `<instance>-kubeconfig`. */
  readonly guestKubeconfig: GuestKubeconfig
  readonly registry: Registry
  /** Returns the state that a reconcile of the pool would observe now, or undefined if the pool is not in the cache. */
  observePool(name: string): PoolObserved | undefined
  /** Returns the state that a reconcile would observe if this edited pool and these BootstrapConfigs were stored. */
  observeEdit(pool: ClusterPool, configs: readonly BootstrapConfig[]): PoolObserved
  /** Returns a function that lists the addons and files of a template that a member would fail to parse. */
  createSyntaxCheck(
    configs: readonly BootstrapConfig[],
  ): (template: Pick<ClusterPool['spec'], 'addons' | 'bootstraps'>) => Promise<string[]>
  /** Returns the state that a reconcile of the lease would observe now, or undefined if the lease is not in the cache. */
  observeLease(name: string): Promise<LeaseObserved | undefined>
  /** Returns the leases and members that the pool had in the last day. @throws KubeError if the record cannot be read. */
  readUsage(pool: ClusterPool): Promise<FullRecord>
  learnerOf(pool: ClusterPool): Learn
  /** Returns the recorded timeline of an operation, or undefined if there is none. @throws KubeError if it cannot be read. */
  readTimeline(operation: NodeOperation): Promise<Timeline | undefined>
  /** Read-only queries about managed clusters. */
  readonly insight: ClusterInsight
  /** Tries to read a cluster with this kubeconfig. Returns the error if that fails, and otherwise undefined. */
  tryKubeconfig(kubeconfig: string): Promise<KubeError | undefined>
  /** Runs the checks of `kobe doctor`. */
  examine(): Promise<readonly Finding[]>
  /** The machine providers that this operator can run. */
  readonly providerTypes: readonly string[]
  /** Reads the diagnostics bundles that were captured when leases ended. It is absent if this operator keeps none. */
  readonly diagnostics?: DiagnosticsReader
  /** Reports whether the pool's backend can prove that a destroyed cluster is gone. If this function is absent, no backend can. */
  readonly supportsVerifiedDestroy?: (pool: ClusterPool) => boolean
  /** Reports whether the pool's backend can copy a running cluster. If this function is absent, no backend can. */
  readonly supportsFork?: (pool: ClusterPool) => boolean
  /** Returns why this replica is not ready, such as an unsynced cache, or undefined if it is. The Kubernetes API is checked separately. */
  readonly notReady?: () => string | undefined
  /** Returns the problems of this process that need a person's attention, such as a full disk. */
  readonly ownAttention?: () => readonly Attention[]
  /** Names the status fields that an outdated CRD drops, if any. */
  readonly crdProblem?: () => Promise<string | undefined>
  readonly onStatusPruned?: (error: StatusPrunedError) => void
  /** Reports whether a scrape of `/metrics` that arrives at this port needs the token in the Secret `kobe-metrics`. */
  readonly needsMetricsToken?: (port: number | undefined) => boolean
  readonly limits?: Partial<HttpLimits>
  /** Calls the listener with a cluster's key whenever its nodes may have changed. Returns the unsubscribe function. */
  readonly onNodesChange?: (listener: (cluster: string) => void) => () => void
  /** Returns the HTML of the web page, or undefined if the page has not been built. */
  readonly readPage?: () => Promise<string | undefined>
  /** The one-time links that log a browser in. They are kept in memory, so this is absent if there may be several replicas. */
  readonly loginLinks?: LoginLinks
}
