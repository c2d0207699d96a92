/** Brings back a receipt that a node has dropped for room, from the history of its cluster. */

import type { Node } from '../../../api/builtin/node.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { isSameChange } from '../record/record.ts'
import type { History } from './history.ts'
import { FORGOTTEN, mayHaveForgotten, type Receipt, receiptsOf } from './receipts.ts'

/** Returns each node's last command for the change, by the node's name. */
function lastTurns({ runs }: History, change: string): Map<string, Receipt> {
  const turns = runs
    .filter((entry) => isSameChange(entry.change ?? '', change))
    .flatMap(({ run, users, nodes }) =>
      nodes.flatMap(({ node, outcome, time }): [string, Receipt][] => {
        const cause = `${FORGOTTEN}; the history shows its turn`
        const turn = time && {
          change,
          run,
          user: users.join(', '),
          time,
          succeededAt: time,
          seconds: 0,
          outcome,
          cause,
        }
        return turn ? [[node, turn]] : []
      }),
    )
  return new Map(turns)
}

/** Returns the nodes as if they still had the receipt. A Node that is younger than the turn is another machine under the same name. */
export function withRecalledReceipts(nodes: readonly Node[], history: History, change: string): Node[] {
  const turns = lastTurns(history, change)
  return nodes.map((node) => {
    const { name, annotations, creationTimestamp = '' } = node.metadata
    const turn = turns.get(name)
    const isSuccess = turn?.outcome === 'Succeeded' || turn?.outcome === 'Assumed'
    if (!isSuccess || creationTimestamp > turn.time || !mayHaveForgotten(node, change)) return node
    const receipts = JSON.stringify([turn, ...receiptsOf(node)])
    return { ...node, metadata: { ...node.metadata, annotations: { ...annotations, [Annotation.receipts]: receipts } } }
  })
}
