/**
 * The scale-up rule creates members until the Ready members and the up-to-date Creating members reach the target. A
 * member that an earlier rule recycles can be replaced in the same reconcile. The following limit how many are created,
 * and the tightest limit is named in the note:
 * - The template is unknown or unsupported.
 * - The host cannot schedule a member.
 * - The pool's member limit is reached. Recycling and quarantined members count too, unless they are stranded on a lost
 *   host node.
 * - Members have failed repeatedly, so the pool grows by one at a time.
 * - The template's first snapshot is still being saved.
 * - `maxConcurrentCreates` is reached. It exists because many clusters that boot at once on one host slow each other
 *   down.
 */

import { instanceName } from '../../../api/v1alpha1/labels.ts'
import { Reason } from '../../../api/v1alpha1/reasons.ts'
import { plural } from '../../../base/plural.ts'
import type { Origin } from '../../instance/instance-status.ts'
import type { Note } from '../../plan.ts'
import type { PoolAction } from '../action.ts'
import { roomUnder } from '../creation-limit.ts'
import { highestIndex, type PartialPlan, type PoolFacts, type PoolRule, remaining } from '../facts.ts'
import type { FailureAccount } from '../failures.ts'
import type { UsableTemplate } from '../observed.ts'
import { awaitsSnapshot, placesTaken, unservedLeases } from '../snapshots/room.ts'
import { missingCurrent, type Target, targetOf } from '../target.ts'

export const scaleUpRule: PoolRule = {
  name: 'scale-up',
  inBackoff: false,
  unseenWrites: false,
  apply(facts, planned) {
    const missing = missingCurrent(facts, planned)
    if (missing <= 0) return {}
    const limit = limits(facts, planned, missing).reduce((least, next) => (next.room < least.room ? next : least))
    const actions = creates(facts, planned, Math.max(0, Math.min(missing, limit.room)))
    const notes = actions.length < missing ? [held(limit, missing - actions.length)] : []
    if (actions.length > 0) notes.unshift(whyCreated(facts, targetOf(facts, planned), actions.length))
    return { actions, notes, wakeAt: actions.length > 0 ? [facts.now + facts.options.creatingTimeoutMs + 1] : [] }
  },
}

interface Limit {
  readonly room: number
  readonly reason: Reason
  readonly why: string
  readonly level: Note['level']
}

/** Returns the limits on how many members this reconcile may create. If two limits are equal, the first one is reported. */
function limits(facts: PoolFacts, planned: PartialPlan, missing: number): [Limit, ...Limit[]] {
  const { observed, options, by, unsupported } = facts
  const taken = placesTaken(facts, planned)
  const creating = remaining(by.creating, planned).filter(({ fallback }) => !fallback)
  const known = observed.specHash.state === 'known'
  const template = known ? Reason.Unsupported : Reason.BootstrapUnreadable
  const full = creating.some((member) => member.unschedulable)
  return [
    {
      room: known && unsupported.length === 0 ? missing : 0,
      reason: template,
      why: 'the template is incomplete or unsupported',
      level: 'Debug',
    },
    {
      room: full ? 0 : missing,
      reason: Reason.CapacityBlocked,
      why: 'the host cannot take another member',
      level: 'Warning',
    },
    {
      room: options.ceiling - taken,
      reason: Reason.AtCeiling,
      why: `${plural(taken, 'member')} in all, the limit is ${options.ceiling}`,
      level: 'Info',
    },
    {
      room: roomAfterFailures(facts, facts.failures, planned),
      reason: Reason.CreatesLimited,
      why: `members have failed while the pool had ${facts.failures.limit?.size}, so it grows beyond that by one at a time`,
      level: 'Info',
    },
    {
      room: awaitsSnapshot(facts, planned) ? unservedLeases(facts, planned) : missing,
      reason: Reason.SnapshotSaving,
      why: 'members that no lease waits for are restored from the snapshot once it is saved',
      level: 'Debug',
    },
    {
      room: options.maxConcurrentCreates - creating.length,
      reason: Reason.CreatesLimited,
      why: `${plural(creating.length, 'member')} being created, at most ${options.maxConcurrentCreates} at a time`,
      level: 'Debug',
    },
  ]
}

export const roomAfterFailures = ({ members }: PoolFacts, { limit }: FailureAccount, planned: PartialPlan): number =>
  roomUnder(
    limit,
    limit ? members.filter(({ uid, readySince }) => readySince !== undefined || !planned.recycled.has(uid)) : [],
  )

const creates = (facts: PoolFacts, planned: PartialPlan, count: number): PoolAction[] =>
  createMembers(facts, planned, count, restoredOrigin(facts))

/**
 * Returns the snapshot from which new members are restored, or undefined if they are built from scratch. Untested
 * readiness gates are tried without the snapshot, because a restored member's failure would be blamed on the snapshot.
 */
export function restoredOrigin({ snapshots: { usable }, proof }: PoolFacts): Origin | undefined {
  if (usable === undefined || proof.triesGates) return undefined
  return { restore: { from: { name: usable.name, uid: usable.uid }, settings: usable.settings } }
}

/**
 * Returns the actions that create `count` members. They are built from `from` if that is a stored template, and
 * otherwise from the current template.
 */
export function createMembers(
  facts: PoolFacts,
  planned: PartialPlan,
  count: number,
  from: Origin | UsableTemplate | undefined,
): PoolAction[] {
  const { pool } = facts.observed
  const [specHash, origin] = from && 'hash' in from ? [from] : [facts.observed.specHash, from]
  if (specHash.state === 'unreadable') return []
  const highest = highestIndex(facts, planned)
  return Array.from({ length: count }, (_unused, offset) => {
    const index = highest + 1 + offset
    const name = instanceName(pool.metadata.name, index)
    return {
      kind: 'CreateInstance',
      name,
      index,
      specHash: specHash.hash,
      specHashVersion: specHash.version,
      ...(specHash.gates && { gates: specHash.gates }),
      ...(origin && { origin }),
    }
  })
}

function whyCreated({ fallback, proof }: PoolFacts, target: Target, count: number): Note {
  if (fallback === undefined && target.have < target.total) return scalingUp(target, count)
  const message = `Creating 1 member to try the new ${proof.triesGates ? 'readiness gates' : 'template'}`
  return { reason: Reason.ScalingUp, message, level: 'Info' }
}

const held = (limit: Limit, missing: number): Note => ({
  reason: limit.reason,
  message: `Holding ${plural(missing, 'create')}: ${limit.why}`,
  level: limit.level,
})

const scalingUp = ({ warm, surge, queue, demand, total, have }: Target, count: number): Note => ({
  reason: Reason.ScalingUp,
  message: `Creating ${plural(count, 'member')}: ${have} of ${total} are Ready or on their way (warm ${warm}, surge ${surge}, queue ${queue}, demand ${demand})`,
  level: 'Info',
})
