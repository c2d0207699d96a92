/** Describes the nodes that a simulated cluster starts with, and builds their Node objects. */

import type { Node, Taint } from '../../api/builtin/node.ts'
import type { Draft } from '../../api/resource.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { NODE_ANNOTATIONS } from './annotations.ts'

export interface NodeSpec {
  readonly name: string
  /** Further labels for the Node. It gets standard ones such as `kubernetes.io/hostname` anyway. */
  readonly labels?: Readonly<Record<string, string>>
  /** Annotations for the Node, such as those that control its simulated behaviour. */
  readonly annotations?: Readonly<Record<string, string>>
  readonly taints?: readonly Taint[]
  /** The value of the label `topology.kubernetes.io/zone`. By default the node has no zone. */
  readonly zone?: string
  readonly providerID?: string
  /** The node's capacity as Kubernetes quantities. The defaults are 4 CPUs, 16Gi of memory and 110 pods. */
  readonly capacity?: Readonly<Record<string, string>>
  /** The names of the node's static pods. The kubelet keeps a mirror pod for each in kube-system. */
  readonly staticPods?: readonly string[]
  /** The kubelet version that the node reports. The default is the Kubernetes version of the built-in API schemas. */
  readonly kubeletVersion?: string
}

const MAX_NODES = 5_000

/**
 * Returns `nodes` if it is a list, and otherwise that many nodes named `sim-1`, `sim-2` and so on.
 * @throws RangeError if the number is not an integer from 0 to 5,000
 */
export function nodeSpecs(nodes: number | readonly NodeSpec[]): readonly NodeSpec[] {
  if (typeof nodes !== 'number') return nodes
  if (!Number.isInteger(nodes) || nodes < 0 || nodes > MAX_NODES) {
    throw new RangeError(`${nodes} is no number of simulated nodes: 0 to ${MAX_NODES}`)
  }
  return Array.from({ length: nodes }, (_, index) => ({ name: `sim-${index + 1}` }))
}

export function renderNode(spec: NodeSpec): Draft<Node> {
  const { name, zone, capacity, kubeletVersion } = spec
  const staticPods = spec.staticPods ?? []
  const status = {
    ...(capacity === undefined ? {} : { capacity }),
    ...(kubeletVersion === undefined ? {} : { nodeInfo: nodeInfo(kubeletVersion) }),
  }
  return omitUndefined({
    metadata: {
      name,
      labels: {
        'kubernetes.io/hostname': name,
        'kubernetes.io/os': 'linux',
        'kubernetes.io/arch': 'amd64',
        'node.kubernetes.io/instance-type': 'simulated',
        ...(zone === undefined ? {} : { 'topology.kubernetes.io/zone': zone }),
        ...spec.labels,
      },
      annotations: {
        [NODE_ANNOTATIONS.kubelet]: 'simulated',
        ...(staticPods.length === 0 ? {} : { [NODE_ANNOTATIONS.staticPods]: staticPods.join(',') }),
        ...spec.annotations,
      },
    },
    spec: omitUndefined({
      providerID: spec.providerID ?? `simulated:///${name}`,
      taints: spec.taints,
    }),
    status: Object.keys(status).length === 0 ? undefined : status,
  })
}

/** Returns a `nodeInfo` with only the kubelet version. The simulated kubelet fills in the other fields when it starts. */
function nodeInfo(kubeletVersion: string): Record<string, string> {
  return { kubeletVersion }
}
