/**
 * Estimates the remaining time of a node if the server does not: from the earlier nodes of this run, or else from the
 * plan's estimate for a batch of its group. The estimate is only displayed.
 */
import { isInFlight, type OperationNodeView, type OperationView } from './operation-view.ts'

/** Milliseconds of a batch, by group. */
export type ExpectedMs = Readonly<Record<string, number>>

interface NodePace {
  /** Records which nodes have started and which have finished. */
  see(operation: OperationView, now: number): void
  /** Returns the operation with an estimate for each node in flight, where one is possible. */
  estimated<T extends OperationView>(operation: T, now: number): T
}

interface Begun {
  readonly group: string
  readonly at: number
}

export function createNodePace(expected: ExpectedMs = {}): NodePace {
  const begun = new Map<string, Begun>()
  const took = new Map<string, number[]>()
  const typicalMs = (group: string): number | undefined => median(took.get(group) ?? []) ?? expected[group]
  const leftMs = ({ name, group, estimateMs }: OperationNodeView, now: number): number | undefined => {
    const typical = typicalMs(group)
    const left = typical === undefined ? 0 : typical - (now - (begun.get(name)?.at ?? now))
    // An estimate that has passed is not shown.
    return estimateMs ?? (left >= 1_000 ? Math.round(left) : undefined)
  }
  return {
    see(operation, now) {
      const gone = takeGone(begun, operation)
      // The nodes of a failed run are no sample of how long a node takes.
      const through = !operation.ended || operation.phase === 'Succeeded' ? gone : []
      for (const { group, at } of through) took.set(group, [...(took.get(group) ?? []), now - at])
      const started = operation.nodes.filter((node) => isInFlight(node) && !begun.has(node.name))
      for (const node of started) begun.set(node.name, { group: node.group, at: startOf(node, now) })
    },
    estimated(operation, now) {
      if (operation.ended) return operation
      const nodes = operation.nodes.map((node) => {
        const left = isInFlight(node) ? leftMs(node, now) : undefined
        return left === undefined ? node : { ...node, estimateMs: left }
      })
      return { ...operation, nodes }
    },
  }
}

const median = (values: readonly number[]): number | undefined =>
  values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)]

/** Removes and returns the nodes that are no longer shown. */
function takeGone(begun: Map<string, Begun>, { nodes }: OperationView): Begun[] {
  const present = new Set(nodes.map(({ name }) => name))
  const gone = [...begun].filter(([name]) => !present.has(name))
  for (const [name] of gone) begun.delete(name)
  return gone.map(([, one]) => one)
}

/** A viewer who attaches late only knows when the current step began. The server's clock may be ahead. */
function startOf({ since }: OperationNodeView, now: number): number {
  const at = Date.parse(since)
  return Number.isNaN(at) ? now : Math.min(at, now)
}
