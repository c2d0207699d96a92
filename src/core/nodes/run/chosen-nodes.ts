/**
 * Cordons and uncordons the nodes that `kobe node retire` has chosen. All of them are cordoned before the first
 * eviction, so that each pod moves only once.
 */

import { AUTOSCALER_GUARDS, guardNode, missingGuards } from '../neighbours/guards.ts'
import { forNodes, labelling } from '../neighbours/node-labels.ts'
import { nodeFence, releaseNode } from '../state/action.ts'
import { isDue } from '../state/command.ts'
import { isHeld } from '../state/node-progress.ts'
import { keepsEmptiedNodes } from '../state/profile.ts'
import type { RunFacts } from '../state/run-facts.ts'
import type { Step } from '../state/step.ts'
import { withoutRefused } from './refused-writes.ts'

/**
 * Returns a step that cordons the chosen nodes. Each stays in the load balancers until its own drain. They are
 * protected from autoscalers, because the pods have to return to them if the retirement fails.
 */
export function cordonChosenNodes(facts: RunFacts): Step | undefined {
  const actions = forNodes(facts, (node, member) => {
    if (!isDue(member) || facts.skipped.has(member.name)) return undefined
    return node.cordon === 'none'
      ? { kind: 'CordonNode', ...nodeFence(node), ...missingGuards(node, AUTOSCALER_GUARDS) }
      : guardNode(node, AUTOSCALER_GUARDS)
  })
  return labelling(actions, 'cordoning the chosen nodes')
}

/**
 * Returns a step that uncordons the chosen nodes that are not retired yet. It runs once a remaining node is suspected
 * of being broken, because the pods that moved there then need the chosen nodes again.
 */
export function reopenChosenNodes(facts: RunFacts): Step | undefined {
  if (!keepsEmptiedNodes(facts.profile)) return undefined
  const actions = forNodes(facts, (node, member) => (isDue(member) && isHeld(node) ? releaseNode(node) : undefined))
  return labelling(withoutRefused(facts, actions), 'returning the chosen nodes to service')
}

/** Returns the planned nodes that were deleted with their machine, in their turn or before it. They are not left out, because nothing is left to change. */
export function deletedNodes({ lock, observed, byName, entries }: RunFacts): string[] {
  const toGo = (observed.nodesKnown && observed.machinesKnown && observed.toGo) || []
  return [...new Set([...(lock.gone ?? []), ...toGo.filter((name) => !byName.has(name) && !entries.has(name))])]
}
