/** Stamps the members that have no stamp, or one of another algorithm. */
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
  // A pool writes its status before it creates a member. If both have none, they came from a backup, and the member is not new.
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
      // A member that is already in use may have passed other gates.
      ...(bucket === 'creating' && specHash.gates && { gates: specHash.gates }),
      ...(origin && { origin }),
    }
  })
}

/**
 * A member's origin is part of its first status, which is a second write after its creation. If that write was lost, nothing is
 * provisioned yet, so the origin is chosen again. A member that a lease may be waiting for does not become golden.
 */
function lostOrigins(facts: PoolFacts, unstamped: readonly Member[]): Map<string, Origin | undefined> {
  const bare = facts.observed.instances.filter(({ status }) => status?.createdWith === undefined)
  const uids = new Set(bare.map(({ metadata }) => metadata.uid))
  const golden = facts.queueDepth === 0 ? goldenOrigin(facts, EMPTY_PLAN) : undefined
  const created = unstamped.filter(({ uid, bucket }) => bucket === 'creating' && uids.has(uid))
  return new Map(created.map(({ uid }, at) => [uid, (at === 0 && golden) || restoredOrigin(facts)]))
}
