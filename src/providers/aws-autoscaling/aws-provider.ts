/**
 * The provider for EC2 Auto Scaling groups, with one group for each node group. It replaces instances, and never
 * restarts or changes them.
 */

import { isRecord } from '../../base/is-record.ts'
import { createKeyedQueue } from '../../base/keyed-queue.ts'
import { etcdHealth, removeEtcdMember } from '../etcd/members.ts'
import { kubeadmEtcdHealth, kubeadmServes, withMachineIds } from '../kubeadm-health.ts'
import {
  type ClusterTarget,
  type EtcdHealth,
  isProviderError,
  type Machine,
  type Provider,
  type ProviderCapabilities,
  ProviderError,
  type TerminateOptions,
} from '../provider.ts'
import type { ProviderDeps } from '../read-secret.ts'
import { controlPlaneOf, type ListedInstance } from './control-plane.ts'
import { describeGroups, describeInstances } from './describe.ts'
import { listGroups, terminateInstance, updateGroup } from './groups.ts'
import { settingsProblems } from './launch-template.ts'
import { machineMapper, nodesByInstanceId } from './machine.ts'
import { listObstacles } from './obstacles.ts'
import { type AwsSession, createSessions } from './session.ts'

const hasEtcdSecret = ({ awsAutoScaling }: ClusterTarget['config']): boolean =>
  isRecord(awsAutoScaling) && awsAutoScaling['etcdSecretRef'] !== undefined

const capabilities = (config: ClusterTarget['config']): ProviderCapabilities => ({
  restart: false,
  replace: true,
  scalingGroups: true,
  sharesCluster: true,
  changes: new Set(),
  upgrade: false,
  ...(hasEtcdSecret(config)
    ? { etcdMembership: true }
    : {
        controlPlaneSkipped:
          'provider awsAutoScaling cannot remove etcd members without provider.awsAutoScaling.etcdSecretRef',
      }),
})

const unsupported = () =>
  Promise.reject(
    new ProviderError(
      'Refused',
      'provider awsAutoScaling only replaces instances through their group: use `kobe node rotate`',
    ),
  )

export function createAwsProvider({ client, clock }: ProviderDeps): Provider {
  const connect = createSessions(client)
  // A cluster's writes run one at a time. Two terminations that both read the size before either lowers it would shrink the group too far.
  const writes = createKeyedQueue()
  // Caches the instance list for each ClusterTarget. A target exists for one reconcile, so all probes of that reconcile share one list.
  const listings = new WeakMap<ClusterTarget, Promise<ListedInstance[]>>()
  const list = (cluster: ClusterTarget) => {
    const listing = connect(cluster).then((session) => listInstances(session, cluster))
    listings.set(cluster, listing)
    return listing
  }
  const controlPlane = async (cluster: ClusterTarget, listing = listings.get(cluster) ?? list(cluster)) =>
    await controlPlaneOf(client, cluster, await listing)
  return {
    type: 'awsAutoScaling',
    capabilities,
    listMachines: async (cluster) => (await list(cluster)).map(({ machine }) => machine),
    obstacles: async (cluster, groups) => await listObstacles(await connect(cluster), groups),
    listGroups: async (cluster) => await listGroups(await connect(cluster), clock.now()),
    updateGroup: (cluster, group, update) =>
      writes.run(cluster.uid, async () => await updateGroup(await connect(cluster), group, update)),
    terminate: (cluster, id, options = {}) =>
      writes.run(cluster.uid, async () => await terminate(await connect(cluster), cluster, id, options)),
    async validateSettings(cluster, _type, settings) {
      const session = await connect(cluster)
      return await settingsProblems(session, await describeGroups(session), settings)
    },
    etcdHealth: async (cluster) =>
      hasEtcdSecret(cluster.config)
        ? await etcdHealth((await controlPlane(cluster)).etcdHosts)
        : await healthOfPods(cluster),
    removeEtcdMember: async (cluster, id, nodeName) =>
      await removeEtcdMember((await controlPlane(cluster, list(cluster))).etcdHosts, id, nodeName),
    async serves(cluster, id) {
      if (!hasEtcdSecret(cluster.config))
        return await kubeadmServes(cluster, nodesByInstanceId(cluster).get(id)?.metadata.name)
      try {
        return await (await controlPlane(cluster)).serves(id)
      } catch (error) {
        if (isProviderError(error)) return false
        throw error
      }
    },
    stop: unsupported,
    start: unsupported,
    applySettings: unsupported,
    createMachines: unsupported,
    upgradeMachine: unsupported,
    clusterUpgradeStep: unsupported,
  }
}

async function listInstances(session: AwsSession, cluster: ClusterTarget): Promise<ListedInstance[]> {
  const [groups, described] = await Promise.all([describeGroups(session), describeInstances(session)])
  const toMachine = machineMapper(cluster)
  return groups.flatMap((group) =>
    group.instances.map((instance) => {
      const details = described.get(instance.InstanceId)
      return { machine: toMachine(group, instance, details), details }
    }),
  )
}

/**
 * Terminates an instance if it is in one of this cluster's groups. The check is needed because AWS would terminate any
 * instance of the account.
 */
async function terminate(
  session: AwsSession,
  cluster: ClusterTarget,
  id: string,
  options: TerminateOptions,
): Promise<Machine | undefined> {
  for (const group of await describeGroups(session)) {
    const instance = group.instances.find(({ InstanceId }) => InstanceId === id)
    if (instance === undefined) continue
    await terminateInstance(session, group, instance, options)
    return { ...machineMapper(cluster)(group, instance), state: 'Terminating' }
  }
  return undefined
}

async function healthOfPods(cluster: ClusterTarget): Promise<EtcdHealth> {
  const health = await kubeadmEtcdHealth(cluster)
  const ids = new Map([...nodesByInstanceId(cluster)].map(([id, node]) => [node.metadata.name, id]))
  return withMachineIds(health, ids)
}
