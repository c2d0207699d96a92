/** Models etcd membership for the fake and the simulated provider, as pure functions. */

import { type EtcdMember, ProviderError } from '../provider.ts'
import type { CloudChange, CloudState, ClusterRecord, Records } from './cloud-state.ts'
import type { MachineRecord } from './machine-life.ts'

/**
 * Returns the machines that have joined etcd and not left it: those of an external etcd if there is one, or else
 * control plane machines.
 */
function hosts(records: Records): readonly (readonly [string, MachineRecord])[] {
  const hostType = [...records.values()].some(({ type }) => type === 'etcd') ? 'etcd' : 'control'
  return [...records].filter(
    ([, { type, etcd, state }]) =>
      type === hostType && (etcd === undefined || (etcd === 'learner' && state === 'Running')),
  )
}

export function etcdMembers({ records, cluster }: CloudState, down: ReadonlySet<string> = new Set()): EtcdMember[] {
  const member = (name: string, machineId: string, healthy: boolean, voter: boolean): EtcdMember => ({
    name,
    machineId,
    healthy,
    voter,
    message: healthy ? 'healthy' : `${name} does not answer`,
  })
  const lost = Object.entries(cluster.lostMembers ?? {}).filter(([name]) => !records.has(name))
  return [
    ...hosts(records).map(([name, { id, state, etcd }]) =>
      member(name, id, state === 'Running' && !down.has(name), etcd === undefined),
    ),
    ...lost.map(([name, id]) => member(name, id, false, true)),
  ]
}

/** Records that a terminated machine's etcd member stays behind. As in a real etcd, terminating a machine does not remove its member. */
export function loseMember(state: CloudState, machineId: string): ClusterRecord {
  const member = etcdMembers(state).find((one) => one.machineId === machineId && one.voter)
  return member === undefined ? {} : { lostMembers: { ...state.cluster.lostMembers, [member.name]: machineId } }
}

/**
 * Returns the change that removes a machine's etcd member.
 * @throws ProviderError with the code Refused if it is the last voting member
 */
export function removeMember(state: CloudState, machineId: string): CloudChange {
  const members = etcdMembers(state)
  const member = members.find((one) => one.machineId === machineId)
  if (member === undefined) return {}
  const { name } = member
  if (!members.some((other) => other !== member && other.voter))
    throw new ProviderError('Refused', `${name} is the last voting member of etcd`)
  const { [name]: _removed, ...lostMembers } = state.cluster.lostMembers ?? {}
  const record = state.records.get(name)
  return { cluster: { lostMembers }, records: new Map(record && [[name, { ...record, etcd: 'removed' }]]) }
}
