/**
 * Plans one reconcile of a NodeOperation. The first case that applies decides:
 *
 * 1. The operation has ended: release the cluster, then remove the finalizer.
 * 2. It has no lock on the cluster: take the lock, or refuse the operation.
 * 3. Its outcome is stored: clean up.
 * 4. Its settings are not stored yet: wait.
 * 5. A batch is running: take one step for each node.
 * 6. Otherwise, pick the next batch.
 */

import type { Outcome } from '../../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperationStatus } from '../../../api/v1alpha1/node-operation.ts'
import { type OperationOutcome, OperationPhase } from '../../../api/v1alpha1/node-phases.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { Plan } from '../../plan.ts'
import { requeueAt } from '../../requeue.ts'
import { withForcedPods } from '../availability/records/forced-pods.ts'
import { withRecords } from '../availability/records/records.ts'
import { withDeadNodesDrained } from '../limits/dead-node-drains.ts'
import { protectData } from '../limits/local-data.ts'
import type { NodesObserved } from '../model.ts'
import { obstacleRefusal } from '../replace/obstacles.ts'
import { planReplace } from '../replace/plan-replace.ts'
import { planRetirement } from '../retire/plan-retirement.ts'
import { withGuardedTargets } from '../run/beside-autoscalers.ts'
import { LOAN } from '../run/loan.ts'
import { withUncordonsNamed } from '../run/lost-cordons.ts'
import { withRoom } from '../run/make-room.ts'
import { RESTART } from '../run/node-step.ts'
import { operationStatus } from '../run/operation-status.ts'
import { planBatch } from '../run/plan-batch.ts'
import { planNext } from '../run/plan-next.ts'
import { planPower } from '../run/plan-power.ts'
import { withRefusedWrites } from '../run/refused-writes.ts'
import { lastAction, planRelease, releaseActions } from '../run/release.ts'
import { withSettingsWarning } from '../run/settings-warning.ts'
import { withSuspects } from '../run/suspect-nodes.ts'
import { freezesOf } from '../run/wait.ts'
import { withHooks } from '../run/with-hooks.ts'
import { planScale } from '../scale/plan-scale.ts'
import type { NodeAction } from '../state/action.ts'
import { cancellation, isCancelled, withCancellation } from '../state/cancellation.ts'
import { lockOf, setLock } from '../state/held-cluster.ts'
import { lenderOf } from '../state/node-progress.ts'
import { hasEnded, hasFinalizer, reasonOf } from '../state/operation.ts'
import { end, fail } from '../state/outcome.ts'
import { nodeDeadline, type RunFacts, runFacts } from '../state/run-facts.ts'
import { note, report, type Step } from '../state/step.ts'
import { describeNodeTimeout } from '../state/timeouts.ts'
import { type Way, wayOf } from '../state/way.ts'
import { planUpgrade } from '../upgrade/plan-upgrade.ts'
import { cannotCheckYet, planClaim, settingsRefusal, waitForData, wantedNow } from './claim-cluster.ts'

export type NodeOperationPlan = Plan<NodeAction, NodeOperationStatus>

export function planNodeOperation(observed: NodesObserved, now: number): NodeOperationPlan {
  const lock = lockOf(observed.cluster)
  const mine = lock !== undefined && lock.uid === observed.operation.metadata.uid
  const facts = mine ? withDeadNodesDrained(runFacts(observed, lock, now)) : undefined
  if (hasEnded(observed.operation)) return afterTheEnd(observed, facts)
  const step = facts === undefined ? planClaim(observed, now) : planGuarded(facts)
  return omitUndefined({
    actions: step.actions ?? [],
    notes: step.notes ?? [],
    status: operationStatus(omitUndefined({ operation: observed.operation, step, now, facts })),
    requeueAfterMs: requeueAt(now, step.wakeAt ?? []),
  })
}

/**
 * Keeps the phase Frozen on a step that sets no phase. Housekeeping during a freeze, or the cleanup after a
 * cancellation, would otherwise look as if the operation had resumed.
 */
function stayFrozen(facts: RunFacts, step: Step): Step {
  const { operation } = facts.observed
  const phase = operation.status?.phase
  if (phase !== OperationPhase.Frozen || step.phase !== undefined) return step
  const goesOn = !isCancelled(facts.observed) && facts.lock.outcome === undefined && facts.lock.freeze === undefined
  if (goesOn && freezesOf(facts).length === 0) return step
  const reason = reasonOf(operation) as NodeReason | undefined
  return { ...step, phase, reason: reason ?? NodeReason.Frozen }
}

/**
 * Plans the cleanup for an operation whose status is final: it releases the nodes and the cluster's lock, and then
 * removes the finalizer.
 */
function afterTheEnd({ operation }: NodesObserved, facts: RunFacts | undefined): NodeOperationPlan {
  const status = operation.status ?? {}
  if (facts !== undefined) {
    const outcome = facts.lock.outcome ?? outcomeOf(status)
    const back = releaseActions(facts)
    const actions = back.length > 0 ? back : [lastAction(facts, outcome)]
    return { actions, notes: [note(NodeReason.Released, 'releasing the cluster')], status }
  }
  return { actions: hasFinalizer(operation) ? [{ kind: 'RemoveFinalizer' }] : [], notes: [], status }
}

const outcomeOf = ({ phase, message }: NodeOperationStatus): Outcome => ({
  phase: (phase ?? 'Failed') as OperationOutcome,
  reason: NodeReason.Released,
  message: message ?? '',
})

/** The rules that every planner's step passes through, in this order. Each may rewrite or replace it, so a later one wins. */
const WRAPPERS: readonly ((facts: RunFacts, step: Step) => Step)[] = [
  // This looks for refusals of the planner's own writes, which the next ones may replace.
  withRefusedWrites,
  // Placeholders are written before the planner's cordon, but they yield to the guards and records below.
  withRoom,
  // A node is protected from autoscalers before its placeholders are deleted.
  withGuardedTargets,
  // The records are stored before any of the writes above, so that a crash cannot lose what an eviction has moved.
  withRecords,
  // No later wrapper adds a termination, so this sees all of them.
  protectData,
  // Hooks react to the status writes and releases that are left.
  withHooks,
  // This warns only of cordons that no wrapper above has postponed.
  withUncordonsNamed,
  // This applies only to a step without a phase, so it precedes `stayFrozen`.
  withCancellation,
  // This is the last to change the actions, so it records pods only for a drain that would really go ahead.
  withForcedPods,
  // This follows every wrapper that may set a phase.
  stayFrozen,
  // The warning is appended to the final message.
  withSettingsWarning,
]

/** `withSuspects` precedes the list, because it decides whether the planner is asked at all. */
const planGuarded = (facts: RunFacts): Step =>
  WRAPPERS.reduce((step, wrap) => wrap(facts, step), withSuspects(facts, planHeld))

function planHeld(facts: RunFacts): Step {
  const { outcome } = facts.lock
  if (outcome !== undefined) return planRelease(facts, outcome)
  return (facts.profile.rollsGroups ? whileStoring(facts) : undefined) ?? PLANNERS[wayOf(facts.observed)](facts)
}

const planInPlace = (facts: RunFacts): Step =>
  facts.batch === undefined ? planNext(facts) : planBatch(facts, facts.batch, lenderOf(facts.batch) ? LOAN : RESTART)

const PLANNERS: Readonly<Record<Way, (facts: RunFacts) => Step>> = {
  Update: planInPlace,
  Restart: planInPlace,
  Upgrade: planUpgrade,
  Rotate: planReplace,
  Scale: (facts) => (facts.lock.scale === undefined ? planPower(facts) : planScale(facts, facts.lock.scale)),
  Power: planPower,
  Maintain: planInPlace,
  CarefulDrill: planInPlace,
  PlainDrill: planInPlace,
  Empty: planRetirement,
  Retire: planRetirement,
  RetireAndReplace: planRetirement,
}

/**
 * Returns the step for a rollout that has locked the cluster while the client that requested it still stores the new
 * settings. The step waits for the settings, and then copies them into the lock. Returns undefined once the lock has
 * them.
 */
function whileStoring(facts: RunFacts): Step | undefined {
  const { observed, lock, now } = facts
  if (lock.wanted !== undefined) return undefined
  const giveUp = (phase: Outcome['phase'], message: string): Step =>
    end(facts, { phase, reason: NodeReason.StoringSettings, message })
  const stopped = cancellation(observed, 'before the settings were stored')
  if (isCancelled(observed)) return giveUp(stopped.phase, stopped.message)
  const { settingsStored } = observed.operation.spec
  const until = nodeDeadline(facts, lock.startedAt)
  const unchecked = settingsStored ? cannotCheckYet(observed) : undefined
  if (unchecked !== undefined) return now < until ? waitForData(unchecked, now) : giveUp('Failed', unchecked)
  if (settingsStored) return pinSettings(facts)
  if (now >= until) return giveUp('Failed', `the settings were not stored within ${describeNodeTimeout(facts.spec)}`)
  return { ...report(NodeReason.StoringSettings, 'waiting for the requester to store the settings'), wakeAt: [until] }
}

/**
 * Copies the groups' settings into the lock, or fails the operation if they are refused. A provider that cannot report
 * its obstacles right now does not fail it, because the first batch waits for that report.
 */
function pinSettings(facts: RunFacts): Step {
  const { observed, now } = facts
  const lock = { ...facts.lock, wanted: wantedNow(observed) }
  const refused = settingsRefusal(observed) ?? obstacleRefusal(runFacts(observed, lock, now))
  if (refused !== undefined && refused.reason !== NodeReason.NoData) return fail(facts, refused)
  const message = 'the settings of the groups are fixed for this run'
  return { actions: [setLock(observed.cluster, lock)], reason: NodeReason.StoringSettings, message }
}
