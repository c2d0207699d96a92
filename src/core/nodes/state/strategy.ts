/** Decides whether an operation replaces nodes or changes them in place. */

import type { NodeOperationSpec } from '../../../api/v1alpha1/node-operation.ts'
import type { NodesObserved } from '../model.ts'

/**
 * Returns true if the operation is a rollout that replaces nodes. If it names no strategy, it replaces them only if the
 * provider cannot restart them.
 */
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
