/** A rotation of 12 simulated nodes and its rollback, driven by ConfigMaps, while `kobe operator` is killed at random. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { LEASES } from '../../../../src/api/builtin/coordination.ts'
import { NODES } from '../../../../src/api/builtin/node.ts'
import { PODS } from '../../../../src/api/builtin/pod.ts'
import { OPERATOR_NAME } from '../../../../src/api/v1alpha1/labels.ts'
import { createInformer } from '../../../../src/kube/cache/informer.ts'
import { getIfPresent } from '../../../../src/kube/get-if-present.ts'
import { startNodeInvariants } from '../../../support/checks/node-invariants.ts'
import { seededRandom } from '../../../support/fixtures/seeded-random.ts'
import { HOST_KINDS } from '../../../support/harness/host-under-test.ts'
import { ON_REAL_HOST } from '../../../support/harness/kobe.ts'
import { NAMESPACE } from '../../../support/harness/nodes-world.ts'
import { type RotationWorld, startRotationWorld } from '../../../support/harness/rotation-world.ts'
import { NODE, ROOT, type Running, start } from '../../../support/run.ts'
import { say } from '../../../support/say.ts'

const SEED = Number(process.env['KOBE_TEST_SEED'] ?? Date.now() % 100_000)
const PATIENCE_MS = 400_000
const OWN_NODE = 'worker-1'
const allOn = (image: string) => [...'aaaabbbbcccc'].map((zone) => `${zone}:${image}`)

function operatorProcess({ client, kubeconfig }: RotationWorld) {
  const cwd = mkdtempSync(join(tmpdir(), 'kobe-rotation-'))
  writeFileSync(join(cwd, 'host'), kubeconfig)
  const args = [
    join(ROOT, 'bin/kobe.js'),
    ...'operator --kubeconfig host --http-port 0 --https-port 0 --no-install-crds'.split(' '),
  ]
  const launch = () => start(NODE, args, { cwd, env: { HOME: cwd, KOBE_NODE_NAME: OWN_NODE } })
  let running: Running | undefined = launch()
  let queue = Promise.resolve()
  const kill = async () => {
    running?.child.kill('SIGKILL')
    await running?.exited
  }
  return {
    kills: 0,
    killAndRestart(): Promise<void> {
      this.kills += 1
      queue = queue.then(kill).then(async () => {
        // Spares the successor the wait for the dead leader's Lease to expire.
        const lease = { name: OPERATOR_NAME, namespace: NAMESPACE }
        if (await getIfPresent(client, LEASES, lease)) await client.delete(LEASES, lease)
        running &&= launch()
      })
      return queue
    },
    async [Symbol.asyncDispose]() {
      await queue.finally(kill)
      running = undefined
      rmSync(cwd, { recursive: true })
    },
  }
}

/** Sees every version of every Node and Pod. */
async function watchRotation({ client }: RotationWorld, signal: AbortSignal) {
  const [nodes, pods] = [createInformer(client, NODES), createInformer(client, PODS)]
  await Promise.all([nodes.start(signal), pods.start(signal)])
  const seen = { cordoned: [] as string[], evicted: [] as string[], mostCordoned: 0 }
  const isMovable = ({ metadata }: ReturnType<typeof pods.list>[number]) => metadata.labels?.['app'] !== 'agent'
  nodes.on(({ object, old }) => {
    if (object.spec?.unschedulable && old !== undefined && !old.spec?.unschedulable)
      seen.cordoned.push(object.metadata.name)
    seen.mostCordoned = Math.max(seen.mostCordoned, nodes.list().filter(({ spec }) => spec?.unschedulable).length)
  })
  pods.on(({ type, object }) => {
    if (type === 'DELETED' && isMovable(object)) seen.evicted.push(object.metadata.uid)
  })
  return {
    seen,
    nodes,
    podUids: () =>
      pods
        .list()
        .filter(isMovable)
        .map(({ metadata }) => metadata.uid)
        .sort(),
  }
}

test('12 nodes in 3 zones go to v2, freeze, continue and roll back, under kill -9', {
  timeout: 900_000,
}, async () => {
  say(`KOBE_TEST_SEED=${SEED}`)
  const host = HOST_KINDS.find(({ isReal }) => isReal === ON_REAL_HOST)!
  await using world = await startRotationWorld({ host, size: { control: 3, workers: 9, etcd: 0 } })
  await using operator = operatorProcess(world)
  await using cleanup = new AsyncDisposableStack()
  await world.settled()
  const allowed = { workers: 1, control: 1, pods: { web: 5, api: 2, db: 2 } }
  const invariants = cleanup.adopt(await startNodeInvariants(world.client, allowed, NAMESPACE), (it) => it.stop())
  const { signal } = cleanup.adopt(new AbortController(), (it) => it.abort())
  const { seen, nodes, podUids } = await watchRotation(world, signal)
  const random = seededRandom(SEED)
  let changesUntilKill = 20 + random() * 40
  nodes.on(() => {
    changesUntilKill -= 1
    if (changesUntilKill > 0) return undefined
    changesUntilKill = 10 + random() * 70
    return operator.killAndRestart()
  })

  async function expectRotated(operation: string, image: string, podsBefore: string[]): Promise<string[]> {
    expect((await world.ended(operation, PATIENCE_MS)).status).toMatchObject({
      phase: 'Succeeded',
      counts: { done: 12 },
    })
    await world.settled()
    const [order, evicted] = [seen.cordoned.splice(0), seen.evicted.splice(0)]
    say(
      `to ${image}: ${order.join(', ')}`,
      `${podsBefore.length} pods, ${evicted.length} evictions, ${operator.kills} kills so far`,
    )
    expect(await world.images()).toEqual(allOn(image))
    expect(evicted.sort(), 'each pod is evicted once, and no successor is').toEqual(podsBefore)
    // A freeze between cordon and drain returns that node to service, so it is cordoned twice.
    expect(new Set(order).size).toBe(12)
    expect(order.length).toBeLessThanOrEqual(13)
    expect(await world.nodes()).toHaveLength(12)
    expect(await world.cordoned()).toEqual([])
    expect((await world.cluster()).status).toMatchObject({ state: 'Running', rotation: 'Freeze' })
    return order
  }

  await world.trigger('rotate', 'elsewhere', { clusterName: 'other', image: 'v9' })
  say(`${(await world.event('TriggerIgnored')).message}`)

  const podsOnV1 = podUids()
  const forward = await world.rotate('to-v2', { image: 'v2', maxUnavailable: '1', drainTimeout: '5m' })
  await world.until('the sixth node is cordoned', async () => seen.cordoned.length >= 6, PATIENCE_MS)
  expect((await world.cluster()).status?.rotation).toBe('Rotate')
  await world.trigger('freeze', 'hold', { reason: 'latency is up' })
  const { done = 0, batch } = (await world.cluster()).status!.operation!
  say(`${(await world.frozen(forward)).message}, after ${seen.cordoned.length} nodes`)
  const whileFrozen = await world.images()
  await operator.killAndRestart()
  await world.trigger('freeze', 'hold', { reason: 'still investigating' })
  await world.until(
    'the new operator has planned the operation',
    async () => (await world.frozen(forward)).message.includes('still'),
    PATIENCE_MS,
  )
  // Between two batches, a claim may already be on its way to the API server.
  expect(seen.cordoned.length).toBeLessThanOrEqual(done + (batch?.nodes.length ?? 1))
  expect(await world.images()).toEqual(whileFrozen)
  expect((await world.cluster()).status?.rotation).toBe('Freeze')
  await world.removeTrigger('hold')
  expect((await expectRotated(forward, 'v2', podsOnV1)).at(-1)).toBe(OWN_NODE)

  const podsOnV2 = podUids()
  await expectRotated(await world.rotate('back-to-v1', { image: 'v1', maxUnavailable: '1' }), 'v1', podsOnV2)
  say(`${(await world.event('BatchDone')).message}`)
  expect(invariants.violations).toEqual([])
  expect(seen.mostCordoned).toBe(1)
  expect(operator.kills).toBeGreaterThan(2)
})
