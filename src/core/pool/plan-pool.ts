/**
 * `planPool`: what one pass over a ClusterPool does, decided from what is observed. Rules in this order, each seeing what those
 * before it decided:
 * 0 own writes unseen · 1 unhealthy · 2 backoff · 3 drifted Creating · withdrawn and golden members · 4 drifted Ready · 5 stuck Creating ·
 * 6 scale up · fallback · 7 scale down · store templates. Rules 0 and 2 are gates over the others. A pool without our finalizer gets it first and nothing else; a pool
 * that is being deleted has a plan of its own.
 */

import type { PoolStatus } from '../../api/v1alpha1/cluster-pool.ts'
import { Finalizer } from '../../api/v1alpha1/labels.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { Note, Plan } from '../plan.ts'
import { requeueAt } from '../requeue.ts'
import type { PoolAction } from './action.ts'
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
import { bootstrapDeadline, ignoredSettings, poolNotice } from './notice.ts'
import type { PoolObserved } from './observed.ts'
import { deletionOutcome } from './plan-deletion.ts'
import { startingUntil } from './proof.ts'
import { endOfPinNotes, failedUpgrade } from './revisions/notices.ts'
import { planRestore } from './revisions/restore.ts'
import { riskyDefaultNotes } from './risky-defaults.ts'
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
import { goldenRule } from './snapshots/golden-rule.ts'
import { specChangedNotes } from './spec-change.ts'
import { stamps } from './stamps.ts'
import { poolStatus } from './status.ts'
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

/** `now` is epoch milliseconds. */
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

/** Ignored settings are reported even while a more urgent cause takes their place in the notice. */
function notesOf(facts: PoolFacts, { notes }: PartialPlan, notice: Note | undefined): readonly Note[] {
  if (notice === undefined || notice.reason === Reason.UpgradeFailed) return notes
  const ignored = notice.reason === Reason.SpecIgnored ? undefined : ignoredSettings(facts)
  return ignored === undefined ? [...notes, notice] : [...notes, notice, ignored]
}

function runRules(facts: PoolFacts): PartialPlan {
  const { pool, crdProblem } = facts.observed
  if (crdProblem !== undefined) return EMPTY_PLAN
  if (pool.metadata.deletionTimestamp !== undefined)
    return addOutcome(EMPTY_PLAN, { ...deletionOutcome(facts), wakeAt: demandEnds(facts) })
  if (!pool.metadata.finalizers?.includes(Finalizer.poolCleanup)) {
    return addOutcome(EMPTY_PLAN, { actions: [{ kind: 'AddFinalizer' }], notes: riskyDefaultNotes(pool) })
  }
  const start = addOutcome(EMPTY_PLAN, gates(facts))
  const unseen = ownWritesUnseen(facts)
  const backoff = inBackoff(facts)
  const runs = RULES.filter((rule) => (!unseen || rule.unseenWrites) && (!backoff || rule.inBackoff))
  return runs.reduce((planned, rule) => addOutcome(planned, rule.apply(facts, planned)), start)
}

/** Runs before the rules: notes on what blocks them, new failures, and missing stamps. */
function gates(facts: PoolFacts): RuleOutcome {
  const notes = [
    ...failureNotes(facts.failures),
    ...(facts.fallback ? failureNotes(facts.fallback.failures) : []),
    ...specChangedNotes(facts.observed, facts.history),
    ...[failedUpgrade(facts) ?? []].flat(),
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

/** Warns about settings that are accepted for compatibility but cannot have the intended effect. */
function ineffectiveSettingNotes(facts: PoolFacts): Note[] {
  const never = whyFloorUnreachable(facts)
  if (never === undefined) return []
  const message = `No upgrade can ever replace a member: ${never}`
  return [{ reason: Reason.FloorNeverSatisfied, message, level: 'Warning' }]
}

/** A stuck deletion counts against the ceiling, so it is reported. */
function stuckRecycling({ by, options, now }: PoolFacts): Note[] {
  return by.recycling
    .filter((member) => member.recycleCause !== undefined && now - member.since > options.creatingTimeoutMs)
    .map((member) => {
      const message = `Recycling for longer than ${options.creatingTimeoutMs / 1000} s: its resources have not been deleted yet`
      return memberNote(member, { reason: Reason.RecyclingStuck, message, level: 'Warning' })
    })
}
