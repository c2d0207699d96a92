/** Reads a Node's capacity, role, readiness and zone from its standard labels and status. */
import type { CoreCondition } from './builtin/common.ts'
import type { Node } from './builtin/node.ts'
import { quantityOf } from './quantity.ts'

export const nodeCapacity = ({ status }: Node) => ({
  cpu: Math.round(quantityOf(status?.capacity?.['cpu'])),
  memoryMiB: Math.round(quantityOf(status?.capacity?.['memory']) / 2 ** 20),
})

/** The control plane roles, as kubeadm, k3s, RKE, RKE2 and kOps spell them. */
const CONTROL_ROLES = ['control-plane', 'controlplane', 'master', 'etcd']
const ROLE_LABELS = CONTROL_ROLES.map((role) => `node-role.kubernetes.io/${role}`)

/**
 * Reports whether a Node has a control plane role or the etcd role. An etcd Node counts as a control node, because
 * Kobe's node type `etcd` is only for machines that have no Node.
 */
export const isControlNode = ({ metadata: { labels = {} } }: Node): boolean =>
  ROLE_LABELS.some((label) => labels[label] !== undefined) || CONTROL_ROLES.includes(labels['kubernetes.io/role'] ?? '')

interface WithConditions {
  readonly status?: { readonly conditions?: readonly CoreCondition[] }
}

/** Reports whether a Node or a pod has the condition `Ready` with status True. */
export const hasReadyCondition = (object: WithConditions | undefined): boolean =>
  object?.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') === true

export const ZONE_LABEL = 'topology.kubernetes.io/zone'

export const zoneOf = ({ metadata }: Node): string | undefined => metadata.labels?.[ZONE_LABEL]
