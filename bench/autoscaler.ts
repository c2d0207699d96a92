/**
 * Moves the pods of three full nodes to new machines under the real Karpenter: with its own drift, and with
 * `kobe node retire --make-room` at its defaults. Each workload has a Service.
 */
import { spawnSync } from 'node:child_process'
import { LOOPBACK_ONLY } from '../scripts/tests/loopback-only.ts'
import { PODS } from '../src/api/builtin/pod.ts'
import {
  hasOnlyLoopback,
  type KarpenterControlPlane,
  startKarpenterControlPlane,
} from '../test/support/harness/karpenter/control-plane.ts'
import type { Verdict } from '../test/support/harness/karpenter/judge.ts'
import { oldPool } from '../test/support/harness/karpenter/manifests.ts'
import {
  buildStandardCluster,
  OLD_LABEL,
  type StandardCluster,
} from '../test/support/harness/karpenter/standard-cluster.ts'
import { installCli } from '../test/support/harness/maintain-world.ts'
import { until } from '../test/support/run.ts'
import { requireTools } from './support/tools.ts'

const MAX_RATIO = 1.8
const GOAL_RATIO = 1
/** Karpenter's 20 s, and one more because a pod's start time is rounded down. */
const NOMINATION_MS = 21_000
const MAX_DRIFT_MS = 600_000

/** Waits out the time for which Karpenter spares a node that it has chosen for a pod, which would be added to its drift. */
async function awaitEndOfNominations({ client }: KarpenterControlPlane): Promise<void> {
  const { items } = await client.list(PODS, { namespace: 'default' })
  const lastStart = Math.max(...items.map(({ status }) => Date.parse(status?.startTime ?? '')))
  await until('Karpenter may disrupt every old node', () => Date.now() > lastStart + NOMINATION_MS)
}

async function drift(plane: KarpenterControlPlane, cluster: StandardCluster): Promise<void> {
  await plane.apply(oldPool('v2'))
  const isDone = async (): Promise<boolean> =>
    (await cluster.nodes()).every(({ metadata }) => !cluster.oldNodes.includes(metadata.name))
  await until('Karpenter has removed the drifted nodes', isDone, MAX_DRIFT_MS)
}

async function retire(cluster: StandardCluster): Promise<void> {
  const { code, output } = await cluster.shell(`kobe node retire --label ${OLD_LABEL} --make-room --yes`).ended
  console.error(output)
  if (code !== 0) throw new Error(`kobe node retire has exited with ${code}`)
}

/** The time ends when `move` has returned and every pod is Ready. */
async function measure(cluster: StandardCluster, move: () => Promise<void>): Promise<{ seconds: number } & Verdict> {
  const began = performance.now()
  await move()
  const hosts = await cluster.settledHosts()
  const seconds = Math.round((performance.now() - began) / 100) / 10
  if (hosts.some((node) => cluster.oldNodes.includes(node))) throw new Error(`an old node still has pods: ${hosts}`)
  return { seconds, ...cluster.judge.verdict() }
}

async function compare(): Promise<number> {
  await using cleanup = new AsyncDisposableStack()
  const { cli } = cleanup.use(await installCli())
  const plane = await startKarpenterControlPlane(cleanup)

  console.error("moving the pods with Karpenter's drift")
  const drifting = cleanup.use(await buildStandardCluster(plane, cli, { hasServices: true }))
  await awaitEndOfNominations(plane)
  const karpenterDrift = await measure(drifting, () => drift(plane, drifting))
  await drifting[Symbol.asyncDispose]()

  console.error(`${JSON.stringify(karpenterDrift)}\nmoving the pods with kobe node retire`)
  const retiring = cleanup.use(await buildStandardCluster(plane, cli, { hasServices: true, newPool: 'good' }))
  const kobe = await measure(retiring, () => retire(retiring))

  const ratio = Math.round((kobe.seconds / karpenterDrift.seconds) * 100) / 100
  const ok = kobe.seconds <= MAX_RATIO * karpenterDrift.seconds
  const result = { ok, ratio, goalRatio: GOAL_RATIO, meetsGoal: ratio <= GOAL_RATIO, kobe, karpenterDrift }
  console.log(JSON.stringify({ bench: 'autoscaler', ...result }, null, 2))
  if (!ok)
    console.error(`expected Kobe to take at most ${MAX_RATIO} times drift's time, but it takes ${ratio} times as long`)
  return ok ? 0 : 1
}

/** Karpenter listens on every address, so the benchmark starts itself again in a network namespace. */
function compareInOwnNetwork(): number {
  const [program = '', ...args] = [...LOOPBACK_ONLY, process.execPath, ...process.argv.slice(1)]
  return spawnSync(program, args, { stdio: 'inherit' }).status ?? 1
}

requireTools('kubectl', 'controller-manager', 'karpenter')
process.exitCode = hasOnlyLoopback() ? await compare() : compareInOwnNetwork()
