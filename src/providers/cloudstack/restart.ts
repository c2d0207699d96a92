/** Stops, changes and starts one VM. */
import { outOfDate } from '../../core/nodes/state/out-of-date.ts'
import { type Machine, type MachineSettings, ProviderError } from '../provider.ts'
import type { CloudStackClient, Params } from './client.ts'
import { type Instance, isCloudManaged, readInstance } from './inventory.ts'
import { type Job, type Jobs, jobDeadline } from './jobs.ts'
import { statusOf } from './machine.ts'
import { queuedJob, requireNoRival } from './rival-operation.ts'

/** Stops a VM. The stop is never forced, because CloudStack would then report the VM as stopped although its host may still run it. */
export async function stop(cloud: CloudStackClient, jobs: Jobs, id: string): Promise<Machine> {
  const instance = await readInstance(cloud, jobs, id)
  const { machine, cluster } = instance
  if (machine.state === 'Stopped' || machine.state === 'Stopping') return machine
  await requireNoRival(cloud, cluster, 'Refused')
  requireIdle(instance, 'Running')
  return withJob(instance, await jobs.submit(cloud, id, 'stopVirtualMachine', { id }))
}

export async function start(cloud: CloudStackClient, jobs: Jobs, id: string): Promise<Machine> {
  const instance = await readInstance(cloud, jobs, id)
  const { machine, cluster } = instance
  if (machine.state === 'Running' || machine.state === 'Starting') return machine
  requireIdle(instance, 'Stopped')
  if (!isCloudManaged(cluster) || !['Stopped', 'Starting'].includes(cluster.state))
    return withJob(instance, await jobs.submit(cloud, id, 'startVirtualMachine', { id }))
  // Start the whole cluster, because CloudStack keeps reporting a managed cluster as Stopped if its VMs are started one by one.
  if (cluster.state === 'Starting' || (await queuedJob(cloud, cluster)) !== undefined) return machine
  return withJob(instance, jobs.track(id, await jobs.submitOnce(cloud, 'startKubernetesCluster', cluster.id)))
}

interface Change {
  readonly field: keyof MachineSettings
  readonly command: string
  params(instance: Instance, wanted: MachineSettings): Params
}

/**
 * The settings that can be changed on a stopped VM, in order. The offering is first, because in some zones a new
 * offering resizes the disk or lifts a limit on its size.
 */
const CHANGES: readonly Change[] = [
  {
    field: 'offering',
    command: 'scaleVirtualMachine',
    params: ({ vm }, { offering }) => ({ id: vm.id, serviceofferingid: offering }),
  },
  {
    field: 'rootDiskSizeGB',
    command: 'resizeVolume',
    params: ({ volume }, { rootDiskSizeGB }) => ({ id: volume?.id, size: rootDiskSizeGB }),
  },
  {
    field: 'affinityGroups',
    command: 'updateVMAffinityGroup',
    params: ({ machine }, { affinityGroups = [] }) => ({
      id: machine.id,
      affinitygroupids: [...affinityGroups, ...machine.dedicationGroups].join(),
    }),
  },
]

export const CHANGEABLE: ReadonlySet<keyof MachineSettings> = new Set(CHANGES.map(({ field }) => field))

export async function applySettings(
  cloud: CloudStackClient,
  jobs: Jobs,
  id: string,
  wanted: MachineSettings,
): Promise<Machine> {
  const deadline = jobDeadline(cloud)
  let instance = await readInstance(cloud, jobs, id)
  requirePossible(instance.machine, wanted)
  for (const { field, command, params } of CHANGES) {
    if (outOfDate(instance.machine, { [field]: wanted[field] }).length === 0) continue
    // If an earlier job is still running, return without an error, because repeated errors would make the rollout abandon a slow resize.
    if (instance.machine.state === 'Stopped' && isBusy(instance)) break
    requireIdle(instance, 'Stopped')
    await jobs.submit(cloud, id, command, params(instance, wanted))
    await jobs.finish(cloud, id, deadline)
    instance = await readInstance(cloud, jobs, id)
  }
  return instance.machine
}

function requirePossible({ name, settings }: Machine, { image, rootDiskSizeGB = Infinity }: MachineSettings): void {
  if (image !== undefined && image !== settings.image)
    throw new ProviderError('Refused', `${name}: only a replacement changes the template`)
  if (rootDiskSizeGB < (settings.rootDiskSizeGB ?? 0))
    throw new ProviderError('Refused', `${name} has a root disk of ${settings.rootDiskSizeGB} GB; disks never shrink`)
}

const isBusy = ({ job }: Instance): boolean => job !== undefined && job.failure === undefined

function requireIdle(instance: Instance, state: 'Running' | 'Stopped'): void {
  const { vm, machine } = instance
  if (vm.state === state && !isBusy(instance)) return
  throw new ProviderError('Conflict', `${vm.name}: ${machine.activity ?? `it is ${vm.state}, not ${state}`}`)
}

export function withJob({ vm, machine: { failure: _earlier, ...machine } }: Instance, job: Job): Machine {
  return { ...machine, ...statusOf(vm, job) }
}
