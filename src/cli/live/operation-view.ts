/** What the live view needs to know of an operation. */
import type { Answer } from '../../client/api.ts'

type Operation = Answer<'getOperation'>

export type OperationNodeView = Operation['nodes'][number]
export type OperationView = Pick<Operation, 'name' | 'cluster' | 'type' | 'phase' | 'ended' | 'cancelRequested'> & {
  readonly nodes: readonly OperationNodeView[]
} & Partial<
    Pick<
      Operation,
      'state' | 'message' | 'startedAt' | 'endedAt' | 'progress' | 'eta' | 'lastError' | 'hold' | 'result' | 'gaps'
    >
  >

/** A note, and when it was received (epoch milliseconds). */
export type TimedNote = Omit<Answer<'planRollout'>['notes'][number], 'at'> & { readonly at?: number }

/** Nodes that failed or were skipped stay in the list, though nothing is done to them any more. */
export const isInFlight = ({ step }: { readonly step: string }): boolean => step !== 'Failed' && step !== 'Skipped'

/** An operation that succeeded or was cancelled keeps its last batch in its status. Only unfinished nodes are shown then. */
export function shownNodes({ phase, nodes }: Pick<OperationView, 'phase' | 'nodes'>): readonly OperationNodeView[] {
  return phase === 'Succeeded' || phase === 'Cancelled' ? nodes.filter((node) => !isInFlight(node)) : nodes
}

/** `3/8 done, 2 in flight, 1 failed`; empty while nothing is known of any node. */
export function progressText({ progress }: Pick<OperationView, 'progress'>): string {
  if (progress === undefined || progress.total === 0) return ''
  const { total, done, inFlight, failed, skipped } = progress
  const more = [
    [inFlight, 'in flight'],
    [failed, 'failed'],
    [skipped, 'left out'],
  ] as const
  const counts = more.flatMap(([count, what]) => (count > 0 ? [`${count} ${what}`] : []))
  return [`${done}/${total} done`, ...counts].join(', ')
}
