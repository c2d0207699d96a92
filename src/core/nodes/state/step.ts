/** What one stage of an operation's plan returns. */
import type { OperationNode } from '../../../api/v1alpha1/node-operation.ts'
import type { OperationPhase } from '../../../api/v1alpha1/node-phases.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { OperationHold, OperationResult } from '../../../api/v1alpha1/operation-result.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { Note } from '../../plan.ts'
import type { NodeFacts } from '../model.ts'
import type { NodeAction } from './action.ts'
import type { Problem } from './problem.ts'

export interface Step {
  readonly actions?: readonly NodeAction[]
  readonly notes?: readonly Note[]
  /** The operation's phase. If absent, it is derived from the cluster's `status.operation`. */
  readonly phase?: OperationPhase
  /** The reason that the operation's status shows for what it is doing. */
  readonly reason: NodeReason
  readonly message: string
  readonly hold?: Omit<OperationHold, 'since'>
  readonly result?: OperationResult
  /** The current step of each node in the batch. */
  readonly nodes?: readonly Omit<OperationNode, 'since'>[]
  readonly wakeAt?: readonly (number | undefined)[]
}

/** The requeue interval while the operation waits for something that sends no watch event. */
export const POLL_MS = 5_000

export const note = (reason: NodeReason, message: string, level: Note['level'] = 'Info', about?: Note['about']): Note =>
  omitUndefined({ reason, message, level, about })

/** Returns a step whose message is both the status and a note. */
export const report = (reason: NodeReason, message: string, level: Note['level'] = 'Info'): Step => ({
  reason,
  message,
  notes: [note(reason, message, level)],
})

const HOLD_TITLES: Readonly<Record<OperationHold['kind'], string>> = {
  Waiting: 'waiting',
  WaitingForJobs: 'waiting for long jobs',
  Paused: 'paused',
  Frozen: 'frozen',
}

export const describeHold = (kind: OperationHold['kind'], cause: string): string => `${HOLD_TITLES[kind]}: ${cause}`

/** Returns a step that waits or pauses because of the problem. If `level` is given, the message is also reported as a note. */
export function holding(kind: OperationHold['kind'], problem: Problem, level?: Note['level']): Step {
  const { reason, message: cause, obstacle } = problem
  const message = describeHold(kind, cause)
  return {
    reason,
    message,
    hold: omitUndefined({ kind, cause, obstacle }),
    ...(level && report(reason, message, level)),
  }
}

export const aboutNode = (name: string, uid?: string): Note['about'] => omitUndefined({ kind: 'Node', name, uid })

export const hasForeignCordon = (node: NodeFacts | undefined): boolean =>
  node?.cordon === 'foreign' && node.suspect === undefined

/** Reports the nodes that somebody else has cordoned. A user may expect that such a node holds the others. */
export function foreignCordonNotes(nodes: readonly NodeFacts[]): Note[] {
  return nodes.filter(hasForeignCordon).map(({ name, uid, ready }) => {
    const limit = ready ? ', and its cordon does not count against --max-unavailable' : ''
    const message = `${name} was already cordoned: Kobe will not uncordon it${limit}`
    return note(NodeReason.ForeignCordon, message, 'Info', aboutNode(name, uid))
  })
}

/** Returns a step that shows the same state, and has these actions in place of its own. */
export const instead = ({ phase: _notYet, result: _later, ...step }: Step, actions: readonly NodeAction[]): Step => ({
  ...step,
  notes: [],
  actions,
})
