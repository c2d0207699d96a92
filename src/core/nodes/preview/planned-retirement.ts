/**
 * Extends the dry-run plan of `kobe node retire` with its refusals and the nodes to which each workload moves.
 */

import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { someOf } from '../../../base/some-of.ts'
import { needsNewPlace } from '../../drain/filters.ts'
import { ownerName, toleratesCordon } from '../../drain/pod.ts'
import type { PodPlacement } from '../../placement/model.ts'
import { placePods } from '../../placement/place-pods.ts'
import type { Note } from '../../plan.ts'
import { MAX_NAMED } from '../availability/records/interruptions.ts'
import { foreseenDaemonsProblem } from '../availability/served-daemons.ts'
import { podsOfController } from '../availability/workloads.ts'
import { dataProblem } from '../limits/local-data.ts'
import { describePreemption, placementRequest, podsWithoutRoom, roomAdvice } from '../limits/room.ts'
import { isUnreachable, podsLeftOn } from '../limits/unreachable.ts'
import type { ClusterNode } from '../model.ts'
import type { PlannedMove, RolloutPlan } from '../state/cluster-insight.ts'
import { isDue } from '../state/command.ts'
import { makesRoom } from '../state/make-room.ts'
import { allOf, named, type Problem } from '../state/problem.ts'
import { keepsEmptiedNodes } from '../state/profile.ts'
import { isServing, podsOn, type RunFacts } from '../state/run-facts.ts'
import { note } from '../state/step.ts'
import { judgeIdleWorkloads } from './idle-workloads.ts'

/**
 * Returns the plan with the additions for a retirement, or unchanged for any other operation. `placements` are those of
 * all its batches.
 */
export function withRetirement(facts: RunFacts, plan: RolloutPlan, placements: readonly PodPlacement[]): RolloutPlan {
  if (!facts.profile.leavesNoPod) return plan
  const chosen = facts.observed.members.filter(isDue)
  const data = dataProblem(facts.observed, chosen)
  const daemons = facts.profile.fate === 'Removed' ? foreseenDaemonsProblem(facts, chosen) : undefined
  const idle = judgeIdleWorkloads(facts)
  const refusals = [
    plan.refused as Problem | undefined,
    data,
    roomRefusal(facts, chosen),
    daemons,
    idle.refusal,
  ].filter((problem) => problem !== undefined)
  return {
    ...plan,
    ...(refusals.length > 0 && { refused: allOf(refusals) }),
    moves: movesOf(facts, placements),
    notes: [
      ...plan.notes,
      ...idle.notes,
      ...returningPodNotes(facts, chosen),
      ...unreachableNotes(facts, chosen),
      ...karpenterNotes(facts, chosen),
    ],
  }
}

function byWorkload(facts: RunFacts, placements: readonly PodPlacement[]): Map<string, PodPlacement[]> {
  return Map.groupBy(placements, ({ controllerUid, pod: name }) => {
    const [pod] = podsOfController(facts, controllerUid)
    return pod === undefined ? name : ownerName(pod)
  })
}

/**
 * Returns a refusal if pods of the chosen nodes would fit on no remaining node. Pods of nodes that are already down are
 * not counted, because keeping those nodes would not help them.
 */
function roomRefusal(facts: RunFacts, chosen: readonly ClusterNode[]): Problem | undefined {
  const { scheduling } = facts.observed
  if (scheduling === undefined || !keepsEmptiedNodes(facts.profile)) return undefined
  const unplaced = podsWithoutRoom(facts, placePods(scheduling, placementRequest(facts, chosen.filter(isServing))))
  const causes = [...byWorkload(facts, unplaced)].flatMap(([workload, [first]]) => {
    if (first === undefined) return []
    return first.preemption ? describePreemption(first) : `${workload} fits on no staying node (${first.reason})`
  })
  const advice = makesRoom(facts)
    ? 'change those pods, because they could not run on a new node outside of the chosen ones either'
    : 'add nodes or change those pods; if an autoscaler adds nodes for Pending pods, use --make-room'
  return causes.length === 0
    ? undefined
    : { reason: NodeReason.NoRoom, message: `${someOf(causes, MAX_NAMED)}: ${roomAdvice(unplaced, advice)}` }
}

/**
 * Returns, for each workload, how many pods move and to which nodes. With `--replace`, a pod may move more than once,
 * and only its last destination counts.
 */
function movesOf(facts: RunFacts, placements: readonly PodPlacement[]): PlannedMove[] {
  const last = [...new Map(placements.map((one) => [one.pod, one])).values()]
  return [...byWorkload(facts, last)]
    .map(([workload, own]) => ({
      workload,
      pods: own.length,
      to: [...new Set(own.flatMap(({ to }) => to ?? []))].sort(),
      unplaced: own.filter(({ to }) => to === undefined).length,
      ...(own.some(({ needsRoom }) => needsRoom) && { needRoom: own.filter(({ needsRoom }) => needsRoom).length }),
    }))
    .sort((a, b) => b.unplaced - a.unplaced || a.workload.localeCompare(b.workload))
}

function returningPodNotes(facts: RunFacts, chosen: readonly ClusterNode[]): Note[] {
  const pods = chosen
    .flatMap(({ name }) => podsOn(facts, name))
    .filter((pod) => needsNewPlace(pod) && toleratesCordon(pod))
  const message = `the run stops if these pods come back to their drained node, because they tolerate the cordon: ${someOf([...new Set(pods.map(ownerName))], MAX_NAMED)}; remove that toleration, or add --force to let them go down with the node`
  return pods.length === 0 || facts.spec.drain.force ? [] : [note(NodeReason.NodeNotEmpty, message, 'Warning')]
}

function karpenterNotes({ profile }: RunFacts, chosen: readonly ClusterNode[]): Note[] {
  const managed = profile.fate === 'Replaced' ? chosen.filter(({ node }) => node?.guards?.karpenter) : []
  const message = `Karpenter manages ${named(managed)}, and adds nodes only for Pending pods, so no replacement may come: use --make-room in place of --replace`
  return managed.length === 0 ? [] : [note(NodeReason.NoRoom, message, 'Warning')]
}

function unreachableNotes(facts: RunFacts, chosen: readonly ClusterNode[]): Note[] {
  if (facts.profile.endedBy !== 'Command') return []
  return chosen.filter(isUnreachable).flatMap((member) => {
    const pods = podsLeftOn(facts, member)
    const message = `${member.name} is unreachable, so ${someOf(pods)} may still run there: your command must end its machine, because deleting only its Node can start a second copy`
    return pods.length === 0 ? [] : note(NodeReason.NodeNotEmpty, message, 'Warning')
  })
}
