/**
 * Plans one reconcile of a ClusterPool. The rules run in the order of `RULES`, and each sees what the earlier ones have
 * decided. Some rules are skipped while the operator's own writes have not reached its cache, or while creation is in
 * backoff. A pool without Kobe's finalizer gets only the finalizer, and a pool that is being deleted has a separate
 * plan.
 */

import { parseTimestamp } from '../../api/timestamp.ts'
import type { PoolStatus } from '../../api/v1alpha1/cluster-pool.ts'
import { Finalizer } from '../../api/v1alpha1/labels.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { Note, Plan } from '../plan.ts'
import { requeueAt } from '../requeue.ts'
import type { PoolAction } from './action.ts'
import { limitEndsAt } from './creation-limit.ts'
import {
  addOutcome,
  EMPTY_PLAN,
  memberNote,
  type PartialPlan,
  type PoolFacts,
  type PoolRule,
  type RuleOutcome,
} from './facts.ts'
import type { FailureAccount } from './failures.ts'
import { gatherFacts } from './gather-facts.ts'
import { ignoredSettings } from './ignored-settings.ts'
import { newPoolWarnings } from './new-pool-warnings.ts'
import { bootstrapDeadline, poolNotice } from './notice.ts'
import type { PoolObserved } from './observed.ts'
import { startingUntil } from './proof.ts'
import { recycle } from './recycle.ts'
import { isFailedRevision } from './revisions/history.ts'
import { endOfPinNotes, failedRevision } from './revisions/notices.ts'
import { planRestore } from './revisions/restore.ts'
import { backoffNote, inBackoff } from './rules/backoff.ts'
import { driftedCreatingRule } from './rules/drifted-creating-rule.ts'
import { driftedReadyRule } from './rules/drifted-ready-rule.ts'
import { expectationsNote, ownWritesUnseen } from './rules/expectations.ts'
import { fallbackRule } from './rules/fallback-rule.ts'
import { scaleDownRule } from './rules/scale-down-rule.ts'
import { scaleUpRule } from './rules/scale-up-rule.ts'
import { storeTemplatesRule } from './rules/store-templates-rule.ts'
import { stuckCreatingRule } from './rules/stuck-creating-rule.ts'
import { unhealthyRule } from './rules/unhealthy-rule.ts'
import { withdrawnRule } from './rules/withdrawn-rule.ts'
import { isStaying } from './snapshots/gather.ts'
import { goldenRule } from './snapshots/golden-rule.ts'
import { specChangedNotes } from './spec-change.ts'
import { stamps } from './stamps.ts'
import { poolStatus } from './status.ts'
import { removalDeadlines } from './stuck-removals.ts'
import { demandEnds } from './target.ts'
import { whyFloorUnreachable } from './unreachable-floor.ts'

const RULES: readonly PoolRule[] = [
  unhealthyRule,
  driftedCreatingRule,
  withdrawnRule,
  goldenRule,
  driftedReadyRule,
  stuckCreatingRule,
  scaleUpRule,
  fallbackRule,
  scaleDownRule,
  storeTemplatesRule,
]

/** Returns the actions and the new status for one reconcile of a pool. `now` is in epoch milliseconds. */
export function planPool(observed: PoolObserved, now: number): Plan<PoolAction, PoolStatus> {
  const restore = planRestore(observed, now)
  if (restore !== undefined) return restore
  const facts = gatherFacts(observed, now)
  const planned = runRules(facts)
  const notice = poolNotice(facts, planned)
  const requeueAfterMs = requeueAt(now, [
    ...planned.wakeAt,
    bootstrapDeadline(facts),
    facts.trial?.deadline,
    parseTimestamp(facts.schedule?.nextChangeAt),
    parseTimestamp(facts.schedule?.fillingFor),
    parseTimestamp(facts.forecast?.validUntil),
    limitEndsAt(facts.failures.limit),
    limitEndsAt(facts.fallback?.failures.limit),
    ...removalDeadlines(facts),
    ...startDeadlines(facts),
  ])
  return omitUndefined({
    actions: planned.actions,
    notes: [...notesOf(facts, planned, notice), ...endOfPinNotes(facts)],
    status: poolStatus(facts, planned, notice),
    requeueAfterMs,
  })
}

const startDeadlines = ({ members }: PoolFacts): number[] =>
  members.filter(({ workloads }) => workloads?.notStarted.length).map(startingUntil)

/**
 * Returns the notes of the plan together with the pool's notice and a note on ignored settings. If the notice is
 * that of a failed revision, nothing is added, because the plan already has that note.
 */
function notesOf(facts: PoolFacts, { notes }: PartialPlan, notice: Note | undefined): readonly Note[] {
  if (notice === undefined || isFailedRevision(notice.reason)) return notes
  const ignored = notice.reason === Reason.SpecIgnored ? undefined : ignoredSettings(facts)
  return ignored === undefined ? [...notes, notice] : [...notes, notice, ignored]
}

function runRules(facts: PoolFacts): PartialPlan {
  const { pool, crdProblem } = facts.observed
  if (crdProblem !== undefined) return EMPTY_PLAN
  if (pool.metadata.deletionTimestamp !== undefined)
    return addOutcome(EMPTY_PLAN, { ...deletionOutcome(facts), wakeAt: demandEnds(facts) })
  if (!pool.metadata.finalizers?.includes(Finalizer.poolCleanup)) {
    return addOutcome(EMPTY_PLAN, { actions: [{ kind: 'AddFinalizer' }], notes: newPoolWarnings(pool) })
  }
  const start = addOutcome(EMPTY_PLAN, gates(facts))
  const unseen = ownWritesUnseen(facts)
  const backoff = inBackoff(facts)
  const runs = RULES.filter((rule) => (!unseen || rule.unseenWrites) && (!backoff || rule.inBackoff))
  return runs.reduce((planned, rule) => addOutcome(planned, rule.apply(facts, planned)), start)
}

/**
 * Returns what is planned before any rule runs: notes on new failures and on what blocks the rules, and the actions
 * that write missing spec hashes.
 */
function gates(facts: PoolFacts): RuleOutcome {
  const notes = [
    ...failureNotes(facts.failures),
    ...(facts.fallback ? failureNotes(facts.fallback.failures) : []),
    ...specChangedNotes(facts.observed, facts.history),
    ...[failedRevision(facts) ?? []].flat(),
    ...ineffectiveSettingNotes(facts),
    ...stuckRecycling(facts),
  ]
  if (ownWritesUnseen(facts)) notes.push(expectationsNote)
  if (inBackoff(facts)) notes.push(backoffNote(facts))
  return { notes, actions: stamps(facts), wakeAt: [facts.failures.nextAttemptAt, ...demandEnds(facts)] }
}

const failureNotes = ({ fresh, consecutive }: FailureAccount): Note[] =>
  fresh.map((failure) => ({
    reason: Reason.CreateFailed,
    message: `${failure.name} failed to become Ready (${failure.reason}): ${failure.message ?? 'no details'}; failure ${consecutive} in a row`,
    level: 'Warning',
    about: { kind: 'ClusterInstance', name: failure.name, uid: failure.uid },
  }))

/**
 * Warns if `minReadyDuringUpgrade` is so high that no upgrade could ever replace a member. Such a setting is still
 * accepted, for compatibility.
 */
function ineffectiveSettingNotes(facts: PoolFacts): Note[] {
  const never = whyFloorUnreachable(facts)
  if (never === undefined) return []
  const message = `No upgrade can ever replace a member: ${never}`
  return [{ reason: Reason.FloorNeverSatisfied, message, level: 'Warning' }]
}

/** Warns about members that have been Recycling for longer than `creatingTimeout`. */
function stuckRecycling({ by, options, now }: PoolFacts): Note[] {
  return by.recycling
    .filter((member) => member.recycleCause !== undefined && now - member.since > options.creatingTimeoutMs)
    .map((member) => {
      const message = `Recycling for longer than ${options.creatingTimeoutMs / 1000} s: its resources have not been deleted yet`
      return memberNote(member, { reason: Reason.RecyclingStuck, message, level: 'Warning' })
    })
}

/**
 * Plans the deletion of a pool. Nothing is created, and unused members are recycled. Leased members stay until their
 * leases end, and quarantined ones until their quarantine ends. The finalizer is removed when no member is left.
 */
function deletionOutcome({ by, withdrawn, members, claimed, observed, snapshots }: PoolFacts): RuleOutcome {
  const ours = observed.pool.metadata.finalizers?.includes(Finalizer.poolCleanup) ?? false
  if (members.length + snapshots.goldens.length === 0)
    return { actions: ours && observed.expectationsMet ? [{ kind: 'RemoveFinalizer' }] : [] }
  const idle = [
    ...by.ready,
    ...withdrawn,
    ...by.creating,
    ...by.unhealthy,
    ...snapshots.goldens.filter(isStaying),
  ].filter((member) => !claimed.has(member.uid) && member.unmanaged === undefined)
  return recycle(idle, () => ({
    reason: 'pool_deleted',
    cause: Reason.PoolDeleting,
    message: 'The pool is being deleted: recycling',
  }))
}
