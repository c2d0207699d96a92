/** etcd membership in the fake and the simulated cloud. Pure. */

import { type EtcdMember, ProviderError } from '../provider.ts'
import type { CloudChange, CloudState, ClusterRecord, Records } from './cloud-state.ts'
import type { MachineRecord } from './machine-life.ts'

/** The machines of an external etcd, or else the control machines, that have joined and not left. */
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

/** As in a real etcd, terminating a machine does not remove its member. */
export function loseMember(state: CloudState, machineId: string): ClusterRecord {
  const member = etcdMembers(state).find((one) => one.machineId === machineId && one.voter)
  return member === undefined ? {} : { lostMembers: { ...state.cluster.lostMembers, [member.name]: machineId } }
}

/** @throws ProviderError Refused for the last voter */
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
