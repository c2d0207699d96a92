/**
 * Implements `kobe up --simulate-nodes` and `--demo`, which simulate nodes and workloads on the host API server from
 * within this process.
 */

import type { NodeSpec } from '../../../embedded-kubernetes/simulation/node-spec.ts'
import type { SimulatedWorld, WorldControllerName } from '../../../embedded-kubernetes/simulation/world.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { systemClock } from '../../../kube/clock.ts'
import type { Log } from '../../../kube/log.ts'
import type { UpOptions } from '../../local-kobe/up-options.ts'

interface Simulation {
  stop(): Promise<void>
}

/** Starts the requested simulation. If none was requested, returns undefined without loading the simulation's code. */
export async function startSimulation(
  {
    simulateNodes,
    demo,
    namespace,
    hostKubeconfig,
  }: Pick<UpOptions, 'simulateNodes' | 'demo' | 'namespace' | 'hostKubeconfig'>,
  client: KubeClient,
  log: Log,
): Promise<Simulation | undefined> {
  // Volumes are simulated only on the embedded host. The simulation deletes released volumes, and those of an external
  // host may hold real data.
  const volumes = hostKubeconfig === undefined ? (['claim', 'volume'] as const) : []
  if (demo === 'nodes') return await startNodesDemo(client, namespace, log, volumes)
  if (demo === 'node-pools') return await startNodePoolsDemo(client, log)
  return simulateNodes === undefined ? undefined : await startWorld(client, simulateNodes, log)
}

async function startWorld(
  client: KubeClient,
  nodes: number | readonly NodeSpec[],
  log: Log,
  extra: readonly WorldControllerName[] = [],
): Promise<SimulatedWorld> {
  const { startSimulatedWorld } = await import('../../../embedded-kubernetes/simulation/world.ts')
  const { missingControllers } = await import('../../../embedded-kubernetes/simulation/missing-controllers.ts')
  const controllers = [...(await missingControllers(client, systemClock.now())), ...extra]
  return await startSimulatedWorld({ client, nodes, controllers, log: log.child({ part: 'simulated-world' }) })
}

async function startNodePoolsDemo(client: KubeClient, log: Log): Promise<Simulation> {
  const { OLD_POOL, seedNodePools } = await import('./demo-node-pools.ts')
  const world = await startWorld(client, OLD_POOL, log)
  await seedNodePools(client, world)
  return world
}

/** Starts the demo: simulated nodes and workloads, the simulated cloud with its machines, and the ManagedCluster. */
async function startNodesDemo(
  client: KubeClient,
  namespace: string,
  log: Log,
  extra: readonly WorldControllerName[],
): Promise<Simulation> {
  const { DEMO_CONFIG_MAP, currentDemoNodes, seedDemo } = await import('../../local-kobe/demo-nodes.ts')
  const { startSimulatedCloud } = await import('../../../providers/simulated/cloud.ts')
  const world = await startWorld(client, await currentDemoNodes(client, namespace), log, extra)
  await seedDemo(client, namespace)
  const cloud = await startSimulatedCloud({
    client,
    configMap: { namespace, name: DEMO_CONFIG_MAP },
    clock: systemClock,
    log: log.child({ part: 'simulated-cloud' }),
  })
  return {
    async stop() {
      await cloud.stop()
      await world.stop()
    },
  }
}
