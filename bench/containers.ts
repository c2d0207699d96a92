/**
 * From nothing to a local image that answers by its DNS name: with each kind of member under Docker, and with
 * `npm run cluster -- up 1`. They run in turn. On both sides, wall time counts to the first answer, and processor time to the end of
 * a job that lasts 30 s.
 *
 *   npm run bench -- containers [runs] [--baseline <commit>]
 *
 * The baseline's Kobe and node image run the same jobs in a second engine, in the same turns. By default, that is the last release. The
 * bench exits with 1 if a job fails, or on a regression against the baseline. The ratios to the real cluster are printed beside their goals.
 */

import { globSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { parseArgs } from 'node:util'
import { clusterDir, endCluster, kubeconfigOf } from '../scripts/cluster/clusters.ts'
import { NODE_IMAGE_FILE } from '../src/backends/embedded/container-engine/node-image.ts'
import { type EngineWorld, startEngineWorld, UP } from '../test/support/harness/engine-world.ts'
import type { Running } from '../test/support/run.ts'
import { KUBECTL, NODE, ok, ROOT, run, start } from '../test/support/run.ts'
import { LAST_RELEASE, openBaseline } from './support/baseline.ts'
import { summarize } from './support/statistics.ts'
import { requireTools } from './support/tools.ts'

/** The goals, as ratios to the real cluster's figures. */
const GOALS = { cpuSeconds: 0.65, wallSeconds: 0.65, idleMiB: 0.5 }
type Figures = typeof GOALS
/** The first two are ratios to the real cluster's figures, and the third to one node's. */
const UPSTREAM_GOALS = { cpuFromNothing: 1.25, wallFromWarmLease: 0.45, cpuOfThreeNodes: 1.7 }

/** The job has no NetworkPolicy. The first bound is a ratio to the baseline, and the second is what each node may add. */
const BASELINE_BOUNDS = { wallRatio: 1.1, addedMiBOfNode: 60 }
const COLD = {
  kobe: { flags: '--local --containers', nodes: 1 },
  upstream: { flags: '--local --kubernetes default', nodes: 1 },
  threeNodes: { flags: '--local --kubernetes default --nodes 3', nodes: 3 },
}
type Kind = keyof typeof COLD

const JOB_SECONDS = 30
const FILL_CACHES = 'kobe with-lease --local --kubernetes default --load shop:dev -- true'
const JOB_END = 'the-job-has-ended'
const ANSWER = 'the-shop-answers'
const JOB = `set -e
sleep ${JOB_SECONDS} &
kubectl create --validate=false -f - <<END
---
{apiVersion: v1, kind: List, items: [
  {apiVersion: apps/v1, kind: Deployment, metadata: {name: shop}, spec: {selector: {matchLabels: {app: shop}},
    template: {metadata: {labels: {app: shop}}, spec: {containers: [{name: shop, image: "shop:dev"}]}}}},
  {apiVersion: v1, kind: Service, metadata: {name: shop}, spec: {selector: {app: shop}, ports: [{port: 8080}]}},
  {apiVersion: batch/v1, kind: Job, metadata: {name: visit}, spec: {template: {spec: {restartPolicy: Never, containers: [
    {name: visit, image: "shop:dev", command: [sh, -c, "until timeout 1 wget -qO- http://shop:8080; do sleep 0.1; done"]}]}}}}]}
END
kubectl wait --for condition=Complete job/visit --timeout 2m
kubectl logs job/visit
wait
echo ${JOB_END}`

type Cost = Omit<Figures, 'idleMiB'>

/** The processor time of a machine, from its control groups of either version. */
function secondsOf(groups: readonly string[]): number {
  const [usage] = globSync(groups.map((group) => `${group}/cpuacct.usage`))
  if (usage !== undefined) return Number(readFileSync(usage, 'utf8')) / 1e9
  return Number(/usage_usec (\d+)/.exec(readFileSync(`${groups[0]}/cpu.stat`, 'utf8'))?.[1]) / 1e6
}

/** The processor time of the programs that this process has waited for. */
function secondsOfChildren(): number {
  const fields = readFileSync('/proc/self/stat', 'utf8').replace(/.*\) /, '').split(' ')
  return (Number(fields[13]) + Number(fields[14])) / 100
}

function stopwatch(busySeconds: () => number): () => Cost {
  const [cpu, wall] = [busySeconds(), performance.now()]
  return () => ({
    cpuSeconds: Math.round((busySeconds() - cpu) * 10) / 10,
    wallSeconds: Math.round((performance.now() - wall) / 100) / 10,
  })
}

/** The anonymous memory of the processes in these control groups and below them. */
async function idleMiB(groups: readonly string[]): Promise<number> {
  const pids = globSync(groups.map((group) => `${group}/**/cgroup.procs`)).flatMap(
    (file) => readFileSync(file, 'utf8').match(/\d+/g) ?? [],
  )
  if (pids.length === 0) throw new Error(`${groups.join(', ')} has no processes`)
  // A process that has just ended has no status, and no memory.
  const { stdout } = await run('grep', ['-h', '^RssAnon', ...new Set(pids.map((pid) => `/proc/${pid}/status`))])
  return Math.round((stdout.match(/\d+/g) ?? []).reduce((sum, kib) => sum + Number(kib), 0) / 1024)
}

async function costOf(job: Running, read: () => Cost): Promise<Cost> {
  async function costAt(text: string): Promise<Cost> {
    const printed = new Promise((resolve) => {
      const check = () => job.output().includes(text) && resolve(true)
      job.child.stdout?.on('data', check).on('end', () => resolve(false))
      check()
    })
    if (!(await printed)) throw new Error(job.output())
    return read()
  }
  return { wallSeconds: (await costAt(ANSWER)).wallSeconds, cpuSeconds: (await costAt(JOB_END)).cpuSeconds }
}

/** The processor time is that of the engine's machine, which has the engine, Kobe and kubectl. */
async function withKobe(world: EngineWorld, flags: string): Promise<Figures> {
  const read = stopwatch(() => secondsOf(world.groups))
  const script = `kobe with-lease ${flags} --load shop:dev -- sh -ec 'sh job.sh; cat measured'`
  const job = start('bash', world.enter('sh', '-c', script))
  const figures = {
    ...(await costOf(job, read)),
    idleMiB: await idleMiB(world.groups.map((group) => `${group}/docker`)),
  }
  await world.sh('echo > measured')
  if ((await job.exited) !== 0) throw new Error(job.output())
  return figures
}

async function withRealCluster(): Promise<Figures> {
  const name = `bench-${process.pid}`
  const machines = () =>
    globSync(`${clusterDir(name)}/*/cgroups`).map((file) => readFileSync(file, 'utf8').trim().split('\n'))
  const read = stopwatch(() => machines().reduce((sum, groups) => sum + secondsOf(groups), secondsOfChildren()))
  try {
    const up = ['up', '1', '--name', name, '--image', join(world.work, 'shop.tar')]
    await ok(NODE, [join(ROOT, 'scripts', 'cluster', 'index.ts'), ...up], { timeoutMs: 300_000 })
    const env = { KUBECONFIG: kubeconfigOf(name), PATH: `${dirname(KUBECTL)}:${process.env['PATH']}` }
    const job = start('sh', ['-c', JOB], { env })
    const { wallSeconds } = await costOf(job, read)
    // The time of a child counts once it has exited.
    await job.exited
    return { ...read(), wallSeconds, idleMiB: await idleMiB(machines().flat()) }
  } finally {
    await endCluster(name)
  }
}

/** Checks and loads the compressed file, as a release has it. This includes one start of Kobe without a pool. */
async function firstLoad(): Promise<Cost> {
  const compress = `gzip < ${NODE_IMAGE_FILE} > packed; mv packed ${NODE_IMAGE_FILE}; sha256sum ${NODE_IMAGE_FILE} > SHA256SUMS`
  await ok('sh', ['-ec', compress], { cwd: join(world.work, 'release'), timeoutMs: 600_000 })
  const read = stopwatch(() => secondsOf(world.groups))
  await world.sh(`${UP} --containers --no-pool`)
  const figures = read()
  await world.sh('kobe down --purge')
  return figures
}

/** `ownSeconds` is Kobe's share of the wall time: the lease and the load of the image. */
async function fromWarmPool(flags: string): Promise<Figures & { ownSeconds: number }> {
  await world.sh(`${UP} ${flags} --pool-file pool.yaml`)
  const figures = await withKobe(world, 'containers')
  const times = await world.sh(
    'kobe pool wait containers >&2; date +%s%3N; kobe with-lease containers --load shop:dev -- date +%s%3N',
  )
  const [from = 0, to = 0] = times.split('\n').map(Number)
  await world.sh('kobe down --purge')
  return { ...figures, ownSeconds: (to - from) / 1000 }
}

const each = (figureOf: (name: keyof Figures) => number): Figures => ({
  cpuSeconds: figureOf('cpuSeconds'),
  wallSeconds: figureOf('wallSeconds'),
  idleMiB: figureOf('idleMiB'),
})

async function prepare(world: EngineWorld): Promise<void> {
  await world.build('shop:dev', ANSWER)
  world.write('job.sh', JOB)
  await world.sh('mkfifo measured')
}

/** Starts an engine with the baseline's package and node image, which the baseline's own scripts build. */
async function startBaseline(name: string): Promise<{ readonly commit: string; readonly world: EngineWorld }> {
  const { root, commit } = cleanup.adopt(openBaseline(name), (it) => it.remove())
  const load = (path: string) => import(join(root, 'scripts', path))
  const images: { ensureNodeImage(): void } = await load('node-image/build-node-image.ts')
  const engines: { installKobe(work: string): void } = await load('engine/engines.ts')
  images.ensureNodeImage()
  const world = cleanup.use(await startEngineWorld('docker'))
  await world.sh('rm -r bin kobe release')
  engines.installKobe(world.work)
  await prepare(world)
  await world.sh(FILL_CACHES)
  return { commit, world }
}

const options = { baseline: { type: 'string', default: LAST_RELEASE } } as const
const { values, positionals } = parseArgs({ options, allowPositionals: true })
requireTools('kubectl', 'docker')
await using cleanup = new AsyncDisposableStack()
const world = cleanup.use(await startEngineWorld('docker'))
await prepare(world)
world.write('pool.yaml', 'kind: ClusterPool\nspec: {size: 1, maxClusters: 1}')
await world.sh('docker save --output shop.tar shop:dev')
const firstLoadOfNodeImage = await firstLoad()
const baseline = await startBaseline(values.baseline)
await world.sh(FILL_CACHES)
await withRealCluster()
const runs = new Map<string, Figures[]>()
function note(side: Kind | 'real' | `former ${Kind}`, figures: Figures): void {
  runs.getOrInsert(side, []).push(figures)
  console.error(side, JSON.stringify(figures))
}
const KINDS = Object.keys(COLD) as Kind[]
for (let turn = 0; turn < Number(positionals[0] ?? 3); turn += 1) {
  note('real', await withRealCluster())
  for (const kind of KINDS) {
    note(kind, await withKobe(world, COLD[kind].flags))
    note(`former ${kind}`, await withKobe(baseline.world, COLD[kind].flags))
  }
}
const warmLease = await fromWarmPool('--containers')
const warmUpstream = await fromWarmPool('--kubernetes default')
const median = (side: Parameters<typeof note>[0]): Figures =>
  each((name) => summarize((runs.get(side) ?? []).map((one) => one[name])).p50)
const ratio = (own: number, reference: number): number => Number((own / reference).toFixed(3))
const cold = {
  kobe: median('kobe'),
  realCluster: median('real'),
  upstream: median('upstream'),
  threeNodes: median('threeNodes'),
}
const ratios: Record<string, number> = {
  ...each((name) => ratio(cold.kobe[name], cold.realCluster[name])),
  cpuFromNothing: ratio(cold.upstream.cpuSeconds, cold.realCluster.cpuSeconds),
  wallFromWarmLease: ratio(warmUpstream.wallSeconds, cold.realCluster.wallSeconds),
  cpuOfThreeNodes: ratio(cold.threeNodes.cpuSeconds, cold.upstream.cpuSeconds),
}
const goals = { ...GOALS, ...UPSTREAM_GOALS }
const changes = KINDS.map((kind) => {
  const [own, former] = [median(kind), median(`former ${kind}`)]
  const addedMiBOfNode = Math.round((own.idleMiB - former.idleMiB) / COLD[kind].nodes)
  return { kind, former, wallRatio: ratio(own.wallSeconds, former.wallSeconds), addedMiBOfNode }
})
const passes = changes.every(
  ({ wallRatio, addedMiBOfNode }) =>
    wallRatio <= BASELINE_BOUNDS.wallRatio && addedMiBOfNode <= BASELINE_BOUNDS.addedMiBOfNode,
)
const figures = {
  bench: 'containers',
  ok: passes,
  ...cold,
  warmLease,
  warmUpstream,
  firstLoadOfNodeImage,
  ratios,
  goals,
}
const beside = { commit: baseline.commit, changes, largest: BASELINE_BOUNDS }
console.log(JSON.stringify({ ...figures, baseline: beside }, null, 2))
process.exitCode = passes ? 0 : 1
