/** Starts a managed cluster of a given size, with its machines and workloads. */

import { setInterval as every } from 'node:timers/promises'
import { LEASES, NODE_LEASE_NAMESPACE } from '../../../src/api/builtin/coordination.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import type { KubeObject, ResourceType } from '../../../src/api/resource.ts'
import { type Front, startFront } from './front.ts'
import { addMachines, serveProvider } from './machines.ts'
import { startRealServer, startStandIn } from './servers.ts'
import { type Shape, Workloads } from './workloads.ts'

export interface ClusterSize {
  readonly nodes: number
  readonly pods: number
  /** Pods that are replaced each second. */
  readonly turnover: number
  readonly shape?: Shape | undefined
  /** By default, a real one serves up to 100 nodes. */
  readonly server?: 'stand-in'
}

export interface LargeCluster extends Front {
  readonly providerUrl: string
  readonly nodeNames: readonly string[]
  /** How many pods have been evicted or deleted. */
  evictions(): number
}

export const serverFor = (nodes: number): 'kube-apiserver' | 'stand-in' =>
  nodes <= 100 ? 'kube-apiserver' : 'stand-in'

export async function startLargeCluster(
  cleanup: AsyncDisposableStack,
  { nodes, pods, turnover, shape, server: kind }: ClusterSize,
): Promise<LargeCluster> {
  const server = await ((kind ?? serverFor(nodes)) === 'stand-in' ? startStandIn : startRealServer)(cleanup)
  const { client } = server
  const machines = await addMachines(server, nodes)
  const workloads = new Workloads(server, machines, shape)
  await workloads.fill(pods)

  const { signal } = cleanup.adopt(new AbortController(), (it) => it.abort())
  const inBackground = (work: Promise<unknown>): void => {
    work.catch((error: unknown) => signal.aborted || console.error(error))
  }
  const follow = async <T extends KubeObject>(type: ResourceType<T>, handle: (object: T) => void): Promise<void> => {
    const { resourceVersion } = await client.list(type, { limit: 1 })
    for await (const event of client.watch(type, { resourceVersion, signal }))
      if (event.type === 'MODIFIED') handle(event.object)
  }
  const replacePods = async (): Promise<void> => {
    for await (const deletions of every(1_000 / turnover, workloads.turnover(), { signal }))
      await deletions.next().value
  }
  const byName = new Map(machines.map((machine) => [machine.name, machine]))
  inBackground(follow(PODS, (pod) => inBackground(workloads.replaceIfDeleted(pod))))
  inBackground(
    follow(NODES, ({ metadata, spec }) =>
      Object.assign(byName.get(metadata.name) ?? {}, {
        isCordoned: spec?.unschedulable === true,
        isTainted: Boolean(spec?.taints?.length),
      }),
    ),
  )
  // A run waits for a heartbeat after its command. It reads only the Leases of the nodes that it has changed.
  const renewLeases = async (): Promise<void> => {
    const changed = new Set<string>()
    for await (const _ of every(1_000, undefined, { signal })) {
      for (const { name, isCordoned } of machines) if (isCordoned) changed.add(name)
      const spec = { renewTime: new Date().toISOString(), leaseDurationSeconds: 40 }
      for (const name of changed)
        await server.add(LEASES, { metadata: { name, namespace: NODE_LEASE_NAMESPACE }, spec })
    }
  }
  if (kind === 'stand-in') inBackground(renewLeases())
  if (turnover > 0) inBackground(replacePods())
  return {
    ...(await startFront(cleanup, server)),
    providerUrl: await serveProvider(cleanup, client, machines),
    nodeNames: [...byName.keys()],
    evictions: () => workloads.evictions,
  }
}
