/**
 * Records Events about an operation's nodes. Each outcome is recorded on the Node in its own cluster, for `kubectl
 * describe node`; failures are also recorded on the operation. Individual steps appear only in the status and log,
 * because an operation on thousands of nodes would flood the cluster with Events.
 */
import { Annotation } from '../../api/v1alpha1/labels.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import { NodeReason } from '../../api/v1alpha1/node-reasons.ts'
import type { Note } from '../../core/plan.ts'
import type { EventRecorder } from '../../kube/events/event-recorder.ts'
import { objectKey } from '../../kube/object-key.ts'
import type { ClusterSession } from '../cluster/sessions.ts'
import { recordEvent } from '../note-publisher.ts'

export interface NodeEventTargets {
  readonly operation: NodeOperation
  /** Whether the operation is a run of the command line, whose NodeOperation exists only inside that process. */
  readonly isRun?: boolean
  /** Records Events in the host cluster. */
  readonly recorder: EventRecorder
  /** The session of the managed cluster. It is undefined while that cluster is unreachable, and its nodes then get no Events. */
  readonly session: Pick<ClusterSession, 'nodes' | 'recorder'> | undefined
}

const ENDS: ReadonlySet<string> = new Set([NodeReason.NodeDone, NodeReason.LeftoverReleased])

export function recordNodeEvents(targets: NodeEventTargets, notes: readonly Note[]): void {
  for (const note of notes) {
    const isFailure = note.level === 'Warning'
    // No object says who has cordoned a node for a run, so a colleague might otherwise uncordon it.
    const isCordon = targets.isRun && note.reason === NodeReason.Cordoning
    if (note.about?.kind !== 'Node' || !(isFailure || ENDS.has(note.reason) || isCordon)) continue
    if (isFailure) recordEvent(targets.recorder, targets.operation, note)
    recordAtNode(targets, note.about.name, note)
  }
}

/** Records an Event on a Node. A machine without a Node, such as one of an external etcd, is skipped. */
export function recordAtNode(
  { operation, session, isRun }: Omit<NodeEventTargets, 'recorder'>,
  name: string,
  note: Note,
): void {
  const node = session?.nodes.get(undefined, name)
  if (session === undefined || node === undefined) return
  const subject = { apiVersion: 'v1', kind: 'Node', metadata: node.metadata }
  const { name: run, annotations } = operation.metadata
  const source = isRun
    ? [`Run ${run}`, annotations?.[Annotation.requestedBy]].filter(Boolean).join(' by ')
    : `NodeOperation ${objectKey(operation)}`
  recordEvent(session.recorder, subject, { ...note, message: `${source}: ${note.message}` })
}
