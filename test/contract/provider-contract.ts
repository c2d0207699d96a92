/** The contract that every provider must meet. Each provider's tests run it with their own harness. */
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import {
  type ClusterTarget,
  isProviderError,
  type Machine,
  type MachineRequest,
  type Provider,
} from '../../src/providers/provider.ts'
import { untilTrue } from './until.ts'

export interface ProviderHarness {
  /** Opens a new instance over the same cloud, as an operator does after a restart. */
  open(): Provider
  /** Creates a separate cluster without machines. */
  cluster(name: string): Promise<ClusterTarget>
  /** Sets whether this offering is out of capacity. */
  full(cluster: ClusterTarget, offering: string, isFull: boolean): Promise<void>
  /** Sets whether calls fail with "too many requests". */
  throttle(cluster: ClusterTarget, isThrottled: boolean): Promise<void>
  /** For providers that cannot create machines: adds a running one and returns its ID. */
  addMachine?(cluster: ClusterTarget, request: MachineRequest): Promise<string>
  /** For providers that restart in place: returns the boot IDs that the machine has had, the current one last. */
  boots?(cluster: ClusterTarget, machineId: string): Promise<readonly string[]>
  /** Makes the machine's restart command fail with this message. Pass undefined to make it work again. */
  inhibit?(cluster: ClusterTarget, machineId: string, message: string | undefined): Promise<void>
  close(): Promise<void>
}

const CAPABILITIES = ['restart', 'replace', 'upgrade', 'reboot', 'etcdMembership', 'scalingGroups'] as const
type Capability = (typeof CAPABILITIES)[number]

const deadlineMs = 55_000
let serial = 0

const request = (name: string, changes: Partial<MachineRequest> = {}): MachineRequest => ({
  name,
  type: 'worker',
  group: 'workers',
  settings: { offering: 'small', rootDiskSizeGB: 20, affinityGroups: ['a'] },
  zone: 'z1',
  ...changes,
})

/** A provider must refuse any call for which it lacks the capability. */
export function providerContract(
  title: string,
  createHarness: () => Promise<ProviderHarness>,
  capabilities: readonly Capability[] = ['restart', 'replace', 'upgrade', 'etcdMembership'],
): void {
  const can = (capability: Capability): boolean => capabilities.includes(capability)
  const testWith = (capability: Capability, name: string, body: () => Promise<void>): void => {
    if (can(capability)) test(name, body)
  }
  /** Scaling groups name their own machines: `scaling-group-contract.ts` covers how. */
  const testByName = (name: string, body: () => Promise<void>): void => {
    if (!can('scalingGroups')) testWith('replace', name, body)
  }
  describe(`contract of a provider: ${title}`, () => {
    let harness: ProviderHarness
    let provider: Provider
    let cluster: ClusterTarget
    beforeAll(async () => {
      harness = await createHarness()
    })
    afterAll(() => harness.close())
    beforeEach(async () => {
      provider = harness.open()
      cluster = await harness.cluster(`c-${++serial}`)
    })

    const all = () => provider.listMachines(cluster)
    const find = async (id: string) => (await all()).find((machine) => machine.id === id)
    const until = async (id: string, state: Machine['state']): Promise<Machine> => {
      await untilTrue(async () => (await find(id))?.state === state, `${id} is ${state}`, deadlineMs)
      return (await find(id))!
    }
    const running = async (name: string, changes: Partial<MachineRequest> = {}): Promise<Machine> => {
      if (harness.addMachine) return await until(await harness.addMachine(cluster, request(name, changes)), 'Running')
      const [made] = await provider.createMachines(cluster, [request(name, changes)])
      return await until(made!.id, 'Running')
    }
    const stopped = async (name: string): Promise<Machine> => {
      const { id } = await running(name)
      await provider.stop(cluster, id)
      return await until(id, 'Stopped')
    }
    const members = () => expect.poll(async () => (await provider.etcdHealth(cluster)).members, { timeout: deadlineMs })
    const terminated = (id: string) =>
      untilTrue(async () => (await provider.terminate(cluster, id)) === undefined, `${id} is gone`, deadlineMs)
    const codeOf = async (call: Promise<unknown>): Promise<string> =>
      call.then(
        () => 'no error',
        (error: unknown) => (isProviderError(error) ? error.code : `another error: ${String(error)}`),
      )

    test('it declares its capabilities, and refuses the rest without touching the machine', async () => {
      const declared = provider.capabilities(cluster.config)
      expect(CAPABILITIES.filter((one) => declared[one])).toEqual(capabilities)
      expect(provider.reboot !== undefined).toBe(can('reboot'))
      const machine = await running('w1')
      const { id } = machine
      const calls: [Capability, () => Promise<unknown>][] = [
        ['restart', () => provider.stop(cluster, id)],
        ['restart', () => provider.start(cluster, id)],
        ['restart', () => provider.applySettings(cluster, id, { offering: 'large' })],
        ['replace', () => provider.terminate(cluster, id)],
        ['replace', () => provider.createMachines(cluster, [request('w2')])],
        ['upgrade', () => provider.upgradeMachine(cluster, id, 'v1.37.0')],
        ['upgrade', () => provider.clusterUpgradeStep(cluster, id, 'v1.37.0')],
      ]
      for (const [needs, call] of calls) if (!can(needs)) expect(await codeOf(call())).toBe('Refused')
      expect(await all()).toEqual([machine])
      const problems = await provider.validateSettings(cluster, 'worker', { offering: 'large' })
      expect(problems.length === 0).toBe(declared.changes.has('offering'))
    })

    const reboot = async (id: string) => provider.reboot!(cluster, id, (await harness.boots!(cluster, id))[0]!)

    testWith('reboot', 'a boot is ended once, however often, late, and by whichever instance it is asked', async () => {
      const { id } = await running('w1')
      expect(await Promise.all([reboot(id), reboot(id)])).toMatchObject([{ state: 'Starting' }, { state: 'Starting' }])
      provider = harness.open()
      await reboot(id)
      await until(id, 'Running')
      expect((await reboot(id)).state).toBe('Running')
      expect((await find(id))?.state).toBe('Running')
      expect(await harness.boots!(cluster, id)).toHaveLength(2)
      expect(await codeOf(provider.reboot!(cluster, 'none', 'boot'))).toBe('NotFound')
    })

    testWith(
      'reboot',
      'a restart that did not happen is a failure with its reason, and can be tried again',
      async () => {
        const { id } = await running('w1')
        await harness.inhibit!(cluster, id, 'a backup is running')
        await reboot(id)
        expect((await until(id, 'Running')).failure?.message).toContain('a backup is running')
        expect(await harness.boots!(cluster, id)).toHaveLength(1)
        await harness.inhibit!(cluster, id, undefined)
        await reboot(id)
        expect((await until(id, 'Running')).failure).toBeUndefined()
        expect(await harness.boots!(cluster, id)).toHaveLength(2)
      },
    )

    testByName('a machine is made once for a name, as it was asked for', async () => {
      const machine = await running('w1')
      expect(machine).toMatchObject({ name: 'w1', type: 'worker', group: 'workers', zone: 'z1', nodeName: 'w1' })
      expect(machine.settings).toMatchObject({ offering: 'small', rootDiskSizeGB: 20, affinityGroups: ['a'] })
      expect(machine.createdAt).toBeGreaterThan(Date.now() - 600_000)
      const [again] = await provider.createMachines(cluster, [request('w1', { zone: 'z2' })])
      expect(again).toEqual(machine)
      expect(await all()).toHaveLength(1)
    })

    testByName('a machine without room fails with the reason, and its name can be used again', async () => {
      await harness.full(cluster, 'small', true)
      const thrown = await codeOf(provider.createMachines(cluster, [request('w1')]))
      const code = thrown === 'no error' ? (await until((await all())[0]!.id, 'Error')).failure?.code : thrown
      expect(code).toBe('InsufficientCapacity')
      for (const { id } of await all()) await terminated(id)
      await harness.full(cluster, 'small', false)
      expect((await running('w1')).failure).toBeUndefined()
    })

    testWith('etcdMembership', 'an etcd member outlives its machine until it is removed', async () => {
      const ids: string[] = []
      for (const name of ['c1', 'c2', 'c3']) ids.push((await running(name, { type: 'control', group: 'control' })).id)
      await members().toMatchObject(ids.map((machineId) => ({ machineId, voter: true })))
      await terminated(ids[2]!)
      await members().toMatchObject([{ healthy: true }, { healthy: true }, { machineId: ids[2], healthy: false }])
      for (const id of [ids[2]!, ids[1]!, ids[1]!, 'none']) await provider.removeEtcdMember!(cluster, id)
      await terminated(ids[1]!)
      await members().toMatchObject([{ machineId: ids[0], healthy: true }])
    })

    test('clusters do not see each other’s machines', async () => {
      await running('w1')
      expect(await provider.listMachines(await harness.cluster(`c-${++serial}`))).toEqual([])
    })

    testWith(
      'restart',
      'stop, change and start end in a running machine with the same id and new settings',
      async () => {
        const { id } = await stopped('w1')
        const changed = await provider.applySettings(cluster, id, { offering: 'large', rootDiskSizeGB: 40 })
        expect(changed.settings).toMatchObject({ offering: 'large', rootDiskSizeGB: 40, affinityGroups: ['a'] })
        await provider.start(cluster, id)
        expect(await until(id, 'Running')).toMatchObject({ id, name: 'w1', settings: { offering: 'large' } })
      },
    )

    testWith('restart', 'every call may be repeated', async () => {
      const { id } = await running('w1')
      await provider.stop(cluster, id)
      await provider.stop(cluster, id)
      await until(id, 'Stopped')
      expect((await provider.stop(cluster, id)).state).toBe('Stopped')
      const settings = { affinityGroups: ['b', 'a'] }
      await provider.applySettings(cluster, id, settings)
      expect((await provider.applySettings(cluster, id, settings)).settings.affinityGroups).toEqual(['b', 'a'])
      await provider.start(cluster, id)
      await provider.start(cluster, id)
      await until(id, 'Running')
      expect((await provider.start(cluster, id)).state).toBe('Running')
      await provider.terminate(cluster, id)
      await terminated(id)
      expect(await provider.terminate(cluster, id)).toBeUndefined()
      expect(await all()).toEqual([])
    })

    testWith('restart', 'another instance goes on where the last one was', async () => {
      const { id } = await running('w1')
      await provider.stop(cluster, id)
      provider = harness.open()
      await provider.stop(cluster, id)
      await until(id, 'Stopped')
      provider = harness.open()
      expect((await provider.start(cluster, id)).state).toMatch(/Starting|Running/)
      await until(id, 'Running')
    })

    testWith(
      'restart',
      'settings are changed while the machine is stopped only; those it has already are fine at any time',
      async () => {
        const { id } = await running('w1')
        expect(await codeOf(provider.applySettings(cluster, id, { offering: 'large' }))).toBe('Conflict')
        expect((await provider.applySettings(cluster, id, { offering: 'small' })).state).toBe('Running')
      },
    )

    testWith('restart', 'disks never shrink, and images are not changed in place', async () => {
      const { id } = await stopped('w1')
      expect(await codeOf(provider.applySettings(cluster, id, { rootDiskSizeGB: 10 }))).toBe('Refused')
      expect(await codeOf(provider.applySettings(cluster, id, { image: 'v2' }))).toBe('Refused')
      expect((await find(id))?.settings.rootDiskSizeGB).toBe(20)
    })

    testWith('restart', 'a start without room fails, and works with the settings from before', async () => {
      const { id } = await stopped('w1')
      await harness.full(cluster, 'large', true)
      await provider.applySettings(cluster, id, { offering: 'large' })
      const thrown = await codeOf(provider.start(cluster, id))
      if (thrown === 'no error') {
        await untilTrue(async () => (await find(id))?.failure !== undefined, 'the start has failed', deadlineMs)
        expect(await find(id)).toMatchObject({ state: 'Stopped', failure: { code: 'InsufficientCapacity' } })
      } else expect(thrown).toBe('InsufficientCapacity')
      expect((await provider.applySettings(cluster, id, { offering: 'small' })).failure).toBeUndefined()
      await provider.start(cluster, id)
      expect((await until(id, 'Running')).failure).toBeUndefined()
    })

    testWith('restart', 'a machine that is not there is NotFound; terminating it is done', async () => {
      expect(await codeOf(provider.stop(cluster, 'none'))).toBe('NotFound')
      expect(await codeOf(provider.start(cluster, 'none'))).toBe('NotFound')
      expect(await codeOf(provider.applySettings(cluster, 'none', {}))).toBe('NotFound')
      if (can('upgrade')) expect(await codeOf(provider.upgradeMachine(cluster, 'none', 'v1.36.3'))).toBe('NotFound')
      expect(await provider.terminate(cluster, 'none')).toBeUndefined()
    })

    test('a throttled call reports a retry delay and has no effect', async () => {
      const { id } = await running('w1')
      await harness.throttle(cluster, true)
      const withoutRestart = () => (can('reboot') ? reboot(id) : provider.terminate(cluster, id))
      const call = can('restart') ? provider.stop(cluster, id) : withoutRestart()
      const error: unknown = await call.catch((thrown: unknown) => thrown)
      expect(isProviderError(error, 'Throttled') && error.retryAfterMs).toBeGreaterThan(0)
      await harness.throttle(cluster, false)
      expect((await find(id))?.state).toBe('Running')
    })

    testWith('upgrade', 'a version is reached by running machines', async () => {
      const { id } = await running('c1', { type: 'control', group: 'control' })
      await untilTrue(
        async () => (await provider.clusterUpgradeStep(cluster, id, 'v1.37.0')).done,
        'the step is done',
        deadlineMs,
      )
      await untilTrue(
        async () => (await provider.upgradeMachine(cluster, id, 'v1.37.0')).kubernetesVersion === 'v1.37.0',
        'the machine is upgraded',
        deadlineMs,
      )
    })

    test('stacked etcd and the API are served by the control machines', async () => {
      const first = await running('c1', { type: 'control', group: 'control' })
      await members().toMatchObject([{ machineId: first.id, healthy: true, voter: true }])
      expect(await provider.serves(cluster, first.id)).toBe(true)
      expect(await provider.serves(cluster, 'none')).toBe(false)
    })

    testWith(
      'restart',
      'an external etcd takes the place of the stacked one; stopped machines serve nothing',
      async () => {
        const first = await running('c1', { type: 'control', group: 'control' })
        const external = await running('e1', { type: 'etcd', group: 'etcd' })
        expect(external.nodeName).toBeUndefined()
        await members().toMatchObject([{ machineId: external.id, voter: true }])
        await provider.stop(cluster, external.id)
        await until(external.id, 'Stopped')
        expect(await provider.etcdHealth(cluster)).toMatchObject({
          members: [{ machineId: external.id, healthy: false }],
        })
        await provider.stop(cluster, first.id)
        await until(first.id, 'Stopped')
        expect(await provider.serves(cluster, first.id)).toBe(false)
      },
    )

    testWith('restart', 'settings that cannot be are told before anything is done', async () => {
      await running('w1')
      const problems = await provider.validateSettings(cluster, 'worker', { rootDiskSizeGB: 10 })
      expect(problems).toMatchObject([{ field: 'rootDiskSizeGB', onlyForExisting: true }])
      expect(await provider.validateSettings(cluster, 'worker', { rootDiskSizeGB: 20, offering: 'large' })).toEqual([])
    })
  })
}
