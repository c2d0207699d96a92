/**
 * Implements `upgradePolicy.fallback: LastWorking`. Until the current template has worked, the pool is refilled from
 * the last template that did, and one extra member tries the current one. Members of the old template are recycled as
 * outdated only to make room for that extra member. They have their own failure count and backoff. A pause refills the
 * pool in the same way, but does not try the current template.
 */

import { accountFailures, type FailureAccount } from './failures.ts'
import type { Member } from './member.ts'
import type { PoolObserved, UsableTemplate } from './observed.ts'
import type { PoolOptions } from './resolve-options.ts'
import type { MemberStamp } from './revisions/history.ts'

export interface Fallback {
  readonly revision: number
  readonly template: UsableTemplate
  readonly failures: FailureAccount
}

/**
 * Reports whether a member is built from the earlier template that the pool is refilled from. If only the readiness
 * gates were edited, both templates have the same spec hash, so the gates are compared too.
 */
export const isRefill = (
  member: MemberStamp,
  { hash, gates }: UsableTemplate,
  currentHash: string | undefined,
): boolean => member.specHash === hash && (hash !== currentHash || (member.gates ?? gates) === gates)

/**
 * Returns the members with `fallback` set on those of the earlier template. A new member whose first status write was
 * lost has no template yet. It is assigned the earlier one, so that only one member at a time tries the current
 * template.
 */
export function markFallback(
  members: readonly Member[],
  { instances, specHash }: PoolObserved,
  template: UsableTemplate,
): Member[] {
  const bare = new Set(instances.flatMap(({ metadata, status }) => (status?.createdWith ? [] : metadata.uid)))
  return members.map((member) => {
    if (member.bucket === 'creating' && member.specHash === undefined && bare.has(member.uid))
      return { ...member, fallback: true, drifted: true, needsStamp: true }
    return isRefill(member, template, specHash.state === 'known' ? specHash.hash : undefined)
      ? { ...member, fallback: true }
      : member
  })
}

export function gatherFallback(
  { pool }: PoolObserved,
  { revision, template }: Omit<Fallback, 'failures'>,
  {
    members,
    options,
    now,
  }: { readonly members: readonly Member[]; readonly options: PoolOptions; readonly now: number },
): Fallback {
  const before = pool.status?.fallback
  const failures = accountFailures({
    status: before && { ...before, currentSpecHash: before.specHash },
    members: members.filter(({ fallback }) => fallback).map((member) => ({ ...member, drifted: false })),
    specHash: { state: 'known', hash: template.hash, version: template.version },
    options,
    now,
  })
  return { revision, template, failures }
}
