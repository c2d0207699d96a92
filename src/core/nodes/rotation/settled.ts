/** Computes what a cluster reports to its fleet: its state, its restarts, and since when it has been up to date and healthy. */
import { formatTimestamp } from '../../../api/timestamp.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { FleetState, PolicyStatus } from '../../../api/v1alpha1/rotation-policy.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { healthOf, healthProblem } from '../schedule/health-problem.ts'
import { fleetOf } from '../schedule/waves.ts'
import { lockOf, runningOperation } from '../state/held-cluster.ts'
import { missingData, type Problem } from '../state/problem.ts'
import { momentOf } from '../state/run-facts.ts'
import type { Drift } from './drift.ts'
import type { RotationObserved } from './model.ts'

export function fleetState(observed: RotationObserved, isStarting: boolean): FleetState {
  if (runningOperation(observed) !== undefined) return 'Rolling'
  return isStarting ? 'Starting' : healthOf(observed)
}

export function settledSince(observed: RotationObserved, drifts: readonly Drift[], now: number): string | undefined {
  const { cluster, nodesError, machinesError } = observed
  const before = cluster.status?.policy?.settledSince
  // Nodes that are too old or that request a restart are ignored here. Some node is always about to be in that state,
  // which says nothing about whether the desired settings work.
  if (drifts.some(({ cause }) => cause !== 'age' && cause !== 'restart')) return undefined
  if ((nodesError ?? machinesError ?? failedRestart(observed)) !== undefined) return undefined
  const problem = healthProblem(observed)
  // The time is kept while an operation takes nodes down on purpose, and while a restarted operator has no health
  // results yet. Neither should restart a bake time that may last days.
  if (lockOf(cluster) !== undefined || problem?.reason === NodeReason.NoData) return before
  return problem === undefined ? (before ?? formatTimestamp(now)) : undefined
}

/**
 * Returns a problem, which holds back later waves, if the cluster belongs to a fleet and its last restart failed. The
 * problem lasts until a later rollout succeeds or the failed operation is deleted. Pending restart requests are not
 * enough to go by, because a restart can fail on its last node and leave none.
 */
export function failedRestart({ cluster, operations }: RotationObserved): Problem | undefined {
  if (fleetOf(cluster) === undefined) return undefined
  const last = cluster.status?.lastOperation
  const ended = operations
    .filter(({ spec, status }) => spec.type === 'Rollout' && status?.startedAt !== undefined)
    // The cluster's `lastOperation` is preferred, because the outcome is written there before it reaches the operation's own status.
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

/**
 * Returns the status fields that tell later waves whether this cluster is restarting nodes or when it finished, whoever
 * requested the restarts.
 */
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
