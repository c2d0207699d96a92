/**
 * Computes a pool's conditions, following the kstatus conventions. `Reconciling` and `Stalled` are present only while
 * they are true, and never together. `Ready` reports whether the pool matches its spec, which a new pool
 * does only once its template has worked. A pool that waits is Reconciling; it is Stalled only if someone has to
 * intervene.
 */

import type { PoolStatus, UpgradeStatus } from '../../api/v1alpha1/cluster-pool.ts'
import { ConditionType } from '../../api/v1alpha1/conditions.ts'
import { PoolPhase } from '../../api/v1alpha1/phases.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { plural } from '../../base/plural.ts'
import { type Finding, type Findings, withFindings } from '../findings.ts'
import type { Note } from '../plan.ts'
import type { PartialPlan, PoolFacts } from './facts.ts'
import { unisolatedPool } from './isolation.ts'
import { cannotCreate, stalledCause } from './notice.ts'
import { healthyAt } from './phase.ts'
import { failedRevision, pausedPool, unprovenPool } from './revisions/notices.ts'
import { placesBlocked } from './stuck-removals.ts'
import type { Target } from './target.ts'

interface ConditionContext {
  readonly facts: PoolFacts
  readonly planned: PartialPlan
  readonly notice: Note | undefined
  readonly phase: PoolPhase
  readonly target: Target
  readonly upgrade?: UpgradeStatus
}

export function poolConditions(context: ConditionContext): NonNullable<PoolStatus['conditions']> {
  const stalled = asFinding(stalledCause(context.facts))
  const reconciling = stalled === undefined ? reconcilingFinding(context) : undefined
  const findings: Findings = [
    [ConditionType.Ready, readyFinding(context)],
    [ConditionType.Available, availableFinding(context)],
    [ConditionType.Upgrading, upgradingFinding(context)],
    [ConditionType.CapacityBlocked, capacityFinding(context)],
    [ConditionType.Reconciling, reconciling],
    [ConditionType.Stalled, stalled],
    [ConditionType.Notice, asFinding(context.notice)],
  ]
  const { pool } = context.facts.observed
  // Drop the Notice condition if its reason changes, and the Reconciling condition if its reason changes to
  // BootstrapUnreadable. This resets their `lastTransitionTime`, from which the notice's age and the grace period for a
  // missing BootstrapConfig are measured.
  const before = pool.status?.conditions?.filter(({ type, reason }) => {
    if (type === ConditionType.Notice) return reason === context.notice?.reason
    return (
      type !== ConditionType.Reconciling ||
      reconciling?.reason !== Reason.BootstrapUnreadable ||
      reason === reconciling.reason
    )
  })
  return withFindings(before, findings, {
    generation: pool.metadata.generation,
    now: context.facts.now,
  })
}

const asFinding = (note: Note | undefined): Finding | undefined =>
  note && { status: 'True', reason: note.reason, message: note.message }
const yes = (reason: Reason, message: string): Finding => ({ status: 'True', reason, message })
const no = (reason: Reason, message: string): Finding => ({ status: 'False', reason, message })

function readyFinding({ facts, notice, phase, upgrade }: ConditionContext): Finding {
  const { by, observed, queueDepth } = facts
  const wanted = healthyAt(facts, upgrade !== undefined)
  const usable = by.ready.length + by.leased.length
  const counts = `${by.ready.length} Ready and ${by.leased.length} leased, ${wanted} wanted, ${queueDepth} waiting`
  if (observed.pool.metadata.deletionTimestamp !== undefined) return no(Reason.PoolDeleting, `being deleted: ${counts}`)
  if (phase === PoolPhase.Quarantined)
    return no(Reason.Quarantined, `${plural(by.quarantined.length, 'member')} quarantined: ${counts}`)
  if (phase === PoolPhase.Failing)
    return no(Reason.Failing, `${notice?.message ?? facts.failures.lastReason}; ${counts}`)
  if (usable < wanted) return no(whyShort(facts, phase), counts)
  const unproven = unisolatedPool(facts) ?? unprovenPool(facts)
  if (unproven !== undefined) return { status: 'False', reason: unproven.reason, message: unproven.message }
  return phase === PoolPhase.Idle
    ? yes(Reason.Idle, 'scaled to zero; the next lease creates a member')
    : yes(Reason.AtTarget, counts)
}

function whyShort(facts: PoolFacts, phase: PoolPhase): Reason {
  if (phase === PoolPhase.Backoff) return Reason.Backoff
  return facts.by.creating.length === 0 && placesBlocked(facts) ? Reason.RecyclingStuck : Reason.Warming
}

function availableFinding({ facts, notice, phase }: ConditionContext): Finding {
  const { by, failures } = facts
  const held = unisolatedPool(facts)
  if (held !== undefined) return { status: 'False', reason: held.reason, message: held.message }
  if (by.ready.length > 0) return yes(Reason.Ready, `${plural(by.ready.length, 'member')} can be leased now`)
  const why: Partial<Record<PoolPhase, Finding>> = {
    [PoolPhase.Quarantined]: no(Reason.Quarantined, 'no member is free, and quarantined ones count against the limit'),
    [PoolPhase.Failing]: no(Reason.Failing, `no member is free: ${notice?.message ?? failures.lastReason}`),
    [PoolPhase.Backoff]: no(Reason.Backoff, 'no member is free, and creation pauses after a failure'),
    [PoolPhase.Idle]: no(Reason.Idle, 'scaled to zero; the next lease creates a member'),
  }
  const found = why[phase]
  if (found !== undefined) return found
  if (by.creating.length > 0) return no(Reason.Warming, `no member is free, ${by.creating.length} on the way`)
  if (placesBlocked(facts))
    return no(Reason.RecyclingStuck, 'no member is free, and stuck ones count against the limit')
  return by.leased.length > 0
    ? no(Reason.AllLeased, 'every member is leased')
    : no(Reason.Warming, 'no member is free yet')
}

function upgradingFinding({ facts, upgrade }: ConditionContext): Finding {
  const { options, by } = facts
  const leased = by.leased.filter((member) => member.drifted).length
  if (upgrade === undefined) {
    if (facts.trial?.isUpgrade && facts.trial.isUntried)
      return no(
        Reason.UpgradeUntried,
        'the new template is untried, because the pool needs no member or has no place for one',
      )
    const rest =
      leased === 0
        ? ''
        : `; ${plural(leased, 'leased member is replaced when its lease ends', 'leased members are replaced when their leases end')}`
    return no(Reason.UpgradeComplete, `no free member is outdated${rest}`)
  }
  const progress = `${plural(upgrade.remaining, 'outdated member')} left, ${leased} of them leased; maxRecycling ${options.maxRecycling}, maxSurge ${options.maxSurge}, floor ${options.floor}`
  if (options.maxRecycling === 0) return yes(Reason.UpgradePaused, progress)
  if (failedRevision(facts) !== undefined) return yes(Reason.UpgradeFailed, progress)
  return yes(facts.proof.isPending ? Reason.UpgradeHeld : Reason.Upgrading, progress)
}

function capacityFinding({ facts, target }: ConditionContext): Finding {
  const { by, members, options } = facts
  const blocked = by.creating.filter((member) => member.unschedulable)
  if (blocked.length > 0) {
    return yes(
      Reason.CapacityBlocked,
      `the host cannot take ${plural(blocked.length, 'member')}: ${blocked[0]?.message ?? ''}`,
    )
  }
  if (by.quarantined.length > 0 && members.length >= options.ceiling && target.have < target.total) {
    return yes(
      Reason.Quarantined,
      `${plural(by.quarantined.length, 'quarantined member counts', 'quarantined members count')} against the limit of ${options.ceiling}`,
    )
  }
  const stuck = target.have < target.total ? placesBlocked(facts) : undefined
  return asFinding(stuck) ?? no(Reason.AtTarget, 'there is capacity for every member')
}

function reconcilingFinding({ facts, planned, phase, upgrade }: ConditionContext): Finding | undefined {
  const { observed, by, failures } = facts
  const { pool } = observed
  if (pool.metadata.deletionTimestamp !== undefined)
    return yes(Reason.PoolDeleting, 'waiting for the members to be deleted')
  const blocked = cannotCreate(facts, planned)
  if (blocked !== undefined) return asFinding(blocked)
  if (phase === PoolPhase.Backoff || phase === PoolPhase.Failing) {
    return yes(
      Reason.Backoff,
      `trying again after ${plural(failures.consecutive, 'failure')}: ${failures.lastReason ?? ''}`,
    )
  }
  if (upgrade !== undefined) return yes(Reason.Upgrading, whatIsLeft(facts, upgrade))
  if (phase === PoolPhase.ScalingDown) return yes(Reason.ScalingDown, 'removing surplus members')
  const usable = by.ready.length + by.leased.length
  const wanted = healthyAt(facts, false)
  return usable < wanted
    ? yes(Reason.ScalingUp, `${usable} of ${plural(wanted, 'member')} Ready or leased`)
    : asFinding(unisolatedPool(facts) ?? unprovenPool(facts))
}

function whatIsLeft(facts: PoolFacts, { remaining }: UpgradeStatus): string {
  const unproven = facts.proof.hasWorked ? '' : ', and the new template has not worked yet'
  const gates = facts.proof.triesGates ? 'no member has passed the edited readiness gates yet' : undefined
  return pausedPool(facts)?.message ?? gates ?? `${plural(remaining, 'outdated member')} left${unproven}`
}
