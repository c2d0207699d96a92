/** The API of a kubeadm cluster as a provider sees it. Nothing runs, and the test stands in for the kubelets. */

import type { Node } from '../../../src/api/builtin/node.ts'
import type { ContainerState } from '../../../src/api/builtin/pod.ts'
import type { KubeObject } from '../../../src/api/resource.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import type { ClusterApi, ClusterPod } from '../../../src/providers/provider.ts'
import { createMemoryKube } from './memory-kube.ts'

const ready = () => [{ type: 'Ready', status: 'True' }]

export function createFakeCluster() {
  const kube = createMemoryKube()
  const nodes = new Map<string, Node>()
  const pods = new Map<string, ClusterPod>()
  /** The paths that respond. */
  const serving = new Set<string>()
  const api: ClusterApi = {
    nodes: { list: () => [...nodes.values()] },
    pods: { list: () => [...pods.values()] },
    client: {
      ...kube,
      create: (type, object, options) => (options?.dryRun ? createMemoryKube() : kube).create(type, object),
      async raw(_method, path) {
        if (!serving.has(path)) throw new KubeError('ServerError', 'connection refused', { status: 503 })
      },
    },
  }
  return {
    kube,
    api,
    nodes,
    pods,
    serving,
    addNode(name: string, type = 'worker'): Node {
      const labels = { [`node-role.kubernetes.io/${type === 'control' ? 'control-plane' : type}`]: '' }
      const node = {
        metadata: { name, uid: name, labels },
        status: { conditions: ready(), nodeInfo: { bootID: 'boot-1' } },
      }
      nodes.set(name, node)
      for (const component of type === 'control' ? ['etcd', 'kube-apiserver'] : []) {
        const uid = `${component}-${name}`
        const metadata = { name: uid, uid, namespace: 'kube-system', labels: { component, tier: 'control-plane' } }
        pods.set(uid, { metadata, spec: { nodeName: name }, status: { conditions: ready() } })
        serving.add(`/api/v1/namespaces/kube-system/pods/https:kube-apiserver-${name}:6443/proxy/readyz`)
      }
      return node
    },
    setJobPod({ metadata }: KubeObject, state: ContainerState): void {
      const ownerReferences = [{ apiVersion: 'batch/v1', kind: 'Job', name: metadata.name, uid: metadata.uid }]
      pods.set(metadata.uid, { metadata: { ...metadata, ownerReferences }, status: { containerStatuses: [{ state }] } })
    },
  }
}
