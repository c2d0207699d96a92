/**
 * Measures embedded members from their creation to Ready (empty, with addons, and restored from a snapshot with the same addons), and
 * forks from `POST /v1/leases` to the kubeconfig. Members are created one at a time, and the kinds take turns.
 * Then it times `kobe with-lease --local` with one call of kubectl, empty and with the same clusters from files.
 *
 *   npm run bench -- snapshot [runs] [--baseline <commit>] [--rounds 3]
 *
 * With a baseline, the two commits' own scripts take turns. A job with a file may take 1.1 of the baseline's time. Against c80f35c0,
 * which has no such files and was slow with addons, a fresh member may take 0.4 instead.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { DEPLOYMENTS } from '../src/api/builtin/apps.ts'
import { SECRETS } from '../src/api/builtin/core.ts'
import type { ClusterPoolInput } from '../src/api/v1alpha1/cluster-pool.ts'
import { withClusterPoolDefaults } from '../src/api/v1alpha1/defaults.ts'
import { KUBECONFIG_KEY, kubeconfigSecretName } from '../src/api/v1alpha1/labels.ts'
import { CLUSTER_INSTANCES, CLUSTER_POOLS } from '../src/api/v1alpha1/resources.ts'
import { createApi } from '../src/client/api.ts'
import { leaseWith } from '../src/client/lease-cluster.ts'
import { createInformer } from '../src/kube/cache/informer.ts'
import { systemClock } from '../src/kube/clock.ts'
import { silentLog } from '../src/kube/log.ts'
import { connect, manyAddons } from '../test/support/fixtures/snapshots.ts'
import { createTestKobe } from '../test/support/harness/kobe.ts'
import { eventually, KUBECTL } from '../test/support/run.ts'
import { compareWithBaseline } from './support/beside-baseline.ts'
import { type Summary, summarize } from './support/statistics.ts'
import { requireTools } from './support/tools.ts'

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { baseline: { type: 'string' }, rounds: { type: 'string', default: '3' } },
})
requireTools('kubectl')
if (values.baseline !== undefined) {
  const isBeforeFiles = values.baseline.startsWith('c80f35c')
  process.exit(
    compareWithBaseline({
      name: 'snapshot',
      args: [positionals[0] ?? '3'],
      baseline: values.baseline,
      rounds: Number(values.rounds),
      usesBundles: true,
      figures(printed) {
        const names = ['freshToReady', 'restoredToReady', ...(isBeforeFiles ? [] : ['restoredLocal', 'largeLocal'])]
        return Object.fromEntries(names.map((name) => [`${name}Ms`, (printed as Record<string, Summary>)[name]!.p50]))
      },
      bounds: { freshToReadyMs: isBeforeFiles ? { ratio: 0.4 } : {}, restoredToReadyMs: {} },
    }),
  )
}

const RUNS = Number(positionals[0] ?? 5)
const namespace = 'kobe-system'
const snapshot = { enabled: true }
const POOLS: Readonly<Record<string, Partial<ClusterPoolInput['spec']>>> = {
  empty: {},
  fresh: { addons: manyAddons(20) },
  restored: { addons: manyAddons(20), snapshot },
  large: { addons: manyAddons(20, 10), snapshot },
}

const kobe = createTestKobe()
const end = new AbortController()
try {
  await kobe.up()
  using host = connect(readFileSync(kobe.hostKubeconfig, 'utf8'))
  const api = createApi({ ...JSON.parse(readFileSync(join(kobe.stateDir, 'client.json'), 'utf8')), source: 'bench' })
  const instances = createInformer(host, CLUSTER_INSTANCES, { clock: systemClock, log: silentLog })
  const seenAt = new Map<string, number>()
  instances.on(({ object: { metadata, status } }) => {
    for (const key of [metadata.name, `${metadata.name} ${status?.phase}`])
      if (!seenAt.has(key)) seenAt.set(key, performance.now())
  })
  await instances.start(end.signal)
  const inPhase = (...phases: string[]) => instances.list().filter(({ status }) => phases.includes(status?.phase ?? ''))
  const resize = async (name: string, size: number, maxClusters = size) => {
    await host.patch(CLUSTER_POOLS, { name, namespace }, { type: 'merge', body: { spec: { size, maxClusters } } })
    await settled(size)
  }
  const settled = (ready: number) =>
    eventually(`${ready} members are Ready, and no other is busy`, 600_000, async () => {
      const shelved = inPhase('Snapshot').filter(({ status }) => !status?.provisioned)
      const free = inPhase('Ready').length
      return free === ready && free + shelved.length + inPhase('Leased').length === instances.list().length
    })

  await resize('ci-small', 0, 1)
  for (const [name, spec] of Object.entries(POOLS)) {
    const base = { size: 0, backend: { type: 'embedded' }, cluster: { version: 'v1.36.3' } } as const
    await host.create(
      CLUSTER_POOLS,
      withClusterPoolDefaults({ metadata: { name, namespace }, spec: { ...base, ...spec } }),
    )
  }
  await eventually('both snapshots are saved', 600_000, async () => inPhase('Snapshot').length === 2)
  await settled(0)

  const times = new Map<string, number[]>()
  const record = (what: string, ms: number) => times.set(what, [...(times.get(what) ?? []), ms])
  for (let run = 1; run <= RUNS; run += 1) {
    console.error(`run ${run} of ${RUNS}`)
    for (const [pool, spec] of Object.entries(POOLS)) {
      await resize(pool, 1)
      const { metadata, status } = inPhase('Ready')[0]!
      if (spec.snapshot && !status?.restore) throw new Error(`${metadata.name} was not restored`)
      record(`${pool}ToReady`, seenAt.get(`${metadata.name} Ready`)! - seenAt.get(metadata.name)!)
      if (spec.snapshot) record(`${pool}Fork`, await timeFork(pool))
      await resize(pool, 0, 1)
    }
  }
  end.abort()
  await kobe.cliOk('down')
  // The first round warms the caches.
  for (let run = 0; run <= RUNS; run += 1)
    for (const pool of ['empty', 'restored', 'large']) {
      const ms = await timeLocal(pool === 'empty' ? [] : ['--from-file', pool])
      if (run > 0) record(`${pool}Local`, ms)
    }
  const figures = Object.fromEntries([...times].map(([what, ms]) => [what, summarize(ms)]))
  const median = (what: string) => figures[what]!.p50
  const opening = (pool: string) => median(`${pool}Local`) - median('emptyLocal')
  const goals = {
    restoredAfterEmptyMs: { measured: Math.round(median('restoredToReady') - median('emptyToReady')), atMost: 500 },
    forkMs: { measured: median('restoredFork'), atMost: 1000 },
    tenfoldForkRatio: { measured: Number((median('largeFork') / median('restoredFork')).toFixed(2)), atMost: 10 },
    tenfoldFileRatio: { measured: Number((opening('large') / opening('restored')).toFixed(2)), atMost: 10 },
  }
  console.log(
    JSON.stringify({ bench: 'snapshot', unit: 'ms', objects: 260, largeObjects: 2600, ...figures, goals }, null, 2),
  )

  /** A member that is still starting its simulated workloads answers slowly, and its pods would be missing from the copy. */
  async function workloadsAreUp(member: string): Promise<void> {
    const { data } = await host.get(SECRETS, { name: kubeconfigSecretName(member), namespace })
    using cluster = connect(atob(data?.[KUBECONFIG_KEY] ?? ''))
    await eventually(`the workloads of ${member} are up`, 600_000, async () =>
      (await cluster.list(DEPLOYMENTS)).items.every(({ status }) => status?.availableReplicas === 1),
    )
  }

  /** A warm member is free, and the pool starts its replacement meanwhile, as it does for any lease. */
  async function timeFork(pool: string): Promise<number> {
    await using source = await leaseWith(api, { pool })
    await eventually('the member is leased', 60_000, async () => inPhase('Leased').length === 1)
    await resize(pool, 1, 3)
    for (const { metadata } of inPhase('Ready', 'Leased')) await workloadsAreUp(metadata.name)
    await kobe.cliOk('save', source.id, pool, '--force')
    const before = performance.now()
    await using _fork = await leaseWith(api, { from: source.id })
    return performance.now() - before
  }
} finally {
  end.abort()
  await kobe.dispose()
}

async function timeLocal(flags: readonly string[]): Promise<number> {
  const before = performance.now()
  await kobe.cliOk('with-lease', '--local', ...flags, '--', KUBECTL, 'get', 'namespace', 'kube-system', '--cache-dir=')
  return performance.now() - before
}
