/**
 * Tests a change of nodes with the cluster's service checks. They must pass for the soak time, without a break, at
 * these points:
 *
 *   Trial     while the first moved pod, or those of untried workloads, soak on targets
 *   Drain     after the rest of that drain, before the drained nodes go down
 *   the end   after the last node
 *
 * A soak begins once the evicted workloads are Ready. Until then a failure means nothing, because Kobe may have evicted
 * Prometheus itself. Failures in the first two soaks are counted, because one bad replica among many makes a check fail
 * only now and then.
 */

import type { TrimmedPod } from '../../../../api/builtin/pod.ts'
import { formatTimestamp } from '../../../../api/timestamp.ts'
import type { OperationLock } from '../../../../api/v1alpha1/managed-cluster-status.ts'
import { NodeReason } from '../../../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../../../base/omit-undefined.ts'
import { needsNewPlace } from '../../../drain/filters.ts'
import type { HealthFacts } from '../../model.ts'
import { describeResult, isFailing, resultOfCheck, serviceChecks } from '../../state/checks.ts'
import { named, type Problem } from '../../state/problem.ts'
import { momentOf, type RunFacts } from '../../state/run-facts.ts'
import { POLL_MS } from '../../state/step.ts'
import { truncate } from '../../state/step-view.ts'
import { strandedProblem } from '../recovery.ts'
import { isLive, nodeNameOf, podsOfController, workloadOfPod } from '../workloads.ts'
import { movedControllers } from './moved-pods.ts'
import { describeTrial, hasPodsWaitingForBatch, maxExtraSoakMs, nodesAwaitingProof, soakMs } from './proof.ts'
import { isNewOnItsNode, targetNodes } from './targets.ts'

type ServiceSoak = NonNullable<OperationLock['serviceSoak']>

/** The number of failed service checks after which Kobe tests whether the change of the nodes is their cause. */
const MAX_FAILURES = 3

/** The time within which failed results count as one failure. Checks run every five seconds. */
const FAILURE_SPACING_MS = 4_000

export const movedPodsOnTargets = (
  facts: RunFacts,
  controllers: Iterable<string> = movedControllers(facts),
): TrimmedPod[] =>
  [...controllers]
    .flatMap((uid) => podsOfController(facts, uid))
    .filter((pod) => targetNodes(facts).has(nodeNameOf(pod)) && isLive(pod) && isNewOnItsNode(facts, pod))
    .filter((pod) => needsNewPlace(pod) && workloadOfPod(facts, pod) !== undefined)

export const hasServiceSoak = (facts: RunFacts): boolean =>
  serviceChecks(facts).length > 0 && facts.spec.pace.canary !== 'Off'

function dueStage(facts: RunFacts): ServiceSoak['stage'] | undefined {
  const { serviceProven, soakingPod, batches = 0 } = facts.lock
  if (!hasServiceSoak(facts)) return undefined
  if (soakingPod !== undefined) return 'Trial'
  if (serviceProven) return undefined
  if (targetNodes(facts).size === 0 || nodesAwaitingProof(facts).length === 0) return undefined
  // Once two batches are complete, another soak is useful only if a moved pod has reached a changed node.
  return batches <= 1 || movedPodsOnTargets(facts).length > 0 ? 'Drain' : undefined
}

const streaksOf = (facts: RunFacts): HealthFacts['streak'][] =>
  serviceChecks(facts)
    .map((check) => resultOfCheck(facts, check))
    .map(({ passes, streak }) => (passes > 0 ? streak : undefined))

/** Returns when the soak really began: at `earliest`, or later if a check has failed or Kobe has restarted since. */
const soakStart = (facts: RunFacts, earliest: number): number =>
  Math.max(earliest, ...streaksOf(facts).map((streak) => streak?.from ?? earliest))

/**
 * Returns true once every service check has passed without a break for the soak time. Each needs a result from after
 * that time, so a check that hangs cannot pass.
 */
export function hasPassedSoak(facts: RunFacts, earliest: number): boolean {
  const until = soakStart(facts, earliest) + soakMs(facts)
  return streaksOf(facts).every((streak) => streak !== undefined && streak.to >= until)
}

function soakingProblem(facts: RunFacts, earliest: number): Problem {
  const until = formatTimestamp(soakStart(facts, earliest) + soakMs(facts))
  const checks = serviceChecks(facts)
  const failing = checks.find((check) => isFailing(resultOfCheck(facts, check)))
  if (failing !== undefined)
    return {
      reason: NodeReason.HealthCheckFailing,
      message: describeResult(facts, failing, resultOfCheck(facts, failing)),
    }
  const message = `the service ${checks.length === 1 ? 'check' : 'checks'} ${named(checks)} must pass until ${until}`
  const isTrial = facts.lock.proven && facts.lock.soakingPod !== undefined
  return { reason: NodeReason.Baking, message: isTrial ? `${describeTrial(facts)}: ${message}` : message }
}

function withFailure(facts: RunFacts, lock: OperationLock, since: number): OperationLock {
  const { count = 0, lastAt } = lock.serviceFailures ?? {}
  const earliest = Math.max(since, momentOf(lastAt, 0) + FAILURE_SPACING_MS)
  for (const check of count < MAX_FAILURES ? serviceChecks(facts) : []) {
    const result = resultOfCheck(facts, check)
    if (!isFailing(result) || result.streak === undefined || result.streak.to < earliest) continue
    const cause = truncate(describeResult(facts, check, result))
    return { ...lock, serviceFailures: { count: count + 1, lastAt: new Date(result.streak.to).toISOString(), cause } }
  }
  return lock
}

/** Returns the lock with the start of a soak, and extends the batch's deadline by the time that the soak adds. */
function withStart(facts: RunFacts, lock: OperationLock, stage: ServiceSoak['stage'], at: number): OperationLock {
  const { batch, serviceSoak: running } = lock
  const addedMs = running?.stage === stage ? at - momentOf(running.since, at) : soakMs(facts) + POLL_MS
  const soakSeconds = Math.ceil(Math.min(maxExtraSoakMs(facts), (batch?.soakSeconds ?? 0) * 1000 + addedMs) / 1000)
  return omitUndefined<OperationLock>({
    ...lock,
    serviceSoak: { stage, since: new Date(at).toISOString() },
    batch: batch && { ...batch, soakSeconds },
  })
}

function withPassedSoak(facts: RunFacts, lock: OperationLock, soak: ServiceSoak): OperationLock {
  const isFinal = soak.stage === 'Drain' && (lock.proven || movedPodsOnTargets(facts).length > 0)
  return isFinal
    ? omitUndefined<OperationLock>({ ...lock, serviceProven: true, serviceSoak: undefined, serviceFailures: undefined })
    : { ...lock, serviceSoak: { ...soak, passed: true } }
}

const isDraining = (facts: RunFacts): boolean =>
  nodesAwaitingProof(facts).some(({ drain }) => drain?.outcome !== 'Drained')

/** Returns when the latest batch began or ended, or when an evicted workload last recovered, whichever is later. */
const settledSince = ({ lock: { batch, lastBatchAt, recoveriesAt } }: RunFacts): number =>
  Math.max(momentOf(batch?.startedAt ?? lastBatchAt, 0), momentOf(recoveriesAt, 0))

/** Returns the lock with the progress of the `Trial` or `Drain` soak of the service checks. */
export function withServiceSoak(facts: RunFacts, lock: OperationLock): OperationLock {
  const stage = lock.suspicion === undefined ? dueStage(facts) : undefined
  const soak = lock.serviceSoak?.stage === stage ? lock.serviceSoak : undefined
  if (soak?.passed) return lock
  const withoutSoak = omitUndefined<OperationLock>({ ...lock, serviceSoak: undefined })
  if (stage === undefined || strandedProblem(facts) !== undefined) return withoutSoak
  // Failures are counted during the drain too, because a failing check pauses the drain, so the soak that follows it would never begin.
  if (stage === 'Drain' && isDraining(facts)) return withFailure(facts, withoutSoak, settledSince(facts))
  if (soak === undefined) return withStart(facts, lock, stage, facts.now)
  const since = momentOf(soak.since, facts.now)
  if (hasPassedSoak(facts, since)) return withPassedSoak(facts, lock, soak)
  const start = soakStart(facts, since)
  return withFailure(facts, start > since ? withStart(facts, lock, stage, start) : lock, since)
}

export const hasFailedSoaks = ({ lock }: RunFacts): boolean => (lock.serviceFailures?.count ?? 0) >= MAX_FAILURES

/**
 * Returns a problem until the service checks have passed this stage's soak. There is none while Pending replacements
 * need the batch's own nodes, because that may be why a check fails.
 */
export function serviceSoakProblem(facts: RunFacts, stage: ServiceSoak['stage']): Problem | undefined {
  const soak = facts.lock.serviceSoak?.stage === stage ? facts.lock.serviceSoak : undefined
  if (soak?.passed || dueStage(facts) !== stage || hasPodsWaitingForBatch(facts)) return undefined
  if (soak !== undefined) return soakingProblem(facts, momentOf(soak.since, facts.now))
  const cause = strandedProblem(facts)?.message ?? 'the batch is still draining'
  return { reason: NodeReason.PodsNotReady, message: `the soak of the service checks has not begun: ${cause}` }
}

/**
 * Returns a problem until the service checks have passed for the soak time, counted from the last batch or the last
 * recovery of an evicted workload, whichever is later.
 */
export function finalSoakProblem(facts: RunFacts): Problem | undefined {
  if (!hasServiceSoak(facts)) return undefined
  const earliest = settledSince(facts)
  return hasPassedSoak(facts, earliest) ? undefined : soakingProblem(facts, earliest)
}
