/**
 * k3s members on the test cluster, one at a time: creation to Ready, memory, and `POST /v1/leases` to the answer of
 * `kubectl get nodes`. The reference is the same kubectl command against the host.
 */
import { writeFileSync } from 'node:fs'
import { loadavg } from 'node:os'
import { join } from 'node:path'
import { ensureLocalAdmin } from '../src/cli/local-kobe/seed.ts'
import { k3sImage, NAMESPACE, startK3sWorld } from '../test/support/harness/k3s-world.ts'
import { kubectl } from '../test/support/run.ts'
import { summarize } from './support/statistics.ts'
import { requireTools } from './support/tools.ts'

const RUNS = Number(process.argv[2] ?? 3)
const series: Record<string, number[]> = {}
requireTools('kubectl', 'k3s')
const world = await startK3sWorld()

try {
  const token = await ensureLocalAdmin(world.client, NAMESPACE)
  for (let run = 1; run <= RUNS; run += 1) {
    console.error(`run ${run} of ${RUNS}`)
    const pool = `run${run}`
    // No spare member starts while the lease is measured.
    await world.makePool(pool, { scaling: { minReady: 1, maxClusters: 1 } })
    await timed('createToReadyMs', () => world.ready(pool))
    await timed('leaseToNodesMs', async () => getNodes(await lease(pool, token), `guest-${run}`))
    await timed('hostNodesMs', () => getNodes(world.cluster.kubeconfigPath, `host-${run}`))
    const stat = await world.host('exec', `pool-${pool}-1-server-0`, '--', 'cat', '/sys/fs/cgroup/memory/memory.stat')
    record('residentMiB', Number(/^total_rss (\d+)$/m.exec(stat)?.[1]) / 2 ** 20)
    await timed('deleteMs', () => world.clear())
  }
} finally {
  await world.dispose()
}
const figures = Object.fromEntries(Object.entries(series).map(([name, values]) => [name, summarize(values)]))
console.log(JSON.stringify({ bench: 'k3s', image: k3sImage().repository, load: loadavg()[0], ...figures }, null, 2))

function record(name: string, value: number): void {
  series[name] = [...(series[name] ?? []), value]
}

async function timed(name: string, work: () => Promise<unknown>): Promise<void> {
  const before = performance.now()
  await work()
  record(name, performance.now() - before)
}

/** With an empty discovery cache, as in a CI job. */
function getNodes(kubeconfig: string, cache: string): Promise<string> {
  return kubectl(kubeconfig, ['get', 'nodes', `--cache-dir=${join(world.kobe.dir, cache)}`])
}

/** Returns the path of the kubeconfig. */
async function lease(profile: string, token: string): Promise<string> {
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
  const call = async (path: string, init?: RequestInit) => {
    const response = await fetch(`${world.httpUrl()}/v1/leases${path}`, { headers, ...init })
    if (!response.ok) throw new Error(await response.text())
    return (await response.json()) as { id: string; kubeconfig?: string }
  }
  let answer = await call('', { method: 'POST', body: JSON.stringify({ profile }) })
  while (!answer.kubeconfig) answer = await call(`/${answer.id}?wait=10s`)
  const path = join(world.kobe.dir, `${answer.id}.yaml`)
  writeFileSync(path, answer.kubeconfig)
  return path
}
