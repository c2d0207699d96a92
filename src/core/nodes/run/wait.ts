/** Plans how an operation waits between batches, and when it gives up. */

import { formatDuration } from '../../../api/duration.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import type { OperationLock } from '../../../api/v1alpha1/managed-cluster-status.ts'
import { OperationPhase } from '../../../api/v1alpha1/node-phases.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { plural } from '../../../base/plural.ts'
import { sameStatus } from '../../status-equality.ts'
import { setLock } from '../state/held-cluster.ts'
import { isSpare, replacementsOf } from '../state/ledger.ts'
import { after } from '../state/lifetimes.ts'
import { fail } from '../state/outcome.ts'
import { allOf, named, type Problem, type TimedProblem } from '../state/problem.ts'
import { momentOf, nodeDeadline, nodeTimeoutMs, type RunFacts } from '../state/run-facts.ts'
import { holding, note, POLL_MS, type Step } from '../state/step.ts'
import { describeNodeTimeout } from '../state/timeouts.ts'
import { isScaleUp } from '../targets/scale-target.ts'
import { withFailure } from './auto-freeze.ts'

/** Returns the freezes that keep new work from starting. A scale-up ignores them. */
export function freezesOf(facts: RunFacts): readonly { readonly reason: string }[] {
  const { spec, observed } = facts
  const freezes = [...(spec.policy.freeze === undefined ? [] : [spec.policy.freeze]), ...observed.freezes]
  return freezes.length > 0 && isScaleUp(facts) ? [] : freezes
}

export function frozen(
  facts: RunFacts,
  freezes: readonly { readonly reason: string }[],
  notes: NonNullable<Step['notes']>,
): Step {
  const { observed } = facts
  const spares = replacementsOf(observed).filter((one) => facts.profile.launchesMachines && isSpare(observed, one))
  const extra =
    spares.length === 0
      ? []
      : `${plural(spares.length, 'extra machine is', 'extra machines are')} kept for ${named(spares.map(({ replaces }) => replaces))}`
  const message = freezes
    .map(({ reason }) => reason)
    .concat(extra)
    .join('; ')
  const step = holding('Frozen', { reason: NodeReason.Frozen, message })
  const { holdSince, recoveryWaitSince } = facts.lock
  return omitUndefined({
    ...step,
    // The start times of the current wait are cleared, so that the time of a freeze does not count towards a timeout.
    actions:
      (holdSince ?? recoveryWaitSince) === undefined
        ? undefined
        : [setLock(facts.observed.cluster, after(facts.lock, 'Wait'))],
    phase: OperationPhase.Frozen,
    notes: [...notes, note(step.reason, step.message)],
  })
}

/**
 * The reasons for waiting that are reported as Info instead of Warning. Even a healthy rollout may wait for pods to
 * start, for PodDisruptionBudgets to update, for start-up taints to go, for device plugins, for its checks, and for replacement nodes.
 */
const ROUTINE: ReadonlySet<NodeReason> = new Set([
  NodeReason.PodsNotReady,
  NodeReason.BudgetClosed,
  NodeReason.NodeTakesNoPods,
  NodeReason.NodeLacksResources,
  NodeReason.HealthCheckPending,
  NodeReason.RecoveryCheckFailing,
  NodeReason.NodeCheckFailing,
  NodeReason.NoReplacement,
])

/**
 * Returns a step that waits for the problems to clear, or gives up (`giveUp`) once they have lasted for `nodeTimeout`.
 * The bake time and freezes have no such limit. Recovery checks have their own timer, so that a rebuild that takes
 * hours does not use up the time for other problems.
 */
export function wait(facts: RunFacts, problems: readonly TimedProblem[]): Step {
  const freezes = freezesOf(facts)
  if (freezes.length > 0) return frozen(facts, freezes, [])
  const { lock, now } = facts
  const { recovering = [], others = [] } = Object.groupBy(problems, ({ recoveryTimeoutMs }) =>
    recoveryTimeoutMs === undefined ? 'others' : 'recovering',
  )
  const problem = allOf([...others.toSorted(pendingChecksLast), ...recovering])
  const step = holding('Waiting', problem, ROUTINE.has(problem.reason) ? 'Info' : 'Warning')
  if (problem.reason === NodeReason.Baking) return { ...step, wakeAt: [now + POLL_MS] }
  const timed = withClocks(facts, others.length > 0, recovering.length > 0)
  if (!sameStatus(lock, timed)) return { ...step, actions: [setLock(facts.observed.cluster, timed)] }
  const waitedMs = now - momentOf(lock.recoveryWaitSince, now)
  const overdue = recovering.find(({ recoveryTimeoutMs = 0 }) => waitedMs >= recoveryTimeoutMs)
  if (overdue !== undefined) return giveUp(facts, blockedFor(describeWait(waitedMs, overdue), overdue))
  const oldest = Math.min(...others.map(({ since = 0 }) => since))
  const until = Math.max(nodeDeadline(facts, lock.holdSince), oldest + nodeTimeoutMs(facts))
  if (now < until) return { ...step, wakeAt: [now + POLL_MS, others.length > 0 ? until : undefined] }
  return giveUp(facts, blockedFor(describeNodeTimeout(facts.spec), problem))
}

/** Sorts health checks that merely lack a result last, so that they do not hide the reason of a real problem. */
const pendingChecksLast = (a: Problem, b: Problem): number =>
  Number(a.reason === NodeReason.HealthCheckPending) - Number(b.reason === NodeReason.HealthCheckPending)

/**
 * Returns the lock with the start times of both kinds of wait: `recoveryWaitSince` for recovery checks, and `holdSince`
 * for all other problems. `holdSince` is cleared when its problems are gone. `recoveryWaitSince` is kept, so that a
 * flapping check cannot make the operation wait forever.
 */
function withClocks({ lock, now }: RunFacts, isHeld: boolean, isRecovering: boolean): OperationLock {
  return omitUndefined<OperationLock>({
    ...lock,
    holdSince: isHeld ? (lock.holdSince ?? formatTimestamp(now)) : undefined,
    recoveryWaitSince: lock.recoveryWaitSince ?? (isRecovering ? formatTimestamp(now) : undefined),
  })
}

const MAX_OVERRUN_MS = 30_000

/**
 * Returns the duration to report for a recovery check that has timed out. That is its timeout, unless the wait was much
 * longer because a hanging check gave no result in time.
 */
const describeWait = (waitedMs: number, { recoveryTimeoutMs = 0 }: TimedProblem): string =>
  formatDuration(waitedMs - recoveryTimeoutMs <= MAX_OVERRUN_MS ? recoveryTimeoutMs : waitedMs - (waitedMs % 1000))

const blockedFor = (duration: string, { reason, message }: Problem): Problem => ({
  reason,
  message: `blocked for ${duration}: ${message}`,
})

/** Returns the step for a hard failure between batches, which freezes a rotation and fails any other operation. */
export function giveUp(facts: RunFacts, problem: Problem): Step {
  if (!facts.profile.freezes) return fail(facts, problem)
  return { ...problem, actions: [setLock(facts.observed.cluster, withFailure(facts, problem))] }
}
