/**
 * The golden rule manages golden members, which are built only to be saved as the pool's snapshot. It recycles those
 * that have failed, are no longer needed, or occupy a slot that an ordinary member needs. It creates one when the
 * current template needs a snapshot and the pool has a spare slot.
 */
import { Reason } from '../../../api/v1alpha1/reasons.ts'
import type { Origin } from '../../instance/instance-status.ts'
import {
  awaitsResume,
  memberNote,
  type PartialPlan,
  type PoolFacts,
  type PoolRule,
  type RuleOutcome,
} from '../facts.ts'
import { recycle } from '../recycle.ts'
import { createMembers } from '../rules/scale-up-rule.ts'
import { type Golden, isCurrent, isStaying } from './gather.ts'
import { createsGolden, hasSpareRoom, missingMembers, placesTaken, unservedLeases } from './room.ts'

export const goldenRule: PoolRule = {
  name: 'golden',
  inBackoff: true,
  unseenWrites: false,
  apply(facts, planned) {
    const { goldens, failures, usable, coming, settings } = facts.snapshots
    if (settings === undefined && goldens.length === 0) return {}
    const removals = goldens.filter(isStaying).flatMap((golden) => {
      const why = whyRemoved(golden, facts, planned)
      return why === undefined ? [] : [recycle([golden], () => ({ reason: 'snapshot', ...why }))]
    })
    const outcomes = [...removals, createGolden(facts, planned)]
    const failed = failures.fresh.map(({ member, message }) =>
      memberNote(member, { reason: Reason.SnapshotFailed, message, level: 'Warning' }),
    )
    const overdueAt = coming && coming.since + facts.options.creatingTimeoutMs + 1
    return {
      actions: outcomes.flatMap(({ actions = [] }) => actions),
      notes: [...failed, ...outcomes.flatMap(({ notes = [] }) => notes)],
      wakeAt: [usable?.renewAt, usable?.expiresAt, failures.nextAttemptAt, overdueAt],
    }
  },
}

interface Removal {
  readonly cause: Reason
  readonly message: string
}

function whyRemoved(golden: Golden, facts: PoolFacts, planned: PartialPlan): Removal | undefined {
  const { failures, usable, coming } = facts.snapshots
  if (failures.uids.has(golden.uid))
    return { cause: Reason.SnapshotFailed, message: 'The snapshot could not be saved or restored: removing it' }
  if (golden === coming && isInTheWay(facts, planned))
    return { cause: Reason.SnapshotNoRoom, message: 'The pool needs the place of the golden member: recycling' }
  if (golden === usable || golden === coming || isBeingRead(golden, facts)) return undefined
  return { cause: Reason.SnapshotObsolete, message: `${whyObsolete(golden, facts)}: removing the snapshot` }
}

/**
 * Reports whether the pool needs the slot of the golden member that is being set up. For a waiting lease, only slots
 * that are free now count, so that the lease does not have to wait for a recycling member to disappear.
 */
const isInTheWay = (facts: PoolFacts, planned: PartialPlan): boolean =>
  !hasSpareRoom(facts, planned) ||
  unservedLeases(facts, planned) > Math.max(0, facts.options.ceiling - placesTaken(facts, planned))

const isBeingRead = ({ uid }: Golden, { by }: PoolFacts): boolean =>
  by.creating.some(({ restore }) => restore?.from.uid === uid && restore.restoredAt === undefined)

function whyObsolete(golden: Golden, { snapshots, observed, now }: PoolFacts): string {
  if (snapshots.settings === undefined) return 'Snapshots are switched off'
  if (!isCurrent(golden, observed)) return 'The template has changed'
  return now >= (golden.expiresAt ?? Number.POSITIVE_INFINITY) ? 'Its ttl has ended' : 'It has been replaced'
}

/** Whether the current template needs a new snapshot, and none is on its way. */
export function needsGolden(facts: PoolFacts): boolean {
  const { snapshots, now } = facts
  const { settings, usable, coming, request } = snapshots
  if (settings === undefined || coming !== undefined || awaitsResume(facts)) return false
  if (request.requestedAfter !== undefined) return true
  return settings.refreshOn !== 'Manual' && now >= (usable?.renewAt ?? 0)
}

/** Returns the status fields for a new golden member, or undefined unless one is needed and may be created now. */
export function goldenOrigin(facts: PoolFacts, planned: PartialPlan): Origin | undefined {
  const { snapshots, failures, unsupported, options, now } = facts
  const { settings } = snapshots
  // No golden member is created while ordinary members of the template fail, because it would probably fail too.
  const mayTry =
    failures.consecutive === 0 && unsupported.length === 0 && now >= (snapshots.failures.nextAttemptAt ?? 0)
  if (settings === undefined || !needsGolden(facts) || !mayTry || !hasSpareRoom(facts, planned)) return undefined
  const isFull = placesTaken(facts, planned) + missingMembers(facts, planned) >= options.ceiling
  return isFull || createsGolden(planned) ? undefined : { golden: { settings } }
}

function createGolden(facts: PoolFacts, planned: PartialPlan): RuleOutcome {
  const origin = goldenOrigin(facts, planned)
  if (origin === undefined) return {}
  const actions = createMembers(facts, planned, 1, origin)
  const message = 'Creating a golden member for a snapshot of the template'
  return { actions, notes: actions.map(() => ({ reason: Reason.SnapshotSaving, message, level: 'Info' })) }
}
