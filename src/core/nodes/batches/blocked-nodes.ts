/** Workers that are known to be blocked. They go last, so that they keep no other node from being done. */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { memoize } from '../../../base/memoize.ts'
import { budgetState } from '../../drain/budgets.ts'
import { belongsToNode, hasEmptyDir, podName } from '../../drain/pod.ts'
import { previewDrain } from '../../drain/preview.ts'
import type { SchedulingFacts } from '../../placement/model.ts'
import { irreplaceableMembers } from '../availability/last-replica.ts'
import { startsFirst } from '../availability/start-first.ts'
import { allWorkloads, budgetsCovering, nodeNameOf, podsByController } from '../availability/workloads.ts'
import { drainPolicyOf } from '../limits/drain-policy.ts'
import { roomProblem } from '../limits/room.ts'
import type { ClusterNode } from '../model.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { isForced } from '../state/run-facts.ts'

/** A search that finds no room checks every node, so only this many nodes without room are passed over. */
const MOST_WITHOUT_ROOM = 50

interface Findings {
  undrainable?: ReadonlyMap<string, string>
  readonly withoutRoom: Set<string>
}

/** A plan asks again for each of its batches, so the answers are kept with the observation. */
const findingsOf = memoize((_observation: SchedulingFacts): Findings => ({ withoutRoom: new Set() }))

/** By node: why its drain would fail, unless a budget is lifted meanwhile. */
export function undrainableNodes(facts: RunFacts): ReadonlyMap<string, string> {
  const { scheduling } = facts.observed
  if (scheduling === undefined || isForced(facts)) return new Map()
  const findings = findingsOf(scheduling)
  findings.undrainable ??= findUndrainable(facts, scheduling)
  return findings.undrainable
}

function findUndrainable(facts: RunFacts, { pods: all, budgets }: SchedulingFacts): Map<string, string> {
  const policy = drainPolicyOf(facts.observed.cluster)
  // Replicas are alike, so one pod of each controller shows whether the others are worth a look.
  const isSuspect = (pod: TrimmedPod): boolean => {
    const covering = budgetsCovering(facts, pod)
    const losesData = !policy.deleteEmptyDirData && hasEmptyDir(pod)
    return (
      !belongsToNode(pod) && (losesData || covering.length > 1 || covering.some((one) => budgetState(one) === 'never'))
    )
  }
  const pods = [...podsByController(all)].flatMap(([uid, own]) => (!uid || own.slice(0, 1).some(isSuspect) ? own : []))
  const nodes = [...new Set(pods.map(nodeNameOf))]
  const input = { nodes, pods, budgets, policy, daemonSets: undefined }
  const previews = previewDrain({ ...input, startsFirst: (pod) => startsFirst(facts, pod) }, facts.now)
  const blocking = previews.flatMap(({ findings }) => findings.filter(({ blocks }) => blocks))
  const members = allWorkloads(facts)
    .flatMap((workload) => irreplaceableMembers(facts, workload))
    .map((pod) => ({
      node: nodeNameOf(pod),
      message: `${podName(pod)} is not recreated while an earlier member is not Ready`,
    }))
  return new Map([...members, ...blocking].map(({ node, message }) => [node, message]))
}

/** 0 if nothing is known against the node, 1 if its drain is expected to fail, 2 if it has failed, and 3 if it cannot even begin. */
export function blockageOf(facts: RunFacts): (member: ClusterNode) => number {
  const { scheduling, cluster } = facts.observed
  const undrainable = undrainableNodes(facts)
  const failed = new Set(cluster.status?.failedNodes)
  const withoutRoom = scheduling && findingsOf(scheduling).withoutRoom
  return ({ name }) => {
    if (withoutRoom?.has(name)) return 3
    return failed.has(name) ? 2 : Number(undrainable.has(name))
  }
}

/** Returns true if it finds that the node's pods have no place, which `blockageOf` reports from then on. */
export function discoverNoRoom(facts: RunFacts, member: ClusterNode): boolean {
  const { scheduling } = facts.observed
  const known = scheduling && findingsOf(scheduling).withoutRoom
  if (known === undefined || known.has(member.name) || known.size >= MOST_WITHOUT_ROOM) return false
  if (roomProblem(facts, [member]) === undefined) return false
  known.add(member.name)
  return true
}
