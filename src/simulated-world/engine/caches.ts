/** The caches of the simulated world; only those that a running controller needs are started. */

import {
  CONTROLLER_REVISIONS,
  type ControllerRevision,
  DAEMON_SETS,
  type DaemonSet,
  DEPLOYMENTS,
  type Deployment,
  REPLICA_SETS,
  type ReplicaSet,
  STATEFUL_SETS,
  type StatefulSet,
} from '../../api/builtin/apps.ts'
import { CRON_JOBS, type CronJob, JOBS, type Job } from '../../api/builtin/batch.ts'
import { type CoordinationLease, LEASES } from '../../api/builtin/coordination.ts'
import { SERVICES, type Service } from '../../api/builtin/core.ts'
import { ENDPOINT_SLICES, type EndpointSlice } from '../../api/builtin/networking.ts'
import { NODES, type Node } from '../../api/builtin/node.ts'
import { PODS, type Pod } from '../../api/builtin/pod.ts'
import { DISRUPTION_BUDGETS, type DisruptionBudget } from '../../api/builtin/policy.ts'
import {
  PERSISTENT_VOLUMES,
  type PersistentVolume,
  type PersistentVolumeClaim,
  VOLUME_CLAIMS,
} from '../../api/builtin/storage.ts'
import type { KubeObject } from '../../api/resource.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import type { Clock } from '../../kube/clock.ts'
import type { Log } from '../../kube/log.ts'
import { BY_NODE, type Cache, createCache } from './cache.ts'

export interface Caches {
  /** Indexed `BY_NODE`. */
  readonly pods: Cache<Pod>
  readonly nodes: Cache<Node>
  readonly nodeLeases: Cache<CoordinationLease>
  readonly deployments: Cache<Deployment>
  readonly replicaSets: Cache<ReplicaSet>
  readonly statefulSets: Cache<StatefulSet>
  readonly daemonSets: Cache<DaemonSet>
  readonly revisions: Cache<ControllerRevision>
  readonly jobs: Cache<Job>
  readonly cronJobs: Cache<CronJob>
  readonly budgets: Cache<DisruptionBudget>
  readonly services: Cache<Service>
  readonly slices: Cache<EndpointSlice>
  readonly claims: Cache<PersistentVolumeClaim>
  readonly volumes: Cache<PersistentVolume>
}

export interface CachesOptions {
  readonly client: KubeClient
  readonly clock: Clock
  readonly log: Log
}

export function createCaches({ client, clock, log }: CachesOptions): Caches {
  const common = { clock, log }
  const indexes = { [BY_NODE]: ({ spec }: Readonly<Pod>) => [spec.nodeName ?? ''] }
  return {
    pods: createCache(client, PODS, { ...common, indexes }),
    nodes: createCache(client, NODES, common),
    nodeLeases: createCache(client, LEASES, { ...common, namespace: NODE_LEASE_NAMESPACE }),
    deployments: createCache(client, DEPLOYMENTS, common),
    replicaSets: createCache(client, REPLICA_SETS, common),
    statefulSets: createCache(client, STATEFUL_SETS, common),
    daemonSets: createCache(client, DAEMON_SETS, common),
    revisions: createCache(client, CONTROLLER_REVISIONS, common),
    jobs: createCache(client, JOBS, common),
    cronJobs: createCache(client, CRON_JOBS, common),
    budgets: createCache(client, DISRUPTION_BUDGETS, common),
    services: createCache(client, SERVICES, common),
    slices: createCache(client, ENDPOINT_SLICES, common),
    claims: createCache(client, VOLUME_CLAIMS, common),
    volumes: createCache(client, PERSISTENT_VOLUMES, common),
  }
}

/** Where kubelets renew one Lease for each node. */
export const NODE_LEASE_NAMESPACE = 'kube-node-lease'

/** The cache that a written object belongs to. */
export function cacheOf(caches: Caches, kind: string): Cache<KubeObject> | undefined {
  const all = Object.values(caches) as Cache<KubeObject>[]
  return all.find(({ type }) => type.kind === kind)
}
