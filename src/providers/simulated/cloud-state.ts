/** What the fake and the simulated cloud store. */

import type { MachineSettings, MachineType } from '../provider.ts'
import type { MachineRecord } from './machine-life.ts'

/** By machine name. */
export type Records = ReadonlyMap<string, MachineRecord>

export interface GroupRecord {
  readonly type: MachineType
  readonly size: number
  readonly settings: MachineSettings
  readonly zones: readonly string[]
  /** How many machines it has launched; names are never reused. */
  readonly launched: number
}

/** State that belongs to no machine, or outlives one. */
export interface ClusterRecord {
  readonly groups?: Readonly<Record<string, GroupRecord>>
  /** Machine IDs by name: they were terminated without leaving etcd, so they still count against its quorum. */
  readonly lostMembers?: Readonly<Record<string, string>>
  /** Set by the cluster-wide step of an upgrade. */
  readonly version?: string
}

export interface CloudState {
  readonly records: Records
  readonly cluster: ClusterRecord
}

/** Merged into the state in one write. An undefined record removes the machine. */
export interface CloudChange {
  readonly records?: ReadonlyMap<string, MachineRecord | undefined>
  readonly cluster?: ClusterRecord
}

/** The Kubernetes version of new machines. */
export const clusterVersion = ({ cluster, records }: CloudState): string | undefined =>
  cluster.version ?? [...records.values()].find(({ type }) => type === 'control')?.version
