/**
 * The health of a kubeadm control plane, without credentials for etcd.
 *
 * The status of a static pod outlives its machine: for a while after a restart it still says Ready. So each API server is also
 * asked directly, through the pod proxy. With stacked etcd it talks only to the member on its own node, which makes its `/readyz`
 * a live check of that member. Members of etcd that have no Node are not seen.
 */

import type { Node } from '../api/builtin/node.ts'
import { hasReadyCondition, isControlNode } from '../api/node-facts.ts'
import { omitUndefined } from '../base/omit-undefined.ts'
import { isKubeError } from '../kube/errors.ts'
import type { ClusterApi, ClusterPod, ClusterTarget, EtcdHealth, EtcdMember } from './provider.ts'
import { withClusterApi } from './with-cluster-api.ts'

const ENDPOINT_ANNOTATION = 'kubeadm.kubernetes.io/kube-apiserver.advertise-address.endpoint'
const PROBE_TIMEOUT_MS = 4_000

/** One member per control node; `machineId` is the name of the Node. */
export const kubeadmEtcdHealth = (cluster: ClusterTarget): Promise<EtcdHealth> =>
  withClusterApi(cluster, async (api) => {
    const etcdPods = staticPods(api, 'etcd')
    const hosts = api.nodes.list().filter((node) => isControlNode(node) || etcdPods.has(node.metadata.name))
    const members = hosts.map(async (node): Promise<EtcdMember> => {
      const { name } = node.metadata
      // No etcd pod anywhere: etcd is external, and only what the API servers say of it is known.
      const isEtcdDown = etcdPods.size > 0 && !hasReadyCondition(etcdPods.get(name))
      const problem = isEtcdDown ? `${name} has no Ready etcd pod` : await apiServerProblem(api, node)
      return { name, machineId: name, voter: true, healthy: problem === undefined, message: problem ?? 'healthy' }
    })
    return { members: await Promise.all(members) }
  })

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
  if (pod === undefined) return `${name} has no static pod kube-apiserver, as kubeadm makes it`
  const problem = await probe(api, pod)
  return problem && `the API server on ${name} ${problem}`
}

async function probe(api: ClusterApi, pod: ClusterPod): Promise<string | undefined> {
  const port = pod.metadata.annotations?.[ENDPOINT_ANNOTATION]?.match(/:(\d+)$/)?.[1] ?? '6443'
  const path = `/api/v1/namespaces/kube-system/pods/https:${pod.metadata.name}:${port}/proxy/readyz`
  const signal = AbortSignal.timeout(PROBE_TIMEOUT_MS)
  try {
    await api.client.raw('GET', path, undefined, { signal })
    return undefined
  } catch (error) {
    if (signal.aborted) return 'does not answer'
    if (!isKubeError(error)) throw error
    if (error.code === 'Forbidden') return 'may not be asked: grant get on pods/proxy in kube-system'
    return `is not ready (${error.details.status ?? error.code})`
  }
}

/** By node name. */
export function staticPods({ pods }: ClusterApi, component: string): ReadonlyMap<string | undefined, ClusterPod> {
  const matching = pods
    .list()
    .filter(
      ({ metadata: { namespace, labels } }) =>
        namespace === 'kube-system' && labels?.['tier'] === 'control-plane' && labels['component'] === component,
    )
  return new Map(matching.map((pod) => [pod.spec?.nodeName, pod]))
}
