/** What a NodeOperation says about itself. */
import { Label } from '../../../api/v1alpha1/labels.ts'
import type { NodeOperation } from '../../../api/v1alpha1/node-operation.ts'
import { OperationPhase } from '../../../api/v1alpha1/node-phases.ts'

export const ENDS: ReadonlySet<OperationPhase> = new Set([
  OperationPhase.Succeeded,
  OperationPhase.Failed,
  OperationPhase.Cancelled,
  OperationPhase.Superseded,
])

export const hasEnded = ({ status }: NodeOperation): boolean => status?.phase !== undefined && ENDS.has(status.phase)

export const isAutomatic = ({ metadata }: NodeOperation): boolean => metadata.labels?.[Label.automatic] === 'true'
