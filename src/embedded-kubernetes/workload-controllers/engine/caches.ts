/** Creates the informer caches that the controllers share. Only those that a running controller needs are started. */

import {
  AUTOSCALERS,
  CONTROLLER_REVISIONS,
  DAEMON_SETS,
  DEPLOYMENTS,
  REPLICA_SETS,
  REPLICATION_CONTROLLERS,
  STATEFUL_SETS,
} from '../../../api/builtin/apps.ts'
import { CRON_JOBS, JOBS } from '../../../api/builtin/batch.ts'
import { LEASES, NODE_LEASE_NAMESPACE } from '../../../api/builtin/coordination.ts'
import { ENDPOINTS, NAMESPACES, SERVICE_ACCOUNTS, SERVICES } from '../../../api/builtin/core.ts'
import { ENDPOINT_SLICES } from '../../../api/builtin/networking.ts'
import { NODES } from '../../../api/builtin/node.ts'
import { PODS, type Pod } from '../../../api/builtin/pod.ts'
import { DISRUPTION_BUDGETS } from '../../../api/builtin/policy.ts'
import { PERSISTENT_VOLUMES, STORAGE_CLASSES, VOLUME_CLAIMS } from '../../../api/builtin/storage.ts'
import type { KubeObject, ResourceType } from '../../../api/resource.ts'
import { createInformer, type Informer, type InformerOptions } from '../../../kube/cache/informer.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import type { Clock } from '../../../kube/clock.ts'
import type { Log } from '../../../kube/log.ts'
import { controllerRef } from '../objects/pods.ts'

/** Index of objects by the UID of their controller. */
export const BY_CONTROLLER = 'controller'
/** Index of the objects without a controller, by namespace. */
export const ORPHANS = 'orphans'
export const BY_NAMESPACE = 'namespace'
/** Index of pods by their node; pods without a node are under the empty name. */
export const BY_NODE = 'node'

export type Caches = Readonly<ReturnType<typeof createCaches>>

interface CachesOptions {
  readonly client: KubeClient
  readonly clock: Clock
  readonly log: Log
}

const COMMON_INDEXES = {
  [BY_CONTROLLER]: ({ metadata }: Pick<KubeObject, 'metadata'>) =>
    (metadata.ownerReferences ?? []).filter(({ controller }) => controller === true).map(({ uid }) => uid),
  [ORPHANS]: (object: Pick<KubeObject, 'metadata'>) => (controllerRef(object) ? [] : [object.metadata.namespace ?? '']),
  [BY_NAMESPACE]: ({ metadata }: Pick<KubeObject, 'metadata'>) => [metadata.namespace ?? ''],
}

export function createCaches({ client, clock, log }: CachesOptions) {
  const cache = <T extends KubeObject>(type: ResourceType<T>, options: InformerOptions<T> = {}): Informer<T> =>
    createInformer(client, type, { ...options, clock, log, indexes: { ...COMMON_INDEXES, ...options.indexes } })
  const indexes = { [BY_NODE]: ({ spec }: Readonly<Pod>) => [spec.nodeName ?? ''] }
  return {
    pods: cache(PODS, { indexes }),
    nodes: cache(NODES),
    nodeLeases: cache(LEASES, { namespace: NODE_LEASE_NAMESPACE }),
    deployments: cache(DEPLOYMENTS),
    replicaSets: cache(REPLICA_SETS),
    replicationControllers: cache(REPLICATION_CONTROLLERS),
    statefulSets: cache(STATEFUL_SETS),
    daemonSets: cache(DAEMON_SETS),
    revisions: cache(CONTROLLER_REVISIONS),
    jobs: cache(JOBS),
    cronJobs: cache(CRON_JOBS),
    budgets: cache(DISRUPTION_BUDGETS),
    autoscalers: cache(AUTOSCALERS),
    services: cache(SERVICES),
    serviceAccounts: cache(SERVICE_ACCOUNTS),
    namespaces: cache(NAMESPACES),
    slices: cache(ENDPOINT_SLICES),
    endpoints: cache(ENDPOINTS),
    storageClasses: cache(STORAGE_CLASSES),
    claims: cache(VOLUME_CLAIMS),
    volumes: cache(PERSISTENT_VOLUMES),
  }
}

/** Returns the cache for a kind, or undefined if the kind has none. */
export function cacheOf(caches: Caches, kind: string): Informer<KubeObject> | undefined {
  const all = Object.values(caches) as Informer<KubeObject>[]
  return all.find(({ type }) => type.kind === kind)
}
