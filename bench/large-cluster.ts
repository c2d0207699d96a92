/**
 * Memory and requests of the node controllers on a large cluster, through the first sync, a plan and one batch.
 * Arguments: nodes (default 5000), pods per node (30), nodes in the batch (250).
 */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { systemClock } from '../src/kube/clock.ts'
import { syntheticNode, syntheticPod } from '../test/support/fixtures/synthetic-objects.ts'
import { startSyntheticCluster } from '../test/support/harness/synthetic-cluster.ts'
import { eventually } from '../test/support/run.ts'

const [nodes = 5_000, podsPerNode = 30, batch = 250] = process.argv.slice(2).map(Number)
/** The memory limit that docs/reference/large-clusters.md recommends. */
const LIMIT_MIB = 1_024
const DEADLINE_MS = 1_200_000

setFlagsFromString('--expose-gc')
const collectGarbage: () => void = runInNewContext('gc')
const mib = (bytes: number): number => Math.round(bytes / 2 ** 20)

function liveHeap(): number {
  collectGarbage()
  return process.memoryUsage().heapUsed
}

/** The reference: what a pod takes in an ordinary informer, which drops only managedFields. */
function untrimmedPodBytes(): number {
  const before = liveHeap()
  const sample = Array.from({ length: 2_000 }, (_, index) => {
    const pod = syntheticPod(index, 'worker-1', undefined)
    return JSON.parse(JSON.stringify({ ...pod, metadata: { ...pod.metadata, managedFields: undefined } }))
  })
  return (liveHeap() - before) / sample.length
}

async function cpuSeconds(what: string, work: () => Promise<unknown>): Promise<number> {
  console.error(what)
  const before = process.cpuUsage()
  await work()
  const { user, system } = process.cpuUsage(before)
  return Math.round((user + system) / 100_000) / 10
}

const untrimmedPodsMiB = mib(untrimmedPodBytes() * nodes * podsPerNode)
await using world = await startSyntheticCluster({ nodes, podsPerNode, clock: systemClock })
const sync = await cpuSeconds('syncing', () =>
  eventually('the cluster is Running', DEADLINE_MS, async () => (await world.cluster()).status?.state === 'Running'),
)
const liveHeapMiB = mib(liveHeap())
const plan = await cpuSeconds('planning', async () =>
  world.insight.plan(await world.cluster(), { maxUnavailable: batch }),
)
world.counts.clear()
const roll = await cpuSeconds(`rolling ${batch} nodes`, async () => {
  await world.roll(batch)
  await eventually('the rollout has ended', DEADLINE_MS, async () => (await world.cluster()).status?.lastOperation)
})
const { phase, counts } = (await world.status()) ?? {}
const peakRssMiB = mib(process.resourceUsage().maxRSS * 1024)
const result = {
  bench: 'large-cluster',
  nodes,
  pods: nodes * podsPerNode,
  podJsonBytes: JSON.stringify(syntheticPod(0, 'worker-1', undefined)).length,
  nodeJsonBytes: JSON.stringify(syntheticNode('worker-1')).length,
  liveHeapMiB,
  peakRssMiB,
  untrimmedPodsMiB,
  /** Includes generating the objects. */
  cpuSeconds: { sync, plan, roll },
  phase,
  done: counts?.done,
  requests: Object.fromEntries(world.counts),
}
console.log(JSON.stringify(result, null, 2))
if (counts?.done !== batch || peakRssMiB > LIMIT_MIB) {
  console.error(`expected ${batch} nodes done within ${LIMIT_MIB} MiB`)
  process.exitCode = 1
}
