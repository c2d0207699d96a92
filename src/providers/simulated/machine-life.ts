/**
 * The state machine of a simulated machine, as pure functions that the fake and the simulated provider share. A request
 * changes the machine's record at once, and `advance` completes the request after a delay.
 *
 *   (request) -> Creating -> Running -> Stopping -> Stopped -> Starting -> Running
 *                   |                                              |
 *                   +-> Error (no capacity)                        +-> Stopped with a failure (no capacity)
 *   any state -> Terminating -> gone
 *
 * Two more things take time on a running machine: the promotion of its etcd member from learner to voter, and an
 * upgrade.
 */

import { omitUndefined } from '../../base/omit-undefined.ts'
import {
  type Machine,
  type MachineRequest,
  type MachineSettings,
  type MachineState,
  type MachineType,
  ProviderError,
  type ProviderErrorCode,
} from '../provider.ts'

export interface MachineRecord {
  readonly id: string
  readonly type: MachineType
  readonly group?: string
  readonly node?: string
  readonly zone?: string
  readonly state: MachineState
  /** When the machine entered its current state, in epoch milliseconds. */
  readonly since: number
  readonly createdAt?: number
  readonly settings: MachineSettings
  readonly dedicationGroups?: readonly string[]
  /** The base number of cores. With the offering `large`, the machine reports twice this number and twice `memoryMiB`. */
  readonly cpu?: number
  readonly memoryMiB?: number
  readonly version?: string
  readonly upgradingTo?: string
  /** The state of the machine's etcd member. If it is absent, a machine that hosts etcd is a voter. */
  readonly etcd?: 'learner' | 'removed'
  readonly failure?: { readonly code: ProviderErrorCode; readonly message: string }
}

export interface LifeTimes {
  /** The time from a stop request until the machine is off. */
  readonly stopMs: number
  /** The time from a start request until the machine runs. Its kubelet takes longer to become Ready. */
  readonly startMs: number
  readonly createMs: number
  /** How long a new etcd member is a learner. Default: `startMs`. */
  readonly learnerMs?: number
}

/** The scripted faults and the machines that they affect. */
export interface LifeTroubles {
  /** Reports whether the machine's pending request, such as a stop, never completes. */
  isStuck(name: string): boolean
  /** Reports whether the cloud has no capacity to start or create the machine with its current settings. */
  hasNoRoom(name: string, record: MachineRecord): boolean
  failsUpgrade?(name: string): boolean
}

/** Reports whether a fault's list selects the machine, by its name, offering, image or zone. */
export const isListed = (list: ReadonlySet<string>, name: string, { settings, zone }: MachineRecord): boolean =>
  [name, settings.offering, settings.image, zone].some((key) => key !== undefined && list.has(key))

export function machineFrom(name: string, record: MachineRecord): Machine {
  const { id, type, group, node, zone, state, settings, cpu, memoryMiB, version, failure } = record
  const size = settings.offering === 'large' ? 2 : 1
  return omitUndefined({
    id,
    name,
    type,
    state,
    settings,
    dedicationGroups: record.dedicationGroups ?? [],
    group,
    ...(node === undefined ? {} : { nodeName: node, providerID: `simulated:///${node}` }),
    zone,
    cpu: cpu && cpu * size,
    memoryMiB: memoryMiB && memoryMiB * size,
    createdAt: record.createdAt,
    kubernetesVersion: version,
    failure,
  })
}

/** Returns the record in a new state, without the failure of the previous attempt. */
function into(record: MachineRecord, state: MachineState, now: number): MachineRecord {
  const { failure: _before, ...rest } = record
  return { ...rest, state, since: now }
}

/**
 * Records a request to stop the machine. Returns the same record if it is already stopped or stopping.
 * @throws ProviderError with the code Conflict if the machine is Creating, Terminating or in Error
 */
export function requestStop(record: MachineRecord, now: number): MachineRecord {
  if (record.state === 'Stopped' || record.state === 'Stopping') return record
  refuseWhile(record, ['Creating', 'Terminating', 'Error'], 'stopped')
  return into(record, 'Stopping', now)
}

/**
 * Records a request to start the machine, which also retries a failed start.
 * @throws ProviderError with the code Conflict if the machine is neither stopped nor already running or starting
 */
export function requestStart(record: MachineRecord, now: number): MachineRecord {
  if (record.state === 'Running' || record.state === 'Starting') return record
  refuseWhile(record, ['Creating', 'Terminating', 'Error', 'Stopping'], 'started')
  return into(record, 'Starting', now)
}

/**
 * Returns the record with the new settings.
 * @throws ProviderError with the code Conflict if the machine is not stopped, or Refused if its disk would shrink
 */
export function requestSettings(record: MachineRecord, settings: MachineSettings): MachineRecord {
  const { rootDiskSizeGB: now = 0 } = record.settings
  if ((settings.rootDiskSizeGB ?? now) < now) {
    throw new ProviderError('Refused', `${record.id}: its root disk has ${now} GB; disks never shrink`)
  }
  if (hasAll(record.settings, settings)) return record
  if (record.state !== 'Stopped') {
    throw new ProviderError('Conflict', `${record.id} is ${record.state}: settings are changed while it is Stopped`)
  }
  const { failure: _before, ...rest } = record
  return { ...rest, settings: { ...record.settings, ...settings } }
}

function hasAll(present: MachineSettings, wanted: MachineSettings): boolean {
  const groups = (settings: MachineSettings) => [...(settings.affinityGroups ?? [])].toSorted().join('\n')
  const { affinityGroups, ...plain } = wanted
  const same = Object.entries(plain).every(([field, value]) => present[field as keyof MachineSettings] === value)
  return same && (affinityGroups === undefined || groups(present) === groups(wanted))
}

export function requestTermination(record: MachineRecord, now: number): MachineRecord {
  return record.state === 'Terminating' ? record : into(record, 'Terminating', now)
}

/**
 * Records a request to upgrade the machine.
 * @throws ProviderError with the code Conflict if the machine is not running
 */
export function requestVersion(record: MachineRecord, version: string, now: number): MachineRecord {
  if (record.version === version || record.upgradingTo === version) return record
  if (record.state !== 'Running') {
    throw new ProviderError('Conflict', `${record.id} is ${record.state}: only a running machine is upgraded`)
  }
  return { ...into(record, 'Running', now), upgradingTo: version }
}

export function newRecord(request: MachineRequest, now: number, clusterVersion?: string): MachineRecord {
  const { name, type, group, settings, zone, kubernetesVersion = clusterVersion } = request
  return omitUndefined({
    id: `m-${name}`,
    type,
    group,
    state: 'Creating',
    since: now,
    createdAt: now,
    version: kubernetesVersion,
    etcd: type === 'worker' ? undefined : 'learner',
    settings,
    cpu: 4,
    memoryMiB: 16_384,
    node: type === 'etcd' ? undefined : name,
    zone,
  })
}

function refuseWhile(record: MachineRecord, states: readonly MachineState[], what: string): void {
  if (!states.includes(record.state)) return
  throw new ProviderError('Conflict', `${record.id} is ${record.state}: it cannot be ${what} now`)
}

const NO_ROOM = { code: 'InsufficientCapacity', message: 'there is no room for a machine of this size now' } as const

export const launchFailure = ({ zone }: MachineRecord): NonNullable<Machine['failure']> =>
  zone === undefined ? NO_ROOM : { ...NO_ROOM, message: `zone ${zone} has no capacity for a new machine` }

/** Returns when the machine's pending change completes, in epoch milliseconds, or undefined if it has none. */
export function dueAt(record: MachineRecord, times: LifeTimes): number | undefined {
  switch (record.state) {
    case 'Stopping':
    case 'Terminating':
      return record.since + times.stopMs
    case 'Starting':
      return record.since + times.startMs
    case 'Creating':
      return record.since + times.createMs
    case 'Running':
      if (record.etcd === 'learner') return record.since + (times.learnerMs ?? times.startMs)
      return record.upgradingTo === undefined ? undefined : record.since + times.startMs
    default:
      return undefined
  }
}

/** Completes the machine's pending change if it is due. Returns the same record if nothing is due, and undefined if the machine is gone. */
export function advance(
  name: string,
  record: MachineRecord,
  { times, troubles, now }: { times: LifeTimes; troubles: LifeTroubles; now: number },
): MachineRecord | undefined {
  const due = dueAt(record, times)
  if (due === undefined || due > now || troubles.isStuck(name)) return record
  switch (record.state) {
    case 'Stopping':
      return into(record, 'Stopped', now)
    case 'Starting':
      return troubles.hasNoRoom(name, record)
        ? { ...into(record, 'Stopped', now), failure: NO_ROOM }
        : into(record, 'Running', now)
    case 'Creating':
      return troubles.hasNoRoom(name, record)
        ? { ...into(record, 'Error', now), failure: launchFailure(record) }
        : into(record, 'Running', now)
    case 'Running':
      return finishRunningJob(name, record, troubles)
    default:
      return undefined
  }
}

function finishRunningJob(name: string, record: MachineRecord, troubles: LifeTroubles): MachineRecord {
  const { etcd, ...voter } = record
  if (etcd === 'learner') return voter
  const { upgradingTo: version, ...idle } = record
  if (!troubles.failsUpgrade?.(name)) return omitUndefined({ ...idle, version })
  return { ...idle, failure: { code: 'Refused', message: `the upgrade of ${name} to ${version} failed` } }
}
