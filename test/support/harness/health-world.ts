/** A fixture for health checks: the state that a reconcile has observed, a monitor, and a stopped clock. */
import type { Deployment, StatefulSet } from '../../../src/api/builtin/apps.ts'
import { SECRETS } from '../../../src/api/builtin/core.ts'
import type { KubeObject } from '../../../src/api/resource.ts'
import { withManagedClusterDefaults } from '../../../src/api/v1alpha1/defaults.ts'
import type { ManagedCluster, NodeHealthCheck, OperationLock } from '../../../src/api/v1alpha1/managed-cluster.ts'
import type { CheckInput } from '../../../src/controllers/cluster/health/check.ts'
import {
  type CheckResult,
  createHealthMonitor,
  type HealthMonitor,
} from '../../../src/controllers/cluster/health/monitor.ts'
import type { ClusterSession } from '../../../src/controllers/cluster/sessions.ts'
import type { ClusterNode, HealthFacts } from '../../../src/core/nodes/model.ts'
import type { Informer } from '../../../src/kube/cache/informer.ts'
import { silentLog } from '../../../src/kube/log.ts'
import { FakeClock } from '../fakes/fake-clock.ts'
import { createMemoryKube, type MemoryKube } from '../fakes/memory-kube.ts'
import { aMember } from '../fixtures/node-builders.ts'
import { schedulingFacts } from '../fixtures/placement.ts'

export const NAMESPACE = 'kobe-system'

type CheckSpec = Omit<NodeHealthCheck, 'http' | 'prometheus' | 'job'> & {
  http?: object
  prometheus?: object
  job?: object
}

export interface HealthWorld {
  readonly clock: FakeClock
  readonly kube: MemoryKube
  readonly monitor: HealthMonitor
  readonly told: string[]
  readonly checked: CheckResult[]
  /** The cached objects, by plural resource name. */
  readonly objects: Map<string, KubeObject[]>
  /** The session, or undefined if the cluster's API is unreachable. */
  session: ClusterSession | undefined
  members: readonly ClusterNode[]
  facts: Partial<CheckInput['facts']>
  lock: OperationLock | undefined
  input(check: CheckSpec): CheckInput
  /** Returns the facts that are currently known. */
  look(check: CheckSpec): HealthFacts
  /** Returns the facts after the attempt that this call starts has finished. */
  settled(check: CheckSpec): Promise<HealthFacts>
  secret(name: string, data: Readonly<Record<string, string>>): Promise<void>
}

export const HOLDER: OperationLock = {
  name: 'run',
  uid: 'run-uid',
  type: 'Rollout',
  startedAt: '2026-01-01T00:00:00Z',
  from: 'Running',
}

export function createHealthWorld(): HealthWorld {
  const clock = new FakeClock()
  const kube = createMemoryKube()
  const objects = new Map<string, KubeObject[]>()
  const told: string[] = []
  const checked: CheckResult[] = []
  const monitor = createHealthMonitor({
    client: kube,
    clock,
    log: silentLog,
    notify: (cluster) => told.push(cluster),
    checked: (result) => checked.push(result),
  })
  monitor.start()
  const cache = <T extends KubeObject>(plural: string): Informer<T> =>
    ({ list: () => objects.get(plural) ?? [] }) as unknown as Informer<T>
  const world: HealthWorld = {
    clock,
    kube,
    monitor,
    told,
    checked,
    objects,
    session: {
      client: kube,
      recorder: { record: () => undefined, flush: async () => undefined, close: () => undefined },
      nodes: cache('nodes'),
      pods: cache('pods'),
      budgets: cache('poddisruptionbudgets'),
      daemonSets: cache('daemonsets'),
      scheduling: async () => schedulingFacts(),
      workloads: async () => ({
        deployments: cache<Deployment>('deployments').list(),
        statefulSets: cache<StatefulSet>('statefulsets').list(),
        unreadable: [],
      }),
      slices: async () => ({}),
      lastError: () => undefined,
      heardAt: () => 0,
      relist: () => undefined,
      onLapse: () => () => undefined,
      isCurrent: () => true,
      listedSoFar: () => 0,
    },
    members: [aMember('w1'), aMember('w2')],
    facts: {},
    lock: undefined,
    input: (check) => sightOf(world, check),
    look: (check) => monitor.results(world.input(check))[0]!,
    async settled(check) {
      const before = checked.length
      world.look(check)
      while (checked.length === before) await clock.settle()
      return world.look(check)
    },
    async secret(name, data) {
      const encoded = Object.entries(data).map(([key, value]) => [key, Buffer.from(value).toString('base64')])
      await kube.create(SECRETS, { metadata: { name, namespace: NAMESPACE }, data: Object.fromEntries(encoded) })
    },
  }
  return world
}

function sightOf({ members, facts, lock, session }: HealthWorld, check: CheckSpec): CheckInput {
  const bare = {
    members,
    ungrouped: [],
    nodesKnown: true,
    machinesKnown: true,
    etcd: undefined,
    serving: new Set<string>(),
    ...facts,
  }
  return { cluster: clusterOf(check, lock), facts: bare, session }
}

function clusterOf(check: CheckSpec, lock: OperationLock | undefined): ManagedCluster {
  const cluster = withManagedClusterDefaults({
    metadata: { name: 'prod', namespace: NAMESPACE, uid: 'prod-uid' },
    spec: {
      connection: { inCluster: true },
      provider: { type: 'simulated' },
      nodeGroups: [{ name: 'worker', type: 'worker' }],
      healthChecks: [check as NodeHealthCheck],
    },
  })
  return { ...cluster, ...(lock === undefined ? {} : { status: { operation: lock } }) }
}
