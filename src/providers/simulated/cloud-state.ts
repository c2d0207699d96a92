/** Defines the state that is stored by the simulated cloud and by the fake provider of the tests. */

import type { MachineSettings, MachineType } from '../provider.ts'
import type { MachineRecord } from './machine-life.ts'

/** The records of a cluster's machines, keyed by machine name. */
export type Records = ReadonlyMap<string, MachineRecord>

export interface GroupRecord {
  readonly type: MachineType
  readonly size: number
  readonly settings: MachineSettings
  readonly zones: readonly string[]
  /** How many machines the group has launched. It numbers new machines, so that names are never reused. */
  readonly launched: number
}

/** The state of the cluster that belongs to no single machine, or that outlives a machine. */
export interface ClusterRecord {
  readonly groups?: Readonly<Record<string, GroupRecord>>
  /** The IDs, keyed by name, of machines that were terminated without leaving etcd. Their members still count towards its size. */
  readonly lostMembers?: Readonly<Record<string, string>>
  /** The cluster's Kubernetes version, which the cluster-wide step of an upgrade sets. */
  readonly version?: string
}

export interface CloudState {
  readonly records: Records
  readonly cluster: ClusterRecord
}

/** A change that is merged into the state in one write. An undefined record removes the machine. */
export interface CloudChange {
  readonly records?: ReadonlyMap<string, MachineRecord | undefined>
  readonly cluster?: ClusterRecord
}

/** Returns the Kubernetes version that new machines get. */
export const clusterVersion = ({ cluster, records }: CloudState): string | undefined =>
  cluster.version ?? [...records.values()].find(({ type }) => type === 'control')?.version
