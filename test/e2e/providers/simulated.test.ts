/** The simulated provider, its cloud, and the simulated kubelets, over HTTP on an embedded control plane. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { CONFIG_MAPS, NAMESPACES } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { type SimulatedWorld, startSimulatedWorld } from '../../../src/embedded-kubernetes/simulation/world.ts'
import type { ClosableKubeClient } from '../../../src/kube/client/kube-client.ts'
import { systemClock } from '../../../src/kube/clock.ts'
import type { ClusterTarget } from '../../../src/providers/provider.ts'
import { type SimulatedCloud, startSimulatedCloud } from '../../../src/providers/simulated/cloud.ts'
import { CLOUD_ANNOTATIONS } from '../../../src/providers/simulated/script.ts'
import { createSimulatedProvider } from '../../../src/providers/simulated/simulated-provider.ts'
import { type ProviderHarness, providerContract } from '../../contract/provider-contract.ts'
import { scalingGroupContract, withScalingGroups } from '../../contract/scaling-group-contract.ts'
import { EMBEDDED_HOST, type HostUnderTest } from '../../support/harness/host-under-test.ts'
import { FAST } from '../../support/harness/simulation/sim.ts'
import { eventually } from '../../support/run.ts'

interface World {
  readonly client: ClosableKubeClient
  cluster(name: string): Promise<ClusterTarget>
  script(cluster: ClusterTarget, annotations: Readonly<Record<string, string | null>>): Promise<void>
  close(): Promise<void>
}

async function createWorld(): Promise<World> {
  const host: HostUnderTest = await EMBEDDED_HOST.start()
  const client = host.client()
  const timings = { ...FAST, nodeGraceMs: 3_000 }
  const world: SimulatedWorld = await startSimulatedWorld({ client, nodes: 0, timings })
  const clouds: SimulatedCloud[] = []
  return {
    client,
    async cluster(name) {
      const annotations = {
        [CLOUD_ANNOTATIONS.stopTime]: '20ms',
        [CLOUD_ANNOTATIONS.startTime]: '20ms',
        [CLOUD_ANNOTATIONS.createTime]: '20ms',
        [CLOUD_ANNOTATIONS.learnerTime]: '20ms',
      }
      await client.create(NAMESPACES, { metadata: { name } })
      await client.create(CONFIG_MAPS, { metadata: { name: 'machines', namespace: name, annotations } })
      clouds.push(
        await startSimulatedCloud({ client, configMap: { namespace: name, name: 'machines' }, clock: systemClock }),
      )
      return { namespace: name, name, uid: name, config: { type: 'simulated' } }
    },
    async script({ namespace }, annotations) {
      await client.patch(
        CONFIG_MAPS,
        { name: 'machines', namespace },
        { type: 'merge', body: { metadata: { annotations } } },
      )
    },
    async close() {
      await Promise.all(clouds.map((cloud) => cloud.stop()))
      await world.stop()
      await host.stop()
    },
  }
}

async function createHarness(): Promise<ProviderHarness> {
  const world = await createWorld()
  return {
    open: () => createSimulatedProvider({ client: world.client, clock: systemClock }),
    cluster: (name) => world.cluster(name),
    full: (cluster, offering, isFull) =>
      world.script(cluster, { [CLOUD_ANNOTATIONS.noRoom]: isFull ? offering : null }),
    throttle: (cluster, isThrottled) =>
      world.script(cluster, { [CLOUD_ANNOTATIONS.throttled]: isThrottled ? 'true' : null }),
    close: () => world.close(),
  }
}

providerContract('simulated', createHarness)
scalingGroupContract('simulated', async () => withScalingGroups(await createHarness()))

describe('machines under simulated nodes', () => {
  let world: World
  let cluster: ClusterTarget
  beforeAll(async () => {
    world = await createWorld()
    cluster = await world.cluster('prod')
  })
  afterAll(() => world.close())

  const provider = () => createSimulatedProvider({ client: world.client, clock: systemClock })
  const readyOf = async (name: string) => {
    const { status } = await world.client.get(NODES, { name })
    const ready = status?.conditions?.find(({ type }) => type === 'Ready')?.status
    return { ready, bootId: status?.nodeInfo?.bootID }
  }
  const until = (name: string, ready: string) =>
    eventually(`${name} is Ready: ${ready}`, 20_000, async () => {
      const seen = await readyOf(name)
      return seen.ready === ready && seen
    })
  const state = (id: string, wanted: string) =>
    eventually(`${id} is ${wanted}`, 20_000, async () =>
      (await provider().listMachines(cluster)).some((one) => one.id === id && one.state === wanted),
    )

  test('a machine that is made has a Node, and a restart gives it a new boot ID', async () => {
    const settings = { offering: 'small', rootDiskSizeGB: 20 }
    await provider().createMachines(cluster, [{ name: 'w1', type: 'worker', group: 'workers', settings }])
    const before = await until('w1', 'True')
    await provider().stop(cluster, 'm-w1')
    await state('m-w1', 'Stopped')
    await until('w1', 'Unknown')
    await provider().start(cluster, 'm-w1')
    const after = await until('w1', 'True')
    expect(after.bootId).not.toBe(before.bootId)
  })

  const machine = async (id: string) => (await provider().listMachines(cluster)).find((one) => one.id === id)
  const fault = async (name: keyof typeof CLOUD_ANNOTATIONS, value: string) => {
    await world.script(cluster, { [CLOUD_ANNOTATIONS[name]]: value })
    return () => world.script(cluster, { [CLOUD_ANNOTATIONS[name]]: null })
  }
  const POLL = { timeout: 20_000 }

  test('an upgrade changes the kubelet version, unless fail-upgrade names the machine', async () => {
    const kubelet = async () => (await world.client.get(NODES, { name: 'w1' })).status?.nodeInfo?.kubeletVersion
    const repair = await fault('failUpgrade', 'w1')
    await provider().upgradeMachine(cluster, 'm-w1', 'v1.37.0')
    await expect.poll(() => machine('m-w1'), POLL).toMatchObject({ failure: { code: 'Refused' } })
    expect(await kubelet()).toBe('v1.36.3')
    await repair()
    await provider().upgradeMachine(cluster, 'm-w1', 'v1.37.0')
    await expect.poll(() => machine('m-w1'), POLL).toMatchObject({ kubernetesVersion: 'v1.37.0' })
    expect(await kubelet()).toBe('v1.37.0')
  })

  test('a new control node is tainted, and its etcd member is a learner before it votes', async () => {
    const promote = await fault('learnerTime', '1h')
    await provider().createMachines(cluster, [{ name: 'c1', type: 'control', group: 'control', settings: {} }])
    await state('m-c1', 'Running')
    expect(JSON.stringify((await world.client.get(NODES, { name: 'c1' })).spec)).toContain('control-plane')
    expect(await provider().etcdHealth(cluster)).toMatchObject({ members: [{ voter: false }] })
    await promote()
    await expect.poll(() => provider().etcdHealth(cluster), POLL).toMatchObject({ members: [{ voter: true }] })
    await expect(provider().removeEtcdMember?.(cluster, 'm-c1')).rejects.toThrow('last voting member')
  })

  test('unlisted hides a machine without touching it', async () => {
    const before = await machine('m-w1')
    const repair = await fault('unlisted', 'w1')
    expect(await provider().listMachines(cluster)).toMatchObject([{ name: 'c1' }])
    await repair()
    expect(await machine('m-w1')).toEqual(before)
  })

  test('answer-time delays the answer, not the effect', async () => {
    const repair = await fault('answerTime', '1h')
    const waiting = Promise.withResolvers<number>()
    const elapsed = Promise.withResolvers<void>()
    const after = (ms: number) => {
      waiting.resolve(ms)
      return elapsed.promise
    }
    const slow = createSimulatedProvider({ client: world.client, clock: { ...systemClock, after } })
    const answer = slow.stop(cluster, 'm-w1')
    expect(await waiting.promise).toBe(3_600_000)
    await repair()
    await state('m-w1', 'Stopped')
    expect(await Promise.race([answer, 'pending'])).toBe('pending')
    elapsed.resolve()
    expect((await answer).state).toBe('Stopping')
  })

  test.each(['w1', 'small'])('refuse-start=%s leaves the machine stopped', async (value) => {
    const repair = await fault('refuseStart', value)
    await expect(provider().start(cluster, 'm-w1')).rejects.toMatchObject({ code: 'Refused' })
    expect((await machine('m-w1'))?.state).toBe('Stopped')
    await repair()
  })

  test('a machine that never returns runs, and its Node does not become Ready', async () => {
    await world.script(cluster, { [CLOUD_ANNOTATIONS.neverReturns]: 'w1' })
    await provider().stop(cluster, 'm-w1')
    await state('m-w1', 'Stopped')
    await provider().start(cluster, 'm-w1')
    await state('m-w1', 'Running')
    await until('w1', 'False')
  })

  test('a terminated machine takes its Node with it', async () => {
    await provider().terminate(cluster, 'm-w1')
    await eventually('the node is gone', 20_000, async () => {
      const { items } = await world.client.list(NODES)
      return items.every(({ metadata }) => metadata.name !== 'w1')
    })
  })
})
