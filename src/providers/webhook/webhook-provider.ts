/** The provider for machines that the user's own HTTP service controls. */
import type { Node } from '../../api/builtin/node.ts'
import { isControlNode, nodeCapacity } from '../../api/node-facts.ts'
import { parseTimestamp } from '../../api/timestamp.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { kubeadmEtcdHealth, kubeadmServes, withMachineIds } from '../kubeadm-health.ts'
import {
  type ClusterTarget,
  isProviderError,
  type Machine,
  type MachineSettings,
  type Provider,
  type ProviderCapabilities,
  ProviderError,
  type SettingsProblem,
} from '../provider.ts'
import type { ProviderDeps } from '../read-secret.ts'
import { oneLine } from '../response-parser.ts'
import { callWebhook, webhookSettings } from './call-webhook.ts'
import {
  invalidResponse,
  parseDone,
  parseHealth,
  parseList,
  parseMachine,
  parseProblems,
  type WebhookRequest,
  type WireMachine,
} from './protocol.ts'

const CHANGEABLE = ['offering', 'rootDiskSizeGB', 'affinityGroups'] as const

export function createWebhookProvider(deps: ProviderDeps): Provider {
  const act = async (cluster: ClusterTarget, request: WebhookRequest): Promise<Machine> =>
    toMachine(parseMachine(await callWebhook(deps, cluster, request)).machine, nodesByName(cluster))
  const reads = createReads(deps)
  return {
    type: 'webhook',
    capabilities,
    ...reads,
    stop: (cluster, machineId) => act(cluster, { action: 'stop', machineId }),
    start: (cluster, machineId) => act(cluster, { action: 'start', machineId }),
    async applySettings(cluster, machineId, settings) {
      if (settings.image !== undefined) throw new ProviderError('Refused', 'an image cannot be changed in place')
      return await act(cluster, { action: 'change', machineId, settings })
    },
    async terminate(cluster, machineId) {
      requireOptIn(cluster, 'allowTerminate')
      return await act(cluster, { action: 'terminate', machineId }).catch((error: unknown) => {
        if (isProviderError(error, 'NotFound')) return undefined
        throw error
      })
    },
    async createMachines(cluster, requests) {
      requireOptIn(cluster, 'allowTerminate')
      return await Promise.all(requests.map((machine) => act(cluster, { action: 'create', machine })))
    },
    async removeEtcdMember(cluster, machineId) {
      requireOptIn(cluster, 'etcdMembership')
      await callWebhook(deps, cluster, { action: 'removeEtcdMember', machineId })
    },
    async upgradeMachine(cluster, machineId, kubernetesVersion) {
      requireOptIn(cluster, 'allowUpgrade')
      return await act(cluster, { action: 'upgrade', machineId, kubernetesVersion })
    },
    async clusterUpgradeStep(cluster, machineId, kubernetesVersion) {
      requireOptIn(cluster, 'allowUpgrade')
      return parseDone(await callWebhook(deps, cluster, { action: 'upgradeCluster', machineId, kubernetesVersion }))
    },
    async validateSettings(cluster, type, settings) {
      const [machines, response] = await Promise.all([
        reads.listMachines(cluster),
        callWebhook(deps, cluster, { action: 'validate', type, settings }),
      ])
      const ofType = machines.filter((machine) => machine.type === type)
      const reported = parseProblems(response).problems.map((one) => ({ ...one, message: oneLine(one.message) }))
      return [...evidentProblems(ofType, settings), ...reported]
    },
  }
}

function capabilities(config: ClusterTarget['config']): ProviderCapabilities {
  const { allowTerminate, allowUpgrade = false, etcdMembership = false } = webhookSettings(config)
  return { restart: true, replace: allowTerminate, etcdMembership, changes: new Set(CHANGEABLE), upgrade: allowUpgrade }
}

function createReads(deps: ProviderDeps): Pick<Provider, 'listMachines' | 'etcdHealth' | 'serves'> {
  /** The control plane machines from each cluster's last listing, by cluster UID. Health checks use them to avoid another request. */
  const controls = new Map<string, readonly Machine[]>()
  /**
   * The health request in flight for each cluster. A reconcile asks about etcd and every API server at once, and they
   * share one request.
   */
  const pendingHealth = new Map<string, Promise<unknown>>()
  const listMachines = async (cluster: ClusterTarget): Promise<readonly Machine[]> => {
    const nodes = nodesByName(cluster)
    const machines = parseList(await callWebhook(deps, cluster, { action: 'list' })).machines.map((wire) =>
      toMachine(wire, nodes),
    )
    requireUnique(machines)
    controls.set(
      cluster.uid,
      machines.filter(({ type }) => type === 'control'),
    )
    return machines
  }
  const controlsOf = async (cluster: ClusterTarget) => controls.get(cluster.uid) ?? (await listMachines(cluster))
  const health = async (cluster: ClusterTarget) => {
    const response = pendingHealth.getOrInsertComputed(cluster.uid, () =>
      callWebhook(deps, cluster, { action: 'health' }).finally(() => pendingHealth.delete(cluster.uid)),
    )
    return parseHealth(await response)
  }
  return {
    listMachines,
    async etcdHealth(cluster) {
      if (reportsHealth(cluster))
        return {
          members: (await health(cluster)).etcd.map((member) => ({ ...member, message: oneLine(member.message) })),
        }
      const [machines, byNode] = await Promise.all([controlsOf(cluster), kubeadmEtcdHealth(cluster)])
      return withMachineIds(byNode, new Map(machines.map(({ nodeName, id }) => [nodeName, id])))
    },
    async serves(cluster, machineId) {
      try {
        if (reportsHealth(cluster)) return (await health(cluster)).apiServers.includes(machineId)
        return await kubeadmServes(cluster, (await controlsOf(cluster)).find(({ id }) => id === machineId)?.nodeName)
      } catch (error) {
        if (isProviderError(error)) return false
        throw error
      }
    },
  }
}

/**
 * Reports whether the control plane's health comes from the webhook instead of static pods. It must if Kobe manages
 * etcd membership, because static pods cannot tell a learner from a voter, or show a member whose machine is gone.
 */
function reportsHealth({ config }: ClusterTarget): boolean {
  const { controlPlaneHealth, etcdMembership = false } = webhookSettings(config)
  return controlPlaneHealth === 'Webhook' || etcdMembership
}

const OPT_INS = {
  allowTerminate: 'create and terminate machines',
  allowUpgrade: 'upgrade machines',
  etcdMembership: 'remove etcd members',
} as const

function requireOptIn({ config }: ClusterTarget, setting: keyof typeof OPT_INS): void {
  if (!webhookSettings(config)[setting])
    throw new ProviderError('Refused', `set provider.webhook.${setting} to ${OPT_INS[setting]}`)
}

const nodesByName = ({ api }: ClusterTarget): ReadonlyMap<string, Node> =>
  new Map(api?.nodes.list().map((node) => [node.metadata.name, node]))

/**
 * Converts a machine from the webhook. The Node's control plane label overrides the webhook's type, because a control
 * plane node that is mistaken for a worker would be stopped without a check of etcd's quorum.
 */
function toMachine(wire: WireMachine, nodes: ReadonlyMap<string, Node>): Machine {
  const { id, name, state, group, zone, settings, failure, restartRequired, nodeName = name } = wire
  const node = nodes.get(nodeName)
  const { cpu, memoryMiB } = { ...(node && nodeCapacity(node)), ...wire }
  const type = node && isControlNode(node) ? 'control' : (wire.type ?? 'worker')
  return omitUndefined<Machine>({
    id,
    name,
    type,
    state,
    group,
    zone,
    settings,
    cpu,
    memoryMiB,
    nodeName: type === 'etcd' ? undefined : nodeName,
    createdAt: creationTime(wire),
    kubernetesVersion: wire.kubernetesVersion ?? node?.status?.nodeInfo?.kubeletVersion,
    dedicationGroups: [],
    restartRequired: restartRequired ? oneLine(restartRequired) : undefined,
    failure: failure && { code: failure.code, message: oneLine(failure.message) },
  })
}

function creationTime({ name, createdAt }: WireMachine): number | undefined {
  if (createdAt === undefined) return undefined
  const time = parseTimestamp(createdAt)
  if (time === undefined) throw invalidResponse(`createdAt of ${oneLine(name)} is not an RFC 3339 time`)
  return time
}

/** Throws if two machines have the same ID or node name. Kobe could otherwise drain one node and stop another. */
function requireUnique(machines: readonly Machine[]): void {
  const seen = new Set<string>()
  for (const key of machines.flatMap(({ id, name, nodeName }) => [`id ${id}`, `node ${nodeName ?? name}`])) {
    if (seen.has(key)) throw invalidResponse(`two machines have the ${oneLine(key)}`)
    seen.add(key)
  }
}

function evidentProblems(machines: readonly Machine[], wanted: MachineSettings): readonly SettingsProblem[] {
  // Refuse a setting that the webhook does not report. No machine would look outdated, so the rollout would succeed
  // without doing anything.
  const problems = CHANGEABLE.flatMap((field): SettingsProblem[] => {
    const silent = machines.find(({ settings }) => settings[field] === undefined)
    if (wanted[field] === undefined || silent === undefined) return []
    const message = `the webhook reports no ${field} for ${silent.name}, so a change cannot be verified`
    return [{ field, message, onlyForExisting: true }]
  })
  const larger = machines.find(({ settings }) => (settings.rootDiskSizeGB ?? 0) > (wanted.rootDiskSizeGB ?? Infinity))
  if (larger === undefined) return problems
  const message = `${larger.name} has a root disk of ${larger.settings.rootDiskSizeGB} GB; disks never shrink`
  return [...problems, { field: 'rootDiskSizeGB', message, onlyForExisting: true }]
}
