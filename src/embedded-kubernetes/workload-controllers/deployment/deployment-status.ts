/** Computes the status of a Deployment: its replica counts, and whether its rollout is progressing, complete or past its deadline. */

import type { Deployment, DeploymentStatus, ReplicaSet } from '../../../api/builtin/apps.ts'
import type { CoreCondition } from '../../../api/builtin/common.ts'
import { formatTimestamp, parseTimestamp } from '../../../api/timestamp.ts'
import { REPLICA_FAILURE } from '../objects/conditions.ts'
import { conditionOf } from '../objects/pods.ts'
import { availableReplicas, desiredOf, limitsOf, specReplicas, sumOf } from './deployment-facts.ts'

interface DeploymentStatusPlan {
  readonly status: DeploymentStatus
  readonly isComplete: boolean
  /** The delay until the rollout would exceed its progress deadline, if it is still in progress. */
  readonly requeueAfterMs: number | undefined
}

interface Input {
  readonly deployment: Deployment
  readonly current: ReplicaSet | undefined
  readonly replicaSets: readonly ReplicaSet[]
}

const actualReplicas = ({ status }: ReplicaSet): number => status?.replicas ?? 0

export function planDeploymentStatus(input: Input, now: number): DeploymentStatusPlan {
  const { deployment, current, replicaSets } = input
  const available = sumOf(replicaSets, availableReplicas)
  const counts = {
    observedGeneration: deployment.metadata.generation ?? 0,
    replicas: sumOf(replicaSets, actualReplicas),
    updatedReplicas: current === undefined ? 0 : actualReplicas(current),
    readyReplicas: sumOf(replicaSets, ({ status }) => status?.readyReplicas ?? 0),
    availableReplicas: available,
    terminatingReplicas: sumOf(replicaSets, ({ status }) => status?.terminatingReplicas ?? 0),
    unavailableReplicas: Math.max(0, sumOf(replicaSets, specReplicas) - available),
  }
  const isComplete = isDone(deployment, counts)
  const progressing = progressCondition({ ...input, counts, isComplete }, now)
  const failure = replicaSets.map(({ status }) => conditionOf(status?.conditions, REPLICA_FAILURE)).find(Boolean)
  const conditions = [availability(deployment, available), progressing, failure].filter((one) => one !== undefined)
  return {
    status: { ...deployment.status, ...counts, conditions: merged(deployment, conditions, now) },
    isComplete,
    requeueAfterMs: deadlineInMs(deployment, isComplete, progressing, now),
  }
}

function isDone(deployment: Deployment, counts: DeploymentStatus): boolean {
  const desired = desiredOf(deployment)
  const { updatedReplicas, replicas, availableReplicas: available } = counts
  return updatedReplicas === desired && replicas === desired && available === desired
}

function availability(deployment: Deployment, available: number): CoreCondition {
  const enough = available >= desiredOf(deployment) - limitsOf(deployment).maxUnavailable
  return {
    type: 'Available',
    status: enough ? 'True' : 'False',
    reason: enough ? 'MinimumReplicasAvailable' : 'MinimumReplicasUnavailable',
    message: `Deployment ${enough ? 'has' : 'does not have'} minimum availability.`,
  }
}

interface Progress extends Input {
  readonly counts: DeploymentStatus
  readonly isComplete: boolean
}

/** Returns the new Progressing condition, or undefined if the condition stays as it is. */
function progressCondition(progress: Progress, now: number): CoreCondition | undefined {
  const { deployment, current, isComplete } = progress
  const old = conditionOf(deployment.status?.conditions, 'Progressing')
  const name = current?.metadata.name
  if (deployment.spec.paused) return pausedCondition(old)
  if (current === undefined) return progressingCondition('True', 'NewReplicaSetCreated', 'Created new replica set')
  if (isComplete) {
    return progressingCondition('True', 'NewReplicaSetAvailable', `ReplicaSet "${name}" has successfully progressed.`)
  }
  return underWay(progress, old, now)
}

function underWay(
  { deployment, current, counts }: Progress,
  old: CoreCondition | undefined,
  now: number,
): CoreCondition | undefined {
  const name = current?.metadata.name
  // After a completed rollout, scaling or losing a pod does not count as a new rollout, so the condition is left unchanged.
  if (old?.reason === 'NewReplicaSetAvailable' && counts.replicas === counts.updatedReplicas) return undefined
  const resumed = old === undefined || old.reason === 'DeploymentPaused'
  if (resumed || hasMoved(deployment.status ?? {}, counts)) {
    return progressingCondition('True', 'ReplicaSetUpdated', `ReplicaSet "${name}" is progressing.`)
  }
  if (isTooSlow(deployment, old, now)) {
    return progressingCondition('False', 'ProgressDeadlineExceeded', `ReplicaSet "${name}" has timed out progressing.`)
  }
  return undefined
}

function pausedCondition(old: CoreCondition | undefined): CoreCondition | undefined {
  if (old?.reason === 'DeploymentPaused') return undefined
  return progressingCondition('Unknown', 'DeploymentPaused', 'Deployment is paused')
}

function progressingCondition(status: string, reason: string, message: string): CoreCondition {
  return { type: 'Progressing', status, reason, message }
}

function hasMoved(before: DeploymentStatus, after: DeploymentStatus): boolean {
  const grew = (name: 'updatedReplicas' | 'readyReplicas' | 'availableReplicas') =>
    (after[name] ?? 0) > (before[name] ?? 0)
  const oldOnes = ({ replicas = 0, updatedReplicas = 0 }: DeploymentStatus) => replicas - updatedReplicas
  return (
    grew('updatedReplicas') || grew('readyReplicas') || grew('availableReplicas') || oldOnes(after) < oldOnes(before)
  )
}

function deadlineOf(deployment: Deployment, condition: CoreCondition): number | undefined {
  const since = parseTimestamp(condition.lastUpdateTime)
  const { progressDeadlineSeconds: seconds = 600 } = deployment.spec
  return since === undefined ? undefined : since + seconds * 1000
}

function isTooSlow(deployment: Deployment, old: CoreCondition, now: number): boolean {
  if (old.status === 'False') return true
  // The deadline does not apply to a rollout that has completed, even if it has lost a pod since.
  if (old.reason === 'NewReplicaSetAvailable') return false
  const deadline = deadlineOf(deployment, old)
  return deadline !== undefined && now >= deadline
}

function deadlineInMs(
  deployment: Deployment,
  isComplete: boolean,
  next: CoreCondition | undefined,
  now: number,
): number | undefined {
  const condition = next ?? conditionOf(deployment.status?.conditions, 'Progressing')
  if (isComplete || condition === undefined || condition.status !== 'True' || deployment.spec.paused) return undefined
  if (condition.reason === 'NewReplicaSetAvailable') return undefined
  const deadline = deadlineOf(deployment, condition) ?? now + (deployment.spec.progressDeadlineSeconds ?? 600) * 1000
  return Math.max(1000, deadline - now)
}

/**
 * Merges the new conditions into the existing ones. `lastUpdateTime` changes whenever a condition changes or the
 * rollout progresses, and `lastTransitionTime` only when a condition's status changes.
 */
function merged(deployment: Deployment, next: readonly CoreCondition[], now: number): CoreCondition[] {
  const old = deployment.status?.conditions ?? []
  const time = formatTimestamp(now)
  const moved = next.map((condition) => {
    const before = conditionOf(old, condition.type)
    const isSame = before?.status === condition.status && before.reason === condition.reason
    const isProgress = condition.reason === 'ReplicaSetUpdated'
    if (before !== undefined && isSame && before.message === condition.message && !isProgress) return before
    const kept = before?.status === condition.status ? before.lastTransitionTime : undefined
    return { ...condition, lastUpdateTime: time, lastTransitionTime: kept ?? time }
  })
  const others = old.filter(
    ({ type }) => type !== REPLICA_FAILURE && !next.some((condition) => condition.type === type),
  )
  return [...others, ...moved].toSorted((a, b) => (a.type < b.type ? -1 : 1))
}
