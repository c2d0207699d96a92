/**
 * Splits the nodes of an operation into ordered stages. A batch never spans two stages.
 *
 * Except in an upgrade, nodes that are down go first, whatever their group. Each group is split by the service tiers in
 * `order`. Nodes with long-running jobs follow the other groups of their type. A rotation also alternates between
 * zones, and ends with the operator's own node. A restart ends with the workers that are not Ready, if
 * `repair.unreadyWorkers` lets the others proceed without them, and then with those that an autoscaler is removing.
 */

import type { NodeGroup } from '../../../api/v1alpha1/node-group.ts'
import { isPostponed } from '../availability/long-jobs.ts'
import { budgetOf, unavailableIn } from '../limits/budget.ts'
import { isDead } from '../limits/repair.ts'
import type { ClusterNode } from '../model.ts'
import { isBeingRemoved } from '../state/in-service.ts'
import { notInService } from '../state/ledger.ts'
import { isRunning, isServing, type RunFacts } from '../state/run-facts.ts'

export interface Stage {
  readonly group: NodeGroup
  readonly candidates: readonly ClusterNode[]
  /** A key that is equal for the worker stages that `order` does not rank against each other. Such stages may swap places. */
  readonly tier?: string | undefined
}

const DOWN = -1

export function inStages(facts: RunFacts, groups: readonly Stage[]): Stage[] {
  const replaces = facts.profile.launchesMachines
  // An upgrade does not move nodes that are down to the front, because no kubelet may be newer than an API server.
  const downGoFirst =
    !facts.profile.changesVersion && groups.slice(1).some(({ candidates }) => !candidates.every(isServing))
  const byTier = (members: readonly ClusterNode[]) => Map.groupBy(members, (member) => tierOf(facts, member))
  const stages = groups.flatMap(({ group, candidates }, index) => {
    const endOfType = groups.findLastIndex((other) => other.group.type === group.type) + 0.5
    const positionOf = (member: ClusterNode): number => {
      if (goesLast(facts, member)) return groups.length + Number(mayNeedNoTurn(facts, member))
      if (downGoFirst && !isServing(member)) return index - groups.length
      return isPostponed(facts, member) ? endOfType : index
    }
    return [...Map.groupBy(candidates, positionOf)].flatMap(([position, members]) =>
      [...byTier(members)].map(([tier, own]) => ({ position, tier, group, own })),
    )
  })
  return stages
    .sort((a, b) => a.position - b.position || a.tier - b.tier)
    .map(({ group, own, tier }) => ({
      group,
      candidates: replaces ? acrossZones(own) : own,
      tier:
        group.type !== 'worker' ||
        tier === DOWN ||
        own.some((one) => isPostponed(facts, one) || mayNeedNoTurn(facts, one))
          ? undefined
          : `${orderOf(facts, group)}/${tier}`,
    }))
}

/**
 * Returns true for a NotReady worker that should go last. A restart may well fail to bring it back, which would stop
 * the operation before the healthy workers are done.
 */
function isPutOff(facts: RunFacts, member: ClusterNode): boolean {
  const { type, group, node } = member
  if (facts.spec.repair?.unreadyWorkers !== 'CountInGroup' || !facts.profile.rollsGroups) return false
  // A retirement does not wait for a node to come back, so a dead node is not postponed. It could otherwise be stuck
  // behind a blocked node.
  if (facts.profile.fate !== 'Returns' && isDead(facts, member)) return false
  const isSilent = type === 'worker' && isRunning(member) && node?.ready === false && node.mark === undefined
  // A changed node that is down again is waited for, and is no reason to risk this one early.
  const down = isSilent ? unavailableIn(facts, group).filter(({ name }) => !facts.lock.changed?.includes(name)) : []
  return isSilent && down.length < budgetOf(facts, group)
}

/** Returns true for a worker that an autoscaler is removing. It will probably be gone before all others are done. */
export const mayNeedNoTurn = ({ profile }: RunFacts, { type, node }: ClusterNode): boolean =>
  profile.fate === 'Returns' && type === 'worker' && node?.mark === undefined && isBeingRemoved(node)

const orderOf = ({ spec }: RunFacts, { name, type }: NodeGroup): number =>
  spec.order.findIndex((entry) => entry === name || entry === type)

const goesLast = (facts: RunFacts, member: ClusterNode): boolean =>
  facts.profile.launchesMachines
    ? member.node?.holdsOperator === true && tierOf(facts, member) !== DOWN
    : isPutOff(facts, member) || mayNeedNoTurn(facts, member)

function tierOf({ observed, profile }: RunFacts, member: ClusterNode): number {
  if (profile.launchesMachines && notInService(observed, member) !== undefined) return DOWN
  return isServing(member) ? (member.workload?.tier ?? 0) : 0
}

/**
 * Orders the nodes so that the zone with the most nodes left goes next. This alternates between zones without a record
 * of earlier batches.
 */
function acrossZones(members: readonly ClusterNode[]): ClusterNode[] {
  return [...Map.groupBy(members, ({ zone }) => zone ?? '')]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([, own]) => own.map((member, index) => ({ member, left: own.length - index })))
    .sort((a, b) => b.left - a.left)
    .map(({ member }) => member)
}
