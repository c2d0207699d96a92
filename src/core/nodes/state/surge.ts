/** Decides whether a batch surges, which means that its replacement nodes join before the old ones are drained. */
import type { ClusterNode } from '../model.ts'
import { isAlive, notInService, predecessorOf, replacementRecordOf, surgeRoom } from './ledger.ts'
import { differs, type RunFacts } from './run-facts.ts'

export function isSpareMember(facts: RunFacts, member: ClusterNode): boolean {
  const record = replacementRecordOf(facts.observed, member)
  return record !== undefined && isAlive(predecessorOf(facts.observed, record))
}

/**
 * Returns true if these nodes get their replacements before they are drained. Nodes that are down do not, except where
 * `needsRoomFirst` decides otherwise.
 */
export const surges = (facts: RunFacts, members: readonly ClusterNode[]): boolean =>
  members[0] !== undefined &&
  surgeRoom(facts.observed, members[0].group) > 0 &&
  members.every(
    (member) =>
      notInService(facts.observed, member) === undefined && differs(facts, member) && !isSpareMember(facts, member),
  )

/**
 * Returns true if a pod may stay Pending until its drained node is back or replaced. It may not if the node is removed
 * or its replacement has already joined, because the end of the batch then adds no room.
 */
export const letsPodsWait = ({ profile, batch }: RunFacts): boolean => profile.fate !== 'Removed' && !batch?.surge

/** Returns true if each node of the batch waits only for its own replacement, and not for those of the others. */
export const surgesByNode = ({ batch }: RunFacts): boolean => batch?.surge === true && batch.window !== undefined

/** Returns true for a node of such a batch whose replacement has not gone into service yet. */
export const awaitsReplacement = (facts: RunFacts, name: string): boolean =>
  surgesByNode(facts) && facts.entries.has(name) && facts.entries.get(name)?.suppliedAt === undefined
