/**
 * Implements the fallback, which every pool has unless its `upgradePolicy.fallback` is `None`. Until the current
 * template has worked, the pool is refilled from the last template that did, and one member tries the current one.
 * Members of the old template are recycled as outdated only to make room for that member. They have their own failure
 * count and backoff. A pause refills the pool in the same way, but does not try the current template.
 * Members of the old template are built from scratch, even in a pool with snapshots.
 */

import { parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { acceptsStale } from '../lease/candidates.ts'
import { accountFailures, type FailureAccount } from './failures.ts'
import type { Member } from './member.ts'
import type { PoolObserved, UsableTemplate } from './observed.ts'
import type { PoolOptions } from './resolve-options.ts'
import type { MemberStamp } from './revisions/history.ts'
import { currentRevision, type History, revisionOfMember, whyWithdrawn } from './revisions/history.ts'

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

/** Only a fallback or a pause creates a member of an outdated template after the current revision has begun. */
export const revisionBegan = (history: History | undefined): number =>
  parseTimestamp(currentRevision(history)?.createdAt) ?? Number.POSITIVE_INFINITY

/** Returns the earlier revision from which a member may be set up, also after the fallback that began it has ended. */
export function refillRevisionOf(
  { status: pool }: ClusterPool,
  { metadata, status }: ClusterInstance,
): number | undefined {
  if (pool?.fallback !== undefined || status?.specHash === pool?.currentSpecHash) return pool?.fallback?.revision
  const isOfFallback = (parseTimestamp(metadata.creationTimestamp) ?? 0) > revisionBegan(pool)
  return isOfFallback ? revisionOfMember(pool, status)?.number : undefined
}

/** Returns the members with `isAwaited` set on as many of an ended fallback as the queue can use. */
export function markAwaited(members: Member[], history: History, queued: readonly ClusterLease[]): Member[] {
  if (queued.length === 0) return members
  const since = revisionBegan(history)
  const offered = members.filter((member) => member.drifted && !whyWithdrawn(history, member))
  const begun = offered.filter(({ bucket, createdAt }) => bucket === 'creating' && createdAt > since)
  if (begun.length === 0) return members
  const wanted = queued.filter(acceptsStale).length - offered.filter(({ bucket }) => bucket === 'ready').length
  const awaited = new Set(begun.sort((a, b) => a.index - b.index).slice(0, Math.max(0, wanted)))
  return members.map((member) => (awaited.has(member) ? { ...member, isAwaited: true } : member))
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
    all: members,
    specHash: { state: 'known', hash: template.hash, version: template.version },
    options,
    now,
  })
  return { revision, template, failures }
}
