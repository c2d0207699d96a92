/** Says which nodes a run leaves cordoned, and why. */

import type { Node } from '../api/builtin/node.ts'
import { idleFacts } from '../controllers/cluster/members.ts'
import { describeUnfinished, isLeftCordoned } from '../core/maintain/end/account.ts'
import { staysCordoned } from '../core/maintain/end/plan-run-end.ts'
import { clusterWords, type MaintainRequest } from '../core/maintain/maintain-request.ts'
import { lastTurnOf } from '../core/maintain/receipts/last-turn.ts'
import { changeOf, isFinished, isSameChange, type RunRecord } from '../core/maintain/record/record.ts'
import { isRetired } from '../core/maintain/retire/retired-nodes.ts'
import { isSuspectOfRun, leftCordonsOf } from '../core/maintain/turns/node-changes.ts'
import { awaitsUncordon } from '../core/nodes/neighbours/guards.ts'

export interface CordonedNode {
  readonly node: string
  readonly why: string
  /** Set if Kobe also keeps the node out of the load balancers. */
  readonly isExcluded?: true
}

export function cordonedNodes(
  nodes: readonly Node[],
  record: RunRecord | undefined,
  request: MaintainRequest,
): CordonedNode[] {
  return nodes
    .filter((node) => isLeftCordoned(node, record))
    .map((node) => ({
      node: node.metadata.name,
      why: whyCordoned(node, record, request),
      ...(staysExcluded(node, record) && { isExcluded: true }),
    }))
}

function staysExcluded(node: Node, record: RunRecord | undefined): boolean {
  const facts = idleFacts(node)
  return (
    facts.guards?.loadBalancers === 'ours' &&
    (staysCordoned(node, record) || isSuspectOfRun(node) || awaitsUncordon(facts))
  )
}

/** Returns the changes that keep the node cordoned, unless this run's own unfinished command says more. */
function awaitedOn(node: Node, record: RunRecord | undefined): string[] {
  const command = record?.commands.get(node.metadata.name)
  if (command !== undefined && !isFinished(command)) return []
  const isDone = (change: string): boolean => !!command && !!record && isSameChange(change, changeOf(record.options))
  // The run that has gone ahead of this one still has its own mark on the node.
  const { change, outcome = 'Succeeded', run } = lastTurnOf(node) ?? {}
  const ofOtherRun = change && outcome !== 'Succeeded' && run !== record?.id ? [change] : []
  return [...new Set([...leftCordonsOf(node), ...ofOtherRun])].filter((one) => !isDone(one))
}

function whyCordoned(node: Node, record: RunRecord | undefined, request: MaintainRequest): string {
  const { name } = node.metadata
  const command = record?.commands.get(name)
  if (isSuspectOfRun(node) && !staysCordoned(node, record))
    return record?.options.retirement ? 'moved pods have failed on it' : 'its command has probably broken it'
  const awaited = awaitedOn(node, record)
  if (awaited.length > 0)
    return `the change ${awaited.join(' and ')} has not succeeded on it, and its next success there lifts the cordon`
  if (command === undefined) return 'there is no record of its command'
  if (isFinished(command) && isRetired(node)) return 'it is done, but `kobe node retire` has retired it'
  if (isFinished(command))
    return `it is done, but Kobe removes only its own cordons, so no pod has tried it yet; use \`kubectl uncordon ${name}${clusterWords(request)}\``
  return describeUnfinished(command)
}

export const describeCordoned = ({ node, why }: CordonedNode): string => `${node} stays cordoned: ${why}`
