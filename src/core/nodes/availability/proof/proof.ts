/**
 * Tests the operation's targets (`targets.ts`) before the change spreads or an old machine goes. The change is proven
 * once a moved pod has stayed Ready on a target for the soak time. Until then, each batch proceeds as follows:
 *
 *   one trial pod is evicted -> its successor gets a node -> it is Ready on a target -> the soak ends -> the other pods follow
 *
 * If no pod fits on a target, or the successor is scheduled elsewhere, the batch goes on without a proof.
 */

import type { TrimmedPod } from '../../../../api/builtin/pod.ts'
import { parseDuration } from '../../../../api/duration.ts'
import { formatTimestamp } from '../../../../api/timestamp.ts'
import { MAX_RECORDED } from '../../../../api/v1alpha1/availability-status.ts'
import type { Batch } from '../../../../api/v1alpha1/batch-status.ts'
import type { OperationLock } from '../../../../api/v1alpha1/managed-cluster-status.ts'
import { NodeReason } from '../../../../api/v1alpha1/node-reasons.ts'
import { memoize } from '../../../../base/memoize.ts'
import { omitUndefined } from '../../../../base/omit-undefined.ts'
import { needsNewPlace } from '../../../drain/filters.ts'
import { podName, toleratesCordon } from '../../../drain/pod.ts'
import { isRolledBack } from '../../limits/repair.ts'
import type { ClusterNode } from '../../model.ts'
import { serviceChecks } from '../../state/checks.ts'
import { isSilent } from '../../state/leases.ts'
import { isFailedReplacement } from '../../state/ledger.ts'
import type { Problem } from '../../state/problem.ts'
import { momentOf, type RunFacts } from '../../state/run-facts.ts'
import { bounded } from '../../state/stored-lists.ts'
import { letsPodsWait } from '../../state/surge.ts'
import { isSuspect } from '../../state/suspect.ts'
import { displacedPods } from '../evicted-pods.ts'
import { lacksNode } from '../pod-health.ts'
import { podState } from '../pod-state.ts'
import { isDamaged } from '../records/damage.ts'
import { pendingProblem } from '../recovery.ts'
import { creationRefusal } from '../refusals/refusals.ts'
import type { WorkloadHealth } from '../workload-health.ts'
import { disturbedWorkloads, healthOfPod, needsBatch, workloadHealth } from '../workload-health.ts'
import { findWorkload, isLive, isReadyPod, leavingNodes, nodeNameOf, podsOfController } from '../workloads.ts'
import { failingOnTargets, movedControllers, unreadyOnTargets } from './moved-pods.ts'
import { checksTargets, inheritsTargets, isNewOnItsNode, lateReplacements, testedTargets } from './targets.ts'

/** The default soak time as a fraction of the time that a batch takes. It is small so that the soak adds little to a rollout. */
const SOAK_SHARE = 0.1
const MAX_DEFAULT_SOAK_MS = 30_000

/** The default soak time if there are service checks. It is longer because metrics lag behind the requests that they count. */
const DEFAULT_SERVICE_SOAK_MS = 60_000

const defaultSoakMs = (tookMs: number): number => Math.min(MAX_DEFAULT_SOAK_MS, tookMs * SOAK_SHARE)

const batchMs = ({ lock, now }: RunFacts): number =>
  (momentOf(lock.lastBatchAt, now) - momentOf(lock.startedAt, now)) / (lock.batches ?? 1)

export function soakMs(facts: RunFacts): number {
  const { pace } = facts.spec
  if (pace.canary === 'Off') return 0
  if (pace.soakTime !== undefined) return parseDuration(pace.soakTime) ?? 0
  if (serviceChecks(facts).length > 0) return DEFAULT_SERVICE_SOAK_MS
  // A node that does not return gets the longest default soak, because the loss of its machine cannot be undone.
  return facts.profile.fate === 'Returns' ? defaultSoakMs(batchMs(facts)) : MAX_DEFAULT_SOAK_MS
}

/**
 * Returns the nodes on which a Ready pod proves the change. Nodes that an earlier, failed operation changed count only
 * until this one has changed a node itself, because its change may be a different one.
 */
export const provingNodes = (facts: RunFacts): ReadonlySet<string> =>
  facts.lock.changed === undefined ? testedTargets(facts) : new Set(facts.lock.changed)

/**
 * Returns true while no moved pod has yet proven that the change works. When nodes are removed without replacements,
 * that holds even before there is a node to test, because an autoscaler may add one only once a pod is Pending.
 */
export const lacksProof = (facts: RunFacts): boolean =>
  !facts.lock.proven &&
  facts.spec.pace.canary !== 'Off' &&
  (testedTargets(facts).size > 0 || (facts.profile.fate === 'Removed' && checksTargets(facts)))

/**
 * Returns the batch's nodes that must wait until the change is proven. A node whose upgrade or removal has begun does
 * not wait, because it has to finish. Nor does a node that an earlier change may have broken, or that is rolled back,
 * because this change may repair it.
 */
export function nodesAwaitingProof(facts: RunFacts): ClusterNode[] {
  if (facts.lock.scale?.removingSince !== undefined) return []
  const isMended = (member: ClusterNode): boolean =>
    isSuspect(member) ||
    isDamaged(facts, member) ||
    (facts.profile.launchesMachines && (isRolledBack(facts, member) || isFailedReplacement(facts.observed, member)))
  return [...leavingNodes(facts).values()].filter(
    (member) => facts.entries.get(member.name)?.upgrade === undefined && !isMended(member),
  )
}

/**
 * Returns the moved pods that are Ready on changed nodes. A pod that tolerates the cordon is left out: it may have
 * returned before the change, so it does not show that a new pod can start.
 */
function readyOnTargets(facts: RunFacts): TrimmedPod[] {
  const nodes = provingNodes(facts)
  if (nodes.size === 0) return []
  return [...movedControllers(facts)]
    .flatMap((uid) => podsOfController(facts, uid))
    .filter((pod) => nodes.has(nodeNameOf(pod)) && isReadyPod(facts, pod) && isNewOnItsNode(facts, pod))
    .filter((pod) => needsNewPlace(pod) && !toleratesCordon(pod))
}

export const soakingPod = (facts: RunFacts): TrimmedPod | undefined =>
  facts.lock.soakingPod === undefined
    ? undefined
    : readyOnTargets(facts).find(({ metadata }) => metadata.uid === facts.lock.soakingPod)

/** Returns the node of the pod that is about to prove the change by staying Ready, as a list of at most one name. */
export const nodesOfProof = (facts: RunFacts): string[] =>
  lacksProof(facts) ? [soakingPod(facts) ?? readyOnTargets(facts)[0] ?? []].flat().map(nodeNameOf) : []

const NO_SOAK = { soakingPod: undefined, soakUntil: undefined }

/**
 * The values that reset the soak and the proof in `status.operation`, for when the operation's change may differ from
 * the one that was tested.
 */
export const NO_PROOF = {
  ...NO_SOAK,
  proven: undefined,
  serviceSoak: undefined,
  serviceFailures: undefined,
  serviceProven: undefined,
}

/**
 * Returns the lock with these nodes recorded as changed. The operation's first own change discards any proof that came
 * from the nodes of an earlier attempt.
 */
export function withChanged(lock: OperationLock, nodes: readonly string[]): OperationLock {
  if (nodes.length === 0) return lock
  const changed = [...(lock.changed ?? []), ...nodes].slice(-MAX_RECORDED)
  return omitUndefined<OperationLock>({
    ...lock,
    changed,
    ...(lock.changed === undefined && NO_PROOF),
  })
}

/**
 * Returns the `status.unprovenNodes` to write when the operation ends. It includes the replacements that are not in
 * service yet, because they may enter it before the next operation begins.
 */
export function unprovenNodesAfter(facts: RunFacts): string[] | undefined {
  if (!inheritsTargets(facts)) return undefined
  const tested = lacksProof(facts) || facts.lock.suspicion ? testedTargets(facts) : []
  return bounded([...new Set([...tested, ...lateReplacements(facts)])])
}

/** Returns the lock with the progress of the soak, and with the time since which moved pods have been failing on changed nodes. */
export function withProof(facts: RunFacts, lock: OperationLock): OperationLock {
  if (!checksTargets(facts) || lock.suspicion !== undefined) return lock
  const next = lock.proven ? lock : withSoak(facts, lock)
  const { unready, failing } = unreadyOnTargets(facts)
  // `failingSince` is kept while pods are unready or soaking, because a pod in a crash loop is Ready now and then,
  // which must not restart the timer.
  const isInDoubt = unready.length > 0 || next.soakingPod !== undefined
  if (failing.length > 0) return { failingSince: formatTimestamp(facts.now), ...next }
  return isInDoubt ? next : omitUndefined<OperationLock>({ ...next, failingSince: undefined })
}

const withSoakTime = (batch: Batch | undefined, ms: number): Batch | undefined =>
  batch && { ...batch, soakSeconds: Math.max(batch.soakSeconds ?? 0, Math.ceil(ms / 1000)) }

/**
 * Adds `ms`, the delay with which Kobe noticed the end of the soak, to the batch's soak time. The drain was paused
 * during that delay, which can be long if the operator was down.
 */
const withOverrun = (batch: Batch | undefined, ms: number): Batch | undefined =>
  batch?.soakSeconds === undefined ? batch : { ...batch, soakSeconds: batch.soakSeconds + Math.floor(ms / 1000) }

/**
 * Returns true if the pod whose readiness is being timed was deleted. Another pod then continues the soak, which would
 * otherwise never end for a workload that replaces its pods often.
 */
const isSoakingPodDeleted = ({ lock, observed: { scheduling } }: RunFacts): boolean =>
  lock.soakingPod !== undefined &&
  scheduling?.pods.every(({ metadata }) => metadata.uid !== lock.soakingPod || metadata.deletionTimestamp) === true

const mayAcceptProof = (facts: RunFacts, { serviceSoak }: OperationLock, pod: TrimmedPod): boolean =>
  failingOnTargets(facts) === undefined &&
  !isSilent(facts, nodeNameOf(pod)) &&
  (serviceChecks(facts).length === 0 || (serviceSoak?.stage === 'Trial' && serviceSoak.passed === true))

function withSoak(facts: RunFacts, lock: OperationLock): OperationLock {
  const soaking = soakingPod(facts)
  const pod = soaking ?? readyOnTargets(facts)[0]
  const goesOn = soaking !== undefined || isSoakingPodDeleted(facts)
  if (pod === undefined) return goesOn ? lock : omitUndefined<OperationLock>({ ...lock, ...NO_SOAK })
  const until = goesOn ? momentOf(lock.soakUntil, 0) : facts.now + soakMs(facts)
  // The change is now proven. `holdSince` is cleared because the soak must not count against the timeout of a wait between batches.
  if (facts.now >= until && mayAcceptProof(facts, lock, pod))
    return omitUndefined<OperationLock>({
      ...lock,
      ...NO_SOAK,
      proven: true,
      holdSince: undefined,
      batch: withOverrun(lock.batch, facts.now - until),
    })
  if (soaking !== undefined) return lock
  return omitUndefined<OperationLock>({
    ...lock,
    soakingPod: pod.metadata.uid,
    soakUntil: new Date(until).toISOString(),
    batch: withSoakTime(lock.batch, soakMs(facts)),
  })
}

/**
 * Returns when the current soak ends. After the first batch, the changed nodes' DaemonSet pods also get the default
 * soak time, so that a crash shows before the next cordon. They do not prove the change.
 */
export function soakEndsAt(facts: RunFacts): number {
  const { soakUntil, daemons, batch, batches, lastBatchAt } = facts.lock
  const watchesDaemons = batches === 1 && batch === undefined && daemons?.sets.length && lacksProof(facts)
  // `lastBatchAt` is rounded down to a second, so the soak time is rounded up.
  const daemonsUntil = watchesDaemons
    ? momentOf(lastBatchAt, 0) + Math.ceil(defaultSoakMs(batchMs(facts)) / 1000) * 1000
    : 0
  return Math.max(momentOf(soakUntil, 0), daemonsUntil)
}

/**
 * Returns a problem until the soak ends. The first moved pods are watched for a while, because a pod without a
 * readiness probe is Ready until its first crash.
 */
export function soakProblem(facts: RunFacts): Problem | undefined {
  const until = soakEndsAt(facts)
  if (facts.now >= until) return undefined
  const pod = soakingPod(facts)
  const what =
    pod === undefined
      ? 'the pods of the first batch'
      : `${podName(pod)} on the ${facts.profile.words.target} ${nodeNameOf(pod)}`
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
export function pendingTrial(facts: RunFacts): TrimmedPod | undefined {
  const { pod: uid, workload } = facts.batch?.trial ?? {}
  const pod = findWorkload(facts, workload)?.pods.find(({ metadata }) => metadata.uid === uid)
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

/**
 * Returns why the batch must wait for evidence that pods run on the nodes changed so far, or undefined if it need not
 * wait. The evidence is a moved pod that stays Ready on such a node for the soak time. `isDrained` is false when the
 * caller is about to evict the batch's pods, and true when it is about to take the drained nodes down.
 */
export function proofProblem(facts: RunFacts, isDrained = false): Problem | undefined {
  const failing = failingOnTargets(facts)
  if (failing !== undefined || !lacksProof(facts) || hasPodsWaitingForBatch(facts)) return failing
  const pod = unreadyOnTargets(facts).unready[0] ?? readyOnTargets(facts)[0]
  if (pod === undefined) return unplacedProblem(facts, isDrained ? disturbedWorkloads(facts) : triedWorkloads(facts))
  const message = `${podName(pod)} has yet to show that the ${facts.profile.words.target} ${nodeNameOf(pod)} runs pods`
  return soakProblem(facts) ?? { reason: NodeReason.PodsNotReady, message }
}
