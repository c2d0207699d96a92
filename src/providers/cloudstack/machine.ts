/** Converts a CloudStack VM to a Machine. */
import type { Node } from '../../api/builtin/node.ts'
import { isControlNode } from '../../api/node-facts.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import {
  type ClusterTarget,
  MACHINE_TYPES,
  type Machine,
  type MachineRequest,
  type MachineSettings,
  type MachineState,
  type MachineType,
} from '../provider.ts'
import { type Job, stateDuring } from './jobs.ts'
import type { KubernetesCluster, Vm, Volume } from './responses.ts'

export interface VmFacts {
  readonly vm: Vm
  readonly volume: Volume | undefined
  readonly job: Job | undefined
}

const TYPE_TAG = 'kobe-node-type'

/** Machine states by CloudStack's VM state. Any other state, such as Unknown, is reported as Starting, so that Kobe waits. */
const STATES: Readonly<Record<string, MachineState>> = {
  Running: 'Running',
  Migrating: 'Running',
  Starting: 'Starting',
  Stopping: 'Stopping',
  Stopped: 'Stopped',
  Error: 'Error',
}

/** Returns the instance group name that identifies a VM as deployed by Kobe. Unlike a tag, it is set by the request that creates the VM. */
export const instanceGroup = ({ id }: KubernetesCluster, { type, group }: MachineRequest): string =>
  `kobe/${id}/${type}/${group}`

const parseInstanceGroup = ({ group = '' }: Vm) => /^kobe\/[^/]+\/(?<type>\w+)\/(?<group>.+)$/.exec(group)?.groups ?? {}

/**
 * Returns an alternative host name for retrying a deployment, because a destroyed VM keeps its host name until it is
 * expunged. The new VM's display name stays as requested.
 */
export const otherHostName = (name: string, now: number): string =>
  `${name.slice(0, 57)}-r${now.toString(36).slice(-4)}`

/** Returns the name that was requested for the VM. That is its display name if Kobe had to deploy it under an alternative host name. */
export const machineName = (vm: Vm): string =>
  (parseInstanceGroup(vm)['group'] && /-r\w{4}$/.test(vm.name) && vm.displayname) || vm.name

/** Returns the networks and sizes that a replacement VM copies. The sizes have the parameter names that a custom offering expects. */
function providerDataOf({ nic, cpunumber, cpuspeed, memory }: Vm): Record<string, string> {
  const defaultFirst = nic.toSorted((a, b) => Number(b.isdefault ?? false) - Number(a.isdefault ?? false))
  const networks = defaultFirst.flatMap(({ networkid }) => networkid ?? []).join()
  const values = Object.entries({ networks, cpuNumber: cpunumber, cpuSpeed: cpuspeed, memory })
  return Object.fromEntries(values.flatMap(([key, value]) => (value ? [[key, String(value)]] : [])))
}

export function machineMapper({ api }: ClusterTarget, cluster: KubernetesCluster, ordinaryGroups: ReadonlySet<string>) {
  const nodes = api?.nodes.list() ?? []
  const byName = new Map(nodes.map((node) => [node.metadata.name, node]))
  const byVmId = new Map(nodes.map((node) => [node.spec?.providerID?.split('/').at(-1), node]))
  const etcdIds = new Set(cluster.virtualmachines.filter(({ isetcdnode }) => isetcdnode).map(({ id }) => id))
  return ({ vm, volume, job }: VmFacts): Machine => {
    const node = byVmId.get(vm.id) ?? byName.get(vm.name.toLowerCase())
    const type = etcdIds.has(vm.id) ? 'etcd' : typeOf(vm, node)
    const groups = vm.affinitygroup.map(({ id }) => id)
    return omitUndefined<Machine>({
      id: vm.id,
      name: machineName(vm),
      type,
      group: parseInstanceGroup(vm)['group'],
      nodeName: type === 'etcd' ? undefined : (node?.metadata.name ?? vm.name.toLowerCase()),
      zone: vm.zonename,
      createdAt: Date.parse(String(vm.created)) || undefined,
      ...statusOf(vm, job),
      settings: omitUndefined<MachineSettings>({
        offering: vm.serviceofferingid,
        rootDiskSizeGB: volume?.size && Math.floor(volume.size / 2 ** 30),
        affinityGroups: groups.filter((id) => ordinaryGroups.has(id)),
        image: vm.templateid,
      }),
      dedicationGroups: groups.filter((id) => !ordinaryGroups.has(id)),
      providerData: providerDataOf(vm),
      cpu: vm.cpunumber,
      memoryMiB: vm.memory,
      kubernetesVersion: node?.status?.nodeInfo?.kubeletVersion,
    })
  }
}

/**
 * Returns a VM's machine type, which CloudStack does not report. The Node's control plane label takes precedence over
 * tags and names, because a VM that is mistaken for a worker would be stopped without a check of etcd's quorum.
 */
function typeOf(vm: Vm, node: Node | undefined): MachineType {
  if (node !== undefined && isControlNode(node)) return 'control'
  const declared = vm.tags.find(({ key }) => key === TYPE_TAG)?.value ?? parseInstanceGroup(vm)['type']
  const type = Object.values(MACHINE_TYPES).find((known) => known === declared)
  if (type !== undefined) return type
  if (/-etcd(-\d+)?-[0-9a-f]+$/i.test(vm.name)) return 'etcd'
  return /-(control|master)(-\d+)?-[0-9a-f]+$/i.test(vm.name) ? 'control' : 'worker'
}

export function statusOf(vm: Vm, job: Job | undefined): Pick<Machine, 'state' | 'activity' | 'failure'> {
  const state = STATES[vm.state]
  if (state === undefined) return { state: 'Starting', activity: `CloudStack reports the VM as ${vm.state}` }
  if (job === undefined) return { state }
  const during = stateDuring(job)
  if (job.failure === undefined)
    return { state: during ?? state, activity: `CloudStack job ${job.id} (${job.command}) is pending` }
  // Ignore the job's failure if the VM runs as intended. A restart of CloudStack's management server fails even jobs that succeeded.
  const isGoingDown = during === 'Stopping' || during === 'Terminating'
  if (state === 'Running' && !isGoingDown) return { state }
  const { code, message } = job.failure
  return { state: during === 'Creating' ? 'Error' : state, failure: { code, message } }
}
