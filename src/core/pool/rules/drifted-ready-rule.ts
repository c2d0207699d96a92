/**
 * The drifted-ready rule replaces outdated Ready members a few at a time. It recycles a member only if all of these are
 * true:
 * - Fewer than `maxRecycling` outdated members are being recycled. Those from earlier reconciles count too, so frequent
 *   reconciles cannot exceed the limit. A member that has been Recycling for longer than `creatingTimeout` stops
 *   counting, so that it cannot stall the upgrade.
 * - At least `minReadyDuringUpgrade` members, outdated or not, stay Ready.
 * - The member is not the last Ready one, or `mustKeepOne` lets the last one go. So a pool with size 1, `maxSurge: 1`
 *   and `minReadyDuringUpgrade: 0` gets its replacement first.
 * - The new template has worked, if the pool waits for that. Until then, one member is recycled only if the new
 *   template cannot be tried without freeing its slot.
 *
 * Members whose workloads do not start are recycled first, and members of the last template that worked are recycled
 * last. Otherwise the oldest goes first.
 */

import { Reason } from '../../../api/v1alpha1/reasons.ts'
import { plural } from '../../../base/plural.ts'
import { spend } from '../budget.ts'
import { memberNote, oldestFirst, type PartialPlan, type PoolFacts, type PoolRule, remaining } from '../facts.ts'
import type { Member } from '../member.ts'
import { failingIn } from '../proof.ts'
import { recycle } from '../recycle.ts'
import { awaitsSnapshot, placesTaken } from '../snapshots/room.ts'
import { hasTrial, missingCurrent } from '../target.ts'

/** The log messages for recycling an outdated Ready member, and for delaying that to keep enough members Ready. */
const DRIFTED_READY = 'Drifted Ready: rolling recycle'
const HOLDING = 'Holding drift recycle: floor would be violated'

export const driftedReadyRule: PoolRule = {
  name: 'drifted-ready',
  inBackoff: false,
  unseenWrites: false,
  apply(facts, planned) {
    const ready = remaining(facts.by.ready, planned)
    const distrust = (member: Member): number =>
      member.specHash && member.specHash === facts.proof.workingSpecHash ? -1 : failingIn(member, facts.now).length
    const candidates = ready
      .filter((member) => member.drifted && !facts.claimed.has(member.uid))
      .sort((left, right) => distrust(right) - distrust(left) || oldestFirst(left, right))
    const [first] = candidates
    if (first === undefined) return {}
    // Keep the outdated members if the backend does not support the new template, because their replacements could never become Ready.
    if (facts.unsupported.length > 0) return {}
    // Keep the outdated members until the new template's snapshot is saved, because their replacements wait for that snapshot.
    if (awaitsSnapshot(facts, planned)) return {}
    const { allowed, hold } = decideWithProof(facts, planned, candidates.length)
    const cause = { reason: 'spec_drift', cause: Reason.DriftedReady, message: DRIFTED_READY } as const
    const { actions, notes } = recycle(candidates.slice(0, allowed), () => cause)
    const next = candidates[allowed]
    const held = next === undefined || hold === undefined ? [] : [memberNote(next, hold)]
    return {
      actions,
      notes: [...notes, ...held],
      wakeAt: (facts.proof.isPending ? facts.by.recycling : driftInFlight(facts)).map(
        (member) => member.since + facts.options.creatingTimeoutMs,
      ),
    }
  },
}

/** Returns the outdated members that are being recycled and still count against `maxRecycling`. */
const driftInFlight = ({ by, options, now }: PoolFacts): readonly Member[] =>
  by.recycling.filter((member) => isDriftRecycle(member) && now - member.since <= options.creatingTimeoutMs)

export const isDriftRecycle = (member: Member): boolean =>
  member.recycleCause === Reason.DriftedReady || member.recycleCause === Reason.DriftedCreating

interface Decision {
  readonly allowed: number
  readonly hold?: { readonly reason: Reason; readonly message: string; readonly level?: 'Debug' }
}

function decideWithProof(facts: PoolFacts, planned: PartialPlan, wanted: number): Decision {
  if (!facts.proof.isPending || facts.options.maxRecycling === 0) return decide(facts, planned, wanted)
  if (needsPlaceForTrial(facts, planned)) return decide(facts, planned, 1)
  const message = facts.proof.triesGates
    ? 'Outdated members stay until a member has passed the edited readiness gates'
    : 'Outdated members stay until a member of the new template is Ready with its addons started'
  return { allowed: 0, hold: { reason: Reason.UpgradeHeld, message } }
}

function needsPlaceForTrial(facts: PoolFacts, planned: PartialPlan): boolean {
  const { by, options, now, fallback } = facts
  // No further member is recycled if one is already being recycled, because that will soon free a slot for the member
  // that tries the new template.
  if (planned.recycled.size > 0 || by.recycling.some(({ since }) => now - since < options.creatingTimeoutMs))
    return false
  // A member already tries the new template. If the host cannot schedule it, recycling an old member makes room. That
  // is not done during a fallback, because the refill would take the room again and the pool would recycle members
  // endlessly.
  if (hasTrial(facts, planned))
    return !fallback && by.ready.every(({ drifted }) => drifted) && by.creating.every((one) => one.unschedulable)
  return missingCurrent(facts, planned) === 0 || placesTaken(facts, planned) >= options.ceiling
}

function decide(facts: PoolFacts, planned: PartialPlan, wanted: number): Decision {
  const { options, named, by } = facts
  if (options.maxRecycling === 0) {
    return {
      allowed: 0,
      hold: {
        reason: Reason.UpgradePaused,
        message: `Upgrade paused: ${facts.history.pause ? '' : 'maxRecycling is 0, '}${plural(wanted, 'outdated Ready member stays', 'outdated Ready members stay')}`,
      },
    }
  }
  // A member that a lease's binding names does not count as available. It is about to leave Ready, or has already left
  // and the cache lags behind.
  const available = remaining(by.ready, planned).filter((member) => !named.has(member.uid)).length
  const recycledNow = [...planned.recycled.values()].filter((reason) => reason === 'spec_drift').length
  const inFlight = driftInFlight(facts).length + recycledNow
  const keep = mustKeepOne(facts, planned) ? 1 : 0
  const budget = { available, floor: Math.max(options.floor, keep), limit: options.maxRecycling, inFlight }
  const { allowed, heldBy } = spend(budget, wanted)
  if (heldBy === 'none') return { allowed }
  if (heldBy === 'limit') return { allowed, hold: limited(inFlight + allowed, options.maxRecycling) }
  const left = available - allowed
  return { allowed, hold: left <= options.floor ? floorHold(left, options.floor) : SURGE_HOLD }
}

/**
 * Reports whether the last Ready member must be kept, because a replacement is being created or there is room to create
 * one first. It is not kept if `maxSurge` is 0, or if the host cannot schedule the replacement.
 */
function mustKeepOne({ options, by, members, now }: PoolFacts, planned: PartialPlan): boolean {
  if (options.maxSurge === 0) return false
  const clean = remaining(by.creating, planned).filter((member) => !member.drifted || member.fallback)
  if (clean.some((member) => member.unschedulable)) return false
  // Recycling members will soon stop counting towards the pool's limit, unless their deletion has been stuck for longer
  // than `creatingTimeout`.
  const going = by.recycling.filter((member) => now - member.since <= options.creatingTimeoutMs)
  const leaving = going.length + planned.recycled.size
  return clean.length > 0 || members.length - leaving < options.ceiling
}

const limited = (inFlight: number, limit: number) => ({
  reason: Reason.RecyclingLimited,
  message: `The next outdated member waits, because ${plural(inFlight, 'member is', 'members are')} being replaced and maxRecycling is ${limit}`,
  level: 'Debug' as const,
})

const floorHold = (ready: number, floor: number) => ({
  reason: Reason.HoldingForFloor,
  message: `${HOLDING} (ready ${ready}, floor ${floor})`,
})

const SURGE_HOLD = {
  reason: Reason.HoldingForSurge,
  message: 'The last Ready member stays until its replacement is Ready',
}
