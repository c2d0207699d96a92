import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { createHttpWorld, type HttpWorld, NAMESPACE, TOKEN } from '../../../../test/support/harness/http-world.ts'
import { withClusterLeaseDefaults } from '../../../api/v1alpha1/defaults.ts'
import { ACCESS_POLICIES, CLUSTER_LEASES } from '../../../api/v1alpha1/resources.ts'
import { ownerKey } from '../../../core/access/owner.ts'
import { createAdmissionRecords } from './admission-record.ts'

let world: HttpWorld
beforeEach(async () => {
  world = await createHttpWorld()
  await world.pool('ci-small')
  await world.synced()
})
afterEach(() => world[Symbol.asyncDispose]())

describe('a request that another replica admitted and never created', () => {
  it('is carried out by the replica that is asked with the same key, in the place that it holds already', async () => {
    const headers = { 'idempotency-key': 'build-7' }
    const ask = () => world.call('POST', '/v1/leases', { profile: 'ci-small' }, headers)
    const { body } = await ask()
    const ref = { name: body.id, namespace: NAMESPACE }
    const { spec } = await world.kube.get(CLUSTER_LEASES, ref)
    // Simulate a replica that died after writing the record and before creating the lease. Two of the three slots are taken.
    await world.kube.delete(CLUSTER_LEASES, ref)
    await world.call('POST', '/v1/leases', { profile: 'ci-small' })
    await world.call('POST', '/v1/leases', { profile: 'ci-small' })
    const records = createAdmissionRecords(world.kube, NAMESPACE)
    const key = ownerKey(spec.requester)
    const record = await records.read(key)
    await records.write(key, record, [...record.entries, { id: 'dead', lease: body.id, at: Date.now() }])
    await world.synced()
    const again = await ask()
    expect(again).toMatchObject({ status: 202, body: { id: body.id } })
    expect((await world.kube.list(CLUSTER_LEASES)).items).toHaveLength(3)
    expect(await world.call('POST', '/v1/leases', { profile: 'ci-small' })).toMatchObject({ status: 429 })
  })
})

describe('admission without contention', () => {
  const ask = (via = world.app) =>
    via.inject({
      method: 'POST',
      url: '/v1/leases',
      headers: { authorization: `Bearer ${TOKEN}` },
      payload: { profile: 'ci-small' },
    })

  it('costs the record and the lease, and reads nothing', async () => {
    await ask()
    await world.synced()
    world.kube.calls.length = 0
    expect((await ask()).statusCode).toBe(202)
    expect(world.kube.calls.map(({ verb, resource }) => `${verb} ${resource}`)).toEqual([
      'replace configmaps',
      'create kobe.kunobi.ninja/clusterleases',
    ])
  })

  it('does not use a slot that another replica has since given away', async () => {
    const other = await world.replica()
    await ask()
    await world.synced()
    const answers = [await ask(other), await ask(other), await ask(), await ask()]
    expect(answers.map(({ statusCode }) => statusCode)).toEqual([202, 202, 429, 429])
    expect((await world.kube.list(CLUSTER_LEASES)).items).toHaveLength(3)
  })

  it('counts the leases that were made with kubectl in the name of the policy', async () => {
    for (const name of ['mine-1', 'mine-2']) {
      const spec = { poolRef: 'ci-small', ttl: '1h', requester: { type: 'ci', identity: 'ci' } }
      await world.kube.create(
        CLUSTER_LEASES,
        withClusterLeaseDefaults({ metadata: { name, namespace: NAMESPACE }, spec }),
      )
    }
    await world.synced()
    expect([(await ask()).statusCode, (await ask()).statusCode]).toEqual([202, 429])
  })

  it("gives a deleted lease's slot to the next request", async () => {
    for (let round = 0; round < 5; round += 1) {
      const { id } = (await ask()).json()
      await world.kube.delete(CLUSTER_LEASES, { name: id, namespace: NAMESPACE })
    }
    const answers = [await ask(), await ask(), await ask(), await ask()]
    expect(answers.map(({ statusCode }) => statusCode)).toEqual([202, 202, 202, 429])
  })
})

describe('a principal that sends many requests', () => {
  const CAP = 60
  const ask = async (via = world.app, payload: object = {}) => {
    const headers = { authorization: 'Bearer token-of-busy' }
    return await via.inject({
      method: 'POST',
      url: '/v1/leases',
      headers,
      payload: { profile: 'ci-small', ...payload },
    })
  }
  const askInTurn = async (count: number, via = world.app): Promise<number[]> => {
    const codes: number[] = []
    while (codes.length < count) codes.push((await ask(via)).statusCode)
    return codes
  }
  const spareSlots = async (): Promise<number> => {
    const { entries } = await createAdmissionRecords(world.kube, NAMESPACE).read('busy/busy')
    return entries.filter(({ lease }) => lease === '').length
  }
  beforeEach(async () => {
    await world.policy('busy', 'token-of-busy', { maxConcurrentLeases: CAP })
    await world.synced()
  })

  it('shares one write of the record between several leases', async () => {
    await askInTurn(20)
    expect(world.kube.calls.filter(({ verb }) => verb === 'replace').length).toBeLessThan(10)
  })

  it('gets exactly its quota, also if another replica has reserved slots that it does not use', async () => {
    const other = await world.replica()
    await askInTurn(6)
    expect(await spareSlots()).toBeGreaterThan(2)
    const answers = await Promise.all(Array.from({ length: CAP }, () => ask(other)))
    expect(answers.filter(({ statusCode }) => statusCode === 202)).toHaveLength(CAP - 6)
    expect(await askInTurn(1)).toEqual([429])
    expect((await world.kube.list(CLUSTER_LEASES)).items).toHaveLength(CAP)
  })

  it('cannot use one alias twice, and gets the same lease for the same key', async () => {
    await askInTurn(6)
    const same = await Promise.all([1, 2].map(() => ask(world.app, { idempotencyKey: 'build-7' })))
    expect(same.map(({ statusCode }) => statusCode)).toEqual([202, 202])
    expect(same[0]?.json().id).toBe(same[1]?.json().id)
    const named = await Promise.all([1, 2].map(() => ask(world.app, { alias: 'mine' })))
    expect(named.map(({ statusCode }) => statusCode).sort()).toEqual([202, 409])
  })

  it('is held to a quota that was lowered after slots were reserved', async () => {
    await askInTurn(6)
    const ref = { name: 'busy', namespace: NAMESPACE }
    const { spec } = await world.kube.get(ACCESS_POLICIES, ref)
    const rules = spec.rules.map((rule) => ({ ...rule, maxConcurrentLeases: 6 }))
    await world.kube.patch(ACCESS_POLICIES, ref, { type: 'merge', body: { spec: { rules } } })
    await world.synced()
    expect(await askInTurn(1)).toEqual([429])
  })

  it('gets its unused slots back when the replica stops', async () => {
    const other = await world.replica()
    await askInTurn(6, other)
    await world.synced()
    await other.close()
    expect(await spareSlots()).toBe(0)
  })
})
