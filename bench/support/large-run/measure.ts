/** Measures the built CLI against the servers of `large-cluster`. */
import { existsSync, mkdtempDisposableSync, readdirSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parse } from 'yaml'
import { ROOT } from '../../../test/support/run.ts'
import { type ClusterSize, startLargeCluster } from '../large-cluster/cluster.ts'
import { startMeasured, type Usage } from './measured-process.ts'

export type Figures = Record<string, Usage & { readonly megabytes: number }>

const FINDINGS = [0, 13, 14]
const NODES_OF_RUN = 50
const WAIT_MS = 60_000
/** The command of the last node stays, so that the run has to wait. */
const PATCH = `#!/bin/sh
touch "ran-$1"
if [ $(ls ran-* | wc -l) -ge ${NODES_OF_RUN} ]; then touch waits; while [ -e waits ]; do sleep 1; done; fi
`
const CHANGE = ['--change', 'patch', '--older-than', '30d']
const RUN = [
  'maintain',
  '--scheduled',
  '--yes',
  ...CHANGE,
  '--max-unavailable',
  '25',
  '--settle-time',
  '0s',
  '--soak',
  '1s',
]

const round = (value: number): number => Math.round(value * 100) / 100

function workplace(cleanup: AsyncDisposableStack, kubeconfig: string) {
  const cwd = cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'kobe-large-run-'))).path
  writeFileSync(join(cwd, 'kubeconfig'), kubeconfig)
  writeFileSync(join(cwd, 'patch'), PATCH, { mode: 0o755 })
  const options = { cwd, env: { PATH: process.env['PATH'], HOME: cwd, KUBECONFIG: join(cwd, 'kubeconfig') } }
  const kobe = (args: readonly string[], root = ROOT) =>
    startMeasured([join(root, 'bin', 'kobe.js'), 'node', ...args], options)
  return { cwd, options, kobe }
}

/** Unless `isWhole`, it leaves out `status` and `retire`, and the run ends at its first eviction. */
export async function measureCommands(size: Omit<ClusterSize, 'turnover'>, isWhole: boolean): Promise<Figures> {
  await using cleanup = new AsyncDisposableStack()
  const cluster = await startLargeCluster(cleanup, { ...size, turnover: 0, server: 'stand-in' })
  const { cwd, options, kobe } = workplace(cleanup, cluster.kubeconfig)
  const figures: Figures = {}
  const measure = async (name: string, work: () => Promise<Usage>, since?: Usage): Promise<Usage> => {
    const bytes = cluster.bytes()
    const usage = await work()
    const cpuSeconds = round(usage.cpuSeconds - (since?.cpuSeconds ?? 0))
    figures[name] = { ...usage, cpuSeconds, megabytes: round((cluster.bytes() - bytes) / 1e6) }
    console.error(size.nodes, name, JSON.stringify(figures[name]))
    return usage
  }
  await measure('bareList', () => startMeasured([join(import.meta.dirname, 'bare-list.ts')], options).usageAtExit())
  await measure('check', () => kobe(['check']).usageAtExit(FINDINGS))
  await measure('dryRun', () => kobe(['maintain', '--dry-run', '--', './patch', '{node}']).usageAtExit())
  if (isWhole) {
    const retired = cluster.nodeNames.slice(0, size.nodes / 10).flatMap((name) => ['--node', name])
    await measure('retireDryRun', () => kobe(['retire', '--dry-run', ...retired]).usageAtExit([0, 11]))
  }
  {
    await using run = kobe([...RUN, '--', './patch', '{node}'])
    const first = await measure('firstEviction', () => run.usageWhen(() => cluster.evictions() > 0))
    if (!isWhole) return figures
    await measure('fiftyNodes', () => run.usageWhen(() => existsSync(join(cwd, 'waits'))), first)
    const waiting = await run.usageWhen(settled(() => readdirSync(cwd).length + cluster.evictions()))
    const end = performance.now() + WAIT_MS
    await measure('minuteOfWaiting', () => run.usageWhen(() => performance.now() > end), waiting)
  }
  await measure('status', () => kobe(['status', '--kubeconfig', 'kubeconfig', ...CHANGE]).usageAtExit())
  return figures
}

/** Returns a condition that holds once the count has not changed for 20 seconds, which is when the other drains are over. */
function settled(count: () => number): () => boolean {
  let last = { count: -1, at: 0 }
  return () => {
    if (count() !== last.count) last = { count: count(), at: performance.now() }
    return performance.now() - last.at > 20_000
  }
}

/** Returns the processor time of a dry run of 20 clusters with five nodes each, for each checkout: the least of three tries. */
export async function measureSmallClusters(roots: readonly string[]): Promise<number[]> {
  await using cleanup = new AsyncDisposableStack()
  const names = Array.from({ length: 20 }, (_, index) => `small-${index}`)
  const clusters = []
  for (const name of names) {
    const { kubeconfig } = await startLargeCluster(cleanup, { nodes: 5, pods: 50, turnover: 0, server: 'stand-in' })
    clusters.push({ ...parse(kubeconfig).clusters[0], name })
  }
  const contexts = names.map((name) => ({ name, context: { cluster: name, user: 'bench' } }))
  const users = [{ name: 'bench', user: { token: 'bench' } }]
  const { cwd, kobe } = workplace(
    cleanup,
    JSON.stringify({ apiVersion: 'v1', kind: 'Config', clusters, contexts, users }),
  )
  const waves = [{ contexts: names.slice(0, 2) }, { contexts: names.slice(2) }]
  writeFileSync(join(cwd, 'change.yaml'), JSON.stringify({ change: 'patch', command: ['./patch', '{node}'], waves }))
  const seconds = roots.map(() => Number.POSITIVE_INFINITY)
  for (let attempt = 0; attempt < 3; attempt++)
    for (const [at, root] of roots.entries()) {
      const { cpuSeconds } = await kobe(['maintain', '--file', 'change.yaml', '--dry-run'], root).usageAtExit()
      seconds[at] = Math.min(seconds[at] ?? 0, round(cpuSeconds))
    }
  return seconds
}
