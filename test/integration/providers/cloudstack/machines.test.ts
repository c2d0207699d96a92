import { describe, expect, test } from 'vitest'
import { type Clock, systemClock } from '../../../../src/kube/clock.ts'
import type { MachineSettings } from '../../../../src/providers/provider.ts'
import { ApiFailure, type TestCluster, type TestVm } from '../../../support/fakes/cloudstack-server/cloud.ts'
import { startFixture, testCleanup } from '../../../support/fakes/cloudstack-server/provider-fixture.ts'
import { KEYS } from '../../../support/fakes/cloudstack-server/signature.ts'

async function setUp(fields: Partial<TestVm> = {}, type: TestCluster['clustertype'] = 'CloudManaged') {
  const fixture = await startFixture(testCleanup())
  const cluster = fixture.cloud.addCluster('prod', type)
  fixture.cloud.addVm(cluster, 'Prod-control-18f')
  const vm = fixture.cloud.addVm(cluster, 'w1', fields)
  const provider = fixture.open()
  const target = fixture.targetOf(cluster, type === 'CloudManaged' ? {} : { newMachines: fixture.newMachines })
  const machine = async (by = provider) => (await by.listMachines(target)).find(({ id }) => id === vm.id)!
  return { ...fixture, cluster, vm, provider, target, machine }
}

const error = (code: string, text: string) => ({ code, message: expect.stringContaining(text) })

describe('listing', () => {
  test('types come from the etcd flag, the Node label, a tag or the name; all pages are read', async () => {
    const { cloud, cluster, provider, target, client } = await setUp()
    cloud.pageSize = 2
    cloud.addVm(cluster, 'flagged', { isEtcd: true })
    cloud.addVm(cluster, 'tagged', { tags: [{ key: 'kobe-node-type', value: 'etcd' }] })
    cloud.addVm(cluster, 'my-control-node-18f')
    cloud.addVm(cluster, 'gone', { state: 'Destroyed' })
    const { id } = cloud.addVm(cluster, 'labelled', { tags: [{ key: 'kobe-node-type', value: 'worker' }] })
    const node = {
      metadata: { name: 'renamed', uid: id, labels: { 'node-role.kubernetes.io/control-plane': '' } },
      spec: { providerID: `external-cloudstack://${id}` },
    }
    const api = { client, nodes: { list: () => [node] }, pods: { list: () => [] } }
    const machines = await provider.listMachines({ ...target, api })
    expect(machines.map(({ type, nodeName, settings }) => [type, nodeName, settings.rootDiskSizeGB])).toEqual([
      ['control', 'prod-control-18f', 20],
      ['worker', 'w1', 20],
      ['etcd', undefined, 20],
      ['etcd', undefined, 20],
      ['worker', 'my-control-node-18f', 20],
      ['control', 'renamed', 20],
    ])
  })

  test('400 VMs cost four requests', async () => {
    const { cloud, cluster, provider, target } = await setUp({ affinityGroups: ['a'] })
    while (cluster.vms.length < 400) cloud.addVm(cluster, `w${cluster.vms.length}`)
    expect(await provider.listMachines(target)).toHaveLength(400)
    expect(cloud.requests).toHaveLength(4)
  })

  test('a wrong configuration says what is wrong, and is never an empty cluster', async () => {
    const { cluster, provider, targetOf, secret, url, newMachines } = await setUp()
    const list = (settings: object) => provider.listMachines(targetOf(cluster, settings)).catch((thrown) => thrown)
    const secretRef = await secret({ 'api-key': KEYS.apiKey, 'secret-key': 'wrong' })
    expect(await list({ secretRef })).toMatchObject(error('Refused', 'error 401'))
    expect(await list({ secretRef: { name: 'none' } })).toMatchObject(error('Refused', 'no Secret kobe-system/none'))
    expect(await list({ url: `${url}x` })).toMatchObject(error('Transient', 'HTTP 404'))
    expect(await list({ clusterId: 'other' })).toMatchObject(error('Refused', 'no Kubernetes cluster other'))
    expect(await list({ projectID: 'p' })).toMatchObject(error('Refused', 'projectID is not a known field'))
    expect(await list({ newMachines })).toMatchObject(error('Refused', 'only CloudStack may scale'))
    cluster.projectid = 'p'
    expect(await list({})).toMatchObject(error('Refused', 'projectId'))
    expect(await list({ projectId: 'p' })).toHaveLength(2)
  })

  test('the offering of the cluster is copied only while every VM has it', async () => {
    const { provider, target, vm } = await setUp()
    expect(await provider.clusterSettings!(target)).toEqual({ offering: 'small' })
    vm.offering = 'large'
    expect(await provider.clusterSettings!({ ...target })).toBeUndefined()
  })
})

describe('jobs', () => {
  test('a job whose response was lost is resumed by another process, which also learns of its failure', async () => {
    const { cloud, provider, target, vm, open, writes, machine } = await setUp({ state: 'Stopped' })
    const release = cloud.holdJobs()
    cloud.dropNext.add('startVirtualMachine')
    cloud.full.add('small')
    await expect(provider.start(target, vm.id)).rejects.toMatchObject(error('Transient', 'no answer'))
    const restarted = open()
    expect(await restarted.start(target, vm.id)).toMatchObject({ state: 'Starting' })
    release()
    expect(await machine(restarted)).toMatchObject({ state: 'Stopped', failure: { code: 'InsufficientCapacity' } })
    expect(writes()).toEqual(['startVirtualMachine w1'])
  })

  test('a job that CloudStack has lost is submitted again', async () => {
    const { cloud, provider, target, vm, writes } = await setUp()
    cloud.holdJobs()
    await provider.stop(target, vm.id)
    cloud.jobs.clear()
    await provider.stop(target, vm.id)
    expect(writes()).toHaveLength(2)
  })

  test('a slow resize is not repeated, and the VM is not started during it', async () => {
    const { cloud, provider, target, vm, open, writes, machine } = await setUp({ state: 'Stopped' })
    let elapsed = 0
    const hasty: Clock = { ...systemClock, monotonic: () => ++elapsed * 60_000 }
    const release = cloud.holdJobs()
    for (const one of [open(hasty), provider]) await one.applySettings(target, vm.id, { rootDiskSizeGB: 40 })
    await expect(provider.start(target, vm.id)).rejects.toMatchObject(error('Conflict', 'ResizeVolumeCmd'))
    release()
    expect((await machine()).settings.rootDiskSizeGB).toBe(40)
    expect(writes()).toEqual(['resizeVolume w1'])
  })

  test.each([
    ['start', 'Refused', 'why'],
    ['start', 'InsufficientCapacity', new ApiFailure(530, 'why', 4335)],
    ['start', 'InsufficientCapacity', new ApiFailure(532, 'why')],
    ['start', 'Conflict', new ApiFailure(530, 'why', 4300)],
    ['stop', 'Transient', new ApiFailure(530, 'why')],
  ] as const)('a failed %s is reported as %s', async (call, code, failure) => {
    const { cloud, provider, target, vm, machine } = await setUp({ state: call === 'stop' ? 'Running' : 'Stopped' })
    cloud.failNext.set(`${call}VirtualMachine`, failure)
    await provider[call](target, vm.id)
    expect((await machine()).failure).toEqual(error(code, 'why'))
  })
})

describe('settings', () => {
  test('offering, disk, then affinity groups; dedication groups are kept and not compared', async () => {
    const { provider, target, vm, writes } = await setUp({ state: 'Stopped', affinityGroups: ['a', 'dedicated'] })
    const settings = { offering: 'large', rootDiskSizeGB: 40, affinityGroups: ['b'] }
    expect(await provider.applySettings(target, vm.id, settings)).toMatchObject({ settings })
    await provider.applySettings(target, vm.id, settings)
    expect(writes()).toEqual(['scaleVirtualMachine w1', 'resizeVolume w1', 'updateVMAffinityGroup w1'])
    expect(vm.affinityGroups).toEqual(['b', 'dedicated'])
  })

  test('a disk that the offering has grown is not resized; an empty list clears the groups', async () => {
    const { cloud, provider, target, vm } = await setUp({ state: 'Stopped', affinityGroups: ['a'] })
    cloud.changesDiskOffering = true
    await provider.applySettings(target, vm.id, { offering: 'root-50', rootDiskSizeGB: 50, affinityGroups: [] })
    expect(vm).toMatchObject({ diskGB: 50, affinityGroups: [] })
  })

  test.each<[MachineSettings, string, boolean]>([
    [{ offering: 'large instance' }, 'the ID of large instance is large', false],
    [{ offering: 'custom' }, 'custom offering', false],
    [{ offering: 'tiny' }, '2 CPUs', false],
    [{ offering: 'root-10' }, 'shrink a root disk of 20 GB', true],
    [{ offering: 'root-50', rootDiskSizeGB: 60 }, 'fixes the root disk at 50 GB', true],
    [{ rootDiskSizeGB: 30 }, 'strictly fixed size', true],
    [{ affinityGroups: ['dedicated'] }, 'dedication group', false],
    [{ affinityGroups: ['none'] }, 'no affinity group', false],
    [{ affinityGroups: ['a'] }, 'updateKubernetesClusterAffinityGroups', true],
    [{ image: 'none' }, 'no template', false],
  ])('%j is refused beforehand', async (settings, text, onlyForExisting) => {
    const { cloud, provider, target } = await setUp({ diskOffering: 'strict' })
    cloud.guardsAffinity = true
    cloud.changesDiskOffering = true
    expect(await provider.validateSettings(target, 'worker', settings)).toMatchObject([
      { field: Object.keys(settings).at(-1), message: expect.stringContaining(text), onlyForExisting },
    ])
  })
})

describe('a CloudManaged cluster', () => {
  test('nothing is stopped while CloudStack runs an operation, but a stopped VM is brought back', async () => {
    const { cluster, provider, target, vm, writes } = await setUp({ state: 'Stopped' })
    cluster.state = 'Upgrading'
    await expect(provider.stop(target, cluster.vms[0]!.id)).rejects.toMatchObject(error('Refused', 'is Upgrading'))
    await expect(provider.validateSettings(target, 'worker', {})).rejects.toMatchObject(error('Conflict', 'Upgrading'))
    await provider.start(target, vm.id)
    expect(writes()).toEqual(['startVirtualMachine w1'])
  })

  test('once Stopped, it is started as a cluster', async () => {
    const { cloud, cluster, provider, target } = await setUp()
    for (const { id } of cluster.vms) await provider.stop(target, id)
    expect(cluster.state).toBe('Stopped')
    await Promise.all(cluster.vms.map(({ id }) => provider.start(target, id)))
    await cloud.idle()
    expect(cluster.state).toBe('Running')
  })
})

describe('an ExternalManaged cluster', () => {
  const request = { name: 'w2', type: 'worker', group: 'workers', settings: { offering: 'large' } } as const

  test('an interrupted deployment leaves no orphan, and the VM gets the groups of its peers', async () => {
    const affinityGroups = ['a', 'dedicated']
    const { cloud, cluster, provider, target, open } = await setUp({ affinityGroups }, 'ExternalManaged')
    cloud.dropNext.add('deployVirtualMachine')
    await expect(provider.createMachines(target, [request])).rejects.toMatchObject({ code: 'Transient' })
    await open().createMachines(target, [request])
    expect(cloud.vms.size).toBe(3)
    const userData = 'join worker workers {{ v1.local_hostname }}'
    expect(cluster.vms[2]).toMatchObject({ offering: 'large', affinityGroups, userData })
  })

  test('a VM outside of the cluster is never stopped, destroyed or adopted', async () => {
    const { cloud, provider, target } = await setUp({}, 'ExternalManaged')
    const other = cloud.addVm(undefined, 'w2', { account: 'prod' })
    await expect(provider.createMachines(target, [request])).rejects.toMatchObject(error('Refused', 'in use'))
    await expect(provider.stop(target, other.id)).rejects.toMatchObject({ code: 'NotFound' })
    await provider.terminate(target, other.id)
    expect(other.state).toBe('Running')
  })
})
