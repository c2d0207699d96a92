/** Builds Node objects as they are expected to be later in an operation: cordoned, restarted or replaced. */

import type { Taint } from '../../api/builtin/node.ts'
import type { PlacementNode, SchedulingFacts } from './model.ts'
import { HOSTNAME_LABEL } from './node-affinity.ts'
import { snapshotOf } from './snapshot.ts'
import { CORDON_TAINT, UNSCHEDULABLE_TAINT } from './taints.ts'

export const nodeOf = (facts: SchedulingFacts, name: string): PlacementNode | undefined =>
  snapshotOf(facts).host(name)?.node

export function taintedNode(node: PlacementNode, taints: readonly Taint[]): PlacementNode {
  return { ...node, spec: { ...node.spec, taints: [...(node.spec?.taints ?? []), ...taints] } }
}

export const cordonedNode = (node: PlacementNode): PlacementNode =>
  taintedNode({ ...node, spec: { ...node.spec, unschedulable: true } }, [CORDON_TAINT])

export function uncordonedNode(node: PlacementNode): PlacementNode {
  const taints = node.spec?.taints?.filter(({ key }) => key !== UNSCHEDULABLE_TAINT) ?? []
  return { ...node, spec: { ...node.spec, unschedulable: false, taints } }
}

/** Returns true for the taints that Kubernetes sets for a node's state: cordoned, not Ready, shut down, or under pressure. */
export const isStateTaint = ({ key }: Taint): boolean =>
  key.startsWith('node.kubernetes.io/') || key.startsWith('node.cloudprovider.kubernetes.io/')

/** Returns the node as it will be after a restart: Ready, not cordoned, and without the taints that report its state. */
export function restartedNode(node: PlacementNode): PlacementNode {
  const taints = node.spec?.taints?.filter((taint) => !isStateTaint(taint)) ?? []
  return {
    ...node,
    spec: { ...node.spec, unschedulable: false, taints },
    status: { ...node.status, conditions: [{ type: 'Ready', status: 'True' }] },
  }
}

/**
 * Returns a model of the node that will replace this one. It has the same size, and by default the same labels and
 * lasting taints. Labels that identify the old node get a new value.
 */
export function successorOf(
  node: PlacementNode,
  changed: { readonly labels?: Readonly<Record<string, string>>; readonly taints?: readonly Taint[] } = {},
): PlacementNode {
  const { labels = node.metadata.labels ?? {}, taints = node.spec?.taints ?? [] } = changed
  const name = `successor of ${node.metadata.name}`
  const renamed = Object.entries(labels).map(([key, value]) => [key, identifies(node, key) ? name : value])
  return restartedNode({
    ...node,
    metadata: { name, uid: '', labels: Object.fromEntries(renamed) },
    spec: { taints },
    predecessor: node.predecessor ?? node.metadata.name,
  })
}

/** Matches label keys that identify one node, such as `topology.topolvm.io/node` and `openebs.io/nodeid`. */
const IDENTITY_KEY = /[/.](node|host|instance|machine)[-_.]?(name|id)$|\/node$/i

/** Returns true if the label seems to identify this one node: either its key suggests so, or its value is the node's name or ID. */
export function identifies({ metadata, spec }: PlacementNode, key: string): boolean {
  const value = metadata.labels?.[key]
  if (key === HOSTNAME_LABEL || IDENTITY_KEY.test(key)) return true
  const names = [metadata.name, metadata.labels?.[HOSTNAME_LABEL], spec?.providerID?.split('/').at(-1)]
  return Boolean(value) && names.includes(value)
}
