/**
 * The scale-down rule removes surplus Ready members, longest idle first.
 * - The surplus of a fixed-size pool, and the extra members of a finished upgrade, are removed at once.
 * - Any other surplus member of a scaling pool is removed after being idle for `scaleDownAfter`.
 * - A member that the host cannot schedule is removed as soon as it is not needed.
 *
 * Nothing is removed while an upgrade is replacing members, because the upgrade removes the surplus itself. An upgrade
 * that is paused, is waiting for its template to work, or has failed may last for days, so the pool does shrink then.
 * The exception is `maxRecycling: 0`, which keeps every outdated member.
 */
import { Reason } from '../../../api/v1alpha1/reasons.ts'
import { type PartialPlan, type PoolFacts, type PoolRule, type RuleOutcome, remaining } from '../facts.ts'
import { isOfCurrentRevision, type Member } from '../member.ts'
import { recycle } from '../recycle.ts'
import { currentRevision } from '../revisions/history.ts'
import { targetOf } from '../target.ts'
import { inBackoff } from './backoff.ts'

export const scaleDownRule: PoolRule = {
  name: 'scale-down',
  inBackoff: true,
  unseenWrites: false,
  apply(facts, planned) {
    const { observed, by, withdrawn, proof, fallback } = facts
    // While the current template's hash is unknown, any member may be outdated.
    const mayHaveOutdated = observed.specHash.state !== 'known' || by.ready.some((member) => member.drifted)
    const isMixed = mayHaveOutdated || withdrawn.length > 0 || proof.triesGates || fallback !== undefined
    if (isMixed && isHalted(facts))
      return mayHaveOutdated && observed.pool.spec.upgradePolicy?.maxRecycling === 0 ? {} : shrinkHalted(facts, planned)
    return mayHaveOutdated || inBackoff(facts) ? {} : shrink(facts, planned)
  },
}

const isHalted = ({ history, proof, trial }: PoolFacts): boolean =>
  history.pause !== undefined || (trial?.isUpgrade === true && (proof.isPending || trial.failure !== undefined))

const freeMembers = ({ by, claimed }: PoolFacts, planned: PartialPlan): Member[] =>
  remaining(by.ready, planned).filter((member) => !claimed.has(member.uid))

const longestIdleFirst = (left: Member, right: Member): number =>
  left.idleSince - right.idleSince || left.index - right.index

function shrink(facts: PoolFacts, planned: PartialPlan): RuleOutcome {
  const { options, observed, history } = facts
  const { upgrade } = observed.pool.status ?? {}
  const needed = targetOf(facts, planned).total
  const free = freeMembers(facts, planned).sort(longestIdleFirst)
  // Editing the readiness gates replaces no member. The extra member that was created to try the new gates is therefore removed first.
  const gates = currentRevision(history)?.gates
  if (upgrade !== undefined) free.sort((left, right) => Number(right.gates === gates) - Number(left.gates === gates))
  const surplus = free.length - needed
  const atOnce =
    upgrade === undefined ? 0 : Math.max(options.maxSurge, Number(upgrade.oldHash === undefined && options.warm > 0))
  const { gone, wakeAt } = dueMembers(facts, free.slice(0, Math.max(0, surplus)), atOnce)
  const cause = upgrade === undefined ? Reason.ScalingDown : Reason.SurgeSurplus
  return { ...remove([...gone, ...surplusBlocked(facts, planned, surplus)], cause, free.length, needed), wakeAt }
}

/**
 * Removes surplus members while an upgrade is paused, waiting or failed. Members that are kept from leases are removed
 * first, and members of the last template that worked are removed last. The member that tries the new revision is kept
 * and not counted; otherwise a small pool would give up its last working member for one that does not work.
 */
function shrinkHalted(facts: PoolFacts, planned: PartialPlan): RuleOutcome {
  const { options, withdrawn, proof, observed, trial } = facts
  const { total, surge, warm, queue, demand } = targetOf(facts, planned)
  const free = freeMembers(facts, planned)
  const idle = [...remaining(withdrawn, planned), ...free]
  const isKnown = observed.specHash.state === 'known'
  const isTrial = (member: Member): boolean =>
    isKnown && isOfCurrentRevision(member) && (!proof.hasWorked || withdrawn.includes(member))
  const tries = total > 0 || trial?.isRetried ? idle.filter(isTrial).sort(longestIdleFirst).at(-1) : undefined
  const rank = (member: Member): number =>
    withdrawn.includes(member) ? 0 : member.fallback || member.specHash === proof.workingSpecHash ? 2 : 1
  const others = idle.filter((one) => one !== tries).sort((a, b) => rank(a) - rank(b) || longestIdleFirst(a, b))
  // One slot of the surge is subtracted, because it belongs to the member that tries the new revision, which is not
  // counted here. If the template is unknown, the whole `maxSurge` is kept.
  const needed = warm + queue + demand + (isKnown ? Math.max(0, surge - 1) : options.maxSurge)
  const kept = Math.max(needed, options.floor - Number(tries !== undefined && free.includes(tries)))
  const { gone, wakeAt } = dueMembers(facts, others.slice(0, Math.max(0, others.length - kept)), 0)
  return { ...remove(gone, Reason.ScalingDown, others.length, kept), wakeAt }
}

function remove(members: readonly Member[], cause: Reason, ready: number, needed: number): RuleOutcome {
  const message = `Surplus: ${ready} Ready, ${needed} needed; recycling`
  return recycle(members, () => ({ reason: 'scale_down', cause, message }))
}

/**
 * Returns the surplus members to remove now, and when the others are due. A fixed-size pool removes all of them. A
 * scaling pool removes the first `atOnce`, and the others once they have been idle for `scaleDownAfter`.
 */
function dueMembers(
  { options, now }: PoolFacts,
  surplus: readonly Member[],
  atOnce: number,
): { gone: Member[]; wakeAt: number[] } {
  const due = (member: Member): number => member.idleSince + (options.scaleDownAfterMs ?? Number.POSITIVE_INFINITY)
  const gone = surplus.filter((member, place) => !options.scales || place < atOnce || due(member) <= now)
  return { gone, wakeAt: surplus.map(due).filter(Number.isFinite) }
}

function surplusBlocked({ by }: PoolFacts, planned: PartialPlan, surplusOfReady: number): Member[] {
  const blocked = remaining(by.creating, planned).filter((member) => member.unschedulable)
  const creating = remaining(by.creating, planned).length
  return blocked.slice(0, Math.max(0, Math.min(blocked.length, surplusOfReady + creating)))
}
