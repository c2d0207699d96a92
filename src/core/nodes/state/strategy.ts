/** Whether an operation replaces nodes. */

import type { NodeOperationSpec } from '../../../api/v1alpha1/node-operation.ts'
import type { NodesObserved } from '../model.ts'

/** Without a strategy, nodes are replaced only if the provider cannot restart them. */
export function isReplace({
  operation: { spec },
  capabilities,
}: Pick<NodesObserved, 'operation' | 'capabilities'>): boolean {
  if (spec.type !== 'Rollout') return false
  if (spec.strategy !== undefined) return spec.strategy === 'Replace'
  return spec.restart === undefined && capabilities.replace && !capabilities.restart && !capabilities.reboot
}

export const allowsSurge = ({ maxSurge }: Pick<NodeOperationSpec, 'maxSurge'>): boolean =>
  Number.parseInt(String(maxSurge), 10) !== 0
