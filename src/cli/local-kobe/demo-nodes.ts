/**
 * Creates the demo's ManagedCluster: 3 control nodes and 5 workers, all simulated, with their machines, workloads and
 * PodDisruptionBudgets.
 */
import { CONFIG_MAPS } from '../../api/builtin/core.ts'
import { DISRUPTION_BUDGETS } from '../../api/builtin/policy.ts'
import type { DraftObject, ResourceType } from '../../api/resource.ts'
import { withManagedClusterDefaults } from '../../api/v1alpha1/defaults.ts'
import type { ManagedClusterInput } from '../../api/v1alpha1/managed-cluster.ts'
import { MANAGED_CLUSTERS } from '../../api/v1alpha1/resources.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { NodeSpec } from '../../embedded-kubernetes/simulation/node-spec.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { createIfMissing, getIfPresent } from '../../kube/get-if-present.ts'
import type { Records } from '../../providers/simulated/cloud-state.ts'
import type { MachineRecord } from '../../providers/simulated/machine-life.ts'
import { CLUSTER_RECORD, dataOf, recordsOf } from '../../providers/simulated/machine-map.ts'
import { nodeSpecOf } from '../../providers/simulated/node-power.ts'

export const DEMO_CLUSTER = 'demo'
export const DEMO_CONFIG_MAP = 'machines'
const WORKLOAD_NAMESPACE = 'default'

export interface DemoSize {
  readonly control: number
  readonly workers: number
  /** The number of external etcd machines. With 0, etcd is stacked on the control nodes. */
  readonly etcd: number
}

export const DEMO_SIZE: DemoSize = { control: 3, workers: 5, etcd: 0 }

const numbered = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, index) => `${prefix}-${index + 1}`)

const ZONES = ['a', 'b', 'c'] as const
const zoneOf = (name: string): string => ZONES[(Number(name.split('-').at(-1)) - 1) % ZONES.length] ?? 'a'

const nodesOf = (machines: Records): readonly NodeSpec[] =>
  [...machines.values()].flatMap((machine) =>
    machine.node === undefined || machine.state !== 'Running' ? [] : nodeSpecOf(machine.node, machine),
  )

export const demoNodes = (size: DemoSize): readonly NodeSpec[] => nodesOf(demoMachines(size))

/**
 * Returns the Nodes that the simulation starts with. After a restart they come from the stored machines, so that
 * replaced or removed nodes do not come back.
 */
export async function currentDemoNodes(client: KubeClient, namespace: string): Promise<readonly NodeSpec[]> {
  const cluster = await getIfPresent(client, MANAGED_CLUSTERS, { name: DEMO_CLUSTER, namespace })
  const machines = cluster && (await getIfPresent(client, CONFIG_MAPS, { name: DEMO_CONFIG_MAP, namespace }))
  return machines === undefined ? demoNodes(DEMO_SIZE) : nodesOf(recordsOf(machines))
}

export function demoMachines({ control, workers, etcd }: DemoSize): ReadonlyMap<string, MachineRecord> {
  const record = (name: string, type: MachineRecord['type'], group: string): [string, MachineRecord] => [
    name,
    omitUndefined({
      id: `m-${name}`,
      type,
      group,
      zone: zoneOf(name),
      state: 'Running',
      since: 0,
      settings: { offering: 'small', rootDiskSizeGB: 20, affinityGroups: [], image: 'v1' },
      cpu: 4,
      memoryMiB: 16_384,
      node: type === 'etcd' ? undefined : name,
    }),
  ]
  return new Map([
    ...numbered('control', control).map((name) => record(name, 'control', 'control')),
    ...numbered('worker', workers).map((name) => record(name, 'worker', 'workers')),
    ...numbered('etcd', etcd).map((name) => record(name, 'etcd', 'etcd')),
  ])
}

export function demoCluster(namespace: string, { etcd }: DemoSize): ManagedClusterInput {
  const settings = { offering: 'small', rootDiskSizeGB: 20 }
  return {
    metadata: { name: DEMO_CLUSTER, namespace },
    spec: {
      connection: { inCluster: true },
      provider: { type: 'simulated', simulated: { configMap: DEMO_CONFIG_MAP } },
      nodeGroups: [
        ...(etcd > 0 ? [{ name: 'etcd', type: 'etcd' as const, settings }] : []),
        { name: 'control', type: 'control' as const, settings },
        { name: 'workers', type: 'worker' as const, settings, maxUnavailable: 2 },
      ],
      drain: { timeout: '60s', retryInterval: '1s' },
      nodeTimeout: '5m',
      pace: { canary: 'Off' },
    },
  }
}

/** Returns the demo's Deployments, StatefulSet and DaemonSet, and the PodDisruptionBudgets that make a drain wait. */
function demoWorkloads(): readonly DraftObject[] {
  return [
    workload('Deployment', 'web', { replicas: 6 }),
    workload('Deployment', 'api', { replicas: 3 }),
    workload('StatefulSet', 'db', { replicas: 3, serviceName: 'db' }),
    workload('DaemonSet', 'agent', {}),
    budget('web', { maxUnavailable: 1 }),
    budget('api', { minAvailable: 2 }),
    budget('db', { maxUnavailable: 1 }),
  ]
}

function workload(kind: string, name: string, spec: object): DraftObject & { spec: object } {
  const template = {
    metadata: { labels: { app: name } },
    spec: {
      containers: [{ name: 'main', image: `${name}:1`, resources: { requests: { cpu: '100m', memory: '64Mi' } } }],
    },
  }
  return {
    apiVersion: 'apps/v1',
    kind,
    metadata: { name, namespace: WORKLOAD_NAMESPACE },
    spec: { selector: { matchLabels: { app: name } }, template, ...spec },
  }
}

function budget(name: string, spec: object): DraftObject & { spec: object } {
  return {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: { name, namespace: WORKLOAD_NAMESPACE },
    spec: { selector: { matchLabels: { app: name } }, ...spec },
  }
}

const PLURALS: Readonly<Record<string, string>> = {
  Deployment: 'deployments',
  StatefulSet: 'statefulsets',
  DaemonSet: 'daemonsets',
  PodDisruptionBudget: 'poddisruptionbudgets',
}

function typeOf({ apiVersion = '', kind = '' }: DraftObject): ResourceType {
  const [group = '', version = ''] = apiVersion.split('/')
  return { group, version, kind, plural: PLURALS[kind] ?? '', namespaced: true }
}

export async function seedWorkloads(client: KubeClient): Promise<void> {
  for (const object of demoWorkloads()) await createIfMissing(client, typeOf(object), object)
}

/**
 * Creates the demo's machines, workloads and ManagedCluster, and keeps those that exist. If the ManagedCluster was
 * destroyed, it is recreated with all of its machines.
 */
export async function seedDemo(client: KubeClient, namespace: string, size: DemoSize = DEMO_SIZE): Promise<void> {
  await seedMachines(client, namespace, size)
  await seedWorkloads(client)
  await createIfMissing(client, MANAGED_CLUSTERS, withManagedClusterDefaults(demoCluster(namespace, size)))
}

/**
 * Returns true once every PodDisruptionBudget in the demo's namespace allows an eviction. The demo's own budgets do so
 * only when all of their pods are Ready.
 */
export async function hasDemoStarted(client: KubeClient): Promise<boolean> {
  const { items } = await client.list(DISRUPTION_BUDGETS, { namespace: WORKLOAD_NAMESPACE })
  return items.every(({ status }) => (status?.disruptionsAllowed ?? 0) > 0)
}

async function seedMachines(client: KubeClient, namespace: string, size: DemoSize): Promise<void> {
  const data = dataOf(demoMachines(size))
  const ref = { name: DEMO_CONFIG_MAP, namespace }
  const cluster = await getIfPresent(client, MANAGED_CLUSTERS, { name: DEMO_CLUSTER, namespace })
  await createIfMissing(client, CONFIG_MAPS, { metadata: ref, data })
  if (cluster !== undefined) return
  const body = { metadata: { annotations: { [CLUSTER_RECORD]: null } } }
  await client.replace(CONFIG_MAPS, { ...(await client.patch(CONFIG_MAPS, ref, { type: 'merge', body })), data })
}
