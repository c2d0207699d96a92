/**
 * An in-memory provider for tests of code that uses a provider. It passes the same contract suite as the real providers, and can be
 * configured to be slow, full, throttled or stuck. `simulated: {scalingGroups: true}` in the cluster's provider settings turns on scaling
 * groups.
 */
import type { Clock } from '../../../src/kube/clock.ts'
import type { ClusterTarget, Provider } from '../../../src/providers/provider.ts'
import type { CloudChange, ClusterRecord } from '../../../src/providers/simulated/cloud-state.ts'
import { advance, isListed, type LifeTimes, type MachineRecord } from '../../../src/providers/simulated/machine-life.ts'
import { launchMissing } from '../../../src/providers/simulated/record-groups.ts'
import {
  type CloudFacts,
  createRecordProvider,
  type RecordStore,
} from '../../../src/providers/simulated/record-provider.ts'

/** The cloud state, which outlives a provider instance. Tests may modify it. */
export interface FakeCloud {
  readonly machines: Map<string, MachineRecord>
  cluster: ClusterRecord
  /** The names of machines that are stuck. */
  readonly stuck: Set<string>
  readonly etcdDown: Set<string>
  readonly apiDown: Set<string>
  /** The machine names, offerings, images or zones for which there is no capacity. */
  readonly noRoom: Set<string>
  readonly fixedDiskOfferings: Set<string>
  /** Errors that the next calls throw, in order. */
  readonly failures: Error[]
  /** Every call, `update` or `read`, with what it changed. */
  readonly calls: string[]
}

export function createFakeCloud(machines: Readonly<Record<string, MachineRecord>> = {}): FakeCloud {
  return {
    machines: new Map(Object.entries(machines)),
    cluster: {},
    stuck: new Set(),
    etcdDown: new Set(),
    apiDown: new Set(),
    noRoom: new Set(),
    fixedDiskOfferings: new Set(),
    failures: [],
    calls: [],
  }
}

export interface FakeProviderOptions {
  readonly clock: Clock
  readonly cloud: FakeCloud
  readonly type?: string
  /** Default: all 0. */
  readonly times?: Partial<LifeTimes>
}

export function createFakeProvider({ clock, cloud, type = 'fake', times = {} }: FakeProviderOptions): Provider {
  return createRecordProvider(type, createStore(clock, cloud, { stopMs: 0, startMs: 0, createMs: 0, ...times }))
}

function createStore(clock: Clock, cloud: FakeCloud, times: LifeTimes): RecordStore {
  const troubles = {
    isStuck: (name: string) => cloud.stuck.has(name),
    hasNoRoom: (name: string, record: MachineRecord) => isListed(cloud.noRoom, name, record),
  }
  const facts = (): CloudFacts => ({ ...cloud, records: new Map(cloud.machines), troubles })
  const apply = ({ records, cluster }: CloudChange): void => {
    for (const [name, record] of records ?? []) keep(cloud, name, record)
    cloud.cluster = { ...cloud.cluster, ...cluster }
  }
  const settle = (): void => {
    apply(launchMissing({ records: cloud.machines, cluster: cloud.cluster }, troubles, clock.now()))
    for (const [name, record] of cloud.machines)
      keep(cloud, name, advance(name, record, { times, troubles, now: clock.now() }))
  }
  const begin = (call: string, { name }: ClusterTarget): void => {
    cloud.calls.push(`${call} ${name}`)
    const failure = cloud.failures.shift()
    if (failure !== undefined) throw failure
    settle()
  }
  return {
    async read(cluster) {
      begin('read', cluster)
      return facts()
    },
    async update(cluster, change) {
      begin('update', cluster)
      apply(change(facts(), clock.now()))
      return facts()
    },
  }
}

function keep({ machines }: FakeCloud, name: string, record: MachineRecord | undefined): void {
  if (record === undefined) machines.delete(name)
  else machines.set(name, record)
}
