/** What Kubernetes' own labels and conditions say about a Node. */
import type { Node } from './core-resources.ts'
import { quantityOf } from './quantity.ts'

export const nodeCapacity = ({ status }: Node) => ({
  cpu: Math.round(quantityOf(status?.capacity?.['cpu'])),
  memoryMiB: Math.round(quantityOf(status?.capacity?.['memory']) / 2 ** 20),
})

export const isControlNode = ({ metadata }: Node): boolean =>
  metadata.labels?.['node-role.kubernetes.io/control-plane'] !== undefined

interface WithConditions {
  readonly status?: { readonly conditions?: readonly { readonly type: string; readonly status: string }[] }
}

/** Also for pods. */
export const hasReadyCondition = (object: WithConditions | undefined): boolean =>
  object?.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') === true
