import { servedClaims, volumeGroupsOf } from '../../drain/successors.ts'
import { nodesSharingDaemons, nodesSharingWorkloads } from '../availability/blocking-pods.ts'
import { nodesStillUp } from '../availability/workloads.ts'
import { copiesAtRisk } from '../limits/local-data.ts'
import { crowdedOut, placementsOf, podsWithoutRoom } from '../limits/room.ts'
import type { ClusterNode } from '../model.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { podsOn } from '../state/run-facts.ts'
import { surges } from '../state/surge.ts'

/** Returns the nodes that cannot be drained together with the others. */
function misfits(facts: RunFacts, members: readonly ClusterNode[]): Set<string> {
  const placements = placementsOf(facts, members)
  const placeAlone = (node: string) =>
    placementsOf(
      facts,
      members.filter(({ name }) => name === node),
    )
  return new Set([
    ...podsWithoutRoom(facts, placements).map(({ from }) => from),
    ...crowdedOut(facts, members),
    ...nodesSharingWorkloads(facts, placements, placeAlone),
    ...(facts.profile.launchesMachines && surges(facts, members) ? [] : nodesSharingDaemons(facts, members)),
    ...copiesAtRisk(facts.observed, members).map(({ node }) => node),
  ])
}

/** Returns those of the nodes that can go together. At least one is kept, so that the preflight checks report what blocks it. */
export function safeTogether(facts: RunFacts, members: readonly ClusterNode[]): readonly ClusterNode[] {
  const blocked = members.length <= 1 ? new Set() : misfits(facts, members)
  if (blocked.size === 0) return members
  const rest = members.filter(({ name }) => !blocked.has(name))
  return rest.length === 0 ? members.slice(0, 1) : safeTogether(facts, rest)
}

/** How many nodes are passed over in one reconcile. Each costs a prediction of where the pods would go. */
const MAX_PASSED_OVER = 12

/**
 * Returns up to `size` of the candidates that can join the nodes in progress. Their pods must all fit elsewhere, because
 * a pod that waits for its own node would keep every further node from beginning.
 */
export function fitToJoin(facts: RunFacts, candidates: readonly ClusterNode[], size: number): ClusterNode[] {
  const draining = nodesStillUp(facts).filter(({ drain }) => drain?.outcome !== 'Drained')
  const joining: ClusterNode[] = []
  for (const [tried, candidate] of candidates.entries()) {
    if (joining.length >= size || tried - joining.length >= MAX_PASSED_OVER) break
    const going = [...draining, ...joining, candidate]
    const fits = placementsOf(facts, going).every(({ verdict }) => verdict !== 'Waits')
    if (fits && misfits(facts, going).size === 0) joining.push(candidate)
  }
  return joining
}

/**
 * Lets a rotation take one node at a time of each workload and Service whose pods have volumes. A drain moves one such
 * pod at a time, and two concurrent drains would move two.
 */
export function oneVolumeEach(facts: RunFacts, candidates: readonly ClusterNode[]): readonly ClusterNode[] {
  if (!facts.profile.launchesMachines) return candidates
  const keysOf = ({ name, workload }: ClusterNode): string[] =>
    (workload?.stateful ? podsOn(facts, name) : [])
      .filter((pod) => servedClaims(pod).length > 0)
      .flatMap((pod) => volumeGroupsOf(pod, facts.observed.scheduling?.services))
  const taken = new Set(nodesStillUp(facts).flatMap(keysOf))
  return candidates.filter((member) => {
    const keys = keysOf(member)
    if (keys.some((key) => taken.has(key))) return false
    for (const key of keys) taken.add(key)
    return true
  })
}
