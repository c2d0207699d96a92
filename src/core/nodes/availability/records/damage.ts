/**
 * Records the damage of an operation: the workloads and DaemonSets that it left with too few Ready pods. The next
 * operation, whoever starts it, normally takes down no healthy node until they have recovered.
 */

import type { TrimmedPod } from '../../../../api/builtin/pod.ts'
import { hasReadyCondition } from '../../../../api/node-facts.ts'
import type { Damage } from '../../../../api/v1alpha1/inherited-status.ts'
import type { Outcome } from '../../../../api/v1alpha1/managed-cluster-status.ts'
import { NodeReason } from '../../../../api/v1alpha1/node-reasons.ts'
import { memoize } from '../../../../base/memoize.ts'
import { omitUndefined } from '../../../../base/omit-undefined.ts'
import { someOf } from '../../../../base/some-of.ts'
import { overriddenBudgets } from '../../../drain/budgets.ts'
import type { DaemonSet } from '../../../placement/model.ts'
import { isRolledBack, isUndoing } from '../../limits/repair.ts'
import { isWork } from '../../limits/work.ts'
import type { ClusterNode } from '../../model.ts'
import { notInService } from '../../state/ledger.ts'
import { isAutomatic } from '../../state/operation.ts'
import { howToAccept, isAcceptedByAnnotation } from '../../state/overrides.ts'
import { named, type Problem } from '../../state/problem.ts'
import { differs, type RunFacts } from '../../state/run-facts.ts'
import { bounded, merged } from '../../state/stored-lists.ts'
import { blamedNodes, isSuspect } from '../../state/suspect.ts'
import { absentDaemons, awaitedDaemonSets, lostDaemons } from '../daemons.ts'
import { lacksNode } from '../pod-health.ts'
import { podState } from '../pod-state.ts'
import { optsIn } from '../start-first.ts'
import {
  describeMissingPrimary,
  describeShortage,
  disturbedWorkloads,
  serviceWithoutPrimary,
  shortfall,
  type WorkloadHealth,
  waitsForBatch,
  workloadHealth,
} from '../workload-health.ts'
import {
  budgetsCovering,
  findWorkload,
  isNewRevision,
  nameWithKind,
  nodeNameOf,
  UNKNOWN_REVISION,
  unreadableWorkloads,
  workloadOfPod,
  workloadRecords,
} from '../workloads.ts'

const generationOf = ({ metadata }: DaemonSet): string => String(metadata.generation ?? 0)

/**
 * Describes what a damaged workload or DaemonSet still lacks: Ready pods, or a primary behind one of the workload's
 * Services. Returns undefined if it has recovered, was deleted or has a new revision.
 */
function describeDamage(
  facts: RunFacts,
  { uid, name, revision, ready = 0, nodes, primaryOf }: Damage,
): string | undefined {
  if (nodes !== undefined) {
    const sets = awaitedDaemonSets(facts).filter((set) => set.metadata.uid === uid && generationOf(set) === revision)
    const isAccepted = (node: string): boolean => facts.byName.get(node)?.machine?.command?.isSetAside === true
    const lacking = nodes.filter((node) => !isAccepted(node) && absentDaemons(facts, node, sets).length > 0)
    return lacking.length === 0 ? undefined : `${name} is not Ready on ${named(lacking)}`
  }
  const workload = findWorkload(facts, uid)
  if (workload === undefined || isNewRevision(revision, workload.revision)) return undefined
  const health = workloadHealth(facts, workload)
  const isExcused = (pod: TrimmedPod): boolean =>
    (!facts.requires.room && lacksNode(pod)) || podState(facts, pod).excuse === 'VolumeDiscarded'
  if (shortfall(health, ready, isExcused) > 0) return describeShortage(facts, health, ready)
  const service = serviceWithoutPrimary(facts, workload, primaryOf)
  return service && describeMissingPrimary(workload, service)
}

/**
 * Returns the workloads and DaemonSets that earlier operations left with too few Ready pods, unless they have recovered
 * or a user has accepted that.
 */
export const remainingDamage = memoize((facts: RunFacts): Damage[] => {
  const { cluster, scheduling } = facts.observed
  const isUnknown = scheduling === undefined || unreadableWorkloads(facts) !== undefined
  return (facts.requires.repair ? (cluster.status?.damage ?? []) : []).filter(
    (one) => !isAcceptedByAnnotation(cluster, one) && (isUnknown || describeDamage(facts, one) !== undefined),
  )
})

function damageTo(facts: RunFacts, { workload, baseline: ready, unreadyOnNodes }: WorkloadHealth): Damage {
  const { uid, name } = workload
  const { owner, services, primaryOf, revision } = workloadRecords(facts.lock).get(uid) ?? {}
  const failingOn = [...new Set(unreadyOnNodes.flatMap((pod) => facts.byName.get(nodeNameOf(pod)) ?? []))]
    .filter((member) => !isWork(facts, member) || blamedNodes(facts.lock).includes(member.name))
    .map((member) => member.name)
  return omitUndefined<Damage>({
    uid,
    name,
    ready,
    owner,
    services,
    primaryOf,
    // A Deployment that starts its new pod first is recorded with its current revision, because Kobe's own restart made that revision.
    revision: (optsIn(facts, workload) ? undefined : revision) ?? workload.revision ?? UNKNOWN_REVISION,
    since: facts.lock.startedAt,
    failingOn: bounded(failingOn),
  })
}

/** Returns the `status.damage` to write when the operation ends: the workloads and DaemonSets that still have too few Ready pods. */
export function damageAfter(facts: RunFacts, { phase }: Outcome): Damage[] | undefined {
  const { observed, lock } = facts
  const earlier = remainingDamage(facts)
  // A manual operation that succeeded adds no records. If a workload lacks pods then, the user has allowed that with an override.
  if (observed.scheduling === undefined || (phase === 'Succeeded' && !isAutomatic(observed.operation)))
    return bounded(earlier)
  const daemons = Map.groupBy(
    lostDaemons(facts, () => true),
    ({ set }) => set,
  )
  const damage: Damage[] = [
    ...disturbedWorkloads(facts).flatMap((health) => (health.shortage ? damageTo(facts, health) : [])),
    ...[...daemons].map(([set, lost]) => ({
      uid: set.metadata.uid,
      name: nameWithKind('DaemonSet', set),
      revision: generationOf(set),
      since: lock.startedAt,
      nodes: lost.map(({ node }) => node.name),
    })),
  ]
  // An earlier record overrides the new one, because this operation may have started when the workload already lacked pods.
  return bounded(merged(damage, earlier))
}

/**
 * Returns true if the node is returning to settings that worked: the previous ones, or a new target that other nodes
 * of its group already match.
 */
function isReverted(facts: RunFacts, member: ClusterNode, { since }: Damage): boolean {
  if (isRolledBack(facts, member)) return true
  const { targetSince = '' } = facts.observed.cluster.status?.policy ?? {}
  const siblings = facts.byGroup.get(member.group) ?? []
  return targetSince > since && differs(facts, member) && siblings.some((other) => !differs(facts, other))
}

/**
 * Returns true if a manual operation may repair a workload or DaemonSet by changing this node again: an earlier
 * operation left its pod failing there, and the node runs no Ready pod of that workload.
 */
export const isDamaged = (facts: RunFacts, { name }: ClusterNode): boolean =>
  !isAutomatic(facts.observed.operation) &&
  remainingDamage(facts).some(({ uid, nodes, failingOn }) => {
    if (!(nodes ?? failingOn)?.includes(name)) return false
    const workload = findWorkload(facts, uid)
    return workload === undefined || !workloadHealth(facts, workload).ready.some((pod) => nodeNameOf(pod) === name)
  })

/**
 * Returns true if the pod stays on its node while a rollback restarts that node. A budget refuses to evict unready pods
 * as long as its workload is short, so the change that made them unready could otherwise never be taken back. The pod
 * serves nobody, and the budget does not count it as healthy.
 */
export function staysThroughRollback(facts: RunFacts, pod: TrimmedPod): boolean {
  const { damage } = facts.observed.cluster.status ?? {}
  if (damage === undefined || facts.profile.fate !== 'Returns' || hasReadyCondition(pod)) return false
  const member = facts.byName.get(nodeNameOf(pod))
  if (member === undefined || !isRolledBack(facts, member)) return false
  const isDamagedWorkload = damage.some(({ uid }) => uid === workloadOfPod(facts, pod)?.uid)
  return isDamagedWorkload && overriddenBudgets(pod, [pod], budgetsCovering(facts, pod)).length > 0
}

function problemOf(facts: RunFacts, damage: readonly Damage[]): Problem | undefined {
  const remaining = damage.flatMap((one) => describeDamage(facts, one) ?? [])
  if (remaining.length === 0) return undefined
  const { damagedSince, acceptDamage = howToAccept(damage) } = facts.profile.words
  const message = `since ${damagedSince}, ${someOf(remaining)}: repair it, or ${acceptDamage}`
  return { reason: NodeReason.DamageRemains, message }
}

/**
 * Returns a problem if these nodes must not go down because workloads still lack pods after an earlier operation. There
 * is none if all of the nodes are being repaired or rolled back.
 */
export function damageProblem(facts: RunFacts, going: readonly ClusterNode[]): Problem | undefined {
  const isUntouched = (member: ClusterNode): boolean =>
    notInService(facts.observed, member) === undefined &&
    member.node?.mark === undefined &&
    !isDamaged(facts, member) &&
    !isSuspect(member)
  const holds = (damage: Damage): boolean => going.some((one) => isUntouched(one) && !isReverted(facts, one, damage))
  return problemOf(facts, remainingDamage(facts).filter(holds))
}

/**
 * Returns a problem if the machine of a drained node must stay, because workloads still lack pods after an earlier
 * operation. A resume reaches such a node without the checks of a new batch. Workloads whose pods wait for the node's
 * replacement do not count.
 */
export function damageBeforeRemoval(facts: RunFacts, member: ClusterNode): Problem | undefined {
  const waits = (uid: string): boolean =>
    findWorkload(facts, uid)?.pods.some((pod) => lacksNode(pod) && waitsForBatch(facts, pod)) === true
  const holds = (one: Damage): boolean => !waits(one.uid) && !isReverted(facts, member, one)
  return isDamaged(facts, member) ? undefined : problemOf(facts, remainingDamage(facts).filter(holds))
}

/** Returns why automatic mode must not take down these nodes, or undefined if it may. */
export const automaticProblem = (facts: RunFacts, going: readonly ClusterNode[]): Problem | undefined =>
  damageProblem(facts, going) ?? suspectProblem(facts, going)

/**
 * Returns a problem if an earlier change has probably broken a node, unless `going` only repairs nodes. The workloads
 * may have recovered elsewhere, so automatic mode would otherwise apply the same change to the next node.
 */
function suspectProblem(facts: RunFacts, going: readonly ClusterNode[]): Problem | undefined {
  const isRepair = (member: ClusterNode): boolean =>
    notInService(facts.observed, member) !== undefined ||
    (isSuspect(member) && (facts.profile.launchesMachines || differs(facts, member)))
  const suspects = going.every(isRepair) ? [] : facts.observed.members.filter(isSuspect)
  if (suspects.length === 0) return undefined
  const message = `an earlier change has probably broken ${named(suspects)}: repair that and start a rollout yourself, or use \`kubectl uncordon\``
  return { reason: NodeReason.NodeSuspect, message }
}

/**
 * Returns a problem if workloads still lack pods after an earlier operation, which keeps a manual operation from
 * succeeding after its last node.
 */
export const unsettledDamage = (facts: RunFacts): Problem | undefined =>
  isAutomatic(facts.observed.operation) || isUndoing(facts) ? undefined : problemOf(facts, remainingDamage(facts))
