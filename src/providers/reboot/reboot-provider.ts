/** Restarts and upgrades nodes from the inside, with Jobs. Every Node is a machine, and its name is the machine's ID. */

import { JOBS, type Job } from '../../api/builtin/batch.ts'
import type { Node } from '../../api/builtin/node.ts'
import { applyDefaults } from '../../api/defaults.ts'
import { isControlNode, nodeCapacity } from '../../api/node-facts.ts'
import { toStructural } from '../../api/structural.ts'
import { MANAGED_BY_SELECTOR } from '../../api/v1alpha1/labels.ts'
import { type RebootSettings, RebootSettingsSchema } from '../../api/v1alpha1/provider-settings.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { COMPONENT_LABEL, NODE_ANNOTATION, podsOf } from '../../core/node-jobs/node-pod.ts'
import type { Clock } from '../../kube/clock.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import { createJob, deleteJob } from '../../kube/jobs.ts'
import { kubeadmEtcdHealth, kubeadmServes } from '../kubeadm-health.ts'
import {
  type ClusterApi,
  type ClusterTarget,
  type Machine,
  type Provider,
  ProviderError,
  SETTING_NAMES,
} from '../provider.ts'
import { withClusterApi } from '../with-cluster-api.ts'
import { markerFootprint, observeMarkers } from './marker-file.ts'
import { REBOOT_COMPONENT, rebootJobName, rebootState, renderRebootJob } from './reboot-job.ts'
import { observeUpgrades, requestUpgrade } from './upgrade-job.ts'

const ONLY_RESTARTS = 'provider reboot only restarts nodes; use provider webhook to stop or change machines'

export function createRebootProvider({ clock }: { readonly clock: Clock }): Provider {
  const refuse = () => Promise.reject(new ProviderError('Refused', ONLY_RESTARTS))
  const upgrade = (cluster: ClusterTarget, name: string, version: string, step: 'Cluster' | 'Node') =>
    withClusterApi(cluster, async (api) => {
      const node = linuxOnly(nodeNamed(api, name))
      const context = { api, cluster, settings: settingsOf(cluster), now: clock.now() }
      return { node, done: await requestUpgrade(context, node, version, step) }
    })
  return {
    type: 'reboot',
    capabilities: (config) => ({
      reboot: true,
      restart: false,
      replace: false,
      upgrade: settingsOf({ config }).upgrade !== undefined,
      changes: new Set(),
    }),
    listMachines: (cluster) => withClusterApi(cluster, (api) => listMachines(api, cluster, clock.now())),
    reboot: (cluster, name, bootId, options) =>
      withClusterApi(cluster, async (api) => {
        const node = nodeNamed(api, name)
        if (node.status?.nodeInfo?.bootID !== bootId) return machineOf(node)
        const now = clock.now()
        await ensureJob(api, renderRebootJob(settingsOf(cluster), linuxOnly(node), now, options), node, now)
        return { ...machineOf(node), state: 'Starting' }
      }),
    stop: refuse,
    start: refuse,
    applySettings: refuse,
    terminate: refuse,
    createMachines: refuse,
    upgradeMachine: async (cluster, name, version) => machineOf((await upgrade(cluster, name, version, 'Node')).node),
    clusterUpgradeStep: async (cluster, name, version) => ({
      done: (await upgrade(cluster, name, version, 'Cluster')).done,
    }),
    etcdHealth: kubeadmEtcdHealth,
    serves: kubeadmServes,
    footprint: (cluster) => markerFootprint(cluster, settingsOf(cluster)),
    validateSettings: async (_cluster, _type, settings) =>
      SETTING_NAMES.filter((field) => settings[field] !== undefined).map((field) => ({
        field,
        message: ONLY_RESTARTS,
        onlyForExisting: false,
      })),
  }
}

/** Returns `provider.reboot` with its defaults. The block may be absent, and the API server has already validated it. */
const settingsOf = ({ config }: Pick<ClusterTarget, 'config'>) =>
  applyDefaults(toStructural(RebootSettingsSchema), config['reboot'] ?? {}) as RebootSettings

async function listMachines(api: ClusterApi, cluster: ClusterTarget, now: number): Promise<readonly Machine[]> {
  const settings = settingsOf(cluster)
  const labelSelector = `${MANAGED_BY_SELECTOR},${COMPONENT_LABEL}=${REBOOT_COMPONENT}`
  const [jobs, upgrades, restartRequest] = await Promise.all([
    api.client.list(JOBS, { namespace: settings.namespace, labelSelector }),
    observeUpgrades({ api, cluster, settings, now }),
    cluster.isDeleted ? undefined : observeMarkers(api, cluster.name, settings),
  ])
  const jobsByNode = Map.groupBy(jobs.items, ({ metadata }) => metadata.annotations?.[NODE_ANNOTATION])
  const pods = podsOf(api, REBOOT_COMPONENT)
  const ofEarlierBoots: Job[] = []
  const machines = api.nodes.list().map((node) => {
    const own = jobsByNode.get(node.metadata.name) ?? []
    const job = own.find(({ metadata }) => metadata.name === rebootJobName(node))
    ofEarlierBoots.push(...own.filter((other) => other !== job))
    const machine = { ...machineOf(node), ...upgrades.get(node.metadata.name), ...restartRequest?.(node) }
    return job === undefined ? machine : { ...machine, ...rebootState(node, job, pods, now) }
  })
  // Delete the Jobs of earlier boots. The restart that they caused killed them, so they would trigger alerts for failed Jobs.
  await Promise.all(ofEarlierBoots.map((job) => deleteJob(api.client, job)))
  return machines
}

function nodeNamed({ nodes }: ClusterApi, name: string): Node {
  const node = nodes.list().find(({ metadata }) => metadata.name === name)
  if (node === undefined) throw new ProviderError('NotFound', `there is no node ${name}`)
  return node
}

function linuxOnly(node: Node): Node {
  const os = node.metadata.labels?.['kubernetes.io/os'] ?? 'linux'
  if (os === 'linux') return node
  throw new ProviderError('Refused', `provider reboot restarts Linux nodes only; ${node.metadata.name} runs ${os}`)
}

async function ensureJob(
  api: ClusterApi,
  job: ReturnType<typeof renderRebootJob>,
  node: Node,
  now: number,
): Promise<void> {
  const { client } = api
  const earlier = await getIfPresent(client, JOBS, job.metadata)
  if (earlier !== undefined) {
    if (rebootState(node, earlier, podsOf(api, REBOOT_COMPONENT), now).failure === undefined) return
    await deleteJob(client, earlier)
  }
  await createJob(client, job)
}

function machineOf(node: Node): Machine {
  const { metadata, spec, status } = node
  return omitUndefined<Machine>({
    id: metadata.name,
    name: metadata.name,
    nodeName: metadata.name,
    providerID: spec?.providerID,
    type: isControlNode(node) ? 'control' : 'worker',
    state: 'Running',
    settings: {},
    dedicationGroups: [],
    ...nodeCapacity(node),
    kubernetesVersion: status?.nodeInfo?.kubeletVersion,
  })
}
