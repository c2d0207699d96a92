/** The commands of the test CloudStack. They reject requests as the real CloudStack does. */
import { AFFINITY_GROUPS, ApiFailure, type Cloud, OFFERINGS, type TestCluster, type TestVm } from './cloud.ts'
import {
  byId,
  deployedFields,
  hasFixedDisk,
  NETWORKS,
  type Params,
  refuse,
  scale,
  TEMPLATES,
  ZONES,
} from './vm-rules.ts'

const passes = (filter: string | undefined, value: string): boolean => !filter || filter.split(',').includes(value)
const groupIds = (list = ''): string[] => (list === '' ? [] : list.split(',').map((id) => byId(AFFINITY_GROUPS, id).id))

export function commandsOf(cloud: Cloud): Readonly<Record<string, (params: Params) => object>> {
  const vmOf = (id: string | undefined) => byId(cloud.vms.values(), id)
  const clusterOf = (vm: TestVm) => cloud.clusters.find(({ vms }) => vms.includes(vm))
  const isManaged = (vm: TestVm) => clusterOf(vm)?.clustertype === 'CloudManaged'
  const visibleVms = ({ projectid, account }: Params) =>
    [...cloud.vms.values()]
      .filter((vm) => clusterOf(vm)?.projectid === projectid && passes(account, vm.account))
      .filter(({ state }) => cloud.isAdmin || state !== 'Destroyed')
  const expunge = ({ id }: TestVm) => cloud.vms.delete(id)
  function requireExpunge(): void {
    if (!cloud.isAdmin) throw new ApiFailure(531, 'the account has no permission to expunge', 4365)
  }
  const requireStopped = ({ state }: TestVm) => state === 'Stopped' || refuse(`the VM is ${state}, not Stopped`)
  const externalCluster = (id: string | undefined): TestCluster => {
    const cluster = byId(cloud.clusters, id)
    return cluster.clustertype === 'ExternalManaged' ? cluster : refuse('not for a CloudManaged cluster')
  }

  const vmView = (vm: TestVm) => ({
    id: vm.id,
    name: vm.name,
    displayname: vm.displayName ?? vm.name,
    state: vm.state,
    created: vm.created,
    group: vm.group,
    zoneid: `id-${vm.zone}`,
    zonename: vm.zone,
    serviceofferingid: vm.offering,
    templateid: vm.template,
    cpunumber: byId(OFFERINGS, vm.offering).cpunumber,
    cpuspeed: byId(OFFERINGS, vm.offering).cpuspeed,
    memory: byId(OFFERINGS, vm.offering).memory,
    ...vm.size,
    affinitygroup: vm.affinityGroups.map((id) => ({ id })),
    // The default NIC need not be listed first.
    nic: vm.networks.map((networkid, at) => ({ ipaddress: vm.address, isdefault: at === 0, networkid })).reverse(),
    tags: vm.tags,
    ...cloud.pendingJob(vm.id),
  })
  const clusterView = ({ vms, ...cluster }: TestCluster) => ({
    ...cluster,
    account: cluster.name,
    domainid: 'root',
    zoneid: 'id-z1',
    serviceofferingid: 'small',
    virtualmachines: vms
      .filter(({ id }) => cloud.vms.has(id))
      .map(({ id, name, state, isEtcd }) => ({ id, name, state, isetcdnode: isEtcd })),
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
        .filter(
          ({ id, name, displayName }) =>
            passes(params['ids'], id) && `${name} ${displayName}`.includes(params['keyword'] ?? ''),
        )
        .map(vmView),
    ),
    listVolumes: list('volume', (params) =>
      visibleVms(params)
        .filter(({ id }) => passes(params['virtualmachineid'], id))
        .map(({ id, diskGB, diskOffering, diskOfferingOf }) => ({
          id: `root-${id}`,
          virtualmachineid: id,
          size: diskGB * 2 ** 30,
          ...(diskOfferingOf ? { serviceofferingid: diskOfferingOf } : { diskofferingid: diskOffering }),
          ...cloud.pendingJob(`root-${id}`),
        })),
    ),
    listServiceOfferings: list('serviceoffering', ({ state }) =>
      OFFERINGS.filter((one) => state === 'all' || one.state === 'Active'),
    ),
    listDiskOfferings: list('diskoffering', ({ id }) => [{ id, name: id, disksizestrictness: id === 'strict' }]),
    listAffinityGroups: list('affinitygroup', () => AFFINITY_GROUPS),
    listTemplates: list('template', ({ templatefilter = refuse('templatefilter'), id }) => {
      if (templatefilter === 'all' && !cloud.isAdmin) refuse('only an administrator may list all templates')
      const fits = (one: string) =>
        templatefilter === 'all' || (one === 'shared') === (templatefilter === 'sharedexecutable')
      return (id ? [byId(TEMPLATES, id)] : TEMPLATES).filter((one) => fits(one.id))
    }),
    listNetworks: list('network', ({ zoneid }) => NETWORKS.filter((one) => passes(zoneid, one.zoneid))),
    listCapabilities: () => ({ capability: { allowuserexpungerecovervm: cloud.isAdmin } }),
    listConfigurations: list('configuration', ({ name }) => {
      if (!cloud.isAdmin) throw new ApiFailure(401, 'the command listConfigurations is not available')
      return name === 'allow.diskoffering.change.during.scale.vm'
        ? [{ name, value: String(cloud.changesDiskOffering) }]
        : []
    }),
    // The database view async_job_view knows the UUIDs of VMs and volumes, but not those of clusters.
    listAsyncJobs: list('asyncjobs', ({ keyword = '' }) =>
      [...cloud.jobs.values()]
        .filter(({ cmd, jobstatus }) => jobstatus === 0 && cmd.includes(keyword))
        .map((job) => (job.cmd.includes('KubernetesCluster') ? { ...job, jobinstanceid: undefined } : job)),
    ),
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
      scale(cloud, vm, serviceofferingid)
    }),
    updateVMAffinityGroup: vmJob('UpdateVMAffinityGroupCmd', (vm, { affinitygroupids }) => {
      requireStopped(vm)
      if (cloud.guardsAffinity && isManaged(vm)) refuse('the VM is part of a Kubernetes cluster')
      vm.affinityGroups = groupIds(affinitygroupids ?? refuse('affinitygroupids is required'))
    }),
    resizeVolume({ id = '', size }) {
      const vm = vmOf(id.slice('root-'.length))
      return cloud.enqueue('resizeVolume', 'volume.ResizeVolumeCmd', id, () => {
        if (hasFixedDisk(vm)) refuse('the size is fixed')
        if (Number(size) < vm.diskGB) refuse('shrinking needs shrinkok')
        vm.diskGB = Number(size)
        return { volume: { id } }
      })
    },
    deployVirtualMachine(params) {
      const { name = '', account = '', group, userdata = '' } = params
      // A destroyed VM keeps its NICs, and with them its host name, until it is expunged.
      if ([...cloud.vms.values()].some((vm) => vm.account === account && vm.name === name))
        refuse(`the host name ${name} is in use`)
      const { id } = cloud.addVm(undefined, name, {
        account,
        group,
        displayName: params['displayname'],
        state: 'Stopped',
        ...deployedFields(params),
        affinityGroups: groupIds(params['affinitygroupids']),
        userData: Buffer.from(userdata, 'base64').toString(),
      })
      const boot = vmJob('DeployVMCmd', (vm) => {
        if (cloud.full.has(vm.offering)) vm.state = 'Error'
        return switchTo(vm, true)
      })
      return { id, ...boot({ ...params, id }) }
    },
    destroyVirtualMachine: vmJob('DestroyVMCmd', async (vm, params) => {
      if (params['expunge'] === 'true') requireExpunge()
      if (isManaged(vm)) refuse('the VM is part of a Kubernetes cluster')
      await switchTo(vm, false)
      vm.state = 'Destroyed'
      if (params['expunge'] === 'true') expunge(vm)
    }),
    expungeVirtualMachine: vmJob('ExpungeVMCmd', (vm) => {
      requireExpunge()
      return vm.state === 'Destroyed' ? expunge(vm) : refuse('the VM is not destroyed')
    }),
    addVirtualMachinesToKubernetesCluster({ id, virtualmachineids }) {
      externalCluster(id).vms.push(vmOf(virtualmachineids))
      return { success: 'true' }
    },
    removeVirtualMachinesFromKubernetesCluster({ id, virtualmachineids }) {
      const cluster = externalCluster(id)
      const ids = virtualmachineids!.split(',')
      if (!ids.every((one) => cloud.vms.has(one))) throw new ApiFailure(530, 'internal error executing the command')
      cluster.vms = cluster.vms.filter((vm) => !ids.includes(vm.id))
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
