/**
 * Gathers the state of a pool's golden members, each of which is built only to be saved as a snapshot. A snapshot is
 * usable if it is saved, has the current template, is younger than `ttl`, and no restore from it has failed. Failures
 * are recorded by UID in the pool's status before anything is recycled. So each failure counts once and a failed
 * snapshot stays unusable, even if the operator restarts.
 */
import { parseDuration } from '../../../api/duration.ts'
import { parseTimestamp } from '../../../api/timestamp.ts'
import type { ClusterInstance } from '../../../api/v1alpha1/cluster-instance.ts'
import type { SnapshotStatus } from '../../../api/v1alpha1/cluster-pool.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import type { SnapshotSettings } from '../../../api/v1alpha1/pool-policy.ts'
import { backoffMs } from '../../../base/backoff.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { whyUnmanaged } from '../../instance/unmanaged.ts'
import { failureOf } from '../failures.ts'
import { type Member, toMember } from '../member.ts'
import type { PoolObserved } from '../observed.ts'
import type { PoolOptions } from '../resolve-options.ts'
import { currentRevision } from '../revisions/history.ts'

const TTL_MS = { least: 60_000, most: 365 * 86_400_000 }
/** The fraction of its `ttl` after which a snapshot is renewed. The rest of the `ttl` leaves time to save the new snapshot. */
const RENEW_AFTER = 0.8
/**
 * The backoff after a snapshot has failed. It grows quickly, because every attempt builds a whole member and the pool
 * also works without a snapshot.
 */
const RETRY = { baseMs: 10_000, multiplier: 4, maxMs: 3_600_000 }

export interface Golden extends Member {
  readonly settings: SnapshotSettings
  /**
   * The time at which the snapshot was saved. Like `renewAt` and `expiresAt`, it is in epoch milliseconds and absent
   * until the snapshot is saved.
   */
  readonly savedAt?: number
  readonly renewAt?: number
  readonly expiresAt?: number
  /** True if the golden member has or will have a running cluster, and so counts towards the pool's member limit. */
  readonly takesPlace: boolean
}

export interface SnapshotFailures {
  readonly total: number
  readonly consecutive: number
  readonly uids: ReadonlySet<string>
  /** The failures that this reconcile is the first to see. */
  readonly fresh: readonly { readonly member: Member; readonly message: string }[]
  readonly nextAttemptAt: number | undefined
}

export interface SnapshotFacts {
  /** The pool's snapshot settings. They are undefined if snapshots are disabled or the backend does not support them. */
  readonly settings: SnapshotSettings | undefined
  /** All members that are built for a snapshot or represent a saved one, newest first. */
  readonly goldens: readonly Golden[]
  readonly usable: Golden | undefined
  /** The golden member of the current template that is being set up or saved. */
  readonly coming: Golden | undefined
  readonly failures: SnapshotFailures
  readonly request: Pick<SnapshotStatus, 'request' | 'requestedAfter'>
}

interface Context {
  readonly members: readonly Member[]
  readonly options: PoolOptions
  readonly now: number
}

/** Reports whether the golden member is managed by this operator and is not already being removed. */
export const isStaying = ({ bucket, unmanaged }: Golden): boolean =>
  unmanaged === undefined && (bucket === 'creating' || bucket === 'unhealthy')

export function gatherSnapshots(observed: PoolObserved, context: Context): SnapshotFacts {
  const { pool, instances, capabilities } = observed
  const settings = pool.spec.snapshot?.enabled && capabilities.hasSnapshots ? pool.spec.snapshot : undefined
  const goldens = instances.flatMap((one) => toGolden(one, observed) ?? []).sort((a, b) => b.index - a.index)
  const failures = countFailures(observed, goldens, context)
  const sound = goldens.filter(
    (one) => settings !== undefined && isStaying(one) && isCurrent(one, observed) && !failures.uids.has(one.uid),
  )
  const usable = sound.find(({ expiresAt = 0 }) => context.now < expiresAt)
  const coming = sound.find(({ savedAt, bucket }) => savedAt === undefined && bucket === 'creating')
  return { settings, goldens, usable, coming, failures, request: requestOf(observed, usable) }
}

/**
 * Reports whether the member has the pool's current template. While the hash cannot be computed, the last known hash is
 * used, so that its snapshot is kept.
 */
export const isCurrent = (member: Member, { specHash, pool }: PoolObserved): boolean =>
  member.specHash !== undefined &&
  member.specHash === (specHash.state === 'known' ? specHash.hash : pool.status?.currentSpecHash)

function toGolden(instance: ClusterInstance, { pool, specHash, backends }: PoolObserved): Golden | undefined {
  const { golden, provisioned } = instance.status ?? {}
  if (golden === undefined) return undefined
  const savedAt = parseTimestamp(golden.savedAt)
  const ttlMs = Math.max(TTL_MS.least, parseDuration((pool.spec.snapshot ?? golden.settings).ttl) ?? TTL_MS.most)
  return omitUndefined({
    ...toMember(instance, specHash),
    unmanaged: whyUnmanaged(instance, backends),
    settings: golden.settings,
    savedAt,
    renewAt: savedAt && savedAt + Math.round(ttlMs * RENEW_AFTER),
    expiresAt: savedAt && savedAt + ttlMs,
    takesPlace: savedAt === undefined || provisioned === true,
  })
}

function countFailures(observed: PoolObserved, goldens: readonly Golden[], context: Context): SnapshotFailures {
  const { members, now } = context
  const { failed = [], failures = 0, consecutiveFailures = 0, nextAttemptAt } = observed.pool.status?.snapshot ?? {}
  const restored = members.filter(({ restore }) => restore !== undefined)
  const fresh = [...goldens.filter(({ savedAt }) => savedAt === undefined), ...restored]
    .filter(({ uid }) => !failed.includes(uid))
    .flatMap((member) =>
      failureOf(member, { ...context, specHash: observed.specHash }).map(({ message, reason }) => ({
        member,
        message: `${member.name}: ${message ?? reason}`.slice(0, 4096),
      })),
    )
  const named = new Set([...failed, ...fresh.flatMap(({ member }) => [member.uid, member.restore?.from.uid])])
  const uids = new Set([...goldens, ...restored].map(({ uid }) => uid).filter((uid) => named.has(uid)))
  const consecutive = (hasRecovered(observed, goldens, { restored, uids }) ? 0 : consecutiveFailures) + fresh.length
  const pausedUntil = Math.ceil((now + backoffMs(consecutive, RETRY)) / 1000) * 1000
  const next = fresh.length > 0 ? pausedUntil : parseTimestamp(nextAttemptAt)
  return { total: failures + fresh.length, consecutive, uids, fresh, nextAttemptAt: consecutive > 0 ? next : undefined }
}

/**
 * Reports whether the count of consecutive snapshot failures can be reset. That needs a new template, or a member that
 * was restored and became Ready. Saving alone is not enough, because a snapshot can be saved and still fail every
 * restore.
 */
function hasRecovered(
  { pool, specHash }: PoolObserved,
  goldens: readonly Golden[],
  { restored, uids }: { readonly restored: readonly Member[]; readonly uids: ReadonlySet<string> },
): boolean {
  if (specHash.state === 'known' && specHash.hash !== pool.status?.currentSpecHash) return true
  // Only a snapshot that was saved after the backoff counts. An older one may still restore while every new one fails.
  const pausedUntil = parseTimestamp(pool.status?.snapshot?.nextAttemptAt) ?? 0
  const later = goldens.filter(({ uid, savedAt = 0 }) => savedAt >= pausedUntil && !uids.has(uid))
  return later.some(({ uid }) => restored.some(({ restore, readySince }) => restore?.from.uid === uid && readySince))
}

/**
 * Tracks a request for a new snapshot, made by the refresh annotation or by a restart. The handled value is recorded in
 * the status. The operator never changes the annotation, so that GitOps tools have nothing to revert.
 */
function requestOf({ pool }: PoolObserved, usable: Golden | undefined): SnapshotFacts['request'] {
  const request = pool.metadata.annotations?.[Annotation.refreshSnapshot]
  const { snapshot, highestIndex = 0 } = pool.status ?? {}
  const isRestarted = pool.status?.restart !== currentRevision(pool.status)?.restart
  const isRequested = isRestarted || (request !== undefined && request !== snapshot?.request)
  const after = isRequested ? highestIndex : snapshot?.requestedAfter
  const isFulfilled = after !== undefined && usable !== undefined && usable.index > after
  return omitUndefined({ request, requestedAfter: isFulfilled ? undefined : after })
}
