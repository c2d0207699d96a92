/**
 * Reaches etcd and the API servers at the private addresses that EC2 reports. A Node's addresses are not trusted, as
 * its kubelet sets them.
 */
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
  /**
   * The hosts of etcd members, oldest first. Older hosts are preferred, because a new instance with wrong user data may
   * have started a separate etcd cluster.
   */
  readonly etcdHosts: readonly EtcdHost<DirectEtcd>[]
  /**
   * Reports whether the API server on the machine is ready.
   * @throws ProviderError if the API server cannot be asked
   */
  serves(machineId: string): Promise<boolean>
}

function addressOf({ machine, details }: ListedInstance): string {
  if (details?.PrivateIpAddress) return details.PrivateIpAddress
  throw new ProviderError('Transient', `EC2 reports no private IPv4 address for ${machine.id}`)
}

/**
 * Returns access to the cluster's etcd members and API servers. The settings are not validated here, because listing
 * `instances` did that.
 */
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

/**
 * Returns the control plane Nodes that are not Ready and whose instance is no longer listed. EC2 forgets a terminated
 * instance's address, so the etcd member that it left behind is identified by the Node's name or the instance ID.
 */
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
