/** Deploys and destroys the VMs of an ExternalManaged cluster. */
import { isControlNode } from '../../api/node-facts.ts'
import { type Machine, type MachineRequest, ProviderError } from '../provider.ts'
import type { CloudStackClient, Params } from './client.ts'
import { absentOn, PARAM_ERROR } from './errors.ts'
import { exists, type Instance, ownerOf, readCluster, readInstances } from './inventory.ts'
import { type Jobs, jobDeadline } from './jobs.ts'
import { instanceGroup } from './machine.ts'
import { invalidResponse, type KubernetesCluster, parseSubmitted, VMS, ZONES } from './responses.ts'
import { withJob } from './restart.ts'

function requireNewMachines({ settings: { newMachines } }: CloudStackClient) {
  if (newMachines !== undefined) return newMachines
  throw new ProviderError('Refused', 'set provider.cloudstack.newMachines to create and destroy VMs')
}

export async function createMachines(
  cloud: CloudStackClient,
  jobs: Jobs,
  requests: readonly MachineRequest[],
): Promise<Machine[]> {
  requireNewMachines(cloud)
  const cluster = await readCluster(cloud)
  const members = await readInstances(cloud, jobs, cluster)
  const deploy = async (request: MachineRequest): Promise<string> => {
    const command = 'deployVirtualMachine'
    const { id, jobid } = parseSubmitted(
      await cloud.call(command, await deployParams(cloud, cluster, members, request)),
    )
    if (id === undefined) throw invalidResponse(`${command} returned no id`)
    jobs.track(id, { id: jobid, command })
    return id
  }
  for (const request of requests.filter(({ name }) => !members.some(({ vm }) => vm.name === name)))
    await cloud.call('addVirtualMachinesToKubernetesCluster', {
      id: cluster.id,
      virtualmachineids: (await findUnlinked(cloud, cluster, request)) ?? (await deploy(request)),
      iscontrolnode: request.type === 'control',
    })
  const after = await readInstances(cloud, jobs, await readCluster(cloud))
  return requests.flatMap(({ name }) => after.find(({ vm }) => vm.name === name)?.machine ?? [])
}

/** A VM whose call was interrupted between deploying it and adding it to the cluster. */
async function findUnlinked(cloud: CloudStackClient, cluster: KubernetesCluster, request: MachineRequest) {
  const similar = await cloud.list(VMS, { ...cloud.scope, ...ownerOf(cloud, cluster), name: request.name })
  return similar.find((vm) => exists(vm) && vm.name === request.name && vm.group === instanceGroup(cluster, request))
    ?.id
}

async function deployParams(
  cloud: CloudStackClient,
  cluster: KubernetesCluster,
  members: readonly Instance[],
  request: MachineRequest,
): Promise<Params> {
  const { templateId, networkIds, keyPair } = requireNewMachines(cloud)
  const peers = members.map(({ machine }) => machine).filter(({ type }) => type === request.type)
  // Settings that the group leaves open are copied from the existing VMs.
  const peer = peers.find(({ group }) => group === request.group) ?? peers[0]
  const {
    offering,
    image = templateId,
    rootDiskSizeGB,
    affinityGroups = [],
  } = { ...peer?.settings, ...request.settings }
  if (offering === undefined || image === undefined)
    throw new ProviderError('Refused', `group ${request.group} needs the settings offering and image`)
  return {
    ...ownerOf(cloud, cluster),
    name: request.name,
    group: instanceGroup(cluster, request),
    zoneid: request.zone === undefined ? cluster.zoneid : await zoneId(cloud, request.zone),
    serviceofferingid: offering,
    templateid: image,
    rootdisksize: rootDiskSizeGB,
    affinitygroupids: [...affinityGroups, ...(peer?.dedicationGroups ?? [])].join() || undefined,
    networkids: networkIds?.join() ?? cluster.networkid,
    keypair: keyPair,
    userdata: await userData(cloud, request),
  }
}

async function zoneId(cloud: CloudStackClient, name: string): Promise<string> {
  const zone = (await cloud.list(ZONES)).find((one) => one.name === name)
  if (zone === undefined) throw new ProviderError('Refused', `CloudStack has no zone ${name}`)
  return zone.id
}

async function userData(cloud: CloudStackClient, { type, group, kubernetesVersion }: MachineRequest): Promise<string> {
  const { name } = requireNewMachines(cloud).userDataSecretRef
  const control = cloud.target.api?.nodes.list().find(isControlNode)
  const values = { type, group, version: kubernetesVersion ?? control?.status?.nodeInfo?.kubeletVersion }
  const template = (await cloud.secretKeys(name))('user-data')
  const text = template.replace(/\{\{kobe\.(type|group|version)\}\}/g, (placeholder, field: keyof typeof values) => {
    const value = values[field] ?? ''
    // User data is a script, and a kubelet can report any version.
    if (/^[\w.+-]+$/.test(value)) return value
    throw new ProviderError('Refused', `there is no usable value for ${placeholder} in the user data`)
  })
  return Buffer.from(text).toString('base64')
}

export async function terminate(cloud: CloudStackClient, jobs: Jobs, id: string): Promise<Machine | undefined> {
  const { expunge } = requireNewMachines(cloud)
  const cluster = await readCluster(cloud)
  if (!cluster.virtualmachines.some((vm) => vm.id === id)) return undefined
  const [instance] = await readInstances(cloud, jobs, cluster, id)
  if (instance?.machine.state === 'Terminating') return instance.machine
  if (instance !== undefined) {
    const job = await jobs.submit(cloud, id, 'destroyVirtualMachine', { id, expunge })
    if (!(await jobs.finish(cloud, id, jobDeadline(cloud)))) return withJob(instance, job)
    const [survivor] = await readInstances(cloud, jobs, await readCluster(cloud), id)
    if (survivor !== undefined) return survivor.machine
  }
  // Unlinked last: a VM that has left the cluster would never be found again, and would go on costing money.
  jobs.forget(id)
  await cloud
    .call('removeVirtualMachinesFromKubernetesCluster', { id: cluster.id, virtualmachineids: id })
    .catch(absentOn(PARAM_ERROR))
  return undefined
}
