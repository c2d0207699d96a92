/**
 * Tests the operation's targets (`targets.ts`) before the change spreads or an old machine goes. The change is proven
 * once a moved pod has stayed Ready on a target for the soak time. Until then, each batch proceeds as follows:
 *
 *   one trial pod is evicted -> its successor gets a node -> it is Ready on a target -> the soak ends -> the other pods follow
 *
 * Each served or replicated workload then gets the same trial for itself (`untried.ts`), those of one batch side by side.
 *
 * If no pod fits on a target, or the successor is scheduled elsewhere, the batch goes on without a proof. Before a
 * user's command, a batch without a trial pod borrows one (`run/loan.ts`).
 */

import type { TrimmedPod } from '../../../../api/builtin/pod.ts'
import { parseDuration } from '../../../../api/duration.ts'
import { formatTimestamp } from '../../../../api/timestamp.ts'
import { NodeReason } from '../../../../api/v1alpha1/node-reasons.ts'
import { memoize } from '../../../../base/memoize.ts'
import { someOf } from '../../../../base/some-of.ts'
import { podName } from '../../../drain/pod.ts'
import { isRolledBack } from '../../limits/repair.ts'
import type { ClusterNode } from '../../model.ts'
import { serviceChecks } from '../../state/checks.ts'
import { isFailedReplacement } from '../../state/ledger.ts'
import type { Problem } from '../../state/problem.ts'
import { drainStart, momentOf, nodeDeadline, type RunFacts } from '../../state/run-facts.ts'
import { POLL_MS } from '../../state/step.ts'
import { letsPodsWait } from '../../state/surge.ts'
import { isSuspect } from '../../state/suspect.ts'
import { displacedPods } from '../evicted-pods.ts'
import { lacksNode } from '../pod-health.ts'
import { podState } from '../pod-state.ts'
import { isDamaged } from '../records/damage.ts'
import { pendingProblem } from '../recovery.ts'
import { creationRefusal } from '../refusals/refusals.ts'
import { disturbedWorkloads, healthOfPod, needsBatch, type WorkloadHealth, workloadHealth } from '../workload-health.ts'
import { findWorkload, isLive, isReadyPod, leavingNodes, nodeNameOf, podsOfController } from '../workloads.ts'
import { failingOnTargets, movedControllers, unreadyOnTargets } from './moved-pods.ts'
import { checksTargets, testedTargets } from './targets.ts'
import {
  areTrialsReady,
  hasTrials,
  isWitness,
  provingNodes,
  untriedOfBatch,
  witnessesOf,
  workloadsOnTrial,
} from './untried.ts'

/** A pod without a readiness probe is Ready until its first crash, and most that a change breaks crash within this time. */
const DEFAULT_SOAK_MS = 30_000

/** The default soak time if there are service checks. It is longer because metrics lag behind the requests that they count. */
const DEFAULT_SERVICE_SOAK_MS = 60_000

/**
 * The limit on how far soaks extend a batch's deadline, as a multiple of the soak time. Without a limit, a workload
 * that keeps losing pods would restart the soak forever.
 */
const MAX_EXTRA_SOAKS = 16

export const maxExtraSoakMs = (facts: RunFacts): number => MAX_EXTRA_SOAKS * (soakMs(facts) + POLL_MS)

export function soakMs(facts: RunFacts): number {
  const { pace } = facts.spec
  if (pace.canary === 'Off') return 0
  if (pace.soakTime !== undefined) return parseDuration(pace.soakTime) ?? 0
  return serviceChecks(facts).length > 0 ? DEFAULT_SERVICE_SOAK_MS : DEFAULT_SOAK_MS
}

/**
 * Returns true while no moved pod has yet proven that the change works. When nodes are removed without replacements,
 * that holds even before there is a node to test, because an autoscaler may add one only once a pod is Pending.
 */
export const lacksProof = (facts: RunFacts): boolean =>
  !facts.lock.proven &&
  facts.spec.pace.canary !== 'Off' &&
  (testedTargets(facts).size > 0 || (facts.profile.fate === 'Removed' && checksTargets(facts)))

/** Returns false for a node that an earlier change may have broken, or that is rolled back, because this change may repair it. */
export const awaitsProof = (facts: RunFacts, member: ClusterNode): boolean =>
  !isSuspect(member) &&
  !isDamaged(facts, member) &&
  !(facts.profile.launchesMachines && (isRolledBack(facts, member) || isFailedReplacement(facts.observed, member)))

/**
 * Returns the batch's nodes that must wait until the change is proven. A node whose upgrade or removal has begun does
 * not wait, because it has to finish.
 */
export function nodesAwaitingProof(facts: RunFacts): ClusterNode[] {
  if (facts.lock.scale?.removingSince !== undefined) return []
  return [...leavingNodes(facts).values()].filter(
    (member) => facts.entries.get(member.name)?.upgrade === undefined && awaitsProof(facts, member),
  )
}

/** Returns the moved pods that are Ready on targets. */
function readyOnTargets(facts: RunFacts): TrimmedPod[] {
  if (provingNodes(facts).size === 0) return []
  return [...movedControllers(facts)]
    .flatMap((uid) => podsOfController(facts, uid))
    .filter((pod) => isWitness(facts, pod) && isReadyPod(facts, pod))
}

/** Returns the Ready pods whose soak is due: any moved pod until the change is proven, and then those of untried workloads. */
export const podsOnTrial = memoize((facts: RunFacts): TrimmedPod[] =>
  facts.lock.proven
    ? workloadsOnTrial(facts).flatMap((workload) =>
        witnessesOf(facts, workload).filter((pod) => isReadyPod(facts, pod)),
      )
    : readyOnTargets(facts),
)

export const soakingPod = (facts: RunFacts): TrimmedPod | undefined =>
  facts.lock.soakingPod === undefined
    ? undefined
    : podsOnTrial(facts).find(({ metadata }) => metadata.uid === facts.lock.soakingPod)

/** Returns the nodes of the pods that are about to prove the change, or their workloads, by staying Ready. */
export function nodesOfProof(facts: RunFacts): string[] {
  const pods = lacksProof(facts) ? [soakingPod(facts) ?? podsOnTrial(facts)[0] ?? []].flat() : podsOnTrial(facts)
  return hasTrials(facts) ? [...new Set(pods.map(nodeNameOf))].slice(0, MAX_PROVING_NODES) : []
}

/** The most nodes whose Leases are read for one soak. */
const MAX_PROVING_NODES = 50

/**
 * Returns when the current soak ends. After the first batch, the changed nodes' DaemonSet pods also get a
 * soak, so that a crash shows before the next cordon. They do not prove the change.
 */
export function soakEndsAt(facts: RunFacts): number {
  const { soakUntil, daemons, batch, batches, lastBatchAt } = facts.lock
  const watchesDaemons =
    batches === 1 &&
    batch === undefined &&
    daemons?.sets.length &&
    lacksProof(facts) &&
    facts.profile.fate !== 'Removed'
  // `lastBatchAt` is rounded down to a second, so the soak time is rounded up.
  const daemonsMs = Math.ceil(Math.min(soakMs(facts), DEFAULT_SOAK_MS) / 1000) * 1000
  const daemonsUntil = watchesDaemons ? momentOf(lastBatchAt, 0) + daemonsMs : 0
  return Math.max(momentOf(soakUntil, 0), daemonsUntil)
}

/** Returns a phrase that names the workloads on trial. */
export const describeTrial = (facts: RunFacts): string =>
  `trying ${someOf(workloadsOnTrial(facts).map(({ name }) => name)) || 'workloads'} on ${facts.profile.words.target}s`

const trialProblem = (facts: RunFacts): Problem => ({ reason: NodeReason.PodsNotReady, message: describeTrial(facts) })

/** Returns true if the workloads on trial are still undecided after `nodeTimeout`. They then stay untried, and hold nothing. */
export const isTrialOverdue = (facts: RunFacts): boolean =>
  facts.now >= nodeDeadline(facts, facts.lock.trialSince) + soakMs(facts)

/**
 * Returns a problem until the soak ends. The first moved pods are watched for a while, because a pod without a
 * readiness probe is Ready until its first crash.
 */
export function soakProblem(facts: RunFacts): Problem | undefined {
  const until = soakEndsAt(facts)
  if (facts.now >= until) return undefined
  const pod = soakingPod(facts)
  const first = pod
    ? `${podName(pod)} on the ${facts.profile.words.target} ${nodeNameOf(pod)}`
    : 'the pods of the first batch'
  const what = facts.lock.proven ? `${describeTrial(facts)}: their moved pods` : first
  return { reason: NodeReason.Baking, message: `${what} must stay Ready until ${formatTimestamp(until)}` }
}

/** Returns true if replacements of evicted pods fit on no node now, but would fit on the batch's nodes. */
export const hasPodsNeedingBatch = memoize((facts: RunFacts): boolean => {
  const mayAwaitPredecessor = (pod: TrimmedPod): boolean => {
    const health = healthOfPod(facts, pod)
    return health !== undefined && health.workload.uid === facts.batch?.trial?.workload && health.terminating.length > 0
  }
  const unschedulable = displacedPods(facts).filter((pod) => podState(facts, pod).kind === 'Unschedulable')
  return facts.batch !== undefined && unschedulable.some((pod) => !mayAwaitPredecessor(pod) && needsBatch(facts, pod))
})

/**
 * Returns true if replacements of evicted pods can be scheduled only when the batch ends. The moved pods that should
 * prove the change may depend on these replacements, so the proof might never come.
 */
export const hasPodsWaitingForBatch = (facts: RunFacts): boolean => letsPodsWait(facts) && hasPodsNeedingBatch(facts)

/** Returns the pod that the batch evicts first to test the changed nodes, or undefined once it has been evicted or the change is proven. */
export function pendingTrial(facts: RunFacts, trial = facts.batch?.trial): TrimmedPod | undefined {
  const pod = findWorkload(facts, trial?.workload)?.pods.find(({ metadata }) => metadata.uid === trial?.pod)
  return pod !== undefined && isLive(pod) && lacksProof(facts) ? pod : undefined
}

/** Returns a problem until the scheduler has shown whether the new pods of these workloads are placed on a changed node. */
function unplacedProblem(facts: RunFacts, workloads: readonly WorkloadHealth[]): Problem | undefined {
  const open = workloads.find(
    ({ workload, awaitedSuccessors, terminating, uncreated, unready }) =>
      awaitedSuccessors + terminating.length > 0 &&
      !creationRefusal(facts, workload) &&
      (uncreated > 0 ||
        unready.some((pod) =>
          terminating.length > 0 || facts.profile.fate === 'Removed'
            ? lacksNode(pod)
            : podState(facts, pod).kind === 'Pending',
        )),
  )
  const message = `a pod of ${open?.workload.name} moves first, to show that a ${facts.profile.words.target} runs pods`
  return (
    open &&
    ((facts.profile.fate === 'Removed' && pendingProblem(facts)) || { reason: NodeReason.PodsNotReady, message })
  )
}

function triedWorkloads(facts: RunFacts): WorkloadHealth[] {
  const workload = pendingTrial(facts) ? undefined : findWorkload(facts, facts.batch?.trial?.workload)
  return workload === undefined ? [] : [workloadHealth(facts, workload)]
}

/** Returns a problem while a moved pod of an untried workload is in its soak, or may yet land on a target. */
export function openTrialProblem(facts: RunFacts): Problem | undefined {
  if (!facts.lock.proven || isTrialOverdue(facts)) return undefined
  if (workloadsOnTrial(facts).length === 0)
    return unplacedProblem(
      facts,
      untriedOfBatch(facts).map((workload) => workloadHealth(facts, workload)),
    )
  return soakProblem(facts) ?? trialProblem(facts)
}

/**
 * How long a machine is kept for unready workloads while other pods wait for its replacement. The unready ones may
 * depend on those that wait, so keeping the machine until `nodeTimeout` could prolong an outage.
 */
export const MAX_WAIT_BESIDE_PENDING_MS = 300_000

/**
 * Keeps a machine that would go for good until a running soak is over. Pods that wait for the batch rule out a wait for
 * pods to become Ready, but a soak ends by itself. A soak begins only when every workload on trial has a Ready pod, and
 * the machine is kept for a limited time for that too.
 */
function soakBesideWaitingPods(facts: RunFacts, isDrained: boolean): Problem | undefined {
  if (!isDrained || facts.profile.fate === 'Returns' || podsOnTrial(facts).length === 0) return undefined
  const isDelayed = facts.now < drainStart(facts) + MAX_WAIT_BESIDE_PENDING_MS && !areTrialsReady(facts)
  return soakProblem(facts) ?? (isDelayed ? trialProblem(facts) : undefined)
}

/**
 * Returns why the batch must wait for evidence that pods run on the nodes changed so far, or undefined if it need not
 * wait. The evidence is a moved pod that stays Ready on such a node for the soak time. `isDrained` is false when the
 * caller is about to evict the batch's pods, and true when it is about to take the drained nodes down.
 */
export function proofProblem(facts: RunFacts, isDrained = false): Problem | undefined {
  const failing = failingOnTargets(facts)
  if (failing !== undefined || !hasTrials(facts)) return failing
  if (hasPodsWaitingForBatch(facts)) return soakBesideWaitingPods(facts, isDrained)
  if (!lacksProof(facts)) return isDrained ? openTrialProblem(facts) : undefined
  const [pod = readyOnTargets(facts)[0]] = unreadyOnTargets(facts).unready
  if (pod === undefined) return unplacedProblem(facts, isDrained ? disturbedWorkloads(facts) : triedWorkloads(facts))
  const message = `${podName(pod)} has yet to show that the ${facts.profile.words.target} ${nodeNameOf(pod)} runs pods`
  return soakProblem(facts) ?? { reason: NodeReason.PodsNotReady, message }
}
