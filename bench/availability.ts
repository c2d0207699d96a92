/**
 * Restarts three workers with real kubelets under requests: with this checkout, with an earlier commit, and with a loop of
 * `kubectl drain`. All take turns on one cluster, each time with newly deployed services. It exits with 1 if Kobe loses a request, or
 * is slower than the last release.
 */
import { parseArgs } from 'node:util'
import { hasReadyCondition } from '../src/api/node-facts.ts'
import {
  deployServices,
  FIRST_WORKERS,
  FIVE_SERVICES,
  registerWithDefaults,
  restartCommand,
  type Service,
  startServiceNodes,
} from '../test/support/harness/real-nodes/services.ts'
import { addKobe, PATIENCE_MS } from '../test/support/harness/real-nodes/world.ts'
import { eventually, NODE, ok, ROOT } from '../test/support/run.ts'
import { LAST_RELEASE, openBaseline } from './support/baseline.ts'
import { compare } from './support/beside-baseline.ts'
import { measureRollout } from './support/measure-rollout.ts'
import { requireTools } from './support/tools.ts'

const TIME_BOUND = { ratio: 1.15 }
const GOALS = { failedRequests: 0, ratioToBaseline: 1 }
const READY_AT_ONCE = FIVE_SERVICES.map((service) => ({ ...service, startSeconds: 0 }))
/** The default rolling update of six replicas lets one go at a time, so each pod waits for the successor of the one before. */
const SPREAD: readonly Service[] = [{ name: 'web', kind: 'Deployment', pods: 6, startSeconds: 0 }]

/** The default soak of earlier releases is shorter, so both sides are given today's. */
const SOAK = '30s'

const { values } = parseArgs({
  options: { baseline: { type: 'string', default: LAST_RELEASE }, rounds: { type: 'string', default: '3' } },
})
requireTools('kubectl', 'cluster')
await using cleanup = new AsyncDisposableStack()
const baseline = cleanup.adopt(openBaseline(values.baseline), (it) => it.remove())
const bare = await startServiceNodes(cleanup)

async function measure(services: readonly Service[], rollout: () => Promise<unknown>) {
  await using deployed = await deployServices(bare, services)
  return await measureRollout(deployed, rollout)
}

async function withKobe(root: string, services: readonly Service[]) {
  console.error(`restarting with ${root === ROOT ? 'this checkout' : values.baseline}`)
  await using running = new AsyncDisposableStack()
  const world = await addKobe(running, bare, root)
  await registerWithDefaults(world, SOAK)
  const command = [`${root}/bin/kobe.js`, ...restartCommand(FIRST_WORKERS).split(' ')]
  const figures = await measure(services, () =>
    ok(NODE, command, { cwd: world.kobe.dir, env: world.kobe.env, timeoutMs: PATIENCE_MS }),
  )
  await world.unregister()
  return figures
}

/** It also takes each node out of the load balancer, as a careful script would. */
async function drainLoop(): Promise<void> {
  console.error('restarting with kubectl drain')
  const { cluster, nodes } = bare
  const label = 'node.kubernetes.io/exclude-from-external-load-balancers'
  for (const name of FIRST_WORKERS) {
    const node = () => nodes.get(undefined, name)
    const bootId = () => node()?.status?.nodeInfo?.bootID
    const before = bootId()
    await cluster.kubectl(['label', 'node', name, `${label}=true`])
    await cluster.kubectl(['drain', name, '--ignore-daemonsets'])
    await cluster.stopNode(name)
    await cluster.startNode(name)
    await eventually(`${name} is back`, PATIENCE_MS, async () => bootId() !== before && hasReadyCondition(node()))
    await cluster.kubectl(['uncordon', name])
    await cluster.kubectl(['label', 'node', name, `${label}-`])
  }
}

async function compareTimes(services: readonly Service[]) {
  const earlier: number[] = []
  const present: number[] = []
  for (let round = 0; round < Number(values.rounds); round += 1) {
    earlier.push((await withKobe(baseline.root, services)).seconds)
    present.push((await withKobe(ROOT, services)).seconds)
  }
  return compare(earlier, present, TIME_BOUND)
}

const slowStarts = {
  present: await withKobe(ROOT, FIVE_SERVICES),
  baseline: await withKobe(baseline.root, FIVE_SERVICES),
  kubectlDrain: await measure(FIVE_SERVICES, drainLoop),
}
const readyAtOnceSeconds = {
  oneDeployment: await compareTimes(SPREAD),
  fiveServices: await compareTimes(READY_AT_ONCE),
}
const passes = slowStarts.present.failed === 0 && Object.values(readyAtOnceSeconds).every((figure) => figure.ok)
console.log(
  JSON.stringify(
    { bench: 'availability', baseline: baseline.commit, ok: passes, goals: GOALS, slowStarts, readyAtOnceSeconds },
    null,
    2,
  ),
)
if (!passes) {
  console.error(
    `expected no failed request, and at most ${TIME_BOUND.ratio} times the baseline's time with pods that are Ready at once`,
  )
  process.exitCode = 1
}
