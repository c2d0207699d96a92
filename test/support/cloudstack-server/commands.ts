/** The commands of the test CloudStack. They reject requests as the real CloudStack does. */
import { AFFINITY_GROUPS, ApiFailure, type Cloud, OFFERINGS, type TestCluster, type TestVm } from './cloud.ts'

type Params = Readonly<Record<string, string>>

function refuse(text: string): never {
  throw new ApiFailure(431, text)
}

const byId = <T extends { id: string }>(items: Iterable<T>, id: string | undefined): T =>
  [...items].find((item) => item.id === id) ?? refuse(`invalid value ${id}: the entity does not exist`)
const passes = (filter: string | undefined, value: string): boolean => !filter || filter.split(',').includes(value)
const groupIds = (list = ''): string[] => (list === '' ? [] : list.split(',').map((id) => byId(AFFINITY_GROUPS, id).id))
const ZONES = ['z1', 'z2'].map((name) => ({ id: `id-${name}`, name }))
const TEMPLATES = ['v1', 'v2', 'v3'].map((id) => ({ id, name: `node-${id}` }))

export function commandsOf(cloud: Cloud): Readonly<Record<string, (params: Params) => object>> {
  const vmOf = (id: string | undefined) => byId(cloud.vms.values(), id)
  const clusterOf = (vm: TestVm) => cloud.clusters.find(({ vms }) => vms.includes(vm))
  const isManaged = (vm: TestVm) => clusterOf(vm)?.clustertype === 'CloudManaged'
  const visibleVms = ({ projectid, account }: Params) =>
    [...cloud.vms.values()].filter((vm) => clusterOf(vm)?.projectid === projectid && passes(account, vm.account))
  const requireStopped = ({ state }: TestVm) => state === 'Stopped' || refuse(`the VM is ${state}, not Stopped`)
  const externalCluster = (id: string | undefined): TestCluster => {
    const cluster = byId(cloud.clusters, id)
    return cluster.clustertype === 'ExternalManaged' ? cluster : refuse('not for a CloudManaged cluster')
  }

  const vmView = (vm: TestVm) => ({
    id: vm.id,
    name: vm.name,
    state: vm.state,
    created: vm.created,
    group: vm.group,
    zonename: vm.zone,
    serviceofferingid: vm.offering,
    templateid: vm.template,
    cpunumber: byId(OFFERINGS, vm.offering).cpunumber,
    memory: byId(OFFERINGS, vm.offering).memory,
    affinitygroup: vm.affinityGroups.map((id) => ({ id })),
    nic: [{ ipaddress: vm.address, isdefault: true, networkid: 'net' }],
    tags: vm.tags,
    ...cloud.pendingJob(vm.id),
  })
  const clusterView = ({ vms, ...cluster }: TestCluster) => ({
    ...cluster,
    account: cluster.name,
    domainid: 'root',
    zoneid: 'id-z1',
    networkid: 'net',
    serviceofferingid: 'small',
    virtualmachines: vms
      .filter(({ id }) => cloud.vms.has(id))
      .map(({ id, name, state, isEtcd }) => ({ id, name, state, isetcdnode: isEtcd })),
    ...cloud.pendingJob(cluster.id),
  })

  const list = (key: string, find: (params: Params) => readonly object[]) => (params: Params) => {
    const { page, pagesize } = params
    if (!page !== !pagesize || Number(pagesize) > cloud.pageSize) refuse('invalid page or pagesize')
    const [items, size, number] = [find(params), Number(pagesize ?? cloud.pageSize), Number(page ?? 1)]
    return items.length === 0 ? {} : { count: items.length, [key]: items.slice((number - 1) * size, number * size) }
  }
  const vmJob = (javaClass: string, work: (vm: TestVm, params: Params) => unknown) => (params: Params) => {
    const vm = vmOf(params['id'])
    return cloud.enqueue(params['command']!, `vm.${javaClass}`, vm.id, async () => {
      await work(vm, params)
      return { virtualmachine: vmView(vm) }
    })
  }
  async function switchTo(vm: TestVm, on: boolean): Promise<void> {
    if (vm.state === (on ? 'Running' : 'Stopped')) return
    if (on && cloud.full.has(vm.offering)) throw new ApiFailure(533, 'no host has enough capacity', 4335)
    vm.state = on ? 'Starting' : 'Stopping'
    await cloud.power(vm, on)
    vm.state = on ? 'Running' : 'Stopped'
  }

  return {
    listKubernetesClusters: list('kubernetescluster', ({ id, projectid }) =>
      (id ? [byId(cloud.clusters, id)] : cloud.clusters).filter((one) => one.projectid === projectid).map(clusterView),
    ),
    listVirtualMachines: list('virtualmachine', (params) =>
      visibleVms(params)
        .filter(({ id, name }) => passes(params['ids'], id) && name.includes(params['name'] ?? ''))
        .map(vmView),
    ),
    listVolumes: list('volume', (params) =>
      visibleVms(params)
        .filter(({ id }) => passes(params['virtualmachineid'], id))
        .map(({ id, diskGB, diskOffering }) => ({
          id: `root-${id}`,
          virtualmachineid: id,
          size: diskGB * 2 ** 30,
          diskofferingid: diskOffering,
          ...cloud.pendingJob(`root-${id}`),
        })),
    ),
    listServiceOfferings: list('serviceoffering', () => OFFERINGS),
    listDiskOfferings: list('diskoffering', ({ id }) => [{ id, name: id, disksizestrictness: id === 'strict' }]),
    listAffinityGroups: list('affinitygroup', () => AFFINITY_GROUPS),
    listTemplates: list('template', ({ templatefilter }) => (templatefilter ? TEMPLATES : refuse('templatefilter'))),
    listZones: list('zone', () => ZONES),
    listPortForwardingRules: list('portforwardingrule', (params) =>
      visibleVms(params).flatMap(({ id, sshPort }) => {
        const rule = { virtualmachineid: id, protocol: 'tcp', ipaddress: '127.0.0.1', privateport: '22' }
        return sshPort === undefined ? [] : { ...rule, publicport: String(sshPort) }
      }),
    ),
    listApis: list('api', ({ name }) => {
      if (name === 'updateKubernetesClusterAffinityGroups' && cloud.guardsAffinity) return [{ name }]
      throw new ApiFailure(530, 'no API has that name')
    }),
    queryAsyncJobResult({ jobid = '' }) {
      const job = cloud.jobs.get(jobid) ?? refuse('invalid value of jobid')
      return { ...job, jobresulttype: typeof job.jobresult === 'string' ? 'text' : 'object' }
    },
    stopVirtualMachine: vmJob('StopVMCmd', (vm) => switchTo(vm, false)),
    startVirtualMachine: vmJob('StartVMCmd', (vm) => switchTo(vm, true)),
    scaleVirtualMachine: vmJob('ScaleVMCmd', (vm, { serviceofferingid }) => {
      requireStopped(vm)
      const { id, rootdisksize = vm.diskGB, iscustomized } = byId(OFFERINGS, serviceofferingid)
      if (iscustomized || rootdisksize < vm.diskGB || id === vm.offering) refuse('cannot change to this offering')
      Object.assign(vm, { offering: id, diskGB: rootdisksize })
    }),
    updateVMAffinityGroup: vmJob('UpdateVMAffinityGroupCmd', (vm, { affinitygroupids }) => {
      requireStopped(vm)
      if (cloud.guardsAffinity && isManaged(vm)) refuse('the VM is part of a Kubernetes cluster')
      vm.affinityGroups = groupIds(affinitygroupids ?? refuse('affinitygroupids is required'))
    }),
    resizeVolume({ id = '', size }) {
      const vm = vmOf(id.slice('root-'.length))
      return cloud.enqueue('resizeVolume', 'volume.ResizeVolumeCmd', id, () => {
        if (vm.diskOffering === 'strict' || byId(OFFERINGS, vm.offering).rootdisksize) refuse('the size is fixed')
        if (Number(size) < vm.diskGB) refuse('shrinking needs shrinkok')
        vm.diskGB = Number(size)
        return { volume: { id } }
      })
    },
    deployVirtualMachine(params) {
      const { name = '', account = '', group, rootdisksize = 8, userdata = '' } = params
      if (visibleVms(params).some((vm) => vm.name === name)) refuse(`the host name ${name} is in use`)
      const { id } = cloud.addVm(undefined, name, {
        account,
        group,
        state: 'Stopped',
        zone: byId(ZONES, params['zoneid']).name,
        offering: byId(OFFERINGS, params['serviceofferingid']).id,
        template: byId(TEMPLATES, params['templateid']).id,
        diskGB: Number(rootdisksize),
        affinityGroups: groupIds(params['affinitygroupids']),
        userData: Buffer.from(userdata, 'base64').toString(),
      })
      const boot = vmJob('DeployVMCmd', (vm) => {
        if (cloud.full.has(vm.offering)) vm.state = 'Error'
        return switchTo(vm, true)
      })
      return { id, ...boot({ ...params, id }) }
    },
    destroyVirtualMachine: vmJob('DestroyVMCmd', async (vm, { expunge }) => {
      if (isManaged(vm)) refuse('the VM is part of a Kubernetes cluster')
      await switchTo(vm, false)
      vm.state = 'Destroyed'
      if (expunge === 'true') cloud.vms.delete(vm.id)
    }),
    addVirtualMachinesToKubernetesCluster({ id, virtualmachineids }) {
      externalCluster(id).vms.push(vmOf(virtualmachineids))
      return { success: 'true' }
    },
    removeVirtualMachinesFromKubernetesCluster({ id, virtualmachineids }) {
      const cluster = externalCluster(id)
      cluster.vms = cluster.vms.filter((vm) => vm.id !== virtualmachineids)
      return { success: 'true' }
    },
    startKubernetesCluster({ id }) {
      const cluster = byId(cloud.clusters, id)
      return cloud.enqueue('startKubernetesCluster', 'kubernetes.StartKubernetesClusterCmd', cluster.id, async () => {
        cluster.state = 'Starting'
        await Promise.all(cluster.vms.map((vm) => switchTo(vm, true))).finally(() => {
          cluster.state = 'Alert'
        })
        return { kubernetescluster: clusterView(cluster) }
      })
    },
  }
}
