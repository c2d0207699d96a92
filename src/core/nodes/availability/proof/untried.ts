/**
 * Finds the served or replicated workloads that have yet to be tried on a target. A change may break only one workload, and a service
 * check sees only the pods that have moved, so one pod's proof says little about the others.
 *
 * No list of workloads is stored. A workload is tried if it has a pod that came to a target no later than
 * `status.operation.triedUntil`, because such a pod has been there throughout a soak that has passed.
 */

import type { TrimmedPod } from '../../../../api/builtin/pod.ts'
import { memoize, memoizePair } from '../../../../base/memoize.ts'
import { needsNewPlace } from '../../../drain/filters.ts'
import { toleratesCordon } from '../../../drain/pod.ts'
import { servicesOf } from '../../../drain/services.ts'
import { successorFits } from '../../../placement/successor-fits.ts'
import { isLeftUnproven } from '../../state/command.ts'
import { momentOf, type RunFacts } from '../../state/run-facts.ts'
import { arrivedAt } from '../pod-health.ts'
import {
  findWorkload,
  isLeaving,
  isLive,
  isReadyPod,
  isRevised,
  nodeNameOf,
  type Workload,
  workloadRecords,
} from '../workloads.ts'
import { failingOnTargets, isMovedByBatch, unreadyOnTargets } from './moved-pods.ts'
import { checksTargets, isNewOnItsNode, testedTargets } from './targets.ts'

/**
 * Returns the nodes on which a Ready pod proves the change. Nodes that an earlier, failed operation changed count only
 * until this one has changed a node itself, because its change may be a different one. Among those, the nodes that
 * have passed a trial say nothing about the others. The machines that an earlier rotation launched keep counting,
 * because they are targets only if they have this rotation's image and settings.
 */
export const provingNodes = memoize((facts: RunFacts): ReadonlySet<string> => {
  const { changed, suspicion } = facts.lock
  if (changed === undefined) {
    const unproven = [...testedTargets(facts)].filter((name) => isLeftUnproven(facts.byName.get(name)))
    return unproven.length > 0 ? new Set(unproven) : testedTargets(facts)
  }
  const launched = facts.profile.launchesMachines ? [...testedTargets(facts)] : []
  return new Set([...changed, ...launched.filter((name) => !suspicion?.nodes.includes(name))])
})

/** Returns true if the operation tries workloads at all. */
export const hasTrials = (facts: RunFacts): boolean => facts.spec.pace.canary !== 'Off' && checksTargets(facts)

/**
 * Returns true if the pod can show that pods start on a target. A pod that tolerates the cordon cannot, because it may
 * have returned to its node before the change.
 */
export const isWitness = (facts: RunFacts, pod: TrimmedPod): boolean =>
  provingNodes(facts).has(nodeNameOf(pod)) &&
  isLive(pod) &&
  needsNewPlace(pod) &&
  !toleratesCordon(pod) &&
  isNewOnItsNode(facts, pod)

const awaitedPods = memoize((facts: RunFacts): ReadonlySet<TrimmedPod> => new Set(unreadyOnTargets(facts).unready))

/** Returns the workload's pods that a soak can test. A pod that is excused for not being Ready is left out. */
export const witnessesOf = memoizePair((facts: RunFacts, { pods }: Workload): TrimmedPod[] =>
  pods.filter((pod) => isWitness(facts, pod) && (isReadyPod(facts, pod) || awaitedPods(facts).has(pod))),
)

/** Returns true if the workload has several pods or a Service, and the operation answers for its pods. */
export function getsTrial(facts: RunFacts, workload: Workload): boolean {
  const pod = workload.pods.find(needsNewPlace)
  if (pod === undefined || workload.optsOut || toleratesCordon(pod)) return false
  return workload.wanted > 1 || servicesOf(pod, facts.observed.scheduling?.services).length > 0
}

/** Returns true if one of the workload's pods has been on a target throughout a soak that has passed. */
export const hasPassedTrial = (facts: RunFacts, { pods }: Workload): boolean =>
  facts.lock.triedUntil !== undefined &&
  pods.some((pod) => isWitness(facts, pod) && arrivedAt(pod) <= momentOf(facts.lock.triedUntil, -1))

/** For a workload that gets a trial, returns true if that is still due. A workload that fails by itself or has a new revision needs none. */
export function isTrialDue(facts: RunFacts, workload: Workload): boolean {
  if (facts.assumedTried?.has(workload.uid)) return false
  if (workloadRecords(facts.lock).get(workload.uid)?.flapping || isRevised(facts, workload)) return false
  return !hasPassedTrial(facts, workload)
}

export const isUntried = memoizePair(
  (facts: RunFacts, workload: Workload): boolean =>
    hasTrials(facts) && getsTrial(facts, workload) && isTrialDue(facts, workload),
)

/** Returns the untried workloads of which the operation has moved pods. */
export const movedUntried = memoize((facts: RunFacts): Workload[] =>
  (hasTrials(facts) ? (facts.lock.workloads ?? []) : [])
    .flatMap(({ uid }) => findWorkload(facts, uid) ?? [])
    .filter((workload) => isUntried(facts, workload)),
)

/** Returns those of `movedUntried` that the running batch has moved. An earlier trial that was given up does not hold it. */
export const untriedOfBatch = (facts: RunFacts): Workload[] =>
  movedUntried(facts).filter(({ uid }) => isMovedByBatch(facts, workloadRecords(facts.lock).get(uid)))

/** Returns the untried workloads that have a pod on a target, and so are in their soak or about to begin it. */
export const workloadsOnTrial = memoize((facts: RunFacts): Workload[] =>
  untriedOfBatch(facts).filter((workload) => witnessesOf(facts, workload).length > 0),
)

/** Returns the pods of `batch.earlyTrials` that have yet to move, while their workloads are untried and no moved pod fails. */
export const dueEarlyTrials = memoize((facts: RunFacts): TrimmedPod[] =>
  ((facts.lock.proven && !facts.lock.suspicion && facts.batch?.earlyTrials) || []).flatMap(
    ({ pod: uid, controller }) => {
      const workload = findWorkload(facts, controller)
      const pod = workload?.pods.find(({ metadata }) => metadata.uid === uid)
      const isDue = workload && pod && isLive(pod) && isUntried(facts, workload) && !failingOnTargets(facts)
      return isDue && witnessesOf(facts, workload).length === 0 && !isLeaving(facts, pod) ? pod : []
    },
  ),
)

/** Returns true if every workload on trial has a Ready pod on a target, without which no soak runs. */
export const areTrialsReady = (facts: RunFacts): boolean =>
  workloadsOnTrial(facts).every((workload) => witnessesOf(facts, workload).some((pod) => isReadyPod(facts, pod)))

/** The most targets, the latest ones, on which Kobe looks for room for a pod. The search runs in every reconcile until the pod has moved. */
const MAX_CHECKED_NODES = 50

const checkedTargets = memoize((facts: RunFacts): string[] => [...provingNodes(facts)].slice(-MAX_CHECKED_NODES))

export function fitsOnTarget(facts: RunFacts, pod: TrimmedPod): boolean {
  const { scheduling } = facts.observed
  return scheduling !== undefined && successorFits(scheduling, pod, checkedTargets(facts))
}
