/** `--make-room` on full nodes, beside the real Karpenter with its default consolidation. No test edits the old NodePool. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import {
  type KarpenterControlPlane,
  startKarpenterControlPlane,
} from '../../support/harness/karpenter/control-plane.ts'
import { POOL_LABEL, STANDARD_WORKLOADS, type Workload } from '../../support/harness/karpenter/manifests.ts'
import { POD_START_SECONDS } from '../../support/harness/karpenter/stages.ts'
import {
  buildStandardCluster,
  OLD_LABEL,
  type StandardCluster,
  type StandardClusterOptions,
} from '../../support/harness/karpenter/standard-cluster.ts'
import { expectEnd, installCli, leftoversIn, type MaintainRun } from '../../support/harness/maintain-world.ts'
import { needs } from '../../support/needs.ts'
import { until } from '../../support/run.ts'
import { say } from '../../support/say.ts'

/** A pod that waits for a machine is down for at least its start and this launch, which exceeds `MAX_DOWN_SECONDS`. */
const LAUNCH_SECONDS = 5
const MAX_DOWN_SECONDS = POD_START_SECONDS + 3
/** Placeholders end 3 minutes after Kobe, and Kubernetes then has to delete their Jobs and pods. */
const MAX_ORPHAN_MS = 180_000 + 10_000
const TIMEOUT_MS = 360_000

const RETIRE = `kobe node retire --label ${OLD_LABEL} --make-room --yes --soak 5s`
const GUARD = 'karpenter.sh/do-not-disrupt'

/** The standard cluster, in which a start-first Deployment takes the place of one pod of `api`. */
const EVERY_KIND: readonly Workload[] = [
  { name: 'web', replicas: 2 },
  { name: 'api', replicas: 2, hasBudget: true },
  { name: 'single', replicas: 1 },
  { name: 'first', replicas: 1, startsFirst: true },
]

/** Expects that no pod has waited for a machine, and that only `single` was down, for the start of one pod at each move. */
function expectAvailable({ judge }: StandardCluster, workloads: readonly Workload[]): void {
  const verdict = judge.verdict()
  say(JSON.stringify(verdict))
  expect(Object.keys(verdict.workloads).sort(), 'judged workloads').toEqual(workloads.map(({ name }) => name).sort())
  for (const [name, { downSeconds, moves, podsWithoutRoom }] of Object.entries(verdict.workloads)) {
    const allowed = name === 'single' ? moves * MAX_DOWN_SECONDS : 0
    expect(downSeconds, `seconds without a Ready pod of ${name}`).toBeLessThanOrEqual(allowed)
    expect(podsWithoutRoom, `pods of ${name} that had no room`).toBe(0)
  }
}

const countsOf = ({ judge }: StandardCluster, figure: 'moves' | 'evictions'): Record<string, number> =>
  Object.fromEntries(Object.entries(judge.verdict().workloads).map(([name, figures]) => [name, figures[figure]]))

async function namesOfNodes(cluster: StandardCluster, state: 'cordoned' | 'guarded'): Promise<string[]> {
  const nodes = (await cluster.nodes()).filter(({ metadata, spec }) =>
    state === 'cordoned' ? spec?.unschedulable : metadata.annotations?.[GUARD] === 'true',
  )
  return nodes.map(({ metadata }) => metadata.name).sort()
}

async function expectNoPlaceholders(cluster: StandardCluster, withinMs = 15_000): Promise<void> {
  await expect.poll(cluster.placeholders, { timeout: withinMs, interval: 500 }).toEqual({ jobs: [], pods: [] })
}

/** Expects a success that has moved each pod once, to the new pool, and has kept the old nodes as the way back. */
async function expectRetired(run: MaintainRun, cluster: StandardCluster, workloads: readonly Workload[]) {
  say(await expectEnd(run, 0, '3 of 3 nodes done.'))
  const hosts = await cluster.settledHosts()
  expectAvailable(cluster, workloads)
  expect(countsOf(cluster, 'moves')).toEqual(
    Object.fromEntries(workloads.map(({ name, replicas }) => [name, replicas])),
  )
  const nodes = await cluster.nodes()
  const pool = (name: string): string[] =>
    nodes.flatMap(({ metadata }) => (metadata.labels?.[POOL_LABEL] === name ? metadata.name : [])).sort()
  expect(pool('new')).toEqual(expect.arrayContaining(hosts))
  expect(pool('old')).toEqual(cluster.oldNodes)
  expect(await namesOfNodes(cluster, 'cordoned')).toEqual(cluster.oldNodes)
  await expectNoPlaceholders(cluster)
  expect(await namesOfNodes(cluster, 'guarded'), 'guarded nodes').toEqual(cluster.oldNodes)
}

async function kill(run: MaintainRun): Promise<void> {
  run.child.kill('SIGKILL')
  await run.ended
  expect(run.child.signalCode, run.output()).toBe('SIGKILL')
}

describe.runIf(needs('kubectl', 'controller-manager', 'karpenter'))('making room', { timeout: TIMEOUT_MS }, () => {
  const cleanup = new AsyncDisposableStack()
  let plane: KarpenterControlPlane
  let cli: string

  beforeAll(async () => {
    cli = cleanup.use(await installCli()).cli
    plane = await startKarpenterControlPlane(cleanup)
  }, TIMEOUT_MS)
  afterAll(() => cleanup.disposeAsync())

  /** Prints the Events if `work` fails, because they are deleted with the cluster. */
  async function onCluster(options: StandardClusterOptions, work: (cluster: StandardCluster) => Promise<void>) {
    await using cluster = await buildStandardCluster(plane, cli, { launchSeconds: LAUNCH_SECONDS, ...options })
    try {
      await work(cluster)
    } catch (error) {
      say(await plane.kubectl('events', '--all-namespaces'), JSON.stringify(cluster.judge.verdict()))
      throw error
    }
  }

  test('retire moves each pod once, and only a single replica is down, for its own start', () =>
    onCluster({ newPool: 'good', workloads: EVERY_KIND }, (cluster) =>
      expectRetired(cluster.shell(RETIRE), cluster, EVERY_KIND),
    ))

  test('maintain keeps replicated and start-first workloads up, and gives every node back', () =>
    onCluster({ workloads: EVERY_KIND }, async (cluster) => {
      const flags = `--label ${OLD_LABEL} --make-room --yes --soak 5s --settle-time 0s`
      say(await expectEnd(cluster.shell(`kobe node maintain ${flags} -- ./patch.sh {node}`), 0, '3 of 3 nodes done.'))
      expectAvailable(cluster, EVERY_KIND)
      expect(cluster.ran().sort()).toEqual(cluster.oldNodes)
      expect([await leftoversIn(plane.client), await namesOfNodes(cluster, 'guarded')]).toEqual([[], []])
      await expectNoPlaceholders(cluster)
    }))

  test('a NodePool that cannot launch costs no eviction, and its Event is quoted', () =>
    onCluster({ newPool: 'cannot-launch' }, async (cluster) => {
      const output = await expectEnd(cluster.shell(`${RETIRE} --node-timeout 10s`), 9, '0 of 3 nodes done.')
      say(output)
      const refusals = (await cluster.karpenterEvents()).filter(({ reason }) => reason === 'FailedScheduling')
      // Karpenter lists every requirement, so a quotation may be cut short. An empty message is left out, because every output contains it.
      const beginnings = refusals.flatMap(({ message }) => (message ? message.slice(0, 60) : []))
      expect(
        beginnings.filter((text) => output.includes(text)),
        `one of: ${beginnings.join('\n')}`,
      ).not.toEqual([])
      const untouched = { downSeconds: 0, moves: 0, evictions: 0, podsWithoutRoom: 0 }
      const workloads = { web: untouched, api: untouched, single: untouched }
      expect(cluster.judge.verdict()).toEqual({ workloads, maxMachines: 3 })
      expect([await namesOfNodes(cluster, 'cordoned'), await namesOfNodes(cluster, 'guarded')]).toEqual([[], []])
      await expectNoPlaceholders(cluster)
    }))

  test('a bad image leaves the old nodes in service, and Karpenter spares the suspect node', () =>
    onCluster({ newPool: 'bad-image' }, async (cluster) => {
      // Karpenter removes one empty node of a pool at a time, and may meanwhile consolidate an old node onto another.
      const run = cluster.shell(`${RETIRE} --room-window 3 --node-timeout 30s`)
      const output = await expectEnd(run, 9, '0 of 3 nodes done.')
      say(output)
      const suspect = /Suspect: ([\w-]+)/.exec(output)?.[1] ?? ''
      expect(suspect).toMatch(/^kwok-new-bad-/)
      expect(await cluster.settledHosts()).toEqual(cluster.oldNodes)
      await expectNoPlaceholders(cluster)

      // Karpenter has had its chance to remove the suspect node once it has removed the other new ones.
      const kept = [suspect, ...cluster.oldNodes]
      const names = async (): Promise<string[]> => (await cluster.nodes()).map(({ metadata }) => metadata.name).sort()
      await until('Karpenter has removed the other new nodes, or one that must stay', async () => {
        const left = await names()
        return left.every((name) => kept.includes(name)) || kept.some((name) => !left.includes(name))
      })
      expect(await names()).toEqual(kept)
      expect(await namesOfNodes(cluster, 'cordoned')).toEqual([suspect])
      expect(await namesOfNodes(cluster, 'guarded')).toEqual([suspect])
      const { web, api } = cluster.judge.verdict().workloads
      expect([web?.downSeconds, api?.downSeconds]).toEqual([0, 0])
    }))

  test('after kill -9 between two moves, a resume goes on and moves no pod twice', () =>
    onCluster({ newPool: 'good' }, async (cluster) => {
      const run = cluster.shell(RETIRE)
      await run.reaches('the first eviction', () => Object.values(countsOf(cluster, 'evictions')).some(Boolean))
      await kill(run)
      expect((await cluster.placeholders()).jobs).not.toEqual([])
      await expectRetired(cluster.shell('kobe node retire --resume --yes'), cluster, STANDARD_WORKLOADS)
    }))

  test('after kill -9 without a resume, the placeholders end by themselves', () =>
    onCluster({ newPool: 'good' }, async (cluster) => {
      const run = cluster.shell(RETIRE)
      await run.reaches('a placeholder has a pod', async () => (await cluster.placeholders()).pods.length > 0)
      await kill(run)
      const killedAt = performance.now()
      expect((await cluster.placeholders()).jobs).not.toEqual([])
      await expectNoPlaceholders(cluster, MAX_ORPHAN_MS)
      say(`The placeholders were gone ${Math.round((performance.now() - killedAt) / 1000)} s after Kobe.`)
      expect(countsOf(cluster, 'evictions')).toEqual({ web: 0, api: 0, single: 0 })
    }))
})
