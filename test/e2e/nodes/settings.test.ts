/**
 * Rollouts of node settings, end to end: simulated nodes on the host API, the operator's own controllers, the real eviction API,
 * and kubectl. `npm test` has shorter ones in test/integration/nodes.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, describe, expect, test } from 'vitest'
import { NODES } from '../../../src/api/builtin/node.ts'
import { Annotation } from '../../../src/api/v1alpha1/labels.ts'
import { DEMO_SIZE, type DemoSize } from '../../../src/cli/local-kobe/demo-nodes.ts'
import { CLOUD_ANNOTATIONS } from '../../../src/providers/simulated/script.ts'
import { startNodeInvariants } from '../../support/checks/node-invariants.ts'
import { dyingClient } from '../../support/fakes/dying-client.ts'
import { HOST_KINDS } from '../../support/harness/host-under-test.ts'
import { ON_REAL_HOST } from '../../support/harness/kobe.ts'
import { NAMESPACE, type NodesWorld, startNodesWorld } from '../../support/harness/nodes-world.ts'
import { needs } from '../../support/needs.ts'
import { kubectl } from '../../support/run.ts'
import { say } from '../../support/say.ts'

const host = HOST_KINDS.find(({ isReal }) => isReal === ON_REAL_HOST)!
const PODS = { web: 5, api: 2, db: 2 }
const SMALL: DemoSize = { control: 3, workers: 3, etcd: 0 }

describe.runIf(needs('kubectl'))(`rollouts of node settings on ${host.name}`, () => {
  let world: NodesWorld
  afterEach(() => world?.[Symbol.asyncDispose]())

  const open = async (size: DemoSize = SMALL, timings = {}): Promise<void> => {
    world = await startNodesWorld({ size, host, timings })
    await world.startOperator()
    await world.settled()
    // The budgets let one pod go at a time, and each refusal costs a whole retry interval.
    await world.patchCluster({ drain: { retryInterval: '1s' } })
  }

  const marks = async (): Promise<string[]> =>
    (await world.nodes()).flatMap(({ metadata, spec }) => {
      const held = [Annotation.rolloutBootId, Annotation.cordonedBy].filter((name) => metadata.annotations?.[name])
      return held.length > 0 || spec?.unschedulable === true ? [metadata.name ?? ''] : []
    })

  test('an external etcd of 3 machines: all nodes get a new offering, 2 workers at a time, watched over every resourceVersion', async () => {
    const size = { ...DEMO_SIZE, etcd: 3 }
    await open(size)
    await world.client.patch(NODES, { name: 'worker-4' }, { type: 'merge', body: { spec: { unschedulable: true } } })
    for (const group of ['workers', 'control', 'etcd']) {
      await world.want(group, { offering: 'large', rootDiskSizeGB: 40 })
    }
    const invariants = await startNodeInvariants(world.client, { workers: 2, control: 1, pods: PODS }, NAMESPACE)
    await world.begin('rollout', { maxUnavailable: 2 })
    const { status } = await world.ended('rollout', 170_000)
    await invariants.stop()
    const show = await withKubectl((...args) => kubectl(...args), world.kubeconfig)
    say(show)
    say(
      `${invariants.counts.events} events; most down at a time: ${JSON.stringify(invariants.most)}; order ${invariants.order.join(', ')}`,
    )
    expect(status, world.log.join('\n')).toMatchObject({ phase: 'Succeeded', counts: { done: 8 + size.etcd } })
    expect(invariants.violations).toEqual([])
    expect(invariants.most).toEqual({ workers: 2, control: 1, etcdDown: 1 })
    expect(await marks()).toEqual(['worker-4'])
    const { status: cluster } = await world.cluster()
    expect(cluster).toMatchObject({ state: 'Running' })
    expect(cluster?.lastError).toBeUndefined()
    expect(cluster?.groups?.every(({ outOfDate, unavailable }) => outOfDate === 0 && unavailable === 0)).toBe(true)
    // Control nodes before workers.
    expect(invariants.order.slice(0, 3).toSorted()).toEqual(['control-1', 'control-2', 'control-3'])
  })

  test('a budget that never allows an eviction: the drain fails, the node is given back, lastError names pod and budget', async () => {
    await open()
    const budgets = {
      group: 'policy',
      version: 'v1',
      plural: 'poddisruptionbudgets',
      kind: 'PodDisruptionBudget',
      namespaced: true,
    }
    const never = { spec: { maxUnavailable: 0 } }
    await world.client.patch(budgets, { name: 'web', namespace: 'default' }, { type: 'merge', body: never })
    await world.patchCluster({ drain: { timeout: '4s', retryInterval: '1s' } })
    await world.want('workers', { offering: 'large' })
    await world.begin('blocked')
    const { status } = await world.ended('blocked')
    expect(status?.phase).toBe('Failed')
    const { status: cluster } = await world.cluster()
    say(cluster?.lastError ?? '')
    expect(cluster?.lastError).toMatch(/budget default\/web allows no eviction of default\/web-/)
    expect(cluster?.state).toBe('Running')
    expect(await marks()).toEqual([])
    const preview = world.log.filter((line) => line.includes('DrainPreview'))
    expect(preview.join('\n')).toMatch(
      /would not be drained: budget default\/web never allows an eviction of default\/web-/,
    )
  })

  test('a node that never comes back stays cordoned, and the cluster goes to Alert', async () => {
    await open()
    await world.script({ [CLOUD_ANNOTATIONS.neverReturns]: 'worker-1' })
    await world.want('workers', { offering: 'large' })
    await world.begin('lost', { maxUnavailable: 1 })
    // On a busy machine, a short timeout from the start could end another step.
    await world.until('worker-1 is awaited', async () =>
      (await world.operation('lost')).status?.nodes?.some(
        ({ name, step }) => name === 'worker-1' && step === 'Verifying',
      ),
    )
    await world.patchCluster({ nodeTimeout: '1s' })
    const { status } = await world.ended('lost')
    expect(status?.phase).toBe('Failed')
    const { status: cluster } = await world.cluster()
    say(cluster?.lastError ?? '')
    expect(cluster).toMatchObject({ state: 'Alert' })
    expect(cluster?.lastError).toContain('worker-1')
    expect(await marks()).toEqual(['worker-1'])

    say('the machine is repaired: the next rollout takes up what is left')
    await world.script({ [CLOUD_ANNOTATIONS.neverReturns]: null })
    await world.client.patch(
      NODES,
      { name: 'worker-1' },
      { type: 'merge', body: { metadata: { annotations: { 'sim.kobe.kunobi.ninja/never-ready': null } } } },
    )
    await world.patchCluster({ nodeTimeout: '5m' })
    await world.until('worker-1 is Ready', async () =>
      (await world.cluster()).status?.groups?.every(({ unavailable }) => unavailable === 0),
    )
    // From Alert it goes there through Recovering, in which no rollout starts.
    await world.until('the cluster is Running', async () => (await world.cluster()).status?.state === 'Running')
    await world.begin('resumed')
    expect((await world.ended('resumed')).status?.phase, world.log.join('\n')).toBe('Succeeded')
    expect(await marks()).toEqual([])
    expect((await world.cluster()).status?.state).toBe('Running')
  })

  test('no room with the new offering: the old settings are put back, the run ends, the cluster is in Alert', async () => {
    await open()
    await world.script({ [CLOUD_ANNOTATIONS.noRoom]: 'large' })
    await world.want('workers', { offering: 'large' })
    // A second node whose stop is recorded just before the failure would be watched for minutes.
    await world.begin('full', { maxUnavailable: 1 })
    const { status } = await world.ended('full')
    expect(status?.phase).toBe('Failed')
    const { status: cluster } = await world.cluster()
    say(cluster?.lastError ?? '')
    expect(cluster?.groups?.find(({ name }) => name === 'workers')).toMatchObject({ outOfDate: 3, unavailable: 0 })
    expect(await marks()).toEqual([])
  })

  test('of two rollouts at once exactly one takes the cluster, and the other names it', async () => {
    await open()
    await world.want('workers', { offering: 'large' })
    const spec = { selector: { names: ['worker-1'] } }
    await Promise.all([world.begin('one', spec), world.begin('two', spec)])
    const ended = [await world.ended('one', 120_000), await world.ended('two')]
    const [won] = ended.filter(({ status }) => status?.phase === 'Succeeded')
    const [lost] = ended.filter(({ status }) => status?.phase === 'Failed')
    say(lost?.status?.message ?? '')
    expect(lost?.status?.message).toContain(`operation ${won?.metadata.name} (Rollout) holds the cluster`)
  })

  test('another node that fails in mid-run pauses it; it goes on when the node is back', async () => {
    await open(SMALL, { nodeGraceMs: 5_000 })
    await world.want('workers', { offering: 'large' })
    await world.script({ [CLOUD_ANNOTATIONS.startTime]: '1s' })
    await world.begin('paused', { maxUnavailable: 1 })
    await world.until('one node is done', async () => ((await world.cluster()).status?.operation?.done ?? 0) >= 1)
    const power = (value: string) =>
      world.client.patch(
        NODES,
        { name: 'control-2' },
        { type: 'merge', body: { metadata: { annotations: { 'sim.kobe.kunobi.ninja/power': value } } } },
      )
    // The rollout must still have a node to go when the cluster notices the loss.
    await world.script({ [CLOUD_ANNOTATIONS.startTime]: '8s' })
    await power('off')
    const message = await world.until('it says that it waits', async () => {
      const { status } = await world.operation('paused')
      return status?.message?.includes('control-2') && status.message
    })
    say(message)
    await world.script({ [CLOUD_ANNOTATIONS.startTime]: '1s' })
    await power('on')
    expect((await world.ended('paused', 120_000)).status?.phase).toBe('Succeeded')
  })

  test.each([
    ['once its write was applied', 'applied' as const],
    ['before its write was sent', 'lost' as const],
  ])(
    'the operator dies at each of 20 points, %s: the next one goes on, and the end is the same',
    async (_, fate) => {
      world = await startNodesWorld({ size: SMALL, host })
      const first = await world.startOperator()
      await world.settled()
      await first.stop()
      await world.want('workers', { offering: 'large' })
      await world.want('control', { offering: 'large' })
      const invariants = await startNodeInvariants(world.client, { workers: 2, control: 1, pods: PODS }, NAMESPACE)
      await world.begin('mortal')
      const over = world.ended('mortal', 280_000).then(() => 'over')
      let deaths = 0
      while (deaths < 20) {
        const died = Promise.withResolvers<void>()
        const operator = await world.startOperator((client) =>
          dyingClient(client, { writes: 2, fate, died: died.resolve }),
        )
        const what = await Promise.race([died.promise, over])
        await operator.stop()
        if (what === 'over') break
        deaths += 1
      }
      say(`${deaths} deaths`)
      expect(deaths).toBe(20)
      await world.startOperator()
      await over
      const { status } = await world.operation('mortal')
      await invariants.stop()
      expect(status).toMatchObject({ phase: 'Succeeded', counts: { outOfDate: 0 } })
      expect(invariants.violations).toEqual([])
      expect(await marks()).toEqual([])
      expect((await world.cluster()).status).toMatchObject({ state: 'Running' })
    },
    300_000,
  )

  test('stop and start of a whole cluster', async () => {
    await open()
    await world.begin('stop', { type: 'Stop' })
    expect((await world.ended('stop')).status?.phase, world.log.join('\n')).toBe('Succeeded')
    expect((await world.cluster()).status?.state).toBe('Stopped')
    await world.begin('start', { type: 'Start' })
    expect((await world.ended('start')).status?.phase).toBe('Succeeded')
    expect((await world.cluster()).status?.state).toBe('Running')
  })
})

async function withKubectl(call: typeof kubectl, kubeconfig: string): Promise<string> {
  const dir = await mkdtemp(join(tmpdir(), 'kobe-nodes-'))
  const path = join(dir, 'kubeconfig')
  await writeFile(path, kubeconfig, { mode: 0o600 })
  try {
    return await call(path, ['-n', NAMESPACE, 'get', 'managedcluster,nodeoperation,nodes'])
  } finally {
    await rm(dir, { recursive: true, force: true })
  }
}
