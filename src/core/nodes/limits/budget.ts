/** How many nodes of a group may be unavailable at a time, whatever the cause, and how many are. */
import { resolveIntOrPercent } from '../../../api/quantity.ts'
import type { NodeGroup } from '../../../api/v1alpha1/managed-cluster.ts'
import type { ClusterNode } from '../model.ts'
import { hasRestarted, neverWentDown } from '../state/node-progress.ts'
import { hasNode, isServing, type RunFacts } from '../state/run-facts.ts'

/** Resolves a number or a percentage of the group. It rounds down, but returns at least 1. */
export const resolveAmount = (amount: number | string, of: number): number =>
  Math.max(1, resolveIntOrPercent(amount, of, 'down'))

/**
 * 1 for control and etcd nodes; `min(maxUnavailable, workers - 1)` for workers, at least 1. `left-out.ts` protects a single
 * worker.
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
  /** The number of members in the group. */
  readonly members: number
  /** The number of workers in the cluster. */
  readonly workers: number
}

export function groupBudget(group: NodeGroup | undefined, { asked, members, workers }: GroupNumbers): number {
  if (group === undefined || group.type !== 'worker') return 1
  return Math.max(1, Math.min(resolveAmount(asked ?? group.maxUnavailable, members), workers - 1))
}

/** Members of the group that do not serve: a stale Ready of a node that this run took down does not count. */
export const unavailableIn = (facts: RunFacts, group: string): ClusterNode[] =>
  (facts.byGroup.get(group) ?? []).filter((member) => !isServing(member) || isComingBack(facts, member))

function isComingBack(facts: RunFacts, member: ClusterNode): boolean {
  const entry = facts.entries.get(member.name)
  return entry !== undefined && hasNode(member) && !hasRestarted(entry, member) && !neverWentDown(facts, entry, member)
}
