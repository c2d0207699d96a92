/** The provider contract for the capability `scalingGroups`, where the cloud launches and names the machines. */
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import type { ClusterTarget, Provider } from '../../src/providers/provider.ts'
import type { ProviderHarness } from './provider-contract.ts'

export interface ScalingGroupHarness extends Pick<ProviderHarness, 'open' | 'throttle' | 'close'> {
  /** Creates a separate cluster whose group `workers` has two machines of image `1`. Image `2` also exists. */
  cluster(name: string): Promise<ClusterTarget>
  /** Sets whether launches fail for lack of capacity. */
  full(cluster: ClusterTarget, isFull: boolean): Promise<void>
}

const POLL = { timeout: 55_000 }
let serial = 0

/** For the fake and the simulated provider, which form groups from the machines that exist. */
export function withScalingGroups(harness: ProviderHarness): ScalingGroupHarness {
  return {
    ...harness,
    full: (cluster, isFull) => harness.full(cluster, 'z1', isFull),
    async cluster(name) {
      const cluster = await harness.cluster(name)
      const request = { type: 'worker', group: 'workers', zone: 'z1', settings: { image: '1' } } as const
      await harness.open().createMachines(
        cluster,
        ['w1', 'w2'].map((one) => ({ ...request, name: one })),
      )
      return { ...cluster, config: { ...cluster.config, simulated: { scalingGroups: true } } }
    },
  }
}

export function scalingGroupContract(title: string, createHarness: () => Promise<ScalingGroupHarness>): void {
  describe(`contract of a provider with scaling groups: ${title}`, () => {
    let harness: ScalingGroupHarness
    let cluster: ClusterTarget
    let ids: string[]
    /** A new instance for every call, so nothing can be remembered. */
    const provider = () => harness.open() as Required<Provider>
    const machines = () => provider().listMachines(cluster)
    const group = async () => (await provider().listGroups(cluster))[0]!
    const resize = (size: number) => provider().updateGroup(cluster, 'workers', { size })
    const expectImages = (...images: string[]) =>
      expect
        .poll(async () => (await machines()).map(({ state, settings }) => `${state} ${settings.image}`).sort(), POLL)
        .toEqual(images.map((image) => `Running ${image}`))
    beforeAll(async () => {
      harness = await createHarness()
    })
    afterAll(() => harness.close())
    beforeEach(async () => {
      cluster = await harness.cluster(`g-${++serial}`)
      await expectImages('1', '1')
      ids = (await machines()).map(({ id }) => id)
    })

    test('it lists groups and their machines, and creates none by name', async () => {
      expect(provider().capabilities(cluster.config)).toMatchObject({ replace: true, scalingGroups: true })
      expect(await group()).toMatchObject({ name: 'workers', size: 2, settings: { image: '1' } })
      const [machine] = await machines()
      expect(machine).toMatchObject({ type: 'worker', group: 'workers', zone: expect.any(String) })
      expect(machine?.createdAt).toBeGreaterThan(Date.now() - 600_000)
      const request = { name: 'w3', type: 'worker', group: 'workers', settings: {} } as const
      await expect(provider().createMachines(cluster, [request])).rejects.toMatchObject({ code: 'Refused' })
      await expect(provider().updateGroup(cluster, 'none', { size: 1 })).rejects.toMatchObject({ code: 'Refused' })
    })

    test('launch settings touch no machine; a terminated one is replaced with them, once', async () => {
      await provider().updateGroup(cluster, 'workers', { settings: { image: '2' } })
      await expectImages('1', '1')
      await provider().terminate(cluster, ids[0]!)
      await expect.poll(() => provider().terminate(cluster, ids[0]!), POLL).toBeUndefined()
      await expectImages('1', '2')
      expect(await group()).toMatchObject({ size: 2, settings: { image: '2' } })
    })

    test('surging and shrinking may be repeated', async () => {
      for (const _ of [1, 2]) await provider().updateGroup(cluster, 'workers', { size: 4, settings: { image: '2' } })
      await expectImages('1', '1', '2', '2')
      for (const _ of [1, 2]) await provider().terminate(cluster, ids[0]!, { shrinkTo: 2 })
      await expectImages('1', '2', '2')
      await provider().terminate(cluster, ids[1]!, { shrinkTo: 3 })
      await expectImages('2', '2', '2')
    })

    test('a smaller size never terminates a machine', async () => {
      await expect(resize(1)).rejects.toMatchObject({ code: 'Conflict' })
      expect((await group()).size).toBe(2)
    })

    test('a group without capacity says so, can be set back, and catches up later', async () => {
      await harness.full(cluster, true)
      await resize(4)
      await expect.poll(group, POLL).toMatchObject({ size: 4, failure: { code: 'InsufficientCapacity' } })
      await resize(3)
      await harness.full(cluster, false)
      await expectImages('1', '1', '1')
      expect((await group()).failure).toBeUndefined()
    })

    test('the machines of another cluster are out of reach', async () => {
      const other = await harness.cluster(`g-${++serial}`)
      await provider().terminate(other, ids[0]!)
      expect((await machines()).filter(({ state }) => state === 'Running').map(({ id }) => id)).toEqual(ids)
    })

    test('a throttled call says how long to wait, and does nothing', async () => {
      await harness.throttle(cluster, true)
      await expect(resize(3)).rejects.toMatchObject({ code: 'Throttled', retryAfterMs: expect.any(Number) })
      await harness.throttle(cluster, false)
      expect((await group()).size).toBe(2)
    })
  })
}
