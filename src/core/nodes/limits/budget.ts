/** Computes how many nodes of a group may be unavailable at a time, for whatever cause, and which ones are. */

import { resolveIntOrPercent } from '../../../api/quantity.ts'
import type { NodeGroup } from '../../../api/v1alpha1/managed-cluster.ts'
import type { ClusterNode } from '../model.ts'
import { hasRestarted, neverWentDown } from '../state/node-progress.ts'
import { hasNode, isServing, type RunFacts } from '../state/run-facts.ts'
import { isJoining } from './joining.ts'
import { isSetAside, troubledNodes } from './set-aside.ts'

/** Resolves a number or a percentage of the group. It rounds down, but returns at least 1. */
export const resolveAmount = (amount: number | string, of: number): number =>
  Math.max(1, resolveIntOrPercent(amount, of, 'down'))

/**
 * Returns how many nodes of the group may be unavailable at once: 1 for control and etcd nodes, and for workers
 * `min(maxUnavailable, workers - 1)`, but at least 1. A cluster's only worker is protected in `left-out.ts` instead.
 */
export function budgetOf(facts: RunFacts, groupName: string): number {
  return groupBudget(facts.groups.get(groupName), {
    asked: facts.observed.operation.spec.maxUnavailable,
    members: facts.byGroup.get(groupName)?.length ?? 0,
    workers: facts.counts.worker,
  })
}

interface GroupNumbers {
  /** The operation's `maxUnavailable`, which overrides that of the group. */
  readonly asked: number | string | undefined
  /** The number of nodes in the group. */
  readonly members: number
  /** The number of workers in the cluster. */
  readonly workers: number
}

export function groupBudget(group: NodeGroup | undefined, { asked, members, workers }: GroupNumbers): number {
  if (group === undefined || group.type !== 'worker') return 1
  return Math.max(1, Math.min(resolveAmount(asked ?? group.maxUnavailable, members), workers - 1))
}

/**
 * Returns the group's nodes that are not serving. That includes a node that this operation has taken down and whose
 * Ready condition is merely stale. An unreachable node that is to be removed anyway does not count, nor a joining one.
 */
export const unavailableIn = (facts: RunFacts, group: string): ClusterNode[] =>
  (facts.entries.size > 0
    ? (facts.byGroup.get(group) ?? [])
    : troubledNodes(facts).filter((one) => one.group === group)
  ).filter(
    (member) =>
      (!isServing(member) && !isSetAside(facts, member) && !isJoining(facts, member)) || isComingBack(facts, member),
  )

function isComingBack(facts: RunFacts, member: ClusterNode): boolean {
  const entry = facts.entries.get(member.name)
  return entry !== undefined && hasNode(member) && !hasRestarted(entry, member) && !neverWentDown(facts, entry, member)
}
