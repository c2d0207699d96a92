/**
 * The provider of `kobe node maintain`: it "restarts" a node by running the user's command once.
 * IMPORTANT: it is in no operator's catalog, and gets the command as a function. No object can name a program.
 */
import { LEASES, NODE_LEASE_NAMESPACE } from '../../api/builtin/coordination.ts'
import type { Node } from '../../api/builtin/node.ts'
import { isControlNode } from '../../api/node-facts.ts'
import { awaitsLease, currentBootId, stageOf } from '../../core/maintain/command-stage.ts'
import {
  type CommandOutcome,
  type CommandRecord,
  type RunRecord,
  unfinishedCommands,
  withCommand,
} from '../../core/maintain/record.ts'
import { COMMAND_PROVIDER } from '../../core/nodes/state/command.ts'
import type { Clock } from '../../kube/clock.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import { kubeadmEtcdHealth, kubeadmServes } from '../kubeadm-health.ts'
import { type ClusterApi, type Machine, type Provider, ProviderError } from '../provider.ts'
import { withClusterApi } from '../with-cluster-api.ts'

export interface CommandProviderOptions {
  readonly store: {
    record: RunRecord
    /** Resolves once the cluster has the record. It rejects unless this process still holds the lock then. */
    save(): Promise<void>
  }
  /** By node name. */
  readonly leftOut: ReadonlyMap<string, string>
  /** It must not reject. */
  readonly run: (node: Node) => Promise<CommandOutcome>
  readonly clock: Clock
}

export interface CommandProvider extends Provider {
  /** Whether a command is about to start or has yet to end. */
  isBusy(): boolean
  /** Records which of the waiting nodes have renewed their Lease. @throws KubeError */
  pollLeases(api: ClusterApi): Promise<void>
}

export function createCommandProvider({ store, leftOut, run, clock }: CommandProviderOptions): CommandProvider {
  const running = new Map<string, Promise<void>>()
  /** A command may delete its Node and register it again. Meanwhile, the node must not count as gone. */
  const started = new Map<string, Node>()
  /** Clocks differ, so a Lease is compared only with its own earlier value. */
  const firstRenewals = new Map<string, string>()
  const timestamp = (): string => new Date(clock.now()).toISOString()
  const set = (name: string, command: CommandRecord | undefined): void => {
    store.record = withCommand(store.record, name, command)
  }
  const machineOf = (node: Node): Machine => {
    const { name } = node.metadata
    const stage = stageOf(store.record, node, leftOut.get(name), clock.now())
    return {
      id: name,
      name,
      nodeName: name,
      type: isControlNode(node) ? 'control' : 'worker',
      settings: {},
      dedicationGroups: [],
      ...stage,
    }
  }
  const nodesOf = (api: ClusterApi): Map<string, Node> => {
    const inProgress = unfinishedCommands(store.record).flatMap(([name]) => started.get(name) ?? [])
    return new Map([...inProgress, ...api.nodes.list()].map((node) => [node.metadata.name, node]))
  }

  async function start(node: Node): Promise<void> {
    const { name } = node.metadata
    const before = store.record.commands.get(name)
    const command = { startedAt: timestamp(), bootId: currentBootId(node) }
    started.set(name, node)
    set(name, command)
    const saved = store.save()
    const ended = saved.then(
      async () => set(name, { ...command, outcome: await run(node), endedAt: timestamp() }),
      () => set(name, before),
    )
    running.set(
      name,
      ended.finally(() => running.delete(name)),
    )
    await saved
  }

  const refuse = () => Promise.reject(new ProviderError('Refused', '`kobe node maintain` only runs its command'))
  return {
    type: COMMAND_PROVIDER,
    capabilities: () => ({ reboot: true, restart: false, replace: false, upgrade: false, changes: new Set() }),
    listMachines: (cluster) => withClusterApi(cluster, async (api) => [...nodesOf(api).values()].map(machineOf)),
    reboot: (cluster, name) =>
      withClusterApi(cluster, async (api) => {
        const node = nodesOf(api).get(name)
        if (node === undefined) throw new ProviderError('NotFound', `there is no node ${name}`)
        if (machineOf(node).command?.stage === 'Due') await start(node)
        return machineOf(node)
      }),
    ...{ stop: refuse, start: refuse, applySettings: refuse, terminate: refuse, createMachines: refuse },
    ...{ upgradeMachine: refuse, clusterUpgradeStep: refuse },
    etcdHealth: kubeadmEtcdHealth,
    serves: kubeadmServes,
    validateSettings: async () => [],
    isBusy: () => running.size > 0,
    async pollLeases({ client, nodes }) {
      const poll = async ({ metadata: { name } }: Node): Promise<void> => {
        const lease = await getIfPresent(client, LEASES, { namespace: NODE_LEASE_NAMESPACE, name })
        const renewal = lease?.spec?.renewTime ?? ''
        const first = firstRenewals.get(name) ?? renewal
        firstRenewals.set(name, first)
        const command = store.record.commands.get(name)
        if (command !== undefined && renewal !== '' && renewal !== first) set(name, { ...command, alive: true })
      }
      await Promise.all(
        nodes
          .list()
          .filter((node) => awaitsLease(store.record, node, clock.now()))
          .map(poll),
      )
    },
  }
}
