/** Explains an operation's current state from its status and its cluster's. */
import { Annotation } from '../../api/v1alpha1/labels.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation, OperationNode } from '../../api/v1alpha1/node-operation.ts'
import { OperationPhase } from '../../api/v1alpha1/node-phases.ts'
import { NodeReason } from '../../api/v1alpha1/node-reasons.ts'
import { freezeReason } from '../../core/nodes/state/freeze.ts'
import { lockOf } from '../../core/nodes/state/held-cluster.ts'
import { hasEnded, reasonOf } from '../../core/nodes/state/operation.ts'
import type { NoteView } from '../server/note-schema.ts'
import { nodesOf } from './operation-view.ts'

/** Returns notes on what an operation is doing or waiting for. `cluster` is undefined if the ManagedCluster has been deleted. */
export function explainOperation(operation: NodeOperation, cluster: ManagedCluster | undefined): NoteView[] {
  const { status } = operation
  const level = status?.phase === OperationPhase.Failed ? 'Warning' : 'Info'
  const message = status?.message ?? 'no operator has processed it yet'
  return [
    { reason: reasonOf(operation) ?? OperationPhase.Pending, message, level },
    ...cancelNote(operation),
    ...nodesOf(operation).map(nodeNote),
    ...(hasEnded(operation) ? [] : aroundIt(operation, cluster)),
  ]
}

function cancelNote(operation: NodeOperation): NoteView[] {
  if (!operation.spec.cancel) return []
  const reason = operation.metadata.annotations?.[Annotation.cancelReason]
  const message = hasEnded(operation) ? 'it was cancelled' : 'it stops after the nodes in progress'
  return [note('Cancelled', reason === undefined ? message : `${message}: ${reason}`)]
}

function nodeNote({ name, step, since, message }: OperationNode): NoteView {
  const why = message === undefined ? '' : `: ${message}`
  return {
    reason: step,
    message: `${step} since ${since}${why}`,
    level: step === 'Failed' || step === 'Skipped' ? 'Warning' : 'Info',
    about: name,
  }
}

function aroundIt(operation: NodeOperation, cluster: ManagedCluster | undefined): NoteView[] {
  const { spec, metadata } = operation
  const lock = cluster === undefined ? undefined : lockOf(cluster)
  const freeze = cluster && freezeReason(cluster, cluster.status?.freezes ?? [])
  const notes: (NoteView | undefined)[] = [
    cluster === undefined
      ? note('OperationGone', `there is no ManagedCluster ${spec.clusterRef.name}`, 'Warning')
      : undefined,
    lock !== undefined && lock.uid !== metadata.uid
      ? note('ClusterBusy', `operation ${lock.name} (${lock.type}) holds the cluster since ${lock.startedAt}`)
      : undefined,
    freeze === undefined
      ? undefined
      : note('Frozen', `the cluster is frozen, nothing new starts: ${freeze}`, 'Warning'),
  ]
  return notes.filter((one) => one !== undefined)
}

const note = (reason: keyof typeof NodeReason, message: string, level: NoteView['level'] = 'Info'): NoteView => ({
  reason: NodeReason[reason],
  message,
  level,
})
