/** Returns the actions that write the spec hash to members that have none, or have one from another version of the algorithm. */
import type { Origin } from '../instance/instance-status.ts'
import type { PoolAction } from './action.ts'
import { EMPTY_PLAN, type PoolFacts } from './facts.ts'
import type { Member } from './member.ts'
import { restoredOrigin } from './rules/scale-up-rule.ts'
import { goldenOrigin } from './snapshots/golden-rule.ts'

export function stamps(facts: PoolFacts): PoolAction[] {
  const { pool } = facts.observed
  const unstamped = facts.members.filter(
    (member) =>
      member.needsStamp &&
      (member.unmanaged !== undefined || (member.bucket !== 'recycling' && member.bucket !== 'quarantined')),
  )
  // A pool writes its own status before it creates a member. So if neither has a status, both were restored from a
  // backup. Such a member is not new, and gets no snapshot origin.
  const origins = unstamped.length > 0 && pool.status?.currentSpecHash ? lostOrigins(facts, unstamped) : undefined
  return unstamped.flatMap(({ name, uid, resourceVersion, fallback, bucket }): PoolAction | [] => {
    const specHash = (fallback && facts.fallback?.template) || facts.observed.specHash
    if (specHash.state === 'unreadable') return []
    const origin = fallback ? undefined : origins?.get(uid)
    return {
      kind: 'StampInstance',
      name,
      uid,
      resourceVersion,
      specHash: specHash.hash,
      specHashVersion: specHash.version,
      // The current readiness gates are recorded only for a Creating member, because a member in a later phase may have
      // passed other gates.
      ...(bucket === 'creating' && specHash.gates && { gates: specHash.gates }),
      ...(origin && { origin }),
    }
  })
}

/**
 * Chooses again, for new members whose first status write was lost, whether each is saved as a snapshot (golden) or
 * restored from one. That is safe because nothing is provisioned before that write. No member becomes golden while a
 * lease is waiting.
 */
function lostOrigins(facts: PoolFacts, unstamped: readonly Member[]): Map<string, Origin | undefined> {
  const bare = facts.observed.instances.filter(({ status }) => status?.createdWith === undefined)
  const uids = new Set(bare.map(({ metadata }) => metadata.uid))
  const golden = facts.queueDepth === 0 ? goldenOrigin(facts, EMPTY_PLAN) : undefined
  const created = unstamped.filter(({ uid, bucket }) => bucket === 'creating' && uids.has(uid))
  return new Map(created.map(({ uid }, at) => [uid, (at === 0 && golden) || restoredOrigin(facts)]))
}
