/**
 * Checks the health of a kubeadm, k3s or RKE2 control plane without credentials for etcd.
 *
 * A static pod's status still says Ready for a while after its machine has restarted. So each API server is also asked
 * for `/readyz` through the pod proxy. With stacked etcd, an API server talks only to the member on its own node, so
 * this is a live check of that member too. Members of etcd that have no Node are not seen.
 *
 * k3s has no static pods, and RKE2 refuses requests through the proxy because they are anonymous. Their API servers are
 * asked at the node's address, with the cluster's credentials. Both distributions report each etcd member in its Node's
 * condition `EtcdIsVoter`.
 */

import { isIPv6 } from 'node:net'
import type { Node } from '../api/builtin/node.ts'
import { hasReadyCondition, isControlNode } from '../api/node-facts.ts'
import { omitUndefined } from '../base/omit-undefined.ts'
import type { KubeClient } from '../kube/client/client.ts'
import { isKubeError, KubeError } from '../kube/errors.ts'
import type { ClusterApi, ClusterPod, ClusterTarget, EtcdHealth, EtcdMember } from './provider.ts'
import { withClusterApi } from './with-cluster-api.ts'

const ENDPOINT_ANNOTATION = 'kubeadm.kubernetes.io/kube-apiserver.advertise-address.endpoint'
const ETCD_ROLE = 'node-role.kubernetes.io/etcd'
const DEFAULT_PORT = '6443'
const PROBE_TIMEOUT_MS = 4_000

/** Returns the health of etcd, with one member for each control plane or etcd node. A member's `machineId` is the name of its Node. */
export const kubeadmEtcdHealth = (cluster: ClusterTarget): Promise<EtcdHealth> =>
  withClusterApi(cluster, async (api) => {
    const etcdPods = staticPods(api, 'etcd')
    const hosts = api.nodes.list().filter((node) => isControlNode(node) || etcdPods.has(node.metadata.name))
    const members = hosts.map(async (node): Promise<EtcdMember> => {
      const { name } = node.metadata
      if (isK3sOrRke2(node)) return await embeddedMember(api, node, hosts)
      // If the cluster has no etcd pod at all, etcd is external, and only the API server's readiness says anything about it.
      const isEtcdDown = etcdPods.size > 0 && !hasReadyCondition(etcdPods.get(name))
      const problem = isEtcdDown ? `${name} has no Ready etcd pod` : await apiServerProblem(api, node)
      return { name, machineId: name, voter: true, healthy: problem === undefined, message: problem ?? 'healthy' }
    })
    return { members: await Promise.all(members) }
  })

const isK3sOrRke2 = ({ status }: Node): boolean => /[+-](k3s|rke2)/.test(status?.nodeInfo?.kubeletVersion ?? '')

/**
 * Returns the etcd member of a k3s or RKE2 node. If no node has the role etcd, the datastore is external, and only the
 * API server is checked.
 */
async function embeddedMember(api: ClusterApi, node: Node, hosts: readonly Node[]): Promise<EtcdMember> {
  const { name } = node.metadata
  const condition = node.status?.conditions?.find(({ type }) => type === 'EtcdIsVoter')
  const voter =
    condition?.status === 'True' || !hosts.some(({ metadata }) => metadata.labels?.[ETCD_ROLE] !== undefined)
  const problem = voter
    ? await apiServerProblem(api, node)
    : `the condition EtcdIsVoter of ${name} is ${condition ? `${condition.status} (${condition.reason})` : 'missing'}`
  // A member that is down still counts towards the size of the quorum.
  const counts = voter || condition?.reason === 'Unhealthy'
  return { name, machineId: name, voter: counts, healthy: problem === undefined, message: problem ?? 'healthy' }
}

/** Replaces the node names in a result of `kubeadmEtcdHealth` with a provider's own machine IDs. */
export function withMachineIds(
  { members }: EtcdHealth,
  idsByNode: ReadonlyMap<string | undefined, string | undefined>,
): EtcdHealth {
  return {
    members: members.map((member) => omitUndefined<EtcdMember>({ ...member, machineId: idsByNode.get(member.name) })),
  }
}

export async function kubeadmServes({ api }: ClusterTarget, nodeName: string | undefined): Promise<boolean> {
  const node = api?.nodes.list().find(({ metadata }) => metadata.name === nodeName)
  return api !== undefined && node !== undefined && (await apiServerProblem(api, node)) === undefined
}

async function apiServerProblem(api: ClusterApi, node: Node): Promise<string | undefined> {
  const { name } = node.metadata
  if (!hasReadyCondition(node)) return `${name} is not Ready`
  const pod = staticPods(api, 'kube-apiserver').get(name)
  if (pod === undefined && !isK3sOrRke2(node)) return `${name} has no static pod kube-apiserver, as kubeadm makes it`
  const problem =
    pod === undefined || isK3sOrRke2(node)
      ? await askDirectly(api, endpointOf(node))
      : await askThroughProxy(api, node, pod)
  return problem && `the API server on ${name} ${problem}`
}

function endpointOf({ status }: Node): string | undefined {
  const address = status?.addresses?.find(({ type }) => type === 'InternalIP')?.address
  return address && `${isIPv6(address) ? `[${address}]` : address}:${DEFAULT_PORT}`
}

async function askThroughProxy(api: ClusterApi, node: Node, { metadata }: ClusterPod): Promise<string | undefined> {
  const endpoint = metadata.annotations?.[ENDPOINT_ANNOTATION]
  const port = endpoint?.match(/:(\d+)$/)?.[1] ?? DEFAULT_PORT
  const error = await probe(
    api.client,
    `/api/v1/namespaces/kube-system/pods/https:${metadata.name}:${port}/proxy/readyz`,
  )
  if (error?.code === 'Unauthorized') return await askDirectly(api, endpoint ?? endpointOf(node))
  if (error?.code === 'Forbidden') return 'may not be asked: grant get on pods/proxy in kube-system'
  return error && describeAnswer(error)
}

async function askDirectly({ clientAt }: ClusterApi, endpoint: string | undefined): Promise<string | undefined> {
  const server = URL.parse(`https://${endpoint}`)?.origin
  if (endpoint === undefined || server === undefined) return 'has no known address'
  const client = clientAt?.(server)
  if (client === undefined) return "may not be asked: the kubeconfig must name and verify the cluster's CA"
  try {
    const error = await probe(client, '/readyz')
    return error && `${describeAnswer(error)} at ${server}`
  } finally {
    client.close()
  }
}

const describeAnswer = ({ code, details }: KubeError): string =>
  code === 'Timeout' && details.status === undefined ? 'does not answer' : `is not ready (${details.status ?? code})`

async function probe(client: KubeClient, path: string): Promise<KubeError | undefined> {
  const signal = AbortSignal.timeout(PROBE_TIMEOUT_MS)
  try {
    await client.raw('GET', path, undefined, { signal })
    return undefined
  } catch (error) {
    if (signal.aborted) return new KubeError('Timeout', 'no answer')
    if (!isKubeError(error)) throw error
    return error
  }
}

/** Returns the static pods of a control plane component, such as `etcd`, keyed by node name. */
export function staticPods({ pods }: ClusterApi, component: string): ReadonlyMap<string | undefined, ClusterPod> {
  const matching = pods
    .list()
    .filter(
      ({ metadata: { namespace, labels } }) =>
        namespace === 'kube-system' && labels?.['tier'] === 'control-plane' && labels['component'] === component,
    )
  return new Map(matching.map((pod) => [pod.spec?.nodeName, pod]))
}
