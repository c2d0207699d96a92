/**
 * Sets up `kobe up --demo node-pools`: an old node pool with workloads, and an empty new node pool in which one node
 * cannot pull images.
 */
import { NODES } from '../../../api/builtin/node.ts'
import { hasReadyCondition } from '../../../api/node-facts.ts'
import { NODE_ANNOTATIONS } from '../../../embedded-kubernetes/simulation/annotations.ts'
import type { NodeSpec } from '../../../embedded-kubernetes/simulation/node-spec.ts'
import type { SimulatedWorld } from '../../../embedded-kubernetes/simulation/world.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { systemClock } from '../../../kube/clock.ts'
import { hasDemoStarted, seedWorkloads } from '../../local-kobe/demo-nodes.ts'

export const OLD_POOL: readonly NodeSpec[] = ['old-1', 'old-2'].map((name) => ({ name, labels: { pool: 'old' } }))

const labels = { pool: 'new' }

/**
 * The nodes of the new pool. The broken node is the largest, because the scheduler prefers the node with the most room,
 * and the first moved pod should land there.
 */
const NEW_POOL: readonly NodeSpec[] = [
  {
    name: 'new-1',
    labels,
    annotations: { [NODE_ANNOTATIONS.noImage]: 'true' },
    capacity: { cpu: '16', memory: '64Gi', pods: '110' },
  },
  { name: 'new-2', labels },
  { name: 'new-3', labels },
]

/**
 * How long the demo's setup waits for Ready nodes and pods before it continues anyway. After a restart they may never
 * be Ready, because the user may have broken them on purpose.
 */
const PATIENCE_MS = 30_000
const POLL_MS = 100

/**
 * Creates the demo's workloads, waits for them to run, and then adds the nodes of the new pool. This order makes the
 * pods start on the old pool.
 */
export async function seedNodePools(client: KubeClient, world: SimulatedWorld): Promise<void> {
  const deadline = systemClock.monotonic() + PATIENCE_MS
  const waitUntil = async (isDone: () => Promise<boolean>): Promise<void> => {
    while (systemClock.monotonic() < deadline && !(await isDone())) await systemClock.after(POLL_MS)
  }
  const takePods = async (): Promise<boolean> =>
    (await client.list(NODES)).items.every(
      (node) => hasReadyCondition(node) && !node.spec?.taints?.some(({ key }) => key.endsWith('/not-ready')),
    )
  await waitUntil(takePods)
  await seedWorkloads(client)
  await waitUntil(() => hasDemoStarted(client))
  for (const spec of NEW_POOL) await world.addNode(spec)
  await waitUntil(takePods)
}
