/** A managed cluster of simulated nodes with its machines, workloads and operator, on one API server. Fast. */

import { CONFIG_MAPS, NAMESPACES } from '../../../src/api/builtin/core.ts'
import { NODES, type Node } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { DISRUPTION_BUDGETS } from '../../../src/api/builtin/policy.ts'
import { customResourceDefinitions } from '../../../src/api/v1alpha1/crds.ts'
import { withNodeOperationDefaults } from '../../../src/api/v1alpha1/defaults.ts'
import type { ManagedCluster, NodeSettings } from '../../../src/api/v1alpha1/managed-cluster.ts'
import type { NodeOperation, NodeOperationInput } from '../../../src/api/v1alpha1/node-operation.ts'
import { MANAGED_CLUSTERS, NODE_OPERATIONS } from '../../../src/api/v1alpha1/resources.ts'
import {
  DEMO_CLUSTER,
  DEMO_CONFIG_MAP,
  DEMO_SIZE,
  type DemoSize,
  demoNodes,
  seedDemo,
} from '../../../src/cli/local-kobe/demo-nodes.ts'
import { createClusterInsight } from '../../../src/controllers/cluster/insight.ts'
import type { ClusterInsight } from '../../../src/core/nodes/state/cluster-insight.ts'
import { startSimulatedWorld, type Timings } from '../../../src/embedded-kubernetes/simulation/world.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { type Clock, systemClock } from '../../../src/kube/clock.ts'
import { installCustomResources } from '../../../src/kube/install-custom-resources.ts'
import type { Log } from '../../../src/kube/log.ts'
import { createCaches, startCaches } from '../../../src/operator/caches.ts'
import { type ControllerDepsOptions, createControllerDeps, runControllers } from '../../../src/operator/controllers.ts'
import { startSimulatedCloud } from '../../../src/providers/simulated/cloud.ts'
import { CLOUD_ANNOTATIONS } from '../../../src/providers/simulated/script.ts'
import { eventually } from '../run.ts'
import { EMBEDDED_HOST, type HostKind } from './host-under-test.ts'

export const NAMESPACE = 'kobe-system'
/** The number of pods of the demo's workloads, excluding the daemon pod on each worker. */
const DEMO_PODS = 12

const FAST: Partial<Timings> = {
  startDelayMs: 30,
  readyDelayMs: 30,
  stopDelayMs: 30,
  bootDelayMs: 100,
  nodeReadyDelayMs: 50,
  leaseRenewMs: 1_000,
  // A process that is starved of CPU for a while must not count as a failed node.
  nodeGraceMs: 120_000,
  orphanGraceMs: 200,
}

export interface NodesOperator {
  readonly insight: ClusterInsight
  stop(): Promise<void>
}

/** Options for an operator replica, such as the node it runs on and its metrics registry. */
export type OperatorFacts = Partial<
  Pick<ControllerDepsOptions, 'ownNode' | 'registry' | 'providers' | 'clock' | 'memory'>
>

export interface NodesWorld extends AsyncDisposable {
  readonly client: KubeClient
  readonly kubeconfig: string
  /** Errors and warnings of the operator. */
  readonly log: string[]
  /** Runs a replica of the operator until it is stopped. `through` wraps its API client, so that a test can inject faults. */
  startOperator(through?: (client: KubeClient) => KubeClient, options?: OperatorFacts): Promise<NodesOperator>
  script(annotations: Readonly<Record<string, string | null>>): Promise<void>
  want(group: string, settings: NodeSettings): Promise<void>
  /** Merges into the spec of the ManagedCluster. */
  patchCluster(spec: object): Promise<void>
  begin(name: string, spec?: Partial<NodeOperationInput['spec']>): Promise<NodeOperation>
  operation(name: string): Promise<NodeOperation>
  cluster(): Promise<ManagedCluster>
  nodes(): Promise<readonly Node[]>
  /** Resolves when the cluster is Running and all of its workloads are ready. */
  settled(): Promise<void>
  /** Resolves with the operation once it has ended, has released everything, and the group counts are up to date. */
  ended(name: string, deadlineMs?: number): Promise<NodeOperation>
  until<T>(what: string, check: () => Promise<T | undefined | false>, deadlineMs?: number): Promise<T>
}

export interface NodesWorldOptions {
  readonly size?: DemoSize
  readonly cloudClock?: Clock
  readonly host?: HostKind
  readonly timings?: Partial<Timings>
}

export async function startNodesWorld(options: NodesWorldOptions = {}): Promise<NodesWorld> {
  const size = options.size ?? DEMO_SIZE
  const host = await (options.host ?? EMBEDDED_HOST).start()
  const client = host.client()
  const log: string[] = []
  await installCustomResources(client, customResourceDefinitions(), systemClock)
  await client.create(NAMESPACES, { metadata: { name: NAMESPACE } })
  const timings = { ...FAST, ...options.timings }
  const world = await startSimulatedWorld({ client, nodes: demoNodes(size), timings })
  await seedDemo(client, NAMESPACE, size)
  const cloud = await startSimulatedCloud({
    client,
    configMap: { namespace: NAMESPACE, name: DEMO_CONFIG_MAP },
    clock: options.cloudClock ?? systemClock,
  })
  const running: { stop(): Promise<void> }[] = []
  const of = { name: DEMO_CLUSTER, namespace: NAMESPACE }
  const nodesWorld: NodesWorld = {
    client,
    kubeconfig: host.kubeconfig,
    log,
    async startOperator(through = (direct) => direct, facts = {}) {
      const operator = await startNodesOperator(through(host.client()), warnings(log), facts)
      running.push(operator)
      return operator
    },
    async script(annotations) {
      const ref = { name: DEMO_CONFIG_MAP, namespace: NAMESPACE }
      await client.patch(CONFIG_MAPS, ref, { type: 'merge', body: { metadata: { annotations } } })
    },
    async want(group, settings) {
      const { spec } = await client.get(MANAGED_CLUSTERS, of)
      const nodeGroups = spec.nodeGroups.map((one) => (one.name === group ? { ...one, settings } : one))
      await client.patch(MANAGED_CLUSTERS, of, { type: 'merge', body: { spec: { nodeGroups } } })
    },
    async patchCluster(spec) {
      await client.patch(MANAGED_CLUSTERS, of, { type: 'merge', body: { spec } })
    },
    begin: (name, spec = {}) =>
      client.create(
        NODE_OPERATIONS,
        withNodeOperationDefaults({
          metadata: { name, namespace: NAMESPACE },
          spec: { type: 'Rollout', clusterRef: { name: DEMO_CLUSTER }, ...spec },
        }),
      ),
    operation: (name) => client.get(NODE_OPERATIONS, { name, namespace: NAMESPACE }),
    cluster: () => client.get(MANAGED_CLUSTERS, of),
    nodes: async () => (await client.list(NODES)).items,
    async settled() {
      await eventually('the cluster is Running and its workloads are ready', 60_000, async () => {
        const { items } = await client.list(PODS, { namespace: 'default' })
        const ready = items.filter(({ status }) =>
          status?.conditions?.some(({ type, status: is }) => type === 'Ready' && is === 'True'),
        )
        const budgets = await client.list(DISRUPTION_BUDGETS)
        const open = budgets.items.every(({ status }) => (status?.disruptionsAllowed ?? 0) > 0)
        const { status } = await nodesWorld.cluster()
        return open && ready.length === DEMO_PODS + size.workers && status?.state === 'Running'
      })
    },
    ended: (name, deadlineMs = 120_000) =>
      eventually(`operation ${name} has ended`, deadlineMs, async () => {
        const operation = await nodesWorld.operation(name)
        const phase = operation.status?.phase ?? 'Pending'
        const isOver = !['Pending', 'Running', 'Frozen'].includes(phase)
        const { status } = await nodesWorld.cluster()
        const isFree = status?.operation?.uid !== operation.metadata.uid
        return isOver && isFree && (await isCounted(nodesWorld)) && operation
      }).catch(async (cause) => {
        const [operation, cluster] = [await nodesWorld.operation(name), await nodesWorld.cluster()]
        throw new Error(`${name} has not ended: ${JSON.stringify([operation.status, cluster.status, log])}`, { cause })
      }),
    until: (what, check, deadlineMs = 60_000) => eventually(what, deadlineMs, check),
    async [Symbol.asyncDispose]() {
      await Promise.all(running.map((one) => one.stop()))
      await cloud.stop()
      await world.stop()
      await host.stop()
    },
  }
  await nodesWorld.script({ [CLOUD_ANNOTATIONS.stopTime]: '30ms', [CLOUD_ANNOTATIONS.startTime]: '30ms' })
  return nodesWorld
}

export async function startNodesOperator(
  client: KubeClient,
  log: Log,
  facts: OperatorFacts,
  { leads = true } = {},
): Promise<NodesOperator & { lead(): void }> {
  const stopping = new AbortController()
  const caches = createCaches({ client, namespace: NAMESPACE, clock: systemClock, log })
  const deps = createControllerDeps({
    client,
    caches,
    identity: 'test',
    backends: [],
    clock: systemClock,
    log,
    ...facts,
  })
  await startCaches(caches, stopping.signal)
  let done: Promise<void> | undefined
  const lead = (): void => {
    done = runControllers(deps, stopping.signal)
  }
  if (leads) lead()
  return {
    lead,
    insight: createClusterInsight(deps),
    async stop() {
      stopping.abort()
      await (done ?? deps.sessions.close())
      deps.recorder.close()
      await Promise.all(Object.values(caches).map((cache) => cache.stopped()))
    },
  }
}

function warnings(lines: string[]): Log {
  const write = (fields: object, message: string): void => {
    const { err, ...others } = fields as { err?: unknown }
    lines.push(`${message} ${JSON.stringify(others)} ${err instanceof Error ? err.message : ''}`)
  }
  const log: Log = { debug: () => undefined, info: () => undefined, warn: write, error: write, child: () => log }
  return log
}

/** The scanner updates the counts shortly after an operation releases the cluster. */
async function isCounted(world: NodesWorld): Promise<boolean> {
  const { spec, status } = await world.cluster()
  const nodes = await world.nodes()
  const ready = nodes.filter((node) =>
    node.status?.conditions?.some(({ type, status: is }) => type === 'Ready' && is === 'True'),
  )
  const withNodes = new Set(spec.nodeGroups.filter(({ type }) => type !== 'etcd').map(({ name }) => name))
  const counted = (status?.groups ?? []).filter(({ name }) => withNodes.has(name))
  // Nodes whose machines were stopped stay Ready for a while, although they serve nothing.
  const serving = status?.state === 'Stopped' ? 0 : ready.length
  return counted.reduce((sum, { ready: one }) => sum + one, 0) === serving
}
