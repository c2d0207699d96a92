/** The release of leases that nobody uses, where the operator knows less than it should. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { formatTimestamp } from '../../../src/api/timestamp.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import {
  CLUSTER_LEASES,
  createOperatorWorld,
  type OperatorWorld,
  startWorldHost,
  type WorldHost,
} from '../../support/harness/operator-world.ts'

const SECOND = 1_000

let host: WorldHost
beforeAll(async () => {
  host = await startWorldHost()
})
afterAll(() => host.stop())

async function boundFor(world: OperatorWorld, idleTimeout: string): Promise<string> {
  await world.makePool('a', { size: 1 })
  await world.untilWarm('a', 1)
  const { metadata } = await world.makeLease('a', { idleTimeout })
  await world.untilBound(metadata.name!)
  await world.quiet()
  return metadata.name!
}

/** As a replica stores it. */
const use = (world: OperatorWorld, name: string) =>
  host.client.patch(
    CLUSTER_LEASES,
    { name, namespace: world.namespace },
    { type: 'merge', body: { status: { lastHeartbeat: formatTimestamp(world.clock.now()) } } },
    { subresource: 'status' },
  )

const untilIdle = (world: OperatorWorld, name: string) =>
  world.until('it ended for want of use', () => {
    const { phase, message } = world.lease(name)?.status ?? {}
    return phase === 'Released' && message === 'neither used nor kept alive by heartbeats for longer than 5m'
  })

describe('a lease with idle timeout', () => {
  it('that was used a moment ago is not ended by an operator whose cache does not show it yet', async () => {
    await using world = await createOperatorWorld(host, { stepped: true })
    const name = await boundFor(world, '5m')
    const { client } = world.operator()
    const letThrough = client.holdWatch('ClusterLease')
    world.clock.skip(290 * SECOND)
    await use(world, name)
    const writes = client.writes.length
    world.clock.skip(20 * SECOND)
    await world.quiet()
    expect(client.reads).toContain(`get ClusterLease/${name}`)
    expect(client.writes.slice(writes).filter(({ kind }) => kind === 'ClusterLease')).toEqual([])
    expect(world.lease(name)?.status?.phase).toBe('Bound')
    letThrough()
    world.clock.skip(300 * SECOND)
    await untilIdle(world, name)
  })

  it('outlives an API server that did not answer: nobody could store a sign of life', async () => {
    await using world = await createOperatorWorld(host, { stepped: true })
    const name = await boundFor(world, '5m')
    const { client } = world.operator()
    const read = client.get
    client.get = async () => {
      throw new KubeError('Unreachable', 'connection refused')
    }
    const failed = world.untilLogged('reconcile failed; retrying')
    world.clock.skip(310 * SECOND)
    await failed
    client.get = read
    world.clock.skip(60 * SECOND)
    await world.quiet()
    world.clock.skip(200 * SECOND)
    await world.quiet()
    expect(world.lease(name)?.status?.phase).toBe('Bound')
    world.clock.skip(100 * SECOND)
    await untilIdle(world, name)
  })

  it('outlives an operator that was away for longer: nobody could give a sign of life', async () => {
    await using world = await createOperatorWorld(host, { stepped: true })
    const name = await boundFor(world, '5m')
    await world.operator().crash()
    world.clock.skip(600 * SECOND)
    await world.start()
    await world.quiet()
    world.clock.skip(200 * SECOND)
    await world.quiet()
    expect(world.lease(name)?.status?.phase).toBe('Bound')
    world.clock.skip(100 * SECOND)
    await untilIdle(world, name)
  })
})
