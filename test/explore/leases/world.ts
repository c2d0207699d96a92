/**
 * The explored world: one pool's leases as an API server stores them, each operator's caches, and the requests in flight. It is immutable,
 * so every change creates a new world that shares the unchanged parts. Time is logical, as in the pool worlds.
 */

import type { KubeObject } from '../../../src/api/resource.ts'
import type { ClusterInstance } from '../../../src/api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../../src/api/v1alpha1/cluster-lease.ts'
import type { Pruning } from '../pools/pruning.ts'
import type { Budget, LagKind, WorldConfig } from './config.ts'
import type { Answer, Request } from './session.ts'

export const NAMESPACE = 'kobe-system'

/** By `plural/name`, in the order of creation. */
export type Objects = ReadonlyMap<string, KubeObject>

/** A reconcile or request that is paused before one of its writes. It resumes from the responses it has received so far. */
export interface Suspended {
  /** The lease name for a reconcile, or the number of the request. */
  readonly about: string
  /** The caches when it started. */
  readonly seen: Objects
  readonly serial: number
  readonly answers: readonly Answer[]
  readonly next: Request
  /** The remaining work, described only by kinds and phases. */
  readonly rest: string
  /** Versions that later writes are fenced with. */
  readonly fences: readonly { readonly key: string; readonly version: string | undefined }[]
}

export interface Operator {
  /** A kind whose watch lags: how the objects look in the cache, own writes included. */
  readonly lag?: { readonly kind: LagKind; readonly seen: Objects }
  /** UIDs of leases that it deleted and that a lagging cache still shows. */
  readonly gone: readonly string[]
  readonly pass?: Suspended
}

export interface World {
  readonly config: WorldConfig
  readonly now: number
  /** The last number used for a resource version, UID, name or binding ID. */
  readonly serial: number
  readonly objects: Objects
  readonly operators: readonly Operator[]
  /** Requests that a replica has started to handle. */
  readonly calls: readonly Suspended[]
  /** How many of the configured requests have been sent. */
  readonly sent: number
  readonly budget: Budget
  readonly pruning?: Pruning | undefined
  /** UIDs of living members that were ever leased. */
  readonly used: readonly string[]
  /** UIDs of used members that somebody set to Recycling. */
  readonly recycledByHand: readonly string[]
  /** When each lease's cluster was really last used (RFC 3339), regardless of what was stored. Keyed by lease UID. */
  readonly lastUse: ReadonlyMap<string, string>
  /** The UID of the lease that was returned for each idempotency key. */
  readonly answered: ReadonlyMap<string, string>
  readonly violations: readonly string[]
}

export const blame = (world: World, holds: boolean, message: string): World =>
  holds ? world : { ...world, violations: [...world.violations, message] }

export const keyOf = (plural: string, name: string): string => `${plural}/${name}`

const sorted = new WeakMap<Objects, ReadonlyMap<string, readonly KubeObject[]>>()

export function ofKind<T extends KubeObject>(objects: Objects, plural: string): readonly T[] {
  const kinds = sorted.get(objects) ?? byKind(objects)
  return (kinds.get(plural) ?? []) as readonly T[]
}

function byKind(objects: Objects): ReadonlyMap<string, readonly KubeObject[]> {
  const kinds = new Map<string, KubeObject[]>()
  for (const [key, object] of objects) {
    const plural = key.slice(0, key.indexOf('/'))
    const list = kinds.get(plural)
    if (list === undefined) kinds.set(plural, [object])
    else list.push(object)
  }
  sorted.set(objects, kinds)
  return kinds
}

export const leasesOf = ({ objects }: Pick<World, 'objects'>): readonly ClusterLease[] =>
  ofKind(objects, 'clusterleases')
export const membersOf = ({ objects }: Pick<World, 'objects'>): readonly ClusterInstance[] =>
  ofKind(objects, 'clusterinstances')

export const hasToken = (objects: Objects, uid: string | undefined): boolean =>
  ofKind(objects, 'secrets').some(
    ({ metadata }) => metadata.ownerReferences?.some((owner) => owner.uid === uid) ?? false,
  )

/** Returns the places that a lease has taken under its team's limit. */
export const placesOf = (objects: Objects, uid: string): readonly KubeObject[] =>
  ofKind(objects, 'configmaps').filter(({ metadata }) => metadata.ownerReferences?.[0]?.uid === uid)

/** Returns what an operator's caches show. One kind may lag, and the others are up to date. */
export function viewOf(world: World, { lag }: Operator): Objects {
  if (lag === undefined) return world.objects
  const seen = new Map([...world.objects].filter(([key]) => !key.startsWith(`${lag.kind}/`)))
  for (const [key, object] of lag.seen) if (key.startsWith(`${lag.kind}/`)) seen.set(key, object)
  return seen
}

export const withOperator = (world: World, at: number, operator: Operator): World => ({
  ...world,
  operators: world.operators.map((other, index) => (index === at ? operator : other)),
})

export const spend = (world: World, what: keyof Budget): World => ({
  ...world,
  budget: { ...world.budget, [what]: world.budget[what] - 1 },
})
