/** Statuses that somebody changes with `kubectl edit --subresource=status`, restores from a backup, or cuts down. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { CLUSTER_INSTANCES, CLUSTER_LEASES } from '../../../src/api/v1alpha1/resources.ts'
import {
  createOperatorWorld,
  type OperatorWorld,
  startWorldHost,
  type WorldHost,
} from '../../support/harness/operator-world.ts'

let host: WorldHost
beforeAll(async () => {
  host = await startWorldHost()
})
afterAll(() => host.stop())

const edit = ({ client, namespace }: OperatorWorld, name: string, status: object) =>
  client.patch(CLUSTER_INSTANCES, { name, namespace }, { type: 'merge', body: { status } }, { subresource: 'status' })

async function leaseOne(world: OperatorWorld): Promise<{ lease: string; member: string; uid: string }> {
  const { metadata } = await world.makeLease('a')
  const bound = await world.untilBound(metadata.name ?? '')
  const { name = '', uid = '' } = bound.status?.binding?.instance ?? {}
  return { lease: metadata.name ?? '', member: name, uid }
}

describe('a leased member that is made free by hand', () => {
  it('stays with its lease, and the next one gets another', async () => {
    await using world = await createOperatorWorld(host)
    await world.makePool('a', { size: 1 })
    await world.untilWarm('a', 1)
    const first = await leaseOne(world)
    const before = world.instance(first.member)?.status
    for (const status of [
      { leaseRef: null, binding: null, phase: 'Ready' },
      { leaseRef: null, binding: null, phase: 'Ready', conditions: null },
      { leaseRef: { name: 'lease-of-nobody', uid: 'nobody' } },
    ]) {
      await edit(world, first.member, status)
      const second = await leaseOne(world)
      expect(second.uid).not.toBe(first.uid)
      await world.until('its status is right again', () => {
        const { phase, leaseRef, binding } = world.instance(first.member)?.status ?? {}
        return (
          phase === 'Leased' &&
          leaseRef?.uid === before?.leaseRef?.uid &&
          binding?.bindingId === before?.binding?.bindingId
        )
      })
    }
    expect(world.lease(first.lease)?.status?.phase).toBe('Bound')
  })
})

describe('a bound lease whose status is reset by hand', () => {
  it('gets its own member back, not the free one', async () => {
    await using world = await createOperatorWorld(host)
    await world.makePool('a', { size: 2 })
    await world.untilWarm('a', 2)
    const { lease, member, uid } = await leaseOne(world)
    const unpaired = { clusterName: null, binding: null }
    const wiped = { ...unpaired, phase: 'Pending', boundAt: null, expiresAt: null, conditions: null }
    for (const status of [unpaired, { ...unpaired, phase: 'Pending' }, wiped]) {
      const ref = { name: lease, namespace: world.namespace }
      await world.client.patch(CLUSTER_LEASES, ref, { type: 'merge', body: { status } }, { subresource: 'status' })
      const restored = async () => (await world.client.get(CLUSTER_LEASES, ref)).status
      await expect.poll(restored, { timeout: 20_000 }).toMatchObject({ phase: 'Bound', binding: { instance: { uid } } })
    }
    expect(world.instance(member)?.status?.phase).toBe('Leased')
  })
})

describe('a member that was used and is being destroyed', () => {
  it('is never offered again, whatever somebody makes of its phase', async () => {
    await using world = await createOperatorWorld(host)
    await world.makePool('a', { size: 1 })
    await world.untilWarm('a', 1)
    const used = await leaseOne(world)
    const { promise: held, resolve: goOn } = Promise.withResolvers<void>()
    const destroy = world.backend.destroy.bind(world.backend)
    world.backend.destroy = async (target) => {
      await held
      return await destroy(target)
    }
    await world.release(used.lease)
    await world.until('it is being recycled', () => world.instance(used.member)?.status?.phase === 'Recycling')
    await edit(world, used.member, { leaseRef: null, binding: null, phase: 'Ready' })
    const next = await leaseOne(world)
    expect(next.uid).not.toBe(used.uid)
    goOn()
    await world.until('it is gone', () => world.instance(used.member) === undefined)
  })
})
