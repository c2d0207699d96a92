/** Reads a cluster's VMs, with their root volumes and jobs. */
import { type Machine, ProviderError } from '../provider.ts'
import type { CloudStackClient, Params } from './client.ts'
import { absentOn, PARAM_ERROR } from './errors.ts'
import { type Job, type Jobs, pendingJobId } from './jobs.ts'
import { machineMapper, type VmFacts } from './machine.ts'
import { AFFINITY_GROUPS, CLUSTERS, isDedication, type KubernetesCluster, VMS, type Vm, VOLUMES } from './responses.ts'

export interface Instance extends VmFacts {
  readonly cluster: KubernetesCluster
  readonly machine: Machine
}

export interface Inventory {
  readonly cluster: KubernetesCluster
  readonly instances: readonly Instance[]
}

export const isCloudManaged = ({ clustertype }: KubernetesCluster): boolean => clustertype === 'CloudManaged'
export const exists = ({ state = '' }: { readonly state?: string }): boolean =>
  !['Destroyed', 'Expunging'].includes(state)

export const ownerOf = ({ settings }: CloudStackClient, { account, domainid }: KubernetesCluster): Params =>
  settings.projectId === undefined ? { account, domainid } : { projectid: settings.projectId }

export async function readCluster(cloud: CloudStackClient): Promise<KubernetesCluster> {
  const { clusterId, newMachines, ssh } = cloud.settings
  const found = await cloud.list(CLUSTERS, { ...cloud.scope, id: clusterId }).catch(absentOn(PARAM_ERROR))
  const cluster = found?.find(({ id }) => id === clusterId.toLowerCase())
  if (cluster === undefined)
    throw new ProviderError(
      'Refused',
      `CloudStack has no Kubernetes cluster ${clusterId}: check clusterId and projectId`,
    )
  // Refuse these settings now. Otherwise CloudStack would refuse the change only after a node has been drained.
  if (isCloudManaged(cluster) && (newMachines ?? ssh?.upgradeCommand) !== undefined) {
    const message = `${cluster.name} is CloudManaged, so only CloudStack may scale and upgrade it: remove newMachines and ssh.upgradeCommand`
    throw new ProviderError('Refused', message)
  }
  return cluster
}

/** Returns the cluster's VMs with their volumes and jobs, or just the VM whose ID is `only`. */
export async function readInstances(
  cloud: CloudStackClient,
  jobs: Jobs,
  cluster: KubernetesCluster,
  only?: string,
): Promise<Instance[]> {
  const ids = cluster.virtualmachines.filter((vm) => exists(vm) && (only ?? vm.id) === vm.id).map(({ id }) => id)
  // Return early, because an empty ID filter would list every VM of the account.
  if (ids.length === 0) return []
  // IMPORTANT: poll the jobs before reading the VMs. A VM that was read before its job ended would look as if the job had done nothing.
  const polled = new Map<string, Job | undefined>()
  for (const id of ids) polled.set(id, await jobs.poll(cloud, id))
  const [vms, volumes] = await Promise.all([
    readVms(cloud, ids),
    cloud.list(VOLUMES, { ...cloud.scope, ...ownerOf(cloud, cluster), type: 'ROOT', virtualmachineid: only }),
  ])
  const volumeOf = new Map(volumes.map((volume) => [volume.virtualmachineid, volume]))
  const toMachine = machineMapper(cloud.target, cluster, await ordinaryGroups(cloud, vms))
  const instances: Instance[] = []
  for (const vm of vms) {
    const volume = volumeOf.get(vm.id)
    const pending = pendingJobId(vm) ?? pendingJobId(volume)
    const job = pending === undefined ? polled.get(vm.id) : await jobs.resume(cloud, vm.id, pending)
    instances.push({ cluster, vm, volume, job, machine: toMachine({ vm, volume, job }) })
  }
  return instances
}

/**
 * Returns one VM of the cluster. Only the cluster's VMs are searched, so that no other VM of the account is ever
 * changed.
 * @throws ProviderError with the code NotFound if the cluster has no such VM
 */
export async function readInstance(cloud: CloudStackClient, jobs: Jobs, id: string): Promise<Instance> {
  const cluster = await readCluster(cloud)
  const [instance] = await readInstances(cloud, jobs, cluster, id)
  if (instance === undefined) throw new ProviderError('NotFound', `cluster ${cluster.name} has no VM ${id}`)
  return instance
}

async function readVms(cloud: CloudStackClient, ids: readonly string[]): Promise<Vm[]> {
  const details = 'group,nics,servoff,tmpl,affgrp'
  const listed = await cloud.list(VMS, { ...cloud.scope, ids: ids.join(), details })
  const byId = new Map(listed.map((vm) => [vm.id, vm]))
  return ids.flatMap((id) => {
    const vm = byId.get(id)
    if (vm === undefined)
      throw new ProviderError('Transient', `CloudStack does not list VM ${id} of the cluster: may the account see it?`)
    return exists(vm) ? vm : []
  })
}

/**
 * Returns the IDs of the account's affinity groups, except those of type ExplicitDedication, which place a VM on
 * hardware reserved for its account or domain. The types come from the list of groups, because a VM does not report
 * them reliably. Kobe never removes a VM from a group that is missing from the result, including one that the account
 * cannot list.
 */
async function ordinaryGroups(cloud: CloudStackClient, vms: readonly Vm[]): Promise<ReadonlySet<string>> {
  const needed = vms.some(({ affinitygroup }) => affinitygroup.length > 0)
  const groups = needed ? await cloud.list(AFFINITY_GROUPS, cloud.scope) : []
  return new Set(groups.filter((group) => !isDedication(group)).map(({ id }) => id))
}
