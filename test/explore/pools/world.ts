/**
 * The explored world: one pool's objects as an API server stores them, the clusters behind them, and the operator's memory. It is
 * immutable, so every change creates a new world that shares the unchanged parts.
 *
 * Time is logical. One tick is longer than every delay except `creatingTimeout` and the TTL of a lease, which take two, so ages matter only
 * as 0, 1, 2 or more ticks.
 */

import type { Secret } from '../../../src/api/builtin/core.ts'
import { formatTimestamp } from '../../../src/api/timestamp.ts'
import type { BootstrapConfig } from '../../../src/api/v1alpha1/bootstrap-config.ts'
import type { ClusterInstance } from '../../../src/api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../../src/api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../../src/api/v1alpha1/cluster-pool.ts'
import type { Evidence } from '../../../src/core/instance/observed.ts'
import type { LastProbe } from '../../../src/core/lease/queue-view.ts'
import type { Expectation } from '../../../src/kube/cache/expectations.ts'
import { isFinalized } from '../../support/fakes/write-rules.ts'
import { T0 } from '../../support/fixtures/builders.ts'
import type { WorldConfig } from './config.ts'
import type { Pass } from './pass.ts'
import type { Pruning } from './pruning.ts'

export const TICK_MS = 400_000

export type ClusterState = 'booting' | 'hanging' | 'full' | 'failed' | 'running' | 'sick' | 'dying'

/**
 * The cluster survives its destruction. `stuck`: the backend says so. `throws`: `destroy` fails. With the others `destroy`
 * claims success, and `inspect` sees the cluster (`lies`), fails (`blind`) or leaves it out (`silent`).
 */
export type CleanupFault = 'stuck' | 'throws' | 'lies' | 'blind' | 'silent'

export interface Cluster {
  readonly version: string
  readonly state: ClusterState
  readonly fault?: CleanupFault | undefined
  /** The version of the template that a golden or restored cluster has the objects of. */
  readonly holds?: string
  /** What every save or restore answers. */
  readonly copyFault?: 'Failed' | 'Copying'
}

export type KindName = 'pool' | 'instances' | 'leases'

/** The objects of the operator's caches. */
export interface Objects {
  readonly pool: ClusterPool | undefined
  readonly instances: readonly ClusterInstance[]
  readonly leases: readonly ClusterLease[]
}

/** A kind whose watch lags: its objects as the caches show them, own writes included, and the version they are at. */
export interface Lag {
  readonly kind: KindName
  readonly seen: Objects
  readonly at: number
}

export type ControllerName = 'pool' | 'instance' | 'lease'

/** A reconcile that is paused before one of its writes. */
export interface Suspended {
  readonly pass: Pass
  readonly write: number
}

/** The operator's in-memory state, which a crash loses. */
export interface Memory {
  readonly evidence: ReadonlyMap<string, Evidence>
  readonly probes: ReadonlyMap<string, LastProbe>
  readonly expected: readonly Expectation[]
  /** Members and leases that are gone and that a lagging cache still shows, by UID. */
  readonly gone: readonly string[]
  /** A reconcile that is paused between two of its writes. */
  readonly suspended?: Suspended
  readonly lag?: Lag
}

export interface Budget {
  readonly claims: number
  readonly releases: number
  readonly edits: number
  /** Commands of `kobe pool`. */
  readonly commands: number
  readonly crashes: number
  readonly lostAnswers: number
  readonly pauses: number
  readonly lags: number
  readonly failures: number
  readonly sickness: number
  readonly deletes: number
  /** Statuses of members that are changed by hand. */
  readonly hands: number
  /** CRDs that are replaced by older ones. */
  readonly downgrades: number
  /** Retries and releases of quarantined members. */
  readonly requests: number
  /** Ticks that may pass while work is still in progress. */
  readonly slow: number
}

/** What people have been promised about the next leased member. */
export interface Promised {
  /** The hash of the paused revision. */
  readonly only?: string | undefined
  /** The hash of the undone revision, unless only its gates were undone. */
  readonly never?: string | undefined
  /** The manifest of the undone addon. */
  readonly neverAddon?: string | undefined
  /** The undo took back an edit of the shared BootstrapConfig, so whoever edits that again owns the pin. */
  readonly endsWithShared?: boolean
}

export interface World extends Objects {
  readonly config: WorldConfig
  readonly now: number
  /** The last number used for a resource version, UID or binding ID. */
  readonly serial: number
  readonly clusters: ReadonlyMap<string, Cluster>
  /** What each snapshot holds, by the UID of its golden member. */
  readonly snapshots?: Readonly<Record<string, string>>
  /** The Secrets with the templates of the revisions. */
  readonly templates: readonly Secret[]
  /** A BootstrapConfig that another team edits. Only a pool with `spec.bootstraps` has one. */
  readonly shared?: BootstrapConfig
  readonly promised?: Promised | undefined
  /** UIDs of members whose kubeconfig Secret exists. */
  readonly kubeconfigs: readonly string[]
  /** UIDs of leases whose connect token exists. */
  readonly tokens: readonly string[]
  readonly memory: Memory
  readonly budget: Budget
  readonly pruning?: Pruning | undefined
  /** UIDs of living members that were ever leased. */
  readonly used: readonly string[]
  readonly violations: readonly string[]
}

export const EMPTY_MEMORY: Memory = { evidence: new Map(), probes: new Map(), expected: [], gone: [] }

export const START = T0

export const blame = (world: World, holds: boolean, message: string): World =>
  holds ? world : { ...world, violations: [...world.violations, message] }

export type Thing = ClusterPool | ClusterInstance | ClusterLease

/** Stores a changed object as an API server does: it gets a new version, or is removed if it is deleted and nothing holds it. */
export function stored<T extends Thing>(object: T, serial: number): T | undefined {
  if (isFinalized(object)) return undefined
  return { ...object, metadata: { ...object.metadata, resourceVersion: String(serial) } }
}

export const inDeletion = <T extends Thing>(object: T, now: number): T => ({
  ...object,
  metadata: { ...object.metadata, deletionTimestamp: formatTimestamp(now) },
})

export function replaceIn<T extends Thing>(objects: readonly T[], name: string, by: T | undefined): readonly T[] {
  return objects.flatMap((object) => (object.metadata.name === name ? (by ?? []) : object))
}

export const named = <T extends Thing>(objects: readonly T[], name: string): T | undefined =>
  objects.find(({ metadata }) => metadata.name === name)

/** Returns what the operator's caches show, including its own writes. One kind may lag, and the others are up to date. */
export function viewed(world: World): Objects {
  const { lag } = world.memory
  if (lag === undefined) return world
  const { pool, instances, leases } = world
  return { pool, instances, leases, [lag.kind]: lag.seen[lag.kind] }
}

export const remember = (world: World, change: Partial<Memory>): World => ({
  ...world,
  memory: { ...world.memory, ...change },
})

export function withEvidence(world: World, uid: string, change: (before: Evidence) => Evidence): World {
  const evidence = new Map(world.memory.evidence)
  evidence.set(uid, change(evidence.get(uid) ?? {}))
  return remember(world, { evidence })
}

/** The backend reports that a member may have changed, which invalidates its earlier results. */
export function memberChanged(world: World, uid: string): World {
  if (!world.memory.evidence.has(uid)) return world
  return withEvidence(world, uid, ({ member: _member, destroy: _destroy, shutdown: _shutdown, ...rest }) => rest)
}

export function setCluster(world: World, uid: string, cluster: Cluster | undefined): World {
  const clusters = new Map(world.clusters)
  if (cluster === undefined) clusters.delete(uid)
  else clusters.set(uid, cluster)
  return { ...world, clusters }
}

export function objectsOf(objects: Objects, kind: KindName): readonly Thing[] {
  if (kind !== 'pool') return objects[kind]
  return objects.pool === undefined ? [] : [objects.pool]
}

/** The template hash: the version of the cluster, the content of the shared BootstrapConfig and the restart are all that varies. */
export const hashOf = (
  { spec, status }: { spec: Pick<ClusterPool['spec'], 'cluster'>; status?: { restart?: number | undefined } },
  content = '',
): string => `${spec.cluster.version}${content}${status?.restart ?? ''}`.padEnd(16, '0').slice(0, 16)

/** Each edit of the shared BootstrapConfig adds a plus sign to the digest and the hash. */
export const contentOf = (shared: BootstrapConfig | undefined): string => shared?.spec.files['content'] ?? ''

export const sharedConfig = (content: string): BootstrapConfig =>
  ({ metadata: { name: 'shared', uid: 'shared' }, spec: { files: { content } } }) as unknown as BootstrapConfig

export const gateNamed = (name: string): Pick<ClusterPool['spec'], 'readinessGates'> => ({
  readinessGates: [{ type: 'DeploymentReady', name, namespace: 'shop' }],
})

/** Whether the template has the readiness gate that no member passes. */
export const hasBadGate = ({ readinessGates }: { readonly readinessGates: readonly { name?: string }[] }): boolean =>
  readinessGates.some(({ name }) => name === 'never')
