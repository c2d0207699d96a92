/**
 * Models scaling groups for the fake and the simulated provider, as pure functions. A group is stored only once it has
 * been changed, and until then it is derived from its machines.
 */
import { omitUndefined } from '../../base/omit-undefined.ts'
import { type GroupUpdate, ProviderError, type ScalingGroup, type TerminateOptions } from '../provider.ts'
import {
  type CloudChange,
  type CloudState,
  type ClusterRecord,
  clusterVersion,
  type GroupRecord,
  type Records,
} from './cloud-state.ts'
import { type LifeTroubles, launchFailure, type MachineRecord, newRecord } from './machine-life.ts'

export type Capacity = Pick<LifeTroubles, 'hasNoRoom'>

const membersOf = (records: Records, name: string): MachineRecord[] =>
  [...records.values()].filter(({ group, state }) => group === name && state !== 'Terminating')

function groupsOf({ records, cluster }: CloudState): ReadonlyMap<string, GroupRecord> {
  const groups = new Map(Object.entries(cluster.groups ?? {}))
  for (const { group, type, settings } of records.values()) {
    if (group === undefined || groups.has(group)) continue
    const members = membersOf(records, group)
    const zones = [...new Set(members.flatMap(({ zone }) => zone ?? []))].toSorted()
    groups.set(group, { type, settings, zones, size: members.length, launched: 0 })
  }
  return groups
}

/** Returns the next machine that the group would launch, in its zone with the fewest machines, or undefined if it has reached its size. */
function nextLaunch(
  state: CloudState,
  name: string,
  group: GroupRecord,
  now: number,
): readonly [string, MachineRecord] | undefined {
  const members = membersOf(state.records, name)
  if (members.length >= group.size) return undefined
  const count = (zone: string): number => members.filter((member) => member.zone === zone).length
  const [zone] = group.zones.toSorted((a, b) => count(a) - count(b))
  const request = { name: `${name}-i${group.launched + 1}`, group: name, type: group.type, settings: group.settings }
  return [request.name, newRecord(omitUndefined({ ...request, zone }), now, clusterVersion(state))]
}

export function listGroups(state: CloudState, capacity: Capacity): ScalingGroup[] {
  return [...groupsOf(state)].map(([name, group]) => {
    const next = nextLaunch(state, name, group, 0)
    const failure = next && capacity.hasNoRoom(...next) ? launchFailure(next[1]) : undefined
    return omitUndefined({ name, size: group.size, settings: group.settings, failure })
  })
}

export function updateGroup(state: CloudState, name: string, { size, settings }: GroupUpdate): CloudChange {
  const group = groupsOf(state).get(name)
  if (group === undefined) throw new ProviderError('Refused', `there is no scaling group ${name}`)
  const { length } = membersOf(state.records, name)
  if (size !== undefined && size < length)
    throw new ProviderError('Conflict', `group ${name} has ${length} machines, more than ${size}`)
  const updated = { ...group, size: size ?? group.size, settings: { ...group.settings, ...settings } }
  return { cluster: { groups: { ...state.cluster.groups, [name]: updated } } }
}

export function leaveGroup(
  state: CloudState,
  { group: name = '' }: MachineRecord,
  { shrinkTo = Infinity }: TerminateOptions,
): ClusterRecord {
  const group = groupsOf(state).get(name)
  if (group === undefined) return {}
  const size = group.size > shrinkTo ? group.size - 1 : group.size
  return { groups: { ...state.cluster.groups, [name]: { ...group, size } } }
}

/** Launches machines until each group has its size or runs out of capacity, as a real scaling group does by itself. */
export function launchMissing(state: CloudState, capacity: Capacity, now: number): CloudChange {
  if (state.cluster.groups === undefined) return {}
  const records = new Map(state.records)
  const groups = Object.entries(state.cluster.groups).map(([name, group]) => {
    for (let { launched } = group; ; launched++) {
      const next = nextLaunch({ ...state, records }, name, { ...group, launched }, now)
      if (next === undefined || capacity.hasNoRoom(...next)) return [name, { ...group, launched }] as const
      records.set(...next)
    }
  })
  return records.size === state.records.size ? {} : { records, cluster: { groups: Object.fromEntries(groups) } }
}
