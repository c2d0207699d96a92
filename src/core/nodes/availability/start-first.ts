/**
 * Moves a Deployment's pods by restarting it instead of evicting them, if it opts in and all of its Ready pods are on
 * the batch's nodes. Its own rolling update then stops the old pods once the new ones are Ready. Unlike raising the
 * number of replicas, a restart leaves nothing to undo.
 *
 *   nodes are cordoned -> the restart is stored in the batch -> the pod template is annotated -> the old pods stop
 */

import { isFinished, type TrimmedPod } from '../../../api/builtin/pod.ts'
import { resolveIntOrPercent } from '../../../api/quantity.ts'
import { controllerOf } from '../../../api/resource.ts'
import type { StartFirst } from '../../../api/v1alpha1/availability-status.ts'
import { Annotation, Label, OPERATOR_NAME } from '../../../api/v1alpha1/labels.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { budgetName } from '../../drain/budgets.ts'
import { lastingClaimsOf, podName, toleratesCordon } from '../../drain/pod.ts'
import { schedulingFailureOf } from '../../placement/pending-pods.ts'
import { placeAdditionalPod } from '../../placement/place-pods.ts'
import { hasRuleByZone } from '../../placement/placeholder-place.ts'
import { snapshotOf } from '../../placement/snapshot.ts'
import type { Note } from '../../plan.ts'
import { placementRequest } from '../limits/room.ts'
import type { ClusterNode } from '../model.ts'
import type { Placeholder } from '../room-facts.ts'
import type { NodeAction } from '../state/action.ts'
import { awaitsAutoscaler, makesRoom, mayGetNewNode } from '../state/make-room.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { note } from '../state/step.ts'
import { fullQuota } from './refusals/quotas.ts'
import { creationRefusal } from './refusals/refusals.ts'
import { causeOfShortage, workloadHealth } from './workload-health.ts'
import {
  budgetsCovering,
  leavingNodes,
  leavingWorkloads,
  nodeNameOf,
  selectsObject,
  type Workload,
  workloadOfPod,
} from './workloads.ts'

export type DeploymentWorkload = Extract<Workload, { kind: 'Deployment' }>

/**
 * Returns true if the workload is a Deployment that has opted to start its new pod before the old one stops.
 * Deployments that Kobe manages are excluded, because a second pod of a pool member would be a second cluster.
 */
export function optsIn({ spec, profile }: RunFacts, workload: Workload): workload is DeploymentWorkload {
  if (workload.kind !== 'Deployment' || profile.drainsPlainly) return false
  const { annotations, labels } = workload.object.metadata
  if (labels?.[Label.managedBy] === OPERATOR_NAME) return false
  const own = annotations?.[Annotation.startFirst]
  if (own !== undefined) return own.toLowerCase() === 'true'
  return spec.policy.startFirst !== undefined && selectsObject(spec.policy.startFirst, workload.object)
}

/** Returns why the Deployment cannot start a new pod while these nodes are drained, or undefined if it can. */
export function whyNotFirst(
  facts: RunFacts,
  workload: DeploymentWorkload,
  nodes: readonly string[],
): string | undefined {
  const [pod] = workloadHealth(facts, workload).ready
  if (pod === undefined) return 'it has no Ready pod'
  return (
    specObstacle(workload) ??
    podObstacle(facts, workload, pod) ??
    facts.observed.refusedRestarts?.get(workload.uid) ??
    roomObstacle(facts, pod, nodes)
  )
}

function specObstacle({ object: { spec }, wanted }: DeploymentWorkload): string | undefined {
  const { maxSurge = '25%', maxUnavailable = '25%' } = spec.strategy?.rollingUpdate ?? {}
  if (spec.paused) return 'it is paused'
  if (spec.strategy?.type === 'Recreate') return 'its strategy is Recreate'
  if (resolveIntOrPercent(maxUnavailable, wanted, 'down') > 0 || resolveIntOrPercent(maxSurge, wanted, 'up') === 0)
    return 'its rolling update stops a pod first: set maxUnavailable to 0 and maxSurge to at least 1'
  return spec.template.spec.nodeName ? 'its pod template names a node' : undefined
}

/** Returns a PersistentVolumeClaim of the pod that is not known to be mountable on several nodes at once, if there is one. */
export function exclusiveClaim({ observed: { scheduling } }: RunFacts, pod: TrimmedPod): string | undefined {
  const volumeOf = (claim: string) => scheduling && snapshotOf(scheduling).volumes?.get(claim)
  return lastingClaimsOf(pod).find((claim) => !volumeOf(claim)?.spec.accessModes?.some((mode) => mode.endsWith('Many')))
}

function podObstacle(facts: RunFacts, { wanted }: Workload, pod: TrimmedPod): string | undefined {
  if (toleratesCordon(pod)) return 'its pods tolerate the cordon'
  const exclusive = exclusiveClaim(facts, pod)
  if (exclusive !== undefined) return `only one node at a time can mount its claim ${exclusive}`
  // A rolling update ignores PodDisruptionBudgets, so Kobe checks here for one that would allow no disruption even with an additional pod.
  const closed = budgetsCovering(facts, pod).find(({ spec: { maxUnavailable = 1, minAvailable = 0 }, status }) => {
    const pods = Math.max(wanted, status?.expectedPods ?? 0) + 1
    return (
      resolveIntOrPercent(maxUnavailable, pods, 'up') === 0 || resolveIntOrPercent(minAvailable, pods, 'up') >= pods
    )
  })
  return closed && `PodDisruptionBudget ${budgetName(closed)} allows no disruption`
}

/**
 * Returns a message if no other node has room for a second pod. The old pod is still running then, so it counts for
 * affinities and spread constraints.
 */
function roomObstacle(facts: RunFacts, pod: TrimmedPod, nodes: readonly string[]): string | undefined {
  const { scheduling } = facts.observed
  if (expectsRoom(facts) && mayGetNewNode(facts, pod) && !hasRuleByZone(pod)) return undefined
  const going = nodes.flatMap((name) => facts.byName.get(name) ?? [])
  const { verdict, reason } = (scheduling && placeAdditionalPod(scheduling, pod, placementRequest(facts, going))) ?? {}
  return verdict === 'DoesNotFit' ? `no other node has room for a second pod (${reason})` : undefined
}

/** Returns true if a second pod may count on a node that does not exist yet. During a batch, a placeholder shows the room instead. */
const expectsRoom = (facts: RunFacts): boolean =>
  makesRoom(facts) ? facts.batch === undefined : awaitsAutoscaler(facts)

const recordOf = ({ batch }: RunFacts, { uid }: Workload): StartFirst | undefined =>
  batch?.startedFirst?.find((one) => one.uid === uid)

const isRestarted = ({ object }: DeploymentWorkload, { restartedAt }: StartFirst): boolean =>
  object.spec.template.metadata?.annotations?.[Annotation.restartedAt] === restartedAt

function isRollingOut({ object: { metadata, status = {} } }: DeploymentWorkload): boolean {
  const { observedGeneration = 0, updatedReplicas = 0, replicas = 0 } = status
  return observedGeneration < (metadata.generation ?? 0) || updatedReplicas < replicas
}

/**
 * Returns why a recorded restart will not replace the pods, or undefined if it will. If the Deployment is two
 * generations further and lacks the restart annotation, a tool such as Argo CD has reverted it.
 */
function whyAbandoned(facts: RunFacts, workload: DeploymentWorkload, record: StartFirst): string | undefined {
  if (isRestarted(workload, record))
    return facts.lock.noNodeCame && workload.pods.some(schedulingFailureOf)
      ? 'no node has come for its new pod'
      : undefined
  if ((workload.object.metadata.generation ?? 0) < record.generation + 2)
    return specObstacle(workload) ?? facts.observed.refusedRestarts?.get(workload.uid)
  return isRollingOut(workload) ? undefined : 'something else has reverted its restart'
}

/** Returns the pods that the drain leaves for a rolling update to replace, or undefined if the workload is evicted as usual. */
export function awaitingRestart(facts: RunFacts, workload: Workload): TrimmedPod[] | undefined {
  if (!optsIn(facts, workload) || skipsRestart(facts, workload)) return undefined
  const nodes = leavingNodes(facts)
  const { ready } = workloadHealth(facts, workload)
  const pods = ready.filter((pod) => nodes.has(nodeNameOf(pod)))
  const record = recordOf(facts, workload)
  if (record === undefined)
    return pods.length < ready.length || whyNotFirst(facts, workload, [...nodes.keys()]) ? undefined : pods
  const old = pods.filter((pod) => controllerOf(pod)?.uid === record.replicaSet)
  return old.length === 0 || whyAbandoned(facts, workload, record) ? undefined : old
}

/**
 * Returns true if the drain gives up on the restart. With `allowPendingPods`, it does not wait for a new pod that is
 * refused, has no node or fails.
 */
const skipsRestart = (facts: RunFacts, workload: Workload): boolean =>
  !facts.requires.readyPods &&
  (creationRefusal(facts, workload) !== undefined ||
    causeOfShortage(facts, workload).reason !== NodeReason.PodsNotReady)

/** Returns the `namespace/name` of the pods whose eviction the node's drain is holding back until replacement pods are Ready. */
export const keptByDrain = ({ drain }: ClusterNode): readonly string[] =>
  drain?.blockers?.find(({ cause }) => cause === 'AwaitsSuccessor')?.pods ?? []

export const optedInWorkloads = (
  facts: RunFacts,
  among: readonly Workload[] = leavingWorkloads(facts),
): DeploymentWorkload[] => among.filter((workload) => optsIn(facts, workload))

/** Returns the Deployments to restart now. One that is already rolling out is left out, because that rollout replaces its pods anyway. */
function dueRestarts(facts: RunFacts): { workload: DeploymentWorkload; pod: TrimmedPod }[] {
  const members = [...leavingNodes(facts).values()]
  if (members.some(({ node }) => node?.cordon === 'none')) return []
  // A Deployment is restarted only if the drain wants to evict all of these pods, because a restart must not stop a pod
  // that the drain would leave running.
  const kept = new Set(members.flatMap(keptByDrain))
  return optedInWorkloads(facts).flatMap((workload) => {
    const pods = awaitingRestart(facts, workload) ?? []
    const [pod] = pods
    return pod && pods.every((one) => kept.has(podName(one))) && !isRollingOut(workload) ? { workload, pod } : []
  })
}

/** Returns true while a restart that the batch has begun has not stopped its old pods yet. */
export const hasRestartUnderWay = (facts: RunFacts): boolean =>
  facts.batch?.startedFirst !== undefined &&
  optedInWorkloads(facts).some((workload) => recordOf(facts, workload) && awaitingRestart(facts, workload))

const placeholdersOf = ({ observed }: RunFacts, { pods }: Workload): Placeholder[] =>
  pods.flatMap(({ metadata }) => observed.placeholders?.get(metadata.uid) ?? [])

/** Returns the placeholders that have to go before the next restart can begin. */
export const placeholdersBeforeRestart = (facts: RunFacts): Placeholder[] =>
  dueRestarts(facts)
    .map(({ workload }) => placeholdersOf(facts, workload))
    .find(({ length }) => length > 0) ?? []

export const newRestarts = (facts: RunFacts): StartFirst[] =>
  dueRestarts(facts)
    .filter(({ workload }) => recordOf(facts, workload) === undefined && placeholdersOf(facts, workload).length === 0)
    .map(({ workload: { uid, object }, pod }) => ({
      uid,
      generation: object.metadata.generation ?? 0,
      replicaSet: controllerOf(pod)?.uid ?? uid,
      restartedAt: new Date(facts.now).toISOString(),
    }))

export function restartActions(facts: RunFacts): NodeAction[] {
  return dueRestarts(facts).flatMap(({ workload }) => {
    const record = recordOf(facts, workload)
    if (record === undefined || isRestarted(workload, record)) return []
    const { namespace = '', name, uid, resourceVersion = '' } = workload.object.metadata
    const deployment = { namespace, name, uid, resourceVersion }
    return { kind: 'RestartDeployment', deployment, restartedAt: record.restartedAt }
  })
}

export const startFirstNote = ({ name }: Workload, obstacle: string | undefined): Note =>
  obstacle === undefined
    ? note(NodeReason.StartFirst, `${name} is restarted, so that its new pod is Ready before the old one stops`)
    : note(NodeReason.StartFirst, `${name} cannot start its new pod first, so it is evicted: ${obstacle}`, 'Warning')

export const restartNotes = (facts: RunFacts): Note[] =>
  optedInWorkloads(facts).flatMap((workload) => {
    const record = recordOf(facts, workload)
    return record === undefined ? [] : startFirstNote(workload, whyAbandoned(facts, workload, record))
  })

/**
 * Returns true if draining the pod's node would restart its Deployment instead of evicting the pod, so its
 * PodDisruptionBudget does not block the drain.
 */
export function startsFirst(facts: RunFacts, pod: TrimmedPod): boolean {
  const workload = workloadOfPod(facts, pod)
  if (workload === undefined || !optsIn(facts, workload)) return false
  const node = nodeNameOf(pod)
  return (
    workloadHealth(facts, workload).ready.every((one) => nodeNameOf(one) === node) &&
    !whyNotFirst(facts, workload, [node])
  )
}

/**
 * Returns a message if a full ResourceQuota would keep the restart of the pod's Deployment from ever finishing. Kobe
 * does not evict the pod instead, because its owner has opted to avoid that outage.
 */
export function stuckRestart(facts: RunFacts, pod: TrimmedPod): string | undefined {
  const workload = workloadOfPod(facts, pod)
  if (workload === undefined || !optsIn(facts, workload)) return undefined
  // If the Deployment already has an extra pod, the quota has counted it, and needs no room for another.
  if (workload.pods.filter((one) => !isFinished(one)).length > workload.wanted) return undefined
  const quota = fullQuota(facts.observed.scheduling, pod)
  if (quota === undefined || !workloadHealth(facts, workload).mayBlock || !startsFirst(facts, pod)) return undefined
  return `is to start its successor first, for which ${quota} has no room: raise it, or annotate ${workload.name} with ${Annotation.startFirst}=false`
}
