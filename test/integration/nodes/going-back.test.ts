/** Outages that outlast their operation, and the way back from them, on a virtual clock. */
import { expect, test } from 'vitest'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { MANAGED_CLUSTERS, NODE_OPERATIONS } from '../../../src/api/v1alpha1/resources.ts'
import { isReady, podsOfApp, type Stored } from '../../explore/clusters/api-server.ts'
import { CLUSTER, inWorld, type MessyWorld, MINUTE_MS } from '../../explore/clusters/run-scenario.ts'
import { type App, restartOf } from '../../explore/clusters/scenario.ts'
import { scripted } from '../../explore/clusters/tenants.ts'

const API: App = { name: 'api', kind: 'Deployment', replicas: 5, budget: { name: 'api', spec: { minAvailable: 4 } } }
const OF_SETTINGS = { restart: undefined }

const operationOf = ({ api }: MessyWorld, attempt: number): Stored =>
  api.get(NODE_OPERATIONS, { ...CLUSTER, name: `attempt-${attempt}` })

function setOffering({ api }: MessyWorld, offering: string): void {
  const [workers] = api.get(MANAGED_CLUSTERS, CLUSTER).spec.nodeGroups
  api.patch(MANAGED_CLUSTERS, CLUSTER, { spec: { nodeGroups: [{ ...workers, settings: { offering } }] } })
}

function breakPods({ api }: MessyWorld, value: 'true' | null, spared = 0): void {
  for (const { metadata } of podsOfApp(api, 'api').slice(spared))
    api.patch(PODS, metadata, { metadata: { annotations: scripted({ 'never-ready': value }) } })
}

/** Changes three workers. All pods of api but `spared` then fail, and somebody cancels the rollout. */
const afterBadChange = (act: (world: MessyWorld) => Promise<void>, spared = 0): Promise<void> =>
  inWorld(restartOf({ apps: [API] }), async (world) => {
    const { api, clock } = world
    let isBroken = false
    api.patch(MANAGED_CLUSTERS, CLUSTER, { spec: { pace: { bakeTime: '1m' } } })
    api.listeners.push(({ object: { kind, metadata, status } }) => {
      if (isBroken || kind !== 'NodeOperation' || status?.counts?.done !== 3) return
      isBroken = true
      clock.setTimer(0, () => breakPods(world, 'true', spared))
      clock.setTimer(20_000, () => api.patch(NODE_OPERATIONS, metadata, { spec: { cancel: true } }))
    })
    setOffering(world, 'large')
    expect(await world.operate(OF_SETTINGS)).toMatchObject({ phase: 'Cancelled' })
    await act(world)
  })

const gapOfApi = (operation: Stored): Stored =>
  operation.status.gaps.items.find(({ name }: Stored) => name === 'Deployment default/api')

test('an outage that outlasts its operation is recorded up to its real end', () =>
  afterBadChange(async (world) => {
    await world.clock.advance(10 * MINUTE_MS)
    expect(gapOfApi(operationOf(world, 1))).toMatchObject({ ongoing: true })
    breakPods(world, null)
    const backAt = world.clock.now()
    await world.clock.advance(MINUTE_MS)
    const { ongoing, since, seconds } = gapOfApi(operationOf(world, 1))
    expect(ongoing).toBeUndefined()
    expect(Math.abs(Date.parse(since) + seconds * 1000 - backAt)).toBeLessThan(10_000)
  }))

test('an old outage that is still stored as ongoing keeps its length, because nobody saw its end', () =>
  afterBadChange(async (world) => {
    breakPods(world, null)
    await world.clock.advance(30 * MINUTE_MS)
    const { metadata } = operationOf(world, 1)
    const items = [{ ...gapOfApi(operationOf(world, 1)), seconds: 20, ongoing: true }]
    world.api.patch(NODE_OPERATIONS, metadata, { status: { gaps: { items } } }, { subresource: 'status' })
    expect(gapOfApi(operationOf(world, 1)).ongoing).toBe(true)
    await world.clock.advance(MINUTE_MS)
    const { ongoing, seconds } = gapOfApi(operationOf(world, 1))
    expect({ ongoing, seconds }).toEqual({ ongoing: undefined, seconds: 20 })
  }))

test('a workload that was left short, and goes down afterwards, is down for this operation and the next', () =>
  afterBadChange(async (world) => {
    await world.clock.advance(MINUTE_MS)
    expect(operationOf(world, 1).status.gaps.items).toBeUndefined()
    breakPods(world, 'true')
    await world.clock.advance(MINUTE_MS)
    const { ongoing, since } = gapOfApi(operationOf(world, 1))
    expect(ongoing).toBe(true)
    setOffering(world, 'small')
    await world.operate(OF_SETTINGS)
    expect(gapOfApi(operationOf(world, 2))).toMatchObject({ since, ongoing: true })
  }, 1))

test('going back changes every node although the workload is down and its budget is closed', () =>
  afterBadChange(async (world) => {
    const before = podsOfApp(world.api, 'api').map(({ metadata }) => metadata.uid)
    setOffering(world, 'small')
    expect(await world.operate(OF_SETTINGS)).toMatchObject({
      phase: 'Succeeded',
      message: expect.stringMatching(/^Down: Deployment default\/api\. 3 nodes updated/),
    })
    expect(podsOfApp(world.api, 'api').map(({ metadata }) => metadata.uid)).toEqual(before)
    expect(podsOfApp(world.api, 'api').filter(isReady)).toEqual([])
    expect(gapOfApi(operationOf(world, 2))).toMatchObject({
      since: gapOfApi(operationOf(world, 1)).since,
      ongoing: true,
    })
  }))

test('a change to a third size is no way back, and stays held', () =>
  afterBadChange(async (world) => {
    setOffering(world, 'medium')
    expect(await world.operate(OF_SETTINGS)).toMatchObject({ phase: 'Failed' })
    expect(operationOf(world, 2).status.counts.done).toBe(0)
  }))

test('a rotation without surge counts a node whose replacement fails once, and not as done', () =>
  inWorld(restartOf({ closesNodes: { by: 'Gpus' } }, { operation: 'rotation-without-surge' }), async (world) => {
    const totals = new Set<number>()
    world.api.listeners.push(({ object }) => object.status?.counts && totals.add(object.status.counts.total))
    await world.operate()
    expect([...totals]).toEqual([5])
    expect(operationOf(world, 1).status.counts.done).toBe(0)
  }))
