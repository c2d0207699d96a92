/** What the users of services see while three workers with real kubelets are rolled. The tests share one cluster, and run in order. */

import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { CONFIG_MAPS } from '../../../src/api/builtin/core.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { hasReadyCondition } from '../../../src/api/node-facts.ts'
import { Label } from '../../../src/api/v1alpha1/labels.ts'
import type { ManagedClusterStatus } from '../../../src/api/v1alpha1/managed-cluster.ts'
import type { NodeOperationStatus } from '../../../src/api/v1alpha1/node-operation.ts'
import { MANAGED_CLUSTERS, NODE_OPERATIONS } from '../../../src/api/v1alpha1/resources.ts'
import {
  CLIENT_NODE,
  type Deployed,
  deployServices,
  FIRST_WORKERS,
  FIVE_SERVICES,
  OTHER_OWNERS,
  registerWithDefaults,
  restartCommand,
  startServiceNodes,
} from '../../support/harness/real-nodes/services.ts'
import { addKobe, PATIENCE_MS, type RealNodes } from '../../support/harness/real-nodes/world.ts'
import { needs } from '../../support/needs.ts'
import { until } from '../../support/run.ts'
import { say } from '../../support/say.ts'

const namespace = 'kobe-system'

/** An emptyDir outlives a boot, so the pod fails from its second start on. */
const DRIVER = `
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: driver}
spec:
  selector: {matchLabels: {app: driver}}
  template:
    metadata: {labels: {app: driver}}
    spec:
      volumes: [{name: state, emptyDir: {}}]
      containers:
        - name: driver
          image: busybox:1.35
          command: [sh, -c, 'test -e /state/started && exit 1; touch /state/started; sleep 900']
          volumeMounts: [{name: state, mountPath: /state}]
`

describe.runIf(needs('kubectl', 'cluster'))('services on real workers', { timeout: PATIENCE_MS }, () => {
  const cleanup = new AsyncDisposableStack()
  let world: RealNodes
  let services: Deployed
  /** The last status of the operation that the running test began. */
  let status: NodeOperationStatus | undefined
  const touched = new Set<string>()
  let mostCordoned = 0

  beforeAll(async () => {
    world = await addKobe(cleanup, await startServiceNodes(cleanup))
    await registerWithDefaults(world)
    await world.patchSpec('lab', { provider: { webhook: { allowTerminate: true } } })
    world.nodes.on(() => {
      for (const name of cordoned()) touched.add(name)
      mostCordoned = Math.max(mostCordoned, cordoned().length)
    })
  }, PATIENCE_MS)
  afterAll(() => cleanup.disposeAsync())

  let earlier: string[]
  beforeEach(async ({ onTestFailed }) => {
    await untilCluster('the cluster is free', ({ operation }) => operation === undefined)
    earlier = (await world.onHost((host) => host.list(NODE_OPERATIONS))).items.map(({ metadata }) => metadata.uid)
    touched.clear()
    mostCordoned = 0
    onTestFailed(async () => {
      say(await kubectl('get nodes,pods -o wide'))
      await world.cli('node status lab')
    })
  }, PATIENCE_MS)

  const kubectl = (line: string) => world.cluster.kubectl(line.split(' '))
  const workers = () =>
    world.nodes
      .list()
      .map(({ metadata }) => metadata.name)
      .filter((name) => name !== CLIENT_NODE)
      .sort()
  const cordoned = () => workers().filter((name) => world.node(name)?.spec?.unschedulable)
  const boots = () => workers().map((name) => world.machines.boots(name).length)
  const calls = (action: string) => world.webhookLog().split(`Z ${action} `).length - 1
  const says = (text: string) => JSON.stringify(status).includes(text)

  const untilCluster = (what: string, check: (it: ManagedClusterStatus) => boolean) =>
    world.onHost((host) => until(what, async () => check((await host.list(MANAGED_CLUSTERS)).items[0]!.status!)))
  /** Follows the operation until it has ended or `check` passes. */
  const follow = (check: () => unknown = () => false) =>
    world.onHost((host) =>
      until(
        'the operation gets further',
        async () => {
          const before = status?.message
          status = (await host.list(NODE_OPERATIONS)).items.find(
            ({ metadata }) => !earlier.includes(metadata.uid),
          )?.status
          if (status?.message && status.message !== before) say(`${new Date().toISOString()} ${status.message}`)
          return status && (status.finishedAt || (await check()))
        },
        400_000,
      ),
    )
  async function killWhen(moment: string, check: () => unknown): Promise<void> {
    await follow(check)
    expect(status?.finishedAt, `the operation ended before ${moment}`).toBeUndefined()
    say(`kill -9: ${moment}`)
    await world.killAndRestartOperator()
  }
  async function untilOperatorHasLooked(): Promise<void> {
    const { metadata } = await world.patchSpec('lab', { nodeTimeout: '29m' })
    await untilCluster('an edit is observed', (it) => it.observedGeneration === metadata.generation)
  }
  const restart = async () => expect((await world.cli(`${restartCommand(workers())} --no-wait`)).code).toBe(0)
  const trigger = (name: string, kind: string, data: Record<string, string>) =>
    world.onHost((host) =>
      host.create(CONFIG_MAPS, {
        metadata: { name, namespace, labels: { [Label.trigger]: kind } },
        data: { clusterName: 'lab', ...data },
      }),
    )
  async function rotate(image: string, data: Record<string, string> = {}): Promise<void> {
    await kubectl(`label nodes ${workers().join(' ')} example.com/rolled=true`)
    await trigger(`to-${image}`, 'rotate', { image, nodeSelector: 'example.com/rolled=true', ...data })
  }
  async function expectSuccess(): Promise<void> {
    await follow()
    expect(status?.phase).toBe('Succeeded')
    expect.soft(services.unsettled(), 'services that are not whole at the success').toEqual([])
    await services.untilReady()
    const outOfService = () =>
      workers()
        .map(world.node)
        .filter((node) => !hasReadyCondition(node) || node?.spec?.taints?.length)
    await expect.poll(outOfService, { timeout: 30_000 }).toEqual([])
  }
  async function expectNoFailedRequest(work: () => Promise<void>) {
    const seen = await services.measure(work)
    for (const { name, requests, failures, evictions } of seen) {
      say(`${name}: ${failures.length} of ${requests} requests failed; ${evictions} evictions`)
      expect(requests).toBeGreaterThan(0)
      expect.soft(failures.length, `failed requests to ${name}, from ${failures[0]} to ${failures.at(-1)}`).toBe(0)
    }
    return seen
  }
  function expectReplaced(old: readonly string[], image: string): void {
    expect(workers().map(world.machines.image)).toEqual(old.map(() => image))
    expect(old.filter(world.machines.runs)).toEqual([])
  }

  describe('seven services without a budget', () => {
    beforeAll(async () => {
      services = await deployServices(world, [...FIVE_SERVICES, ...OTHER_OWNERS])
      return () => services[Symbol.asyncDispose]()
    }, PATIENCE_MS)

    test('no request fails while every worker is restarted and the operator is killed', async () => {
      for (const name of ['together', 'operated', 'shared']) expect(services.nodesOf(name), name).toHaveLength(1)
      const addresses = workers().map(world.machines.macAddress)
      await expectNoFailedRequest(async () => {
        await restart()
        await killWhen('a slow replica is missing', () => services.unsettled().includes('slow'))
        await expectSuccess()
      })
      expect({ boots: boots(), mostCordoned }).toEqual({ boots: [2, 2, 2], mostCordoned: 1 })
      // A new address would fail requests only in the rare runs where the client keeps its old ARP entry.
      expect(workers().map(world.machines.macAddress)).toEqual(addresses)
    })

    test('no request fails while every worker is replaced and the operator is killed', async () => {
      const [home] = services.nodesOf('single')
      const seen = await expectNoFailedRequest(async () => {
        await rotate('v2')
        await killWhen("the single replica's node is cordoned", () => touched.has(home!))
        await expectSuccess()
      })
      expectReplaced(FIRST_WORKERS, 'v2')
      expect([calls('create'), calls('terminate'), mostCordoned]).toEqual([3, 3, 1])
      expect(seen.filter(({ kind, evictions, pods }) => kind !== 'DaemonSet' && evictions !== pods)).toEqual([])
    })
  })

  describe('a Deployment of three', () => {
    beforeEach(async () => {
      services = await deployServices(world, [{ name: 'web', kind: 'Deployment', pods: 3, startSeconds: 0.1 }])
      return () => services[Symbol.asyncDispose]()
    }, PATIENCE_MS)

    test('a rollback keeps to a budget and to a freeze, with the operator killed on the way', async () => {
      await kubectl('create pdb web --selector app=web --min-available 2')
      onTestFinished(async () => {
        await kubectl('delete pdb web')
      })
      const old = workers()
      const before = calls('create')
      const progress = () => [calls('create') - before, calls('terminate') - before]
      const [web] = await expectNoFailedRequest(async () => {
        await rotate('v1', { maxUnavailable: '2' })
        await killWhen('a machine is requested', () => calls('create') > before)
        await follow(() => touched.size > 0)
        await trigger('hold', 'freeze', { reason: 'release day' })
        await follow(() => status?.phase === 'Frozen')
        const frozenAt = progress()
        await killWhen('it is frozen', () => true)
        expect((await world.cli('node status lab -o wide')).output).toContain('release day')
        await untilOperatorHasLooked()
        expect([progress(), cordoned()]).toEqual([frozenAt, []])

        await world.onHost((host) => host.delete(CONFIG_MAPS, { name: 'hold', namespace }))
        await killWhen('a machine is terminated', () => progress()[1]! > frozenAt[1]!)
        await expectSuccess()
      })
      expectReplaced(old, 'v1')
      expect(progress()).toEqual([3, 3])
      expect(web).toMatchObject({ evictions: 3, fewestReady: 2 })
    })

    /** Shortens nodeTimeout once the restart is held. On a busy machine, a timeout that is short from the start would end an earlier step. */
    async function expectRestartToStopAtOneNode(isHeld: () => unknown): Promise<void> {
      const before = boots()
      const restarted = () => workers().filter((_, index) => boots()[index] !== before[index])
      await world.patchSpec('lab', { nodeTimeout: null })
      await expectNoFailedRequest(async () => {
        await restart()
        await follow(() => restarted().length > 0 && isHeld())
        await world.patchSpec('lab', { nodeTimeout: '5s' })
        await follow()
      })
      expect([status?.phase, touched.size, restarted()]).toEqual(['Failed', 1, [...touched]])
    }

    test('a quota that refuses successors stops a restart at its first node, and is named', async () => {
      expect(services.nodesOf('web')).toEqual(workers())
      await kubectl('create quota no-pods --hard pods=0')
      onTestFinished(async () => {
        await kubectl('delete quota no-pods')
      })
      await kubectl('wait quota/no-pods --for jsonpath={.status.used.pods}')
      await expectRestartToStopAtOneNode(() => cordoned().length === 0 && says('exceeded quota'))
      expect(status?.message).toMatch(/default\/web.*exceeded quota/)
      expect(JSON.stringify(status)).toContain('PodsNotReady')
      expect(services.nodesOf('web')).toHaveLength(2)
      expect(cordoned()).toEqual([])
    })

    test('a DaemonSet that fails after a boot stops a restart at its first node, and is named', async () => {
      await world.cluster.kubectl(['create', '-f', '-'], { input: DRIVER })
      const drivers = async () => (await world.client.list(PODS, { labelSelector: 'app=driver' })).items
      await until(
        'the driver runs on every worker',
        async () => (await drivers()).filter(hasReadyCondition).length === 3,
      )
      const hasFailed = async () => /"exitCode":1\b/.test(JSON.stringify(await drivers()))
      await expectRestartToStopAtOneNode(() => says('default/driver') && hasFailed())
      expect(status?.message).toContain('default/driver')
      expect(JSON.stringify(status)).toContain('"reason":"NodeSuspect"')
    })
  })
})
