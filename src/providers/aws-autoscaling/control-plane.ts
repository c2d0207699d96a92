/** Reaches etcd and the API servers at the private addresses that EC2 reports. A Node's own addresses are set by its kubelet. */
import type { Instance as Ec2Instance } from '@aws-sdk/client-ec2'
import { hasReadyCondition, isControlNode } from '../../api/node-facts.ts'
import type { AwsSettings } from '../../api/v1alpha1/aws-settings.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { type DirectEtcd, directProbes } from '../etcd/direct-probes.ts'
import { type EtcdHost, hostingEtcd } from '../etcd/members.ts'
import { type ClusterTarget, type Machine, ProviderError } from '../provider.ts'
import { readSecretKeys } from '../read-secret.ts'
import { nodesByInstanceId } from './machine.ts'

export interface ListedInstance {
  readonly machine: Machine
  readonly details: Ec2Instance | undefined
}

export interface ControlPlane {
  /** The oldest first: a new instance with wrong user data may have founded an etcd cluster of its own. */
  readonly etcdHosts: readonly EtcdHost<DirectEtcd>[]
  /** @throws ProviderError */
  serves(machineId: string): Promise<boolean>
}

function addressOf({ machine, details }: ListedInstance): string {
  if (details?.PrivateIpAddress) return details.PrivateIpAddress
  throw new ProviderError('Transient', `EC2 reports no private IPv4 address for ${machine.id}`)
}

/** `instances` come from a listing, which has validated the settings. */
export async function controlPlaneOf(
  client: KubeClient,
  cluster: ClusterTarget,
  instances: readonly ListedInstance[],
): Promise<ControlPlane> {
  const { etcdSecretRef, etcdPort = 2379, apiServerPort = 6443 } = cluster.config['awsAutoScaling'] as AwsSettings
  if (etcdSecretRef === undefined)
    throw new ProviderError('Refused', 'set provider.awsAutoScaling.etcdSecretRef to reach etcd')
  const secret = await readSecretKeys(client, cluster, etcdSecretRef.name)
  const probes = directProbes(secret, { etcdPort, apiServerPort }, addressOf)
  const hosts = hostingEtcd(instances)
    .sort((a, b) => (a.machine.launchedAt ?? Number.MAX_VALUE) - (b.machine.launchedAt ?? Number.MAX_VALUE))
    .map((instance): EtcdHost<DirectEtcd> => {
      const { machine, details: { PrivateIpAddress, PrivateDnsName } = {} } = instance
      return {
        machine: { ...machine, name: machine.nodeName ?? machine.name },
        aliases: [machine.id, machine.nodeName, PrivateIpAddress, PrivateDnsName, PrivateDnsName?.split('.')[0]],
        etcd: probes.etcd(instance),
      }
    })
  return {
    etcdHosts: [...hosts, ...formerHosts(cluster, instances)],
    async serves(machineId) {
      const instance = instances.find(({ machine }) => machine.id === machineId && machine.state === 'Running')
      return instance !== undefined && (await probes.readyz(instance)) === 'ok'
    },
  }
}

/** EC2 forgets the address of a terminated instance. Its Node still tells whose member was left behind. */
function formerHosts(cluster: ClusterTarget, instances: readonly ListedInstance[]): EtcdHost<DirectEtcd>[] {
  return [...nodesByInstanceId(cluster)].flatMap(([id, node]) => {
    const { name } = node.metadata
    const isListed = instances.some(({ machine }) => machine.id === id)
    if (id === undefined || isListed || !isControlNode(node) || hasReadyCondition(node)) return []
    const gone = () => Promise.reject(new ProviderError('NotFound', `instance ${id} is gone`))
    return {
      machine: { id, name, state: 'Terminating' },
      aliases: [id, name],
      etcd: { health: gone, members: gone, call: gone },
    }
  })
}
