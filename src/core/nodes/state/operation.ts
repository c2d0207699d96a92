/** Reads a NodeOperation's own metadata and status: whether it has ended, is automatic, or was refused. */

import type { RemedySubject } from '../../../api/remedy.ts'
import { ConditionType, findCondition } from '../../../api/v1alpha1/conditions.ts'
import { Annotation, Finalizer, Label } from '../../../api/v1alpha1/labels.ts'
import type { NodeOperation } from '../../../api/v1alpha1/node-operation.ts'
import { OperationPhase } from '../../../api/v1alpha1/node-phases.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'

export const ENDS: ReadonlySet<OperationPhase> = new Set([
  OperationPhase.Succeeded,
  OperationPhase.Failed,
  OperationPhase.Cancelled,
  OperationPhase.Superseded,
])

export const hasEnded = ({ status }: NodeOperation): boolean => status?.phase !== undefined && ENDS.has(status.phase)

export const isAutomatic = ({ metadata }: NodeOperation): boolean => metadata.labels?.[Label.automatic] === 'true'

export const hasFinalizer = ({ metadata }: NodeOperation): boolean =>
  (metadata.finalizers ?? []).includes(Finalizer.nodeOperation)

/** Returns the reason of the Ready condition. */
export const reasonOf = ({ status }: Pick<NodeOperation, 'status'>): string | undefined =>
  findCondition(status?.conditions, ConditionType.Ready)?.reason

/** Returns true if an operation that ends for this reason has locked its cluster only to store settings, and has touched no node. */
export const endsBeforeWork = (reason: string | undefined): boolean =>
  reason === NodeReason.StoringSettings || reason === NodeReason.SettingsRefused

/**
 * Returns true if the request was turned down before it changed anything. Its phase is then Failed, or Cancelled if it
 * ended before its settings were stored.
 */
export function isRefused(operation: NodeOperation): boolean {
  const { phase, startedAt } = operation.status ?? {}
  const reason = reasonOf(operation)
  if (hasEnded(operation) && endsBeforeWork(reason)) return true
  // An operation with the reason Released is not refused: it did run, and only its status was lost.
  return phase === OperationPhase.Failed && startedAt === undefined && reason !== NodeReason.Released
}

export const remedySubjectOf = (operation: NodeOperation): RemedySubject => ({
  ...operation.spec,
  cluster: operation.spec.clusterRef.name,
  phase: operation.status?.phase ?? OperationPhase.Pending,
  reason: reasonOf(operation),
  hold: operation.status?.hold,
  refused: isRefused(operation),
  cancelRequested: operation.spec.cancel,
  result: operation.status?.result,
})

export const isThroughCloudStack = ({ metadata }: NodeOperation): boolean =>
  metadata.annotations?.[Annotation.requestedThrough] === 'cloudstack'
