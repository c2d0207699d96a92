/**
 * The node controllers on a cluster of any size, for counting requests. Objects are generated when they are
 * listed and pass through JSON, so the cluster itself takes almost no memory. Each node has one pod with an attached volume.
 */

import { EventEmitter, on } from 'node:events'
import { NODES } from '../../../src/api/builtin/node.ts'
import type { KubeObject } from '../../../src/api/resource.ts'
import { withManagedClusterDefaults, withNodeOperationDefaults } from '../../../src/api/v1alpha1/defaults.ts'
import { MANAGED_CLUSTERS, NODE_OPERATIONS } from '../../../src/api/v1alpha1/resources.ts'
import { demoCluster, demoMachines } from '../../../src/cli/local-kobe/demo-nodes.ts'
import type { MemoryBudget } from '../../../src/controllers/cluster/memory-budget.ts'
import { applyMergePatch } from '../../../src/embedded-kubernetes/control-plane/patch/merge-patch.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { refOf } from '../../../src/kube/client/request-path.ts'
import type { Clock } from '../../../src/kube/clock.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import { silentLog } from '../../../src/kube/log.ts'
import type { Provider } from '../../../src/providers/provider.ts'
import { countProviderReads, countRequests, type RequestCounts } from '../checks/request-counts.ts'
import { createFakeCloud, createFakeProvider } from '../fakes/fake-provider.ts'
import { createMemoryKube } from '../fakes/memory-kube.ts'
import { syntheticNode, syntheticPod } from '../fixtures/synthetic-objects.ts'
import { NAMESPACE, startNodesOperator } from './nodes-world.ts'

export interface SyntheticOptions {
  readonly nodes: number
  readonly podsPerNode: number
  readonly clock: Clock
  /** A budget refuses every eviction. */
  readonly blocked?: boolean
  readonly memory?: MemoryBudget
  readonly wrapProvider?: (provider: Provider) => Provider
}

const overTheWire = <T>(value: unknown): T => JSON.parse(JSON.stringify(value))
const nodeName = (index: number): string => `worker-${index + 1}`
const lastNumber = (text: string): number => Number(/(\d+)\D*$/.exec(text)?.[1])

function createApi({ nodes, podsPerNode, blocked }: SyntheticOptions) {
  const host = createMemoryKube()
  const events = new EventEmitter()
  const changedNodes = new Map<string, unknown>()
  const evicted = new Set<number>()
  let version = 1
  const node = (name: string) => changedNodes.get(name) ?? syntheticNode(name)
  const pod = (index: number) =>
    syntheticPod(index, nodeName(index % nodes), index < nodes ? `claim-${index}` : undefined)
  const livePod = (index: number) => (evicted.has(index) ? undefined : pod(index))
  const kinds: Record<string, readonly [count: number, make: (index: number) => unknown]> = {
    nodes: [nodes, (index) => node(nodeName(index))],
    pods: [nodes * podsPerNode, livePod],
    volumeattachments: [
      nodes,
      (index) =>
        evicted.has(index)
          ? undefined
          : { spec: { nodeName: nodeName(index), source: { persistentVolumeName: `pv-${index}` } } },
    ],
    persistentvolumes: [
      nodes,
      (index) => ({
        metadata: { name: `pv-${index}` },
        spec: { claimRef: { namespace: pod(index).metadata.namespace, name: `claim-${index}` } },
      }),
    ],
  }
  const publish = (plural: string, type: string, changed: unknown): unknown => {
    version += 1
    const object = overTheWire<KubeObject>(changed)
    object.metadata.resourceVersion = String(version)
    events.emit(plural, overTheWire({ type, object }))
    return object
  }
  const patchNode = (name: string, body: unknown): unknown => {
    changedNodes.set(name, publish('nodes', 'MODIFIED', applyMergePatch(overTheWire(node(name)), overTheWire(body))))
    return node(name)
  }
  const client: KubeClient = {
    ...host,
    async list(type, options = {}) {
      const kind = kinds[type.plural]
      if (kind === undefined) return await host.list(type, options)
      const [count, make] = kind
      const { fieldSelector, limit = count } = options
      const from = fieldSelector === undefined ? Number(options.continue ?? 0) : lastNumber(fieldSelector) - 1
      const to = Math.min(from + limit, count)
      const items: unknown[] = []
      for (let index = from; index < to; index += fieldSelector === undefined ? 1 : nodes) items.push(make(index))
      return overTheWire({
        items: items.filter(Boolean),
        resourceVersion: String(version),
        continue: to < count ? String(to) : undefined,
      })
    },
    async *watch(type, options) {
      if (kinds[type.plural] === undefined) return yield* host.watch(type, options)
      const stream = on(events, type.plural, { signal: options.signal })
      options.opened?.()
      try {
        for await (const [event] of stream) yield event
      } catch (error) {
        if (!options.signal?.aborted) throw error
      }
    },
    patch: async (type, ref, patch, options) =>
      type.plural === 'nodes'
        ? overTheWire(patchNode(ref.name, patch.body))
        : await host.patch(type, ref, patch, options),
    async raw(_method, path) {
      if (!path.endsWith('/eviction')) return 'ok'
      if (blocked)
        throw new KubeError('TooManyRequests', 'the budget allows no eviction', {
          status: 429,
          causes: [{ reason: 'DisruptionBudget' }],
        })
      evicted.add(lastNumber(path))
      return publish('pods', 'DELETED', pod(lastNumber(path)))
    },
  }
  return { client, patchNode, podWatches: () => events.listenerCount('pods') }
}

export async function startSyntheticCluster(options: SyntheticOptions) {
  const { clock, memory, wrapProvider = (provider) => provider } = options
  const { client, patchNode, podWatches } = createApi(options)
  const size = { control: 0, etcd: 0, workers: options.nodes }
  const cloud = createFakeCloud(Object.fromEntries(demoMachines(size)))
  const fake = createFakeProvider({ clock, cloud, type: 'simulated' })
  const start: Provider['start'] = async (target, id) => {
    const machine = await fake.start(target, id)
    patchNode(machine.name, { status: { nodeInfo: { bootID: `boot-${clock.now()}` } } })
    return machine
  }
  const { metadata, spec } = demoCluster(NAMESPACE, size)
  const nodeGroups = [{ name: 'workers', type: 'worker' as const, settings: { offering: 'large' } }]
  const cluster = await client.create(
    MANAGED_CLUSTERS,
    withManagedClusterDefaults({
      metadata,
      spec: { ...spec, nodeGroups, drain: { timeout: '15m' }, nodeTimeout: '20m' },
    }),
  )
  const counts: RequestCounts = new Map()
  const providers = [countProviderReads(wrapProvider({ ...fake, start }), counts)]
  const operator = await startNodesOperator(countRequests(client, counts), silentLog, { providers, clock, memory })
  const ref = { name: 'roll', namespace: NAMESPACE }
  return {
    client,
    cloud,
    counts,
    podWatches,
    cordoned: async () => (await client.list(NODES)).items.filter(({ spec }) => spec?.unschedulable).length,
    insight: operator.insight,
    stopLeader: operator.stop,
    startFollower: () => startNodesOperator(client, silentLog, { providers, clock }, { leads: false }),
    cluster: () => client.get(MANAGED_CLUSTERS, refOf(cluster)),
    /** Rolls the first `count` nodes, by default in one batch. */
    async roll(count: number, maxUnavailable = count): Promise<void> {
      const selector = { names: Array.from({ length: count }, (_, index) => nodeName(index)) }
      const rollout = {
        type: 'Rollout',
        clusterRef: { name: cluster.metadata.name },
        maxUnavailable,
        selector,
      } as const
      await client.create(NODE_OPERATIONS, withNodeOperationDefaults({ metadata: ref, spec: rollout }))
    },
    status: async () => (await client.get(NODE_OPERATIONS, ref)).status,
    [Symbol.asyncDispose]: operator.stop,
  }
}
