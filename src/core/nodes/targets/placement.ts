/** Chooses the workers that a scale-down removes, and the zones in which a scale-up adds new ones. Both keep the zones balanced. */
import type { NodeGroup } from '../../../api/v1alpha1/managed-cluster.ts'
import { disruptionVeto } from '../limits/left-out.ts'
import { dataAtRisk } from '../limits/local-data.ts'
import type { ClusterNode, NodesObserved } from '../model.ts'
import { outOfDate } from '../state/out-of-date.ts'
import { isServing } from '../state/run-facts.ts'

const zoneSizes = (members: readonly ClusterNode[]): Map<string | undefined, number> =>
  new Map([...Map.groupBy(members, ({ zone }) => zone)].map(([zone, own]) => [zone, own.length]))

/** Ranks nodes for removal, lowest first. Nodes that are down or cordoned go first, and the node that runs Kobe's operator goes last. */
function rankOf(member: ClusterNode): number {
  if (!isServing(member) || member.node?.cordon !== 'none') return 0
  return member.node.holdsOperator ? 2 : 1
}

export function whyItStays(observed: NodesObserved, member: ClusterNode): string | undefined {
  const veto = disruptionVeto(member)
  return veto === undefined ? dataAtRisk(observed, [member])?.message : `${member.name} ${veto}`
}

/**
 * Returns up to `count` nodes to remove, preferring the lowest `rankOf`, then the largest zone, then outdated nodes,
 * then the newest. Nodes that must not be disrupted or have the only copy of a volume are never chosen.
 */
export function pickForRemoval(
  observed: NodesObserved,
  { name: group, settings }: NodeGroup,
  count: number,
): ClusterNode[] {
  const members = observed.members.filter((member) => member.group === group)
  const isOutdated = ({ machine }: ClusterNode): number => Number(outOfDate(machine, settings).length > 0)
  const age = ({ node, name }: ClusterNode): string => `${node?.createdAt} ${name}`
  const candidates = new Set(
    members
      .filter((member) => whyItStays(observed, member) === undefined)
      .sort((a, b) => isOutdated(b) - isOutdated(a) || (age(a) < age(b) ? 1 : -1)),
  )
  const sizes = zoneSizes(members)
  const sizeOf = ({ zone }: ClusterNode): number => sizes.get(zone) ?? 0
  const picked: ClusterNode[] = []
  while (picked.length < count && candidates.size > 0) {
    const next = [...candidates].reduce((best, one) =>
      (rankOf(one) - rankOf(best) || sizeOf(best) - sizeOf(one)) < 0 ? one : best,
    )
    candidates.delete(next)
    sizes.set(next.zone, sizeOf(next) - 1)
    picked.push(next)
  }
  return picked
}

/** Returns a zone for each new machine, always choosing the zone with the fewest nodes. The list is empty if the group has no zones. */
export function zonesForNew(members: readonly ClusterNode[], group: NodeGroup | undefined, count: number): string[] {
  const sizes = zoneSizes(members)
  const sizeOf = (zone: string): number => sizes.get(zone) ?? 0
  const zones = group?.selector.zones ?? [...sizes.keys()].filter((zone) => zone !== undefined).sort()
  return Array.from({ length: zones.length === 0 ? 0 : count }, () => {
    const smallest = zones.reduce((best, zone) => (sizeOf(zone) < sizeOf(best) ? zone : best))
    sizes.set(smallest, sizeOf(smallest) + 1)
    return smallest
  })
}
