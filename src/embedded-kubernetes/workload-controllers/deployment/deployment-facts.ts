/** Numeric values derived from a Deployment's spec. */
import type { Deployment, ReplicaSet } from '../../../api/builtin/apps.ts'
import { resolveIntOrPercent } from '../../../api/quantity.ts'

export const REVISION = 'deployment.kubernetes.io/revision'
export const DESIRED_REPLICAS = 'deployment.kubernetes.io/desired-replicas'
export const MAX_REPLICAS = 'deployment.kubernetes.io/max-replicas'

/** Returns the ReplicaSet's revision, or 0 if it has none. The result is a bigint, because a revision is a 64-bit integer. */
export function revisionOf({ metadata }: ReplicaSet): bigint {
  return BigInt(/^\d+$/.exec(metadata.annotations?.[REVISION] ?? '')?.[0] ?? 0)
}

/** Returns the annotations that record, on a ReplicaSet, the size of the Deployment that it was last scaled for. */
export function scaleAnnotations(deployment: Deployment): Record<string, string> {
  const desired = desiredOf(deployment)
  return { [DESIRED_REPLICAS]: `${desired}`, [MAX_REPLICAS]: `${desired + limitsOf(deployment).maxSurge}` }
}

export function desiredOf({ spec }: Deployment): number {
  return spec.replicas ?? 1
}

export function specReplicas({ spec }: ReplicaSet): number {
  return spec.replicas ?? 1
}

export function availableReplicas({ status }: ReplicaSet): number {
  return status?.availableReplicas ?? 0
}

export function sumOf(replicaSets: readonly ReplicaSet[], count: (one: ReplicaSet) => number): number {
  return replicaSets.reduce((sum, one) => sum + count(one), 0)
}

interface RolloutLimits {
  readonly type: string
  readonly maxSurge: number
  readonly maxUnavailable: number
}

/**
 * Returns `maxSurge` and `maxUnavailable` as numbers of pods. A percentage rounds up for `maxSurge` and down for
 * `maxUnavailable`. If both are 0 in a rolling update, one pod may be unavailable, because the rollout could otherwise
 * never progress.
 */
export function limitsOf(deployment: Deployment): RolloutLimits {
  const desired = desiredOf(deployment)
  const { type = 'RollingUpdate', rollingUpdate = {} } = deployment.spec.strategy ?? {}
  if (type === 'Recreate') return { type, maxSurge: 0, maxUnavailable: 0 }
  const maxSurge = resolveIntOrPercent(rollingUpdate.maxSurge ?? '25%', desired, 'up')
  const unavailable = resolveIntOrPercent(rollingUpdate.maxUnavailable ?? '25%', desired, 'down')
  const maxUnavailable = maxSurge === 0 && unavailable === 0 ? 1 : Math.min(unavailable, desired)
  return { type, maxSurge, maxUnavailable }
}
