/** Builds the mirror pods of a node's static pods. The kubelet creates one for each static pod, and recreates it if it is deleted. */

import { NODES, type Node } from '../../../api/builtin/node.ts'
import type { Pod } from '../../../api/builtin/pod.ts'
import type { Draft } from '../../../api/resource.ts'
import { ownerReferenceTo } from '../../workload-controllers/objects/pods.ts'
import { templateHash } from '../../workload-controllers/objects/template-hash.ts'
import { annotationOf, NODE_ANNOTATIONS } from '../annotations.ts'

const MIRROR = 'kubernetes.io/config.mirror'
const NAMESPACE = 'kube-system'

export function staticPodNames(node: Node): string[] {
  const text = annotationOf(node, NODE_ANNOTATIONS.staticPods) ?? ''
  return text
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '')
}

export function renderMirrorPod(node: Node, name: string): Draft<Pod> {
  const nodeName = node.metadata.name
  const spec = {
    nodeName,
    hostNetwork: true,
    containers: [{ name, image: `simulated/${name}` }],
    tolerations: [{ operator: 'Exists', effect: 'NoExecute' }],
  }
  const hash = templateHash({ spec })
  return {
    metadata: {
      name: `${name}-${nodeName}`,
      namespace: NAMESPACE,
      labels: { component: name, tier: 'control-plane' },
      annotations: {
        [MIRROR]: hash,
        'kubernetes.io/config.hash': hash,
        'kubernetes.io/config.source': 'file',
      },
      // A mirror pod is controlled by its Node, and does not block the Node's deletion.
      ownerReferences: [{ ...ownerReferenceTo(NODES, node), blockOwnerDeletion: false }],
    },
    spec,
  }
}
