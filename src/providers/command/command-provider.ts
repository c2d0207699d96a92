/**
 * The provider of `kobe node maintain` and `kobe node retire`. It "restarts" a node by running the user's command once.
 * IMPORTANT: this provider is not in the operator's catalog, and receives the command as a function, so that no
 * Kubernetes object can choose the command.
 */

import { type CoordinationLease, LEASES, NODE_LEASE_NAMESPACE } from '../../api/builtin/coordination.ts'
import type { Node } from '../../api/builtin/node.ts'
import { isControlNode } from '../../api/node-facts.ts'
import {
  type CommandOutcome,
  type CommandRecord,
  isFinished,
  oldPoolOf,
  type RunRecord,
  unfinishedCommands,
  wayOfRun,
  withCommand,
} from '../../core/maintain/record/record.ts'
import {
  retiredStageOf,
  retirementStageOf,
  withReplacements,
  withRetirementEnd,
  withStartedRetirement,
} from '../../core/maintain/retire/retirement-stage.ts'
import { nodesInProgress } from '../../core/maintain/start/resume.ts'
import { hasHeartbeat, meaningOfHeartbeat, stageOf } from '../../core/maintain/turns/command-stage.ts'
import {
  idOf,
  isSubjectOf,
  nodesByName,
  withForeignChanges,
  withStartedCommand,
  withVanishedNodes,
} from '../../core/maintain/turns/node-changes.ts'
import { COMMAND_PROVIDER } from '../../core/nodes/state/command.ts'
import { withDevices } from '../../core/nodes/state/offer.ts'
import { isPassing } from '../../core/placement/model.ts'
import type { Clock } from '../../kube/clock.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import { kubeadmEtcdHealth, kubeadmServes } from '../kubeadm-health.ts'
import { type ClusterApi, type Machine, type Provider, type ProviderCapabilities, ProviderError } from '../provider.ts'
import { withClusterApi } from '../with-cluster-api.ts'

export interface CommandProviderOptions {
  readonly store: {
    record: RunRecord
    readonly createdAt?: string | undefined
    /** Stores the record in the cluster. It rejects if this process does not hold the run's lock when the write has finished. */
    save(): Promise<void>
  }
  /** The reason why a node is left out of the run, keyed by node name. */
  readonly leftOut: ReadonlyMap<string, string>
  /** The time after which no further command may start, in epoch milliseconds. */
  readonly until?: number | undefined
  /** Returns the only nodes whose command may still start, if the run is halted before that time. */
  readonly mayStillBegin?: () => readonly string[] | undefined
  /** The nodes that the user has named with `--retry`. */
  readonly retried?: readonly string[]
  /**
   * Runs the user's command for a node. The promise must not reject. If work is left after the command has ended, such
   * as printing its output, `storeOutcome` is called first, so that a crash in that work does not lose the outcome.
   */
  readonly run: (node: Node, storeOutcome: (outcome: CommandOutcome) => Promise<void>) => Promise<CommandOutcome>
  readonly clock: Clock
}

export interface CommandProvider extends Provider {
  /** Reports whether a command is about to start or is still running. */
  isBusy(): boolean
  /**
   * Updates the run's record: which nodes have renewed their Lease or vanished since their command, and which retired
   * nodes are replaced.
   * @throws KubeError if a Lease cannot be read
   */
  pollLeases(api: ClusterApi): Promise<void>
}

const namedMachine = (name: string): Omit<Machine, 'state'> => ({
  id: name,
  name,
  type: 'worker',
  settings: {},
  dedicationGroups: [],
})

function machineAt(node: Node, stage: ReturnType<typeof stageOf>, isResumed: boolean): Machine {
  const { name } = node.metadata
  const command = isResumed && stage.command && { command: { ...stage.command, isResumed } }
  return {
    ...namedMachine(name),
    nodeName: name,
    type: isControlNode(node) ? 'control' : 'worker',
    ...stage,
    ...command,
  }
}

function capabilitiesOf(record: RunRecord): ProviderCapabilities {
  const commandLine = wayOfRun(record.options)
  return {
    commandLine,
    oldPool: oldPoolOf(record),
    roomWindow: record.options.roomWindow,
    maxFailed: commandLine === 'Maintain' ? (record.options.maxFailed ?? 0) : undefined,
    // The machines are derived from the Nodes, so a Node without one has only just joined, and is not missing from a list.
    sharesCluster: true,
    reboot: true,
    restart: false,
    replace: false,
    upgrade: false,
    changes: new Set(),
  }
}

const refuse = (): Promise<never> =>
  Promise.reject(new ProviderError('Refused', '`kobe node maintain` only runs its command'))

/** Runs the user's command, and calls `record` once with its outcome, as soon as that is known. */
async function runAndRecord(
  { run, store }: CommandProviderOptions,
  node: Node,
  record: (outcome: CommandOutcome) => void,
): Promise<void> {
  let isRecorded = false
  const outcome = await run(node, async (early) => {
    isRecorded = true
    record(early)
    // The run's next poll repeats a write that fails, and reports the failure.
    await store.save().catch(() => undefined)
  })
  if (!isRecorded) record(outcome)
}

function withLease(seen: CoordinationLease[], lease: CoordinationLease | undefined): CoordinationLease[] {
  if (lease?.spec?.renewTime && lease.spec.renewTime !== seen.at(-1)?.spec?.renewTime) seen.push(lease)
  return seen
}

export function createCommandProvider(options: CommandProviderOptions): CommandProvider {
  const { store, leftOut, retried = [], clock } = options
  const resumed = nodesInProgress(store.record)
  const running = new Map<string, Promise<void>>()
  /**
   * Each Node as it was when its command started. A command may delete its Node and register it again, and the node
   * must not count as gone meanwhile.
   */
  const started = new Map<string, Node>()
  /**
   * The versions of each node's Lease seen so far. A renewal is detected by comparing them, because the node's clock
   * may differ from ours.
   */
  const seenLeases = new Map<string, CoordinationLease[]>()
  /** The nodes whose command waits until the record is stored. */
  const unstored = new Set<string>()
  const timestamp = (): string => new Date(clock.now()).toISOString()
  const set = (name: string, command: CommandRecord | undefined): void => {
    store.record = withCommand(store.record, name, command)
  }
  const machineOf = (api: ClusterApi, node: Node, until: number | undefined): Machine => {
    const { name } = node.metadata
    const isDeleted = started.get(name) === node && !api.nodes.list().includes(node)
    const circumstances = { leftOut: leftOut.get(name), until, isDeleted, isRetried: retried.includes(name) }
    const { record, createdAt = record.startedAt } = store
    const stage = record.options.retirement
      ? retirementStageOf(record, node, { ...circumstances, startedAt: Date.parse(createdAt) }, clock.now())
      : stageOf(record, node, circumstances, clock.now())
    const waits = unstored.has(name) && { activity: 'its command starts once the record of the run is stored' }
    return machineAt(node, { ...stage, ...waits }, resumed.has(name))
  }
  /** Only a replacement is compared with what another node offered. */
  const readSlices = async (api: ClusterApi) =>
    (store.record.options.retirement?.replaces ? await api.slices?.(true) : undefined) ?? {}
  async function machinesOf(api: ClusterApi): Promise<Machine[]> {
    const slices = await readSlices(api)
    const { record } = store
    const nodes = nodesOf(api)
    const present = withDevices(api.nodes.list(), slices.objects)
    const retired = [...record.commands]
      .filter(([, command]) => command.retirement && isFinished(command))
      .map(([name, command]): Machine => {
        const node = nodes.get(name)
        const hasNode = node !== undefined && isSubjectOf(command, node) && nodes.delete(name)
        const stage = retiredStageOf(record, command, present)
        // A retired machine gets its own ID, because its replacement may have the same name.
        return { ...namedMachine(name), id: `retired/${name}`, ...(hasNode && { nodeName: name }), ...stage }
      })
    const spared = options.mayStillBegin?.()
    const untilOf = ({ metadata }: Node): number | undefined =>
      spared?.includes(metadata.name) === false ? 0 : options.until
    return [...[...nodes.values()].map((node) => machineOf(api, node, untilOf(node))), ...retired]
  }
  const nodesOf = (api: ClusterApi): Map<string, Node> => {
    const inProgress = unfinishedCommands(store.record).flatMap(([name]) => started.get(name) ?? [])
    return nodesByName([...inProgress, ...api.nodes.list()])
  }

  async function start(api: ClusterApi, node: Node): Promise<void> {
    const { name } = node.metadata
    const before = store.record.commands.get(name)
    started.set(name, node)
    store.record = withStartedCommand(store.record, node, nodesOf(api), timestamp())
    store.record = withStartedRetirement(store.record, node, api.nodes.list())
    unstored.add(name)
    const saved = store.save().finally(() => unstored.delete(name))
    const end = (outcome: CommandOutcome): void => {
      const command = store.record.commands.get(name)
      set(name, command && withRetirementEnd({ ...command, outcome, endedAt: timestamp() }))
    }
    const ended = saved.then(
      () => runAndRecord(options, node, end),
      () => set(name, before),
    )
    running.set(
      name,
      ended.finally(() => running.delete(name)),
    )
    await saved
  }

  return {
    type: COMMAND_PROVIDER,
    capabilities: () => capabilitiesOf(store.record),
    listMachines: (cluster) => withClusterApi(cluster, machinesOf),
    reboot: (cluster, name) =>
      withClusterApi(cluster, async (api) => {
        const node = nodesOf(api).get(name)
        if (node === undefined) throw new ProviderError('NotFound', `there is no node ${name}`)
        if (machineOf(api, node, options.until).command?.stage === 'Due') await start(api, node)
        return machineOf(api, node, options.until)
      }),
    stop: refuse,
    start: refuse,
    applySettings: refuse,
    terminate: refuse,
    createMachines: refuse,
    upgradeMachine: refuse,
    clusterUpgradeStep: refuse,
    etcdHealth: kubeadmEtcdHealth,
    serves: kubeadmServes,
    validateSettings: async () => [],
    isBusy: () => running.size > 0,
    async pollLeases(api) {
      const { client, nodes } = api
      if (store.record.options.retirement) {
        const { objects, problem } = await readSlices(api)
        // A new node that is accepted is never compared again, so it waits until its devices are known.
        if (problem === undefined || !isPassing(problem))
          store.record = withReplacements(store.record, withDevices(nodes.list(), objects))
        return
      }
      const present = nodesByName(nodes.list())
      store.record = withForeignChanges(store.record, present)
      store.record = withVanishedNodes(store.record, (name) => present.has(name), clock.now())
      const poll = async ([name, command]: [string, CommandRecord]): Promise<void> => {
        const node = present.get(name)
        const meaning = node && meaningOfHeartbeat(store.record, node, clock.now())
        if (node === undefined || meaning === undefined) return
        const lease = await getIfPresent(client, LEASES, { namespace: NODE_LEASE_NAMESPACE, name })
        const seen = withLease(seenLeases.getOrInsert(`${name} ${meaning}`, []), lease)
        if (hasHeartbeat(command, node, seen)) set(name, { ...command, [meaning]: true, nodeId: idOf(node) })
      }
      await Promise.all(unfinishedCommands(store.record).map(poll))
    },
  }
}
