/**
 * Implements a provider on top of stored machine records. The tests' fake provider keeps the records in memory and the
 * simulated provider keeps them in a ConfigMap, so both behave the same.
 */
import { isRecord } from '../../base/is-record.ts'
import {
  type ClusterTarget,
  type Machine,
  type MachineRequest,
  type MachineSettings,
  type MachineType,
  type Provider,
  type ProviderCapabilities,
  ProviderError,
  type SettingsProblem,
  type TerminateOptions,
} from '../provider.ts'
import { type CloudChange, type CloudState, clusterVersion, type Records } from './cloud-state.ts'
import {
  type LifeTroubles,
  type MachineRecord,
  machineFrom,
  newRecord,
  requestSettings,
  requestStart,
  requestStop,
  requestTermination,
  requestVersion,
} from './machine-life.ts'
import { etcdMembers, loseMember, removeMember } from './record-etcd.ts'
import { leaveGroup, listGroups, updateGroup } from './record-groups.ts'

/** The cloud's stored state, together with its settings and injected faults. */
export interface CloudFacts extends CloudState {
  readonly troubles: Pick<LifeTroubles, 'hasNoRoom'>
  /** Offerings whose disks have a fixed size. */
  readonly fixedDiskOfferings: ReadonlySet<string>
  /** The settings that the whole cluster was created with. */
  readonly clusterSettings?: MachineSettings
  /** The names of the machines whose etcd member does not answer. `apiDown` is the same for their API server. */
  readonly etcdDown: ReadonlySet<string>
  readonly apiDown: ReadonlySet<string>
}

export interface RecordStore {
  /**
   * Returns the cloud's current state.
   * @throws ProviderError with the code Throttled or Transient if the cloud does not answer
   */
  read(cluster: ClusterTarget): Promise<CloudFacts>
  /** Applies `change` to the current state, and stores and returns the result. */
  update(cluster: ClusterTarget, change: (state: CloudState, now: number) => CloudChange): Promise<CloudFacts>
}

const CAPABILITIES: ProviderCapabilities = {
  restart: true,
  replace: true,
  etcdMembership: true,
  changes: new Set(['offering', 'rootDiskSizeGB', 'affinityGroups']),
  upgrade: true,
  restartMs: 5_000,
}

export function createRecordProvider(type: string, store: RecordStore): Provider {
  const changeOne = async (
    cluster: ClusterTarget,
    id: string,
    change: (record: MachineRecord, now: number) => MachineRecord,
  ): Promise<Machine> => {
    let name = ''
    const { records } = await store.update(cluster, (present, now) => {
      const [found, record] = byId(present.records, id)
      name = found
      return { records: new Map([[found, change(record, now)]]) }
    })
    return machineOf(records, name)
  }
  return {
    type,
    capabilities: (config) => ({ ...CAPABILITIES, scalingGroups: hasScalingGroups(config) }),
    listMachines: async (cluster) => machinesOf((await store.read(cluster)).records),
    stop: (cluster, id) => changeOne(cluster, id, requestStop),
    start: (cluster, id) => changeOne(cluster, id, requestStart),
    applySettings: (cluster, id, settings) =>
      changeOne(cluster, id, (record) => requestSettings(record, changeable(settings))),
    terminate: (cluster, id, options = {}) => terminate(store, cluster, id, options),
    createMachines: (cluster, requests) => createMachines(store, cluster, requests),
    listGroups: async (cluster) => {
      const facts = await store.read(cluster)
      return listGroups(facts, facts.troubles)
    },
    updateGroup: async (cluster, name, update) => {
      if (!hasScalingGroups(cluster.config)) throw new ProviderError('Refused', 'this cluster has no scaling groups')
      await store.update(cluster, (state) => updateGroup(state, name, update))
    },
    upgradeMachine: (cluster, id, version) =>
      changeOne(cluster, id, (record, now) => requestVersion(record, version, now)),
    ...controlPlaneCalls(store),
    clusterSettings: async (cluster) => (await store.read(cluster)).clusterSettings,
    validateSettings: async (cluster, machineType, settings) =>
      problemsOf(await store.read(cluster), machineType, settings),
  }
}

const hasScalingGroups = ({ simulated }: ClusterTarget['config']): boolean =>
  isRecord(simulated) && simulated['scalingGroups'] === true

function controlPlaneCalls(
  store: RecordStore,
): Pick<Provider, 'clusterUpgradeStep' | 'etcdHealth' | 'removeEtcdMember' | 'serves'> {
  return {
    async clusterUpgradeStep(cluster, id, version) {
      await store.update(cluster, ({ records }) => {
        const [name, { state }] = byId(records, id)
        if (state !== 'Running') throw new ProviderError('Conflict', `${name} is ${state}`)
        return { cluster: { version } }
      })
      return { done: true }
    },
    async etcdHealth(cluster) {
      const facts = await store.read(cluster)
      return { members: etcdMembers(facts, facts.etcdDown) }
    },
    async removeEtcdMember(cluster, id) {
      await store.update(cluster, (state) => removeMember(state, id))
    },
    async serves(cluster, id) {
      const { records, apiDown } = await store.read(cluster)
      // With stacked etcd, an API server talks only to its local member, so it serves only if that member is a voter.
      return [...records].some(
        ([name, one]) => one.id === id && one.state === 'Running' && one.etcd === undefined && !apiDown.has(name),
      )
    },
  }
}

async function createMachines(
  store: RecordStore,
  cluster: ClusterTarget,
  requests: readonly MachineRequest[],
): Promise<readonly Machine[]> {
  if (hasScalingGroups(cluster.config)) throw new ProviderError('Refused', 'scaling groups launch their own machines')
  const { records } = await store.update(cluster, (state, now) => {
    const missing = requests.filter(({ name }) => !state.records.has(name))
    return { records: new Map(missing.map((one) => [one.name, newRecord(one, now, clusterVersion(state))])) }
  })
  return requests.map(({ name }) => machineOf(records, name))
}

async function terminate(
  store: RecordStore,
  cluster: ClusterTarget,
  id: string,
  options: TerminateOptions,
): Promise<Machine | undefined> {
  const { records } = await store.update(cluster, (state, now) => {
    const found = [...state.records].find(([, record]) => record.id === id && record.state !== 'Terminating')
    if (found === undefined) return {}
    const [name, record] = found
    return {
      records: new Map([[name, requestTermination(record, now)]]),
      cluster: {
        ...loseMember(state, id),
        ...(hasScalingGroups(cluster.config) && leaveGroup(state, record, options)),
      },
    }
  })
  return machinesOf(records).find((machine) => machine.id === id)
}

function byId(records: Records, id: string): readonly [string, MachineRecord] {
  const found = [...records].find(([, record]) => record.id === id)
  if (found === undefined) throw new ProviderError('NotFound', `there is no machine ${id}`)
  return found
}

function machineOf(records: Records, name: string): Machine {
  const record = records.get(name)
  if (record === undefined) throw new ProviderError('NotFound', `there is no machine named ${name}`)
  return machineFrom(name, record)
}

function machinesOf(records: Records): readonly Machine[] {
  return [...records].map(([name, record]) => machineFrom(name, record))
}

/**
 * Returns the settings if an existing machine can take them.
 * @throws ProviderError with the code Refused if they include an image, which only a new machine can get
 */
function changeable(settings: MachineSettings): MachineSettings {
  const { image, ...rest } = settings
  if (image !== undefined) throw new ProviderError('Refused', 'the image of a machine is chosen when it is made')
  return rest
}

function problemsOf(
  { records, fixedDiskOfferings }: CloudFacts,
  type: MachineType,
  { offering, rootDiskSizeGB, affinityGroups }: MachineSettings,
): readonly SettingsProblem[] {
  const mine = [...records.values()].filter((record) => record.type === type)
  const problems: SettingsProblem[] = []
  const largest = Math.max(0, ...mine.map(({ settings }) => settings.rootDiskSizeGB ?? 0))
  if (rootDiskSizeGB !== undefined && rootDiskSizeGB < largest) {
    const message = `a root disk of ${rootDiskSizeGB} GB is smaller than the ${largest} GB that a machine has; disks never shrink`
    problems.push({ field: 'rootDiskSizeGB', message, onlyForExisting: true })
  }
  const fixed = [offering, ...mine.map(({ settings }) => settings.offering)].find((one) =>
    fixedDiskOfferings.has(one ?? ''),
  )
  if (rootDiskSizeGB !== undefined && fixed !== undefined) {
    const message = `the disk of offering ${fixed} has a fixed size`
    problems.push({ field: 'rootDiskSizeGB', message, onlyForExisting: true })
  }
  const dedicated = new Set(mine.flatMap(({ dedicationGroups }) => dedicationGroups ?? []))
  const named = (affinityGroups ?? []).filter((group) => dedicated.has(group))
  if (named.length > 0) {
    const message = `${named.join(', ')} dedicates hosts and is managed by the provider: leave it out`
    problems.push({ field: 'affinityGroups', message, onlyForExisting: false })
  }
  return problems
}
