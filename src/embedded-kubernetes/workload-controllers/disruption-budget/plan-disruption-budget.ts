/**
 * Computes the status of a PodDisruptionBudget, which says how many of its pods may be evicted now [k8s disruption
 * controller].
 *
 * - `expectedPods` is the number of matching pods if `minAvailable` is an integer. With a percentage or with
 *   `maxUnavailable`, it is the total of the desired replicas of their controllers.
 * - `desiredHealthy` comes from `minAvailable` or `maxUnavailable`. A percentage in either is rounded up.
 * - `currentHealthy` counts the pods that are Ready, are not terminating, and have no granted eviction pending.
 * - `disruptionsAllowed` is `currentHealthy - desiredHealthy`, but not below 0. It is 0 if no pods are expected.
 *
 * A granted eviction stops counting if its pod is not deleted within two minutes.
 */

import type { Pod } from '../../../api/builtin/pod.ts'
import type { DisruptionBudget } from '../../../api/builtin/policy.ts'
import { resolveIntOrPercent } from '../../../api/quantity.ts'
import { isDeleting } from '../../../api/resource.ts'
import { parseTimestamp } from '../../../api/timestamp.ts'
import { earliest } from '../../../base/earliest.ts'
import type { Plan } from '../engine/plan.ts'
import { withCondition } from '../objects/conditions.ts'
import { isActive, isReady } from '../objects/pods.ts'

export interface Scales {
  /** The total of the desired replicas of the pods' controllers. Each controller is counted once. */
  readonly controllersWant: number
  /**
   * True if one of the controllers is not in a cache, such as a custom resource. No watch event reports when it is
   * scaled, so it is polled.
   */
  readonly isUnwatched?: boolean
  /** The reason why `controllersWant` could not be determined, if it could not. */
  readonly failure?: string
}

export interface ObservedBudget extends Scales {
  readonly budget: DisruptionBudget
  /** The pods that the budget's selector matches. */
  readonly pods: readonly Pod[]
}

const DISRUPTION_TIMEOUT_MS = 120_000
const READ_AGAIN_MS = 10_000

export const needsScale = ({ spec }: DisruptionBudget): boolean =>
  spec.maxUnavailable !== undefined || typeof spec.minAvailable === 'string'

export function planDisruptionBudget(observed: ObservedBudget, now: number): Plan {
  const { budget, pods, controllersWant, failure, isUnwatched } = observed
  if (failure !== undefined) return allowNothing(budget, failure, now)
  const { expected, desired } = wanted(budget, pods.length, controllersWant)
  const { disruptedPods, nextInMs } = openDisruptions(budget, pods, now)
  const healthy = pods.filter((pod) => isHealthy(pod) && disruptedPods[pod.metadata.name] === undefined).length
  const allowed = expected <= 0 ? 0 : Math.max(0, healthy - desired)
  const { generation = 0 } = budget.metadata
  const condition = {
    type: 'DisruptionAllowed',
    status: allowed > 0 ? 'True' : 'False',
    reason: allowed > 0 ? 'SufficientPods' : 'InsufficientPods',
    message: '',
    observedGeneration: generation,
  }
  return {
    actions: [],
    notes: [],
    status: {
      ...budget.status,
      observedGeneration: generation,
      expectedPods: expected,
      desiredHealthy: desired,
      currentHealthy: healthy,
      disruptionsAllowed: allowed,
      disruptedPods: Object.keys(disruptedPods).length === 0 ? undefined : disruptedPods,
      conditions: withCondition(budget.status?.conditions, condition, now),
    },
    requeueAfterMs: earliest(nextInMs, isUnwatched ? READ_AGAIN_MS : undefined),
  }
}

function allowNothing({ status }: DisruptionBudget, message: string, now: number): Plan {
  const condition = {
    type: 'DisruptionAllowed',
    status: 'False',
    reason: 'SyncFailed',
    message,
    observedGeneration: status?.observedGeneration ?? 0,
  }
  return {
    actions: [],
    notes: [{ type: 'Warning', reason: 'CalculateExpectedPodCountFailed', message }],
    status: { ...status, disruptionsAllowed: 0, conditions: withCondition(status?.conditions, condition, now) },
    requeueAfterMs: READ_AGAIN_MS,
  }
}

function wanted({ spec }: DisruptionBudget, matching: number, controllersWant: number) {
  const { minAvailable, maxUnavailable } = spec
  if (maxUnavailable !== undefined) {
    const unavailable = resolveIntOrPercent(maxUnavailable, controllersWant, 'up')
    return { expected: controllersWant, desired: Math.max(0, controllersWant - unavailable) }
  }
  if (typeof minAvailable === 'string' && minAvailable.endsWith('%')) {
    return { expected: controllersWant, desired: resolveIntOrPercent(minAvailable, controllersWant, 'up') }
  }
  return minAvailable === undefined
    ? { expected: 0, desired: 0 }
    : { expected: matching, desired: Number(minAvailable) }
}

function isHealthy(pod: Pod): boolean {
  return isReady(pod) && isActive(pod)
}

/**
 * How long an eviction counts against a pod that was created in the same second as the eviction. Both timestamps are
 * whole seconds, so it is unknown whether this pod was evicted or is the replacement.
 */
const SAME_SECOND_MS = 2_000

/**
 * Returns how long a granted eviction counts against the budget while the pod is not seen to be deleted, in
 * milliseconds. It is 0 for a pod that was created after the eviction, as when a StatefulSet recreates a pod under the
 * same name. Otherwise, if no reconcile saw the old pod terminate, the new one would block other evictions for two
 * minutes.
 */
function countsForMs({ metadata }: Pod, disruptedAt: number): number {
  const createdAt = parseTimestamp(metadata.creationTimestamp) ?? 0
  if (createdAt > disruptedAt) return 0
  return createdAt === disruptedAt ? SAME_SECOND_MS : DISRUPTION_TIMEOUT_MS
}

/** Returns the granted evictions whose pods are not yet seen to be deleted, and the delay until the first of them expires. */
function openDisruptions({ status }: DisruptionBudget, pods: readonly Pod[], now: number) {
  const disruptedPods: Record<string, string> = {}
  let nextInMs: number | undefined
  for (const [name, time] of Object.entries(status?.disruptedPods ?? {})) {
    const pod = pods.find(({ metadata }) => metadata.name === name)
    if (pod === undefined || isDeleting(pod)) continue
    const disruptedAt = parseTimestamp(time) ?? 0
    const left = disruptedAt + countsForMs(pod, disruptedAt) - now
    if (left <= 0) continue
    disruptedPods[name] = time
    nextInMs = Math.min(nextInMs ?? left, left)
  }
  return { disruptedPods, nextInMs }
}
