import type { Reason } from '../../api/v1alpha1/reasons.ts'
import type { Note } from '../plan.ts'
import type { PoolAction, PoolRecycleReason } from './action.ts'
import { memberNote, type RuleOutcome } from './facts.ts'
import type { Member } from './member.ts'

/** Returns the actions that recycle these members, and the notes that say why. */
export function recycle(
  members: readonly Member[],
  causeOf: (member: Member) => RecycleCause,
): Required<Omit<RuleOutcome, 'wakeAt'>> {
  const actions: PoolAction[] = []
  const notes: Note[] = []
  for (const member of members) {
    const { name, uid, resourceVersion } = member
    const { reason, cause, message, level = 'Info' } = causeOf(member)
    actions.push({ kind: 'RecycleInstance', name, uid, resourceVersion, reason, cause, message })
    notes.push(memberNote(member, { reason: cause, message, level }))
  }
  return { actions, notes }
}

interface RecycleCause {
  readonly reason: PoolRecycleReason
  readonly cause: Reason
  readonly message: string
  readonly level?: Note['level']
}
