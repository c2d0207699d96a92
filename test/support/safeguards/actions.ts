/** Records what happens to the nodes, pods and machines of a cell, so that a refactoring can show that it has changed none of that. */

import type { Stored } from '../../explore/clusters/api-server.ts'
import { appOf, type Cell } from './cell.ts'

const EXCLUDED = 'node.kubernetes.io/exclude-from-external-load-balancers'

/** The name of a new machine depends on UIDs, and so on the number of earlier writes. */
const steady = (name: string): string => name.replace(/^messy-.*/, 'new')

function stateOf({ metadata: { labels, annotations = {} }, spec }: Stored): string {
  const taints = (spec?.taints ?? []).map(({ key }: Stored) => key).filter((key: string) => key.includes('kobe'))
  const isSuspect = 'kobe.kunobi.ninja/suspected-by' in annotations
  const marks = [spec?.unschedulable && 'cordoned', EXCLUDED in labels && 'excluded', isSuspect && 'suspect', ...taints]
  return marks.filter(Boolean).join(', ') || 'free'
}

export function recordActions(cell: Cell): void {
  cell.onEviction((pod) => cell.note(`a pod of ${appOf(pod)} is evicted from ${steady(pod.spec.nodeName)}`))
  cell.onDown((name) => cell.note(`${steady(name)} goes down`))
  cell.api.listeners.push(({ type, object, old }) => {
    if (object.kind !== 'Node') return
    const name = steady(object.metadata.name)
    if (type !== 'MODIFIED') cell.note(`${name} is ${type.toLowerCase()}`)
    else if (stateOf(object) !== stateOf(old)) cell.note(`${name} is ${stateOf(object)}`)
  })
}
