/**
 * Evaluates the obstacles that a provider reports, so that no machine is removed if its cloud would refuse the
 * replacement or undo the removal. They are checked when an operation starts, and before each batch of a rotation.
 */

import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { Note } from '../../plan.ts'
import { queuedNodes, workOf } from '../batches/pick-batch.ts'
import type { ClusterNode } from '../model.ts'
import { LAGGING_AUTOSCALER, type ProviderObstacle } from '../provider-facts.ts'
import { scalingGroupOf, surgeRoom } from '../state/ledger.ts'
import { fitStatus } from '../state/outcome.ts'
import { missingData, type Problem } from '../state/problem.ts'
import { hasMachine, type RunFacts } from '../state/run-facts.ts'
import { note } from '../state/step.ts'
import { isSpareMember, surges } from '../state/surge.ts'
import { scaleTarget } from '../targets/scale-target.ts'

const concerns = ({ group, machineIds }: ProviderObstacle, member: ClusterNode): boolean =>
  member.group === group && (machineIds?.includes(member.machine?.id ?? '') ?? true)

const describe = (obstacles: readonly ProviderObstacle[]): string[] => [
  ...new Set(obstacles.map(({ message, fix }) => `${message}: ${fix}`)),
]

function matters(facts: RunFacts, { when }: ProviderObstacle, member: ClusterNode): boolean {
  const isScale = facts.profile.fate === 'Removed'
  if (when === 'Launching') return !isScale && !isSpareMember(facts, member)
  return hasMachine(member) && (when === undefined || isScale || surges(facts, [member]))
}

const inTheWay = (facts: RunFacts, leaving: readonly ClusterNode[]): ProviderObstacle[] =>
  (facts.observed.obstacles ?? []).filter(
    (one) => one.blocks && leaving.some((member) => concerns(one, member) && matters(facts, one, member)),
  )

/** Returns a problem if an obstacle keeps these nodes from being removed. Its reason is `NoData` if the provider could not check. */
export function obstacleProblem(facts: RunFacts, leaving: readonly ClusterNode[]): Problem | undefined {
  const { obstaclesError } = facts.observed
  if (obstaclesError !== undefined && leaving.length > 0)
    return { reason: NodeReason.NoData, message: `the provider could not check for obstacles: ${obstaclesError}` }
  const messages = describe(inTheWay(facts, leaving))
  return messages.length === 0
    ? undefined
    : { reason: NodeReason.ProviderRefused, message: fitStatus(messages.join('; ')) }
}

/**
 * Returns the nodes that the operation would terminate if it started now. To save work, it returns an empty list if the
 * provider reports neither obstacles nor an error.
 */
function allLeaving(facts: RunFacts): ClusterNode[] {
  const { observed, byName } = facts
  if (!(observed.obstacles?.length || observed.obstaclesError) || missingData(observed) !== undefined) return []
  if (facts.profile.launchesMachines) return queuedNodes(workOf(facts))
  return scaleTarget(observed)?.nodes.flatMap((name) => byName.get(name) ?? []) ?? []
}

export const obstacleRefusal = (facts: RunFacts): Problem | undefined => obstacleProblem(facts, allLeaving(facts))

/** Returns a note for each group whose surge an autoscaler limits to one machine. */
export function surgeLimitNotes(facts: RunFacts): Note[] {
  const { observed, profile } = facts
  const groups = new Set(profile.launchesMachines ? queuedNodes(workOf(facts)).map(({ group }) => group) : [])
  return [...groups]
    .filter((group) => scalingGroupOf(observed, group)?.hasLaggingAutoscaler && surgeRoom(observed, group) > 0)
    .map((group) =>
      note(NodeReason.Provisioning, `group ${group} gets one new machine at a time, because ${LAGGING_AUTOSCALER}`),
    )
}

/** Returns a warning for each obstacle that does not refuse this dry-run plan, although it may refuse another request. */
export function obstacleNotes(facts: RunFacts): Note[] {
  const { obstacles = [], members } = facts.observed
  const refusing = describe(inTheWay(facts, allLeaving(facts)))
  return describe(obstacles.filter((one) => members.some((member) => concerns(one, member))))
    .filter((message) => !refusing.includes(message))
    .map((message) => note(NodeReason.ProviderRefused, message, 'Warning'))
}
