/** Deploys and destroys the VMs of an ExternalManaged cluster. */
import type { Machine, MachineRequest, ProviderObstacle, WantedGroup } from '../provider.ts'
import type { CloudStackClient, Params } from './client.ts'
import { Deployments, Impossible, requireNewMachines } from './deployment.ts'
import { absentOn, CloudStackError, PARAM_ERROR } from './errors.ts'
import { exists, type Inventory, ownerOf, readCluster, readInstances } from './inventory.ts'
import { type Jobs, jobDeadline } from './jobs.ts'
import { instanceGroup, machineName, otherHostName } from './machine.ts'
import {
  invalidResponse,
  type KubernetesCluster,
  parseCapabilities,
  parseSubmitted,
  VMS,
  type Vm,
} from './responses.ts'
import { withJob } from './restart.ts'

/** Returns what would make CloudStack refuse to replace the VMs. Each VM is checked with the settings of every node group of its type. */
export async function listObstacles(
  cloud: CloudStackClient,
  inventory: Inventory,
  groups: readonly WantedGroup[],
): Promise<ProviderObstacle[]> {
  const deployments = new Deployments(cloud, inventory)
  const noExpunge = await whyImpossible(requireExpunge(cloud))
  const obstacles: ProviderObstacle[] = []
  for (const group of groups) {
    if (noExpunge !== undefined) obstacles.push({ group: group.name, blocks: true, ...noExpunge })
    const machines = inventory.instances.map(({ machine }) => machine).filter(({ type }) => type === group.type)
    obstacles.push(...(await launchObstacles(deployments, group, machines)))
  }
  return obstacles
}

async function launchObstacles(
  deployments: Deployments,
  { name: group, settings }: WantedGroup,
  machines: readonly Machine[],
): Promise<ProviderObstacle[]> {
  const found = new Map<string, ProviderObstacle>()
  for (const machine of machines) {
    const request = { ...machine, group, settings: { ...machine.settings, ...settings } }
    const why = await whyImpossible(deployments.params(request, settings.rootDiskSizeGB))
    if (why === undefined) continue
    const machineIds = [...(found.get(why.message)?.machineIds ?? []), machine.id]
    found.set(why.message, { group, blocks: true, when: 'Launching', machineIds, ...why })
  }
  return [...found.values()]
}

async function whyImpossible(
  attempt: Promise<unknown>,
): Promise<Pick<ProviderObstacle, 'message' | 'fix'> | undefined> {
  try {
    await attempt
    return undefined
  } catch (error) {
    if (error instanceof Impossible) return { message: error.problem, fix: error.fix }
    throw error
  }
}

/** Throws if Kobe is set to expunge VMs but the account may not. By default, CloudStack lets only administrators expunge. */
async function requireExpunge(cloud: CloudStackClient): Promise<void> {
  if (!requireNewMachines(cloud).expunge) return
  const { capability } = parseCapabilities(await cloud.call('listCapabilities', {}))
  if (capability.allowuserexpungerecovervm !== false) return
  const fix =
    'set provider.cloudstack.newMachines.expunge to false, or have allow.user.expunge.recover.vm turned on for the account'
  throw new Impossible('the CloudStack account may not expunge VMs', fix)
}

export async function createMachines(
  cloud: CloudStackClient,
  jobs: Jobs,
  requests: readonly MachineRequest[],
): Promise<Machine[]> {
  requireNewMachines(cloud)
  const cluster = await readCluster(cloud)
  const instances = await readInstances(cloud, jobs, cluster)
  const deployments = new Deployments(cloud, { cluster, instances })
  for (const request of requests.filter(({ name }) => !instances.some(({ machine }) => machine.name === name))) {
    // An earlier call may have been interrupted between deploying the VM and adding it to the cluster.
    const unlinked = (await vmsNamed(cloud, cluster, request.name)).find(
      (vm) => vm.group === instanceGroup(cluster, request),
    )
    await cloud.call('addVirtualMachinesToKubernetesCluster', {
      id: cluster.id,
      virtualmachineids: unlinked?.id ?? (await deploy(cloud, jobs, cluster, await deployments.params(request))),
      iscontrolnode: request.type === 'control',
    })
  }
  const after = await readInstances(cloud, jobs, await readCluster(cloud))
  return requests.flatMap(({ name }) => after.find(({ machine }) => machine.name === name)?.machine ?? [])
}

async function vmsNamed(cloud: CloudStackClient, cluster: KubernetesCluster, name: string): Promise<Vm[]> {
  const similar = await cloud.list(VMS, { ...cloud.scope, ...ownerOf(cloud, cluster), keyword: name })
  return similar.filter((vm) => exists(vm) && machineName(vm) === name)
}

/**
 * Deploys a VM and returns its ID. An invalid request is retried once under another host name, because a destroyed VM,
 * which an ordinary user cannot see, may still hold the requested name.
 */
async function deploy(
  cloud: CloudStackClient,
  jobs: Jobs,
  cluster: KubernetesCluster,
  params: Params,
): Promise<string> {
  const command = 'deployVirtualMachine'
  const name = String(params['name'])
  const response = await cloud.call(command, params).catch(async (error: unknown) => {
    const isInvalid = error instanceof CloudStackError && error.errorCode === PARAM_ERROR
    if (!isInvalid || (await vmsNamed(cloud, cluster, name)).length > 0) throw error
    return await cloud.call(command, { ...params, name: otherHostName(name, cloud.deps.clock.now()) })
  })
  const { id, jobid } = parseSubmitted(response)
  if (id === undefined) throw invalidResponse(`${command} returned no id`)
  jobs.track(id, { id: jobid, command })
  return id
}

/**
 * Destroys a VM, removes it from the cluster and expunges it.
 * IMPORTANT: keep that order. A VM that left the cluster first would never be found again after a crash, and would go
 * on costing money. An expunged VM cannot be removed from the cluster, and would count towards its size forever.
 */
export async function terminate(cloud: CloudStackClient, jobs: Jobs, id: string): Promise<Machine | undefined> {
  requireNewMachines(cloud)
  let cluster = await readCluster(cloud)
  if (!cluster.virtualmachines.some((vm) => vm.id === id)) return undefined
  await requireExpunge(cloud)
  const [instance] = await readInstances(cloud, jobs, cluster, id)
  if (instance?.machine.state === 'Terminating') return instance.machine
  // Record the ID before submitting the job, because a concurrent call may see the VM destroyed before CloudStack has answered.
  jobs.terminating.add(id)
  if (instance !== undefined) {
    const job = await jobs.submit(cloud, id, 'destroyVirtualMachine', { id }).catch((error: unknown) => {
      jobs.terminating.delete(id)
      throw error
    })
    if (!(await jobs.finish(cloud, id, jobDeadline(cloud)))) return withJob(instance, job)
    cluster = await readCluster(cloud)
    const [survivor] = await readInstances(cloud, jobs, cluster, id)
    if (survivor !== undefined) return survivor.machine
  }
  await finishTerminations(cloud, jobs, cluster)
  return undefined
}

/**
 * Removes destroyed VMs from the cluster and expunges them. Listing machines calls this too, because a slow job can end
 * after `terminate` has returned. VMs that this process did not destroy are removed along with them, but not expunged,
 * because somebody else may have destroyed them.
 */
export async function finishTerminations(
  cloud: CloudStackClient,
  jobs: Jobs,
  cluster: KubernetesCluster,
): Promise<void> {
  await jobs.removals.run(cluster.id, async () => {
    if (destroyedIds(cluster).some((id) => jobs.terminating.has(id))) await removeDestroyed(cloud, jobs)
  })
}

const destroyedIds = ({ virtualmachines }: KubernetesCluster): string[] =>
  virtualmachines.filter((vm) => !exists(vm)).map(({ id }) => id)

async function removeDestroyed(cloud: CloudStackClient, jobs: Jobs): Promise<void> {
  // Read the cluster again, because the caller's copy may still list VMs that the previous call removed.
  const cluster = await readCluster(cloud)
  const destroyed = destroyedIds(cluster)
  // Each VM is forgotten before its removal is tried, so that a refusal happens only once and cannot break every later listing.
  const own = destroyed.filter((id) => jobs.terminating.delete(id))
  if (own.length === 0) return
  for (const id of destroyed) {
    jobs.forget(id)
    await cloud
      .call('removeVirtualMachinesFromKubernetesCluster', { id: cluster.id, virtualmachineids: id })
      .catch(absentOn(PARAM_ERROR))
    // Kobe does not wait for the expunge job. If it fails, CloudStack expunges the VM by itself after its `expunge.delay`.
    if (own.includes(id) && cloud.settings.newMachines?.expunge) await cloud.call('expungeVirtualMachine', { id })
  }
}
