/** `kobe up --simulate-nodes N` and `--demo nodes`: a simulated world on the host API, in this process. */
import type { KubeClient } from '../kube/client/client.ts'
import { systemClock } from '../kube/clock.ts'
import type { Log } from '../kube/log.ts'
import type { NodeSpec } from '../simulated-world/node-spec.ts'
import type { UpOptions } from './up-options.ts'

interface Simulation {
  stop(): Promise<void>
}

/** Returns undefined, and loads nothing, if no simulation was requested. */
export async function startSimulation(
  { simulateNodes, demo, namespace }: Pick<UpOptions, 'simulateNodes' | 'demo' | 'namespace'>,
  client: KubeClient,
  log: Log,
): Promise<Simulation | undefined> {
  if (demo === 'nodes') return await startNodesDemo(client, namespace, log)
  return simulateNodes === undefined ? undefined : await startWorld(client, simulateNodes, log)
}

async function startWorld(client: KubeClient, nodes: number | readonly NodeSpec[], log: Log): Promise<Simulation> {
  const { startSimulatedWorld } = await import('../simulated-world/world.ts')
  const { missingControllers } = await import('../simulated-world/missing-controllers.ts')
  const controllers = await missingControllers(client, systemClock.now())
  return await startSimulatedWorld({ client, nodes, controllers, log: log.child({ part: 'simulated-world' }) })
}

/** Starts the demo: simulated nodes and workloads, the simulated cloud with its machines, and the ManagedCluster. */
async function startNodesDemo(client: KubeClient, namespace: string, log: Log): Promise<Simulation> {
  const { DEMO_CONFIG_MAP, currentDemoNodes, seedDemo } = await import('./demo-nodes.ts')
  const { startSimulatedCloud } = await import('../providers/simulated/cloud.ts')
  const world = await startWorld(client, await currentDemoNodes(client, namespace), log)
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
