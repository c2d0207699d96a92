/** What CloudStack would refuse after a drain: the provider either avoids it, or reports it beforehand. */
import { describe, expect, test } from 'vitest'
import { type Clock, systemClock } from '../../../../src/kube/clock.ts'
import type { MachineRequest, MachineSettings, Provider } from '../../../../src/providers/provider.ts'
import { ApiFailure, type TestCluster, type TestVm } from '../../../support/fakes/cloudstack-server/cloud.ts'
import { startFixture, testCleanup } from '../../../support/fakes/cloudstack-server/provider-fixture.ts'

async function setUp(
  fields: Partial<TestVm> = {},
  more: object = {},
  type: TestCluster['clustertype'] = 'ExternalManaged',
) {
  const fixture = await startFixture(testCleanup())
  const { cloud } = fixture
  const cluster = cloud.addCluster('prod', type)
  const vm = cloud.addVm(cluster, 'old', fields)
  const provider = fixture.open() as Required<Provider>
  const settings = type === 'CloudManaged' ? {} : { newMachines: { ...fixture.newMachines, ...more } }
  const target = () => fixture.targetOf(cluster, settings)
  return {
    ...fixture,
    cluster,
    vm,
    provider,
    target,
    obstacles: (wanted: MachineSettings = {}) =>
      provider.obstacles(target(), [{ name: 'workers', type: 'worker', settings: wanted }]),
    problems: async (wanted: MachineSettings) =>
      (await provider.validateSettings(target(), 'worker', wanted)).map(({ message }) => message),
    /** As a rotation without surge does it: the predecessor is gone when its successor is requested. */
    async replace(wanted: MachineSettings = {}): Promise<TestVm> {
      const {
        settings: had,
        zone,
        providerData,
      } = (await provider.listMachines(target())).find(({ id }) => id === vm.id)!
      await provider.terminate(target(), vm.id)
      const request = {
        name: 'new',
        type: 'worker',
        group: 'workers',
        zone,
        providerData,
        settings: { ...had, ...wanted },
      }
      await provider.createMachines(target(), [request as MachineRequest])
      return cluster.vms.at(-1)!
    },
    /** Stops the VM and changes it. */
    async change(wanted: MachineSettings) {
      vm.state = 'Stopped'
      return await provider.applySettings(target(), vm.id, wanted)
    },
  }
}

const blocks = (words: string, fix: string) => [
  { group: 'workers', blocks: true, message: expect.stringContaining(words), fix: expect.stringContaining(fix) },
]
const says = (words: string) => [expect.stringContaining(words)]
const REQUEST = { name: 'new', type: 'worker', group: 'workers', settings: { offering: 'large' } } as const

describe('a replacement', () => {
  test.each(['custom', 'constrained'])(
    'on the %s offering gets the CPU and memory of its predecessor',
    async (offering) => {
      const size = { cpunumber: 6, cpuspeed: 1000, memory: 12_288 }
      const { replace } = await setUp({ offering, size })
      expect(await replace({ image: 'v2' })).toMatchObject({ offering, size })
    },
  )

  test.each([
    ['grows with a larger template', { diskGB: 20 }, 'big', 30],
    ['may have the fractional size of the template', { diskGB: 3.5, template: 'fraction' }, 'fraction', 3.5],
    ['is given to a disk offering of custom size', { offering: 'linked' }, 'big', 30],
    ['stays larger than the template', { diskGB: 20 }, 'shared', 20],
  ])('has a root disk that %s', async (_, fields, image, diskGB) => {
    const { replace } = await setUp(fields)
    expect(await replace({ image })).toMatchObject({ template: image, diskGB })
  })

  test('on a retired offering is reported beforehand, unless the group names another', async () => {
    const { obstacles, vm } = await setUp({ offering: 'retired' })
    expect(await obstacles({ image: 'v2' })).toMatchObject([
      { ...blocks('inactive', '--offering')[0], machineIds: [vm.id] },
    ])
    expect(await obstacles({ image: 'v2', offering: 'large' })).toEqual([])
  })

  test.each<[string, Partial<TestVm>, MachineSettings, object]>([
    ['a template that was deleted', { template: 'deleted' }, {}, blocks('template deleted', '--image')],
    ['an offering whose root disk is too small', {}, { offering: 'root-5' }, blocks('5 GB', 'offering')],
    ['a disk that the offering overrules', {}, { offering: 'root-40', rootDiskSizeGB: 60 }, blocks('40 GB', 'lower')],
  ])('with %s is reported beforehand', async (_, fields, wanted, expected) => {
    const { obstacles } = await setUp(fields)
    expect(await obstacles(wanted)).toMatchObject(expected)
  })

  test('without its user data is reported beforehand', async () => {
    const { obstacles } = await setUp({}, { userDataSecretRef: { name: 'none' } })
    expect(await obstacles()).toMatchObject(blocks('no Secret', 'userDataSecretRef'))
  })

  test.each([
    ['of a cluster without a network', undefined, 'z1', ['net', 'storage']],
    ['in another zone than its cluster', 'net', 'z2', ['net-z2']],
    ['in a basic zone', undefined, 'basic', ['default-basic']],
  ])('%s joins the networks of its predecessor', async (_, networkid, zone, networks) => {
    const { cluster, replace } = await setUp({ zone, networks })
    cluster.networkid = networkid
    expect(await replace()).toMatchObject({ zone, networks })
  })

  test('gets those of networkIds that lie in its zone; having none is reported beforehand', async () => {
    const fields = { zone: 'z2', networks: ['net-z2'] }
    expect(await (await setUp(fields, { networkIds: ['storage', 'net-z2'] })).replace()).toMatchObject(fields)
    expect(await (await setUp(fields, { networkIds: ['net'] })).obstacles()).toMatchObject(
      blocks('zone z2', 'networkIds'),
    )
  })
})

describe('an account that may not expunge', () => {
  test('is told so beforehand, and no VM is destroyed', async () => {
    const { cloud, obstacles, provider, target, vm, writes } = await setUp()
    cloud.isAdmin = false
    await expect(provider.terminate(target(), vm.id)).rejects.toThrow('newMachines.expunge')
    expect(writes()).toEqual([])
    expect(await obstacles()).toMatchObject(blocks('may not expunge', 'allow.user.expunge.recover.vm'))
  })

  test('retries a failed deployment under another host name, which the destroyed VM still holds', async () => {
    const { cloud, cluster, provider, target, open } = await setUp({}, { expunge: false })
    cloud.isAdmin = false
    cloud.full.add('large')
    const [failed] = await provider.createMachines(target(), [REQUEST])
    await provider.terminate(target(), failed!.id)
    cloud.full.clear()
    for (const one of [provider, open()])
      expect(await one.createMachines(target(), [REQUEST])).toMatchObject([{ name: 'new', state: 'Running' }])
    expect(cluster.vms.map(({ name }) => name)).toEqual(['old', expect.stringMatching(/^new-\w+$/)])
  })
})

describe('a terminated VM', () => {
  const hasty = (): Clock => {
    let elapsed = 0
    return { ...systemClock, monotonic: () => ++elapsed * 60_000 }
  }

  test('leaves its cluster before it is expunged', async () => {
    const { cloud, cluster, provider, target, vm } = await setUp()
    expect(await provider.terminate(target(), vm.id)).toBeUndefined()
    await cloud.idle()
    expect([cluster.vms, cloud.vms.size]).toEqual([[], 0])
  })

  test('also does so after a slow job, but a VM that somebody else destroyed is never expunged', async () => {
    const { cloud, cluster, target, vm, open } = await setUp()
    const other = cloud.addVm(cluster, 'other', { state: 'Destroyed' })
    const provider = open(hasty())
    const release = cloud.holdJobs()
    expect(await provider.terminate(target(), vm.id)).toMatchObject({ state: 'Terminating' })
    release()
    await cloud.idle()
    expect(await provider.listMachines(target())).toEqual([])
    await cloud.idle()
    expect([cluster.vms, [...cloud.vms.values()]]).toEqual([[], [other]])
  })

  test('is expunged if another one is removed before CloudStack has answered', async () => {
    const { cloud, cluster, provider, target, vm } = await setUp()
    const other = cloud.addVm(cluster, 'other')
    cloud.beforeNextResponse.set('destroyVirtualMachine', () => provider.terminate(target(), other.id))
    await provider.terminate(target(), vm.id)
    await cloud.idle()
    expect([cluster.vms, cloud.vms.size]).toEqual([[], 0])
  })

  test('is unlinked and expunged once when several are removed at the same time', async () => {
    const { cloud, cluster, provider, target, vm, writes } = await setUp()
    const vms = [vm, ...['a', 'b', 'c', 'd'].map((name) => cloud.addVm(cluster, name))]
    await Promise.all(vms.map(({ id }) => provider.terminate(target(), id)))
    await cloud.idle()
    expect([cluster.vms, cloud.vms.size]).toEqual([[], 0])
    expect(writes()).toHaveLength(3 * vms.length)
  })

  test('whose request was refused is not expunged when somebody destroys it later', async () => {
    const { cloud, provider, target, vm } = await setUp()
    cloud.beforeNextResponse.set('destroyVirtualMachine', () => Promise.reject(new ApiFailure(431, 'it is protected')))
    cloud.holdJobs()
    await expect(provider.terminate(target(), vm.id)).rejects.toThrow('it is protected')
    vm.state = 'Destroyed'
    await provider.listMachines(target())
    expect(cloud.requests).not.toContain('expungeVirtualMachine old')
  })

  test('that survived its job is not expunged when somebody destroys it later', async () => {
    const { cloud, provider, target, vm } = await setUp()
    cloud.failNext.set('destroyVirtualMachine', 'the host is down')
    await expect(provider.terminate(target(), vm.id)).rejects.toThrow('the host is down')
    vm.state = 'Destroyed'
    await provider.listMachines(target())
    await cloud.idle()
    expect(cloud.vms.size).toBe(1)
  })
})

describe('a change of the service offering', () => {
  const FIXED = { offering: 'root-40', diskOfferingOf: 'root-40', diskGB: 40 }

  test.each(['root-80', 'large'])(
    'to %s does not free a root disk of fixed size, unless the zone says so',
    async (offering) => {
      const wanted = { offering, rootDiskSizeGB: 80 }
      for (const isAdmin of [true, false]) {
        const { cloud, problems, change } = await setUp(FIXED)
        cloud.isAdmin = isAdmin
        expect(await problems(wanted)).toEqual(says('allow.diskoffering.change.during.scale.vm'))
        await expect(change(wanted)).rejects.toThrow('the size is fixed')
      }
      const { cloud, problems, change } = await setUp(FIXED)
      cloud.changesDiskOffering = true
      expect(await problems(wanted)).toEqual([])
      expect(await change(wanted)).toMatchObject({ settings: wanted })
    },
  )

  test('to one with a smaller root disk is accepted where the disk is left alone', async () => {
    const { problems, change } = await setUp()
    expect(await problems({ offering: 'root-10' })).toEqual([])
    expect(await change({ offering: 'root-10' })).toMatchObject({ settings: { rootDiskSizeGB: 20 } })
  })

  test.each([
    ['small', 'local', 'local storage'],
    ['retired', 'local', 'local storage'],
    ['ssd-raid', 'ssd', 'storage tag raid'],
    ['small', 'encrypted', 'encrypt'],
    ['small', 'bound', 'strict'],
    ['bound', 'bound-too', 'strict'],
  ])('from %s to %s is refused beforehand for its storage', async (from, offering, words) => {
    const { problems, change } = await setUp({ offering: from })
    expect(await problems({ offering })).toEqual(says(words))
    await expect(change({ offering })).rejects.toMatchObject({ code: 'Refused' })
  })

  test('may add storage tags', async () => {
    const { problems, change } = await setUp({ offering: 'ssd' })
    expect(await problems({ offering: 'ssd-raid' })).toEqual([])
    await change({ offering: 'ssd-raid' })
  })
})

describe('a queued job on a cluster', () => {
  test('keeps VMs from being stopped until it is clear that it is for another cluster', async () => {
    const { cloud, provider, target, vm, writes } = await setUp({}, {}, 'CloudManaged')
    const other = cloud.addCluster('other', 'CloudManaged')
    cloud.holdJobs()
    const { jobid } = cloud.enqueue(
      'scaleKubernetesCluster',
      'kubernetes.ScaleKubernetesClusterCmd',
      other.id,
      () => ({}),
    )
    const conflict = { code: 'Conflict', message: expect.stringContaining(jobid) }
    await expect(provider.stop(target(), vm.id)).rejects.toMatchObject(conflict)
    await expect(provider.validateSettings(target(), 'worker', {})).rejects.toMatchObject(conflict)
    expect(writes()).toEqual([])
    other.state = 'Scaling'
    expect(await provider.stop(target(), vm.id)).toMatchObject({ state: 'Stopping' })
  })

  test('that starts it is not submitted again by another process', async () => {
    const { cloud, cluster, provider, target, vm, open, writes } = await setUp({ state: 'Stopped' }, {}, 'CloudManaged')
    cluster.state = 'Stopped'
    cloud.holdJobs()
    for (const one of [provider, open()]) await one.start(target(), vm.id)
    expect(writes()).toEqual(['startKubernetesCluster'])
  })
})
