/**
 * The built operator with a large managed cluster and a pool that is being leased: the first sync, an expired page token, a plan of all
 * nodes, and a restart of some. It fails if the operator loses leadership, fails a lease or exceeds the manual's memory.
 *
 *   npm run bench -- large-cluster [--nodes 1000] [--pods N] [--turnover 1] [--rolled N] [--batch N]
 *   npm run bench -- large-cluster --baseline de236b8d [--rounds 1]
 *
 * A comparison has neither turnover nor the expired token. It runs at 100 nodes too, without bounds.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { eventually, ROOT } from '../test/support/run.ts'
import { bundle } from './support/baseline.ts'
import { type Bound, compareWithBaseline } from './support/beside-baseline.ts'
import { serverFor, startLargeCluster } from './support/large-cluster/cluster.ts'
import { startMeasuredOperator } from './support/large-cluster/operator.ts'

/** The memory limit that docs/reference/systems.md recommends. */
const LIMIT_MIB = 1_024
const SYNC_MS = 600_000
/** Releases differ in their default soak, and the leases that go on during a soak would count as the cost of the nodes. */
const SOAK = '2s'
/** Ratios to the baseline. */
const BOUNDS = {
  megabytesPerNode: { ratio: 1.1 },
  cpuSecondsPerNode: { ratio: 1.2 },
  planStallSeconds: { ratio: 2 },
}
const NO_BOUNDS = { megabytesPerNode: {}, cpuSecondsPerNode: {}, planStallSeconds: {}, planCpuSeconds: {} }

const text = { type: 'string' } as const
const { values } = parseArgs({
  options: {
    nodes: text,
    pods: text,
    turnover: text,
    rolled: text,
    batch: text,
    baseline: text,
    rounds: text,
    root: text,
  },
})
const nodes = Number(values.nodes ?? 1_000)
const defaults = nodes > 1_000 ? { podsPerNode: 30, rolled: 50, batch: 50 } : { podsPerNode: 20, rolled: 5, batch: 1 }
const size = {
  nodes,
  pods: Number(values.pods ?? nodes * defaults.podsPerNode),
  turnover: Number(values.turnover ?? 1),
}
const [rolled, batch] = [Number(values.rolled ?? defaults.rolled), Number(values.batch ?? defaults.batch)]
const round = (value: number): number => Math.round(value * 100) / 100

async function measure(root: string): Promise<number> {
  await using cleanup = new AsyncDisposableStack()
  const cluster = await startLargeCluster(cleanup, size)
  const operator = await startMeasuredOperator(cleanup, root)
  const phase = async (name: string, work: () => Promise<unknown>) => {
    const [before, bytes, leases, startedAt] = [
      await operator.usage(),
      cluster.bytes(),
      operator.leaseSeconds.length,
      performance.now(),
    ]
    await work()
    const after = await operator.usage()
    const figures = {
      name,
      seconds: round((performance.now() - startedAt) / 1_000),
      cpuSeconds: round(after.cpuSeconds - before.cpuSeconds),
      megabytes: round((cluster.bytes() - bytes) / 1e6),
      longestStallSeconds: round(after.stallSeconds),
      longestLeaseSeconds: round(Math.max(...operator.leaseSeconds.slice(leases))),
      peakMiB: Math.round(after.peakMiB),
    }
    console.error(JSON.stringify(figures))
    return figures
  }
  const register = async (): Promise<void> => {
    const provider = ['--provider', 'webhook', '--webhook-url', cluster.providerUrl, '--webhook-secret-file', 'secret']
    const files = { kubeconfig: cluster.kubeconfig, secret: `whsec_${btoa(crypto.randomUUID())}` }
    await operator.cli(['cluster', 'create', 'large', '--kubeconfig', 'kubeconfig', ...provider], files)
    await eventually('the cluster is Running', SYNC_MS, async () => {
      await pause(2_000)
      return JSON.stringify(await operator.json('cluster', 'list')).includes('"Running"')
    })
  }
  const selection = cluster.nodeNames.slice(0, rolled).flatMap((name) => ['--node', name])
  const phases = [await phase('only leases', () => pause(6_000)), await phase('first sync', register)]
  await operator.setSoak(SOAK)
  if (values.root === undefined) phases.push(await phase('expired page token', cluster.expirePods))
  const plan = await phase('plan', () => operator.cli(['node', 'plan', 'large', '--restart']))
  const rollout = await phase(
    'rollout',
    async () =>
      rolled > 0 &&
      (await operator.cli([
        'node',
        'rollout',
        'large',
        '--restart',
        '--fail-on-left-out',
        '--max-unavailable',
        String(batch),
        ...selection,
      ])),
  )
  const figures = {
    megabytesPerNode: round(rollout.megabytes / rolled),
    cpuSecondsPerNode: round(rollout.cpuSeconds / rolled),
    planStallSeconds: plan.longestStallSeconds,
    planCpuSeconds: plan.cpuSeconds,
  }
  const { leaseErrors, leaseSeconds } = operator
  const stayedLeader = !operator.log().includes('stopped leading')
  const ok = stayedLeader && leaseErrors.length === 0 && rollout.peakMiB <= LIMIT_MIB
  const setup = { bench: 'large-cluster', server: serverFor(nodes), ...size, rolled, batch }
  const verdict = { leases: leaseSeconds.length, leaseErrors, stayedLeader, ok }
  console.log(JSON.stringify({ ...setup, phases: [...phases, plan, rollout], figures, ...verdict }, null, 2))
  return ok ? 0 : 1
}

const compareAt = (baseline: string, count: number, bounds: Record<string, Bound>): number =>
  compareWithBaseline({
    name: 'large-cluster',
    about: { nodes: count, server: serverFor(count) },
    args: ['--nodes', String(count), '--turnover', '0'],
    baseline,
    rounds: Number(values.rounds ?? 1),
    sharesScript: true,
    usesBundles: true,
    figures: (printed) => (printed as { figures: Record<string, number> }).figures,
    bounds,
  })

if (values.baseline !== undefined) {
  process.exitCode = Math.max(compareAt(values.baseline, 100, NO_BOUNDS), compareAt(values.baseline, nodes, BOUNDS))
} else {
  if (values.root === undefined) bundle(ROOT)
  process.exitCode = await measure(values.root ?? ROOT)
}
