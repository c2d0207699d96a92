/**
 * `upgradePolicy.fallback: LastWorking`. While the current template is not proven, the pool is refilled from the last one that was, and
 * one extra member tries the current one. Members of the old template are exempt from rules 2 to 4, and have a failure count and a
 * backoff of their own. A pause refills the pool in the same way, but does not try the current template.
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

/** Whether a member is made from the earlier revision. If only the gates were edited, they alone tell it from the member that tries them. */
export const isRefill = (
  member: MemberStamp,
  { hash, gates }: UsableTemplate,
  currentHash: string | undefined,
): boolean => member.specHash === hash && (hash !== currentHash || (member.gates ?? gates) === gates)

/** A member whose first stamp was lost has no template yet. It gets the old one, so that there is never a second trial. */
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
