/** Instances of EC2 Auto Scaling groups, one per node group. They are only ever replaced. */

import { createKeyedQueue } from '../../kube/controller/keyed-queue.ts'
import { kubeadmEtcdHealth, kubeadmServes, withMachineIds } from '../kubeadm-health.ts'
import {
  type ClusterTarget,
  type EtcdHealth,
  type Machine,
  type Provider,
  type ProviderCapabilities,
  ProviderError,
  type TerminateOptions,
} from '../provider.ts'
import type { ProviderDeps } from '../read-secret.ts'
import { describeGroups, describeInstances } from './describe.ts'
import { listGroups, terminateInstance, updateGroup } from './groups.ts'
import { settingsProblems } from './launch-template.ts'
import { nodesByInstanceId, toMachine } from './machine.ts'
import { type AwsSession, createSessions } from './session.ts'

const CAPABILITIES: ProviderCapabilities = {
  restart: false,
  replace: true,
  scalingGroups: true,
  changes: new Set(),
  upgrade: false,
}

const unsupported = () =>
  Promise.reject(
    new ProviderError(
      'Refused',
      'provider awsAutoScaling only replaces instances through their group: use `kobe node rotate`',
    ),
  )

export function createAwsProvider({ client, clock }: ProviderDeps): Provider {
  const connect = createSessions(client)
  // Two terminations that both read the size before either has lowered it would shrink the group too far.
  const writes = createKeyedQueue()
  return {
    type: 'awsAutoScaling',
    capabilities: () => CAPABILITIES,
    listMachines: async (cluster) => await listMachines(await connect(cluster), cluster),
    listGroups: async (cluster) => await listGroups(await connect(cluster), clock.now()),
    updateGroup: (cluster, group, update) =>
      writes.run(cluster.uid, async () => await updateGroup(await connect(cluster), group, update)),
    terminate: (cluster, id, options = {}) =>
      writes.run(cluster.uid, async () => await terminate(await connect(cluster), cluster, id, options)),
    async validateSettings(cluster, _type, settings) {
      const session = await connect(cluster)
      return await settingsProblems(session, await describeGroups(session), settings)
    },
    etcdHealth,
    serves: (cluster, id) => kubeadmServes(cluster, nodesByInstanceId(cluster).get(id)?.metadata.name),
    stop: unsupported,
    start: unsupported,
    applySettings: unsupported,
    createMachines: unsupported,
    upgradeMachine: unsupported,
    clusterUpgradeStep: unsupported,
  }
}

async function listMachines(session: AwsSession, cluster: ClusterTarget): Promise<Machine[]> {
  const [groups, details] = await Promise.all([describeGroups(session), describeInstances(session)])
  const nodes = nodesByInstanceId(cluster)
  return groups.flatMap((group) =>
    group.instances.map((one) => toMachine(group, one, nodes.get(one.InstanceId), details.get(one.InstanceId))),
  )
}

/** AWS takes any instance ID of the account, so only one that is in a group of this cluster is sent. */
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
    return { ...toMachine(group, instance, nodesByInstanceId(cluster).get(id)), state: 'Terminating' }
  }
  return undefined
}

async function etcdHealth(cluster: ClusterTarget): Promise<EtcdHealth> {
  const health = await kubeadmEtcdHealth(cluster)
  const ids = new Map([...nodesByInstanceId(cluster)].map(([id, node]) => [node.metadata.name, id]))
  return withMachineIds(health, ids)
}
