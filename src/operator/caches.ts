/** Creates the operator's informers. There is one for each kind, shared by the controllers and the HTTP API. */

import type { Secret } from '../api/builtin/core.ts'
import { CONFIG_MAPS, SECRETS } from '../api/builtin/core.ts'
import type { KubeObject } from '../api/resource.ts'
import type { ClusterInstance } from '../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../api/v1alpha1/cluster-lease.ts'
import { Label } from '../api/v1alpha1/labels.ts'
import {
  ACCESS_POLICIES,
  BOOTSTRAP_CONFIGS,
  CLUSTER_INSTANCES,
  CLUSTER_LEASES,
  CLUSTER_POOLS,
  MANAGED_CLUSTERS,
  NODE_OPERATIONS,
} from '../api/v1alpha1/resources.ts'
import { BY_OWNING_POOL } from '../controllers/caches.ts'
import { BY_CLUSTER, BY_INSTANCE, BY_LEASE, BY_NAME, BY_POOL, type ControllerCaches } from '../controllers/deps.ts'
import { leaseUidOf } from '../core/instance/holder.ts'
import { createInformer, type Informer } from '../kube/cache/informer.ts'
import type { KubeClient } from '../kube/client/client.ts'
import type { Clock } from '../kube/clock.ts'
import type { Log } from '../kube/log.ts'
import { keyOf } from '../kube/object-key.ts'

interface CacheOptions {
  readonly client: KubeClient
  readonly namespace: string
  readonly clock: Clock
  readonly log: Log
}

/** How many UIDs of deleted objects an informer remembers. The oldest are forgotten first. */
const TOMBSTONES = 10_000

export function createCaches({ client, namespace, clock, log }: CacheOptions): ControllerCaches {
  const common = { namespace, clock, log }
  const poolOfInstance = ({ spec }: Readonly<ClusterInstance>) =>
    spec.poolRef === undefined ? [] : [spec.poolRef.name]
  const instanceOfLease = ({ status }: Readonly<ClusterLease>) => {
    const name = status?.binding?.instance.name ?? status?.clusterName
    return name === undefined ? [] : [name]
  }
  return {
    pools: createInformer(client, CLUSTER_POOLS, common),
    instances: createInformer(client, CLUSTER_INSTANCES, {
      ...common,
      tombstones: TOMBSTONES,
      indexes: {
        [BY_POOL]: poolOfInstance,
        [BY_NAME]: ({ metadata }) => [metadata.name],
        [BY_LEASE]: (instance) => [leaseUidOf(instance) ?? []].flat(),
      },
    }),
    leases: createInformer(client, CLUSTER_LEASES, {
      ...common,
      tombstones: TOMBSTONES,
      indexes: { [BY_POOL]: ({ spec }) => [spec.poolRef], [BY_INSTANCE]: instanceOfLease },
    }),
    bootstraps: createInformer(client, BOOTSTRAP_CONFIGS, common),
    policies: createInformer(client, ACCESS_POLICIES, common),
    secrets: createInformer(client, SECRETS, {
      ...common,
      indexes: {
        [BY_OWNING_POOL]: owningPools,
      },
    }),
    clusters: createInformer(client, MANAGED_CLUSTERS, common),
    operations: createInformer(client, NODE_OPERATIONS, {
      ...common,
      indexes: { [BY_CLUSTER]: ({ spec }) => [spec.clusterRef.name] },
    }),
    triggers: createInformer(client, CONFIG_MAPS, { ...common, labelSelector: Label.trigger }),
    places: createInformer(client, CONFIG_MAPS, { ...common, labelSelector: Label.teamPlace }),
  }
}

/** Starts all caches. Resolves when they have synced, or on abort. */
export async function startCaches(caches: ControllerCaches, signal: AbortSignal): Promise<void> {
  await Promise.all(Object.values(caches).map((informer) => informer.start(signal)))
}

/** Returns a message that lists the caches that have not synced, or undefined if all have. */
export function unsyncedCaches(
  caches: Readonly<Record<string, Pick<Informer<KubeObject>, 'hasSynced'>>>,
): string | undefined {
  const missing = Object.entries(caches).filter(([, informer]) => !informer.hasSynced())
  return missing.length === 0 ? undefined : `waiting for the caches of ${missing.map(([name]) => name).join(', ')}`
}

function owningPools({ metadata: { namespace, labels, ownerReferences = [] } }: Secret): string[] {
  const pool = labels?.[Label.pool]
  if (ownerReferences.length === 0) return pool === undefined ? [] : [keyOf(namespace, pool)]
  return ownerReferences.filter(({ kind }) => kind === CLUSTER_POOLS.kind).map(({ uid }) => uid)
}
