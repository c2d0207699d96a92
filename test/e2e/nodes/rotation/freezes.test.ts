/** Hard failures in the simulated world: the rotation freezes by itself, notifies once, and can be resumed or rolled back. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { CLOUD_ANNOTATIONS } from '../../../../src/providers/simulated/script.ts'
import { type ScriptedServer, startScriptedServer } from '../../../support/fakes/scripted-server.ts'
import { json } from '../../../support/harness/cli-bench.ts'
import { HOST_KINDS } from '../../../support/harness/host-under-test.ts'
import { ON_REAL_HOST } from '../../../support/harness/kobe.ts'
import type { NodesOperator } from '../../../support/harness/nodes-world.ts'
import { type RotationWorld, startRotationWorld } from '../../../support/harness/rotation-world.ts'
import { say } from '../../../support/say.ts'

const AUTO_FREEZE = 'kobe-autofreeze-demo'
const TO_V2 = { image: 'v2', maxUnavailable: '1' }

describe('implicit freezes', { timeout: 300_000 }, () => {
  let world: RotationWorld
  let operator: NodesOperator
  let receiver: ScriptedServer
  const received = () => receiver.requests.map(({ body }) => JSON.parse(body))

  beforeEach(async () => {
    receiver = await startScriptedServer(json(200, {}))
    const host = HOST_KINDS.find(({ isReal }) => isReal === ON_REAL_HOST)!
    world = await startRotationWorld({ host, size: { control: 0, workers: 3, etcd: 0 } })
    await world.patchCluster({
      notifications: [{ name: 'on-call', type: 'webhook', url: receiver.url, events: ['AutoFrozen'] }],
    })
    operator = await world.startOperator()
    await world.settled()
  })
  afterEach(async () => {
    await world[Symbol.asyncDispose]()
    await receiver.close()
  })

  async function expectEndsOn(image: string, operation: string): Promise<void> {
    expect((await world.ended(operation, 200_000)).status?.phase).toBe('Succeeded')
    await world.settled()
    expect(await world.images()).toEqual([...'abc'].map((zone) => `${zone}:${image}`))
    expect(await world.cordoned()).toEqual([])
  }

  test('capacity gone in one zone freezes with the reason and notifies once; deleting the freeze continues', async () => {
    await world.script({ [CLOUD_ANNOTATIONS.noRoom]: 'b' })
    const operation = await world.rotate('image', TO_V2)
    const { reason, message } = await world.frozen(operation)
    say(`${reason}: ${message}`)
    expect(`${reason} ${message}`).toMatch(/capacity/i)
    await world.until('the receiver is notified', async () => received()[0])
    expect((await world.cluster()).status).toMatchObject({ rotation: 'Freeze', freezes: [{ name: AUTO_FREEZE }] })
    const running = (await world.machines()).filter(({ state }) => state === 'Running')
    expect(running.map(({ zone }) => zone).sort(), 'no machine is lost').toEqual(['a', 'b', 'c'])
    expect(await world.cordoned()).toEqual([])

    await operator.stop()
    await world.startOperator()
    await world.script({ [CLOUD_ANNOTATIONS.noRoom]: null })
    await world.removeTrigger(AUTO_FREEZE)
    await expectEndsOn('v2', operation)
    say(`notifications: ${JSON.stringify(received())}`)
    expect(received()).toMatchObject([{ event: 'AutoFrozen', reason }])
  })

  test('a health check without data freezes before any node is touched', async () => {
    const answer = (result: object[]) => json(200, { status: 'success', data: { resultType: 'vector', result } })
    await using prometheus = await startScriptedServer(answer([]))
    const check = {
      name: 'p99',
      type: 'prometheus',
      prometheus: { url: prometheus.url, query: 'p99', is: 'Below', value: 1 },
    }
    await world.patchCluster({ healthChecks: [check] })
    const operation = await world.rotate('image', { image: 'v2', maxSurge: '3' })
    // On a busy machine, a timeout that is short from the start could pass before the first query.
    await world.until(
      'the operation waits for data',
      async () => (await world.operation(operation)).status?.message?.match(/p99.*no data/) ?? false,
    )
    await world.patchCluster({ nodeTimeout: '2s' })
    const { reason, message } = await world.frozen(operation)
    say(`${reason}: ${message}`)
    expect(reason).toBe('HealthCheckFailing')
    expect(message).toMatch(/p99.*no data/)
    expect(await world.images()).toEqual(['a:v1', 'b:v1', 'c:v1'])

    prometheus.answer(answer([{ metric: {}, value: [0, '0.2'] }]))
    await world.patchCluster({ nodeTimeout: '5m' })
    await world.removeTrigger(AUTO_FREEZE)
    await expectEndsOn('v2', operation)
  })

  test('in automatic mode an image that never boots freezes, and reverting the spec cleans up', async () => {
    await world.script({ [CLOUD_ANNOTATIONS.neverReturns]: 'v2' })
    await world.patchCluster({ nodeTimeout: '6s', policy: { mode: 'Automatic' } })
    await world.want('workers', { image: 'v2' })
    const holder = async () => (await world.cluster()).status?.operation?.name
    const bad = await world.until('an operation starts', holder)
    say((await world.frozen(bad)).message)
    await world.want('workers', { image: 'v1' })
    expect((await world.ended(bad)).status?.phase).toBe('Superseded')
    await world.patchCluster({ nodeTimeout: '5m' })
    await world.removeTrigger(AUTO_FREEZE)
    await expect
      .poll(async () => (await world.cluster()).status?.policy, { timeout: 90_000 })
      .toMatchObject({ reason: 'UpToDate' })
    expect(await world.images()).toEqual(['a:v1', 'b:v1', 'c:v1'])
  })

  test('a trigger back to v1 supersedes the running rotation', async () => {
    await world.patchCluster({ pace: { bakeTime: '1h' } })
    const forward = await world.rotate('image', TO_V2)
    await world.until('a node is in progress', async () => (await world.images()).some((image) => image.endsWith('v2')))
    await expectEndsOn('v1', await world.rotate('image', { image: 'v1' }))
    expect((await world.operation(forward)).status).toMatchObject({ phase: 'Superseded', counts: { done: 1 } })
    expect(received()).toEqual([])
  })
})
