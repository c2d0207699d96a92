/** What a cluster tells its fleet: its state, its restarts, and since when it has been on target and healthy. */
import { formatTimestamp } from '../../../api/timestamp.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { FleetState, PolicyStatus } from '../../../api/v1alpha1/rotation-policy.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { healthOf, healthProblem } from '../schedule/health-problem.ts'
import { fleetOf } from '../schedule/waves.ts'
import { lockOf } from '../state/held-cluster.ts'
import { hasEnded } from '../state/operation.ts'
import { missingData, type Problem } from '../state/problem.ts'
import { momentOf } from '../state/run-facts.ts'
import type { Drift } from './drift.ts'
import type { RotationObserved } from './model.ts'

export function fleetState(observed: RotationObserved, isStarting: boolean): FleetState {
  if (lockOf(observed.cluster) !== undefined || !observed.operations.every(hasEnded)) return 'Rolling'
  return isStarting ? 'Starting' : healthOf(observed)
}

export function settledSince(observed: RotationObserved, drifts: readonly Drift[], now: number): string | undefined {
  const { cluster, nodesError, machinesError } = observed
  const before = cluster.status?.policy?.settledSince
  // Some node is always about to age out or to request a restart, which says nothing about the target.
  if (drifts.some(({ cause }) => cause !== 'age' && cause !== 'restart')) return undefined
  if ((nodesError ?? machinesError ?? failedRestart(observed)) !== undefined) return undefined
  const problem = healthProblem(observed)
  // An operation takes nodes down on purpose, and a restarted operator has no results yet. Neither restarts a bake of days.
  if (lockOf(cluster) !== undefined || problem?.reason === NodeReason.NoData) return before
  return problem === undefined ? (before ?? formatTimestamp(now)) : undefined
}

/** A restart can fail on its last node and leave no request behind, so the failure counts until a later rollout succeeds. */
export function failedRestart({ cluster, operations }: RotationObserved): Problem | undefined {
  if (fleetOf(cluster) === undefined) return undefined
  const last = cluster.status?.lastOperation
  const ended = operations
    .filter(({ spec, status }) => spec.type === 'Rollout' && status?.startedAt !== undefined)
    // The cluster has the outcome before the operation does.
    .map(({ metadata: { name, uid }, spec, status = {} }) => ({
      ...(uid === last?.uid ? last : status),
      name,
      uid,
      spec,
    }))
    .filter(({ phase, spec }) => phase === 'Succeeded' || (phase === 'Failed' && spec.restart !== undefined))
    .sort((a, b) => momentOf(b.finishedAt, 0) - momentOf(a.finishedAt, 0))
  const latest = ended.find(({ uid }) => uid === last?.uid) ?? ended[0]
  if (latest?.phase !== 'Failed') return undefined
  const message = `restart ${latest.name} failed, so later waves wait until a rollout succeeds here or that operation is deleted`
  return { reason: NodeReason.LastRestartFailed, message }
}

/** What later waves need to know about the restarts of this cluster, whoever requested them. */
export function restartProgress(
  observed: RotationObserved,
  drifts: readonly Drift[],
  now: number,
): Pick<PolicyStatus, 'restarting' | 'restartedAt'> {
  const { cluster, operations } = observed
  const { restarting, restartedAt } = cluster.status?.policy ?? {}
  const running = operations.find(({ metadata }) => metadata.uid === lockOf(cluster)?.uid)
  if (running?.spec.restart !== undefined || drifts.some(({ cause }) => cause === 'restart'))
    return { restarting: true }
  if (restarting && missingData(observed) === undefined) return { restartedAt: formatTimestamp(now) }
  return omitUndefined({ restarting, restartedAt })
}
