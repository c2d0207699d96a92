/** Explains why a queued lease waits. The first entry of `RULES` that returns a cause applies, and the default is Warming. */

import { parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { memoize } from '../../base/memoize.ts'
import { plural } from '../../base/plural.ts'
import { teamNameOf } from '../access/owner.ts'
import { sizeFields } from '../pool/limiting-setting.ts'
import { type Bucket, type Member, placesOf } from '../pool/member.ts'
import { ceilingField, noPlace, optionsInForce, type PoolOptions } from '../pool/resolve-options.ts'
import { whyWithdrawn } from '../pool/revisions/history.ts'
import { acceptsStale } from './candidates.ts'
import { pausedHash, whyNoneIsFresh } from './current-template.ts'
import { isClientSilent } from './idle.ts'
import type { LeaseCause } from './lease-status.ts'
import type { LeaseObserved } from './observed.ts'
import type { QueueView } from './queue-view.ts'
import { describeTeamLimit } from './team-limit.ts'

interface WaitContext {
  readonly observed: LeaseObserved
  readonly pool: ClusterPool
  readonly options: PoolOptions
  readonly members: readonly Member[]
  readonly queue: QueueView
  readonly now: number
}

const RULES: ReadonlyArray<(context: WaitContext) => LeaseCause | undefined> = [
  notAllowed,
  clientSilent,
  quotaReached,
  teamLimit,
  awaitingResume,
  notIsolated,
  fallingBack,
  provisioning,
  stalled,
  backoff,
  onlyStale,
  failingProbe,
  atCeiling,
]

/** Returns the reason why a queued lease waits. */
export function waitReason(observed: LeaseObserved, queue: QueueView, now: number): LeaseCause {
  const { pool, lease } = observed
  if (pool === undefined)
    return {
      reason: Reason.PoolNotFound,
      message: `there is no pool ${lease.spec.poolRef} in namespace ${lease.metadata.namespace}`,
    }
  const context = { observed, pool, options: optionsInForce(pool), members: queue.members(), queue, now }
  for (const rule of RULES) {
    const cause = rule(context)
    if (cause !== undefined) return cause
  }
  return { reason: Reason.Warming, message: withPoolNotice('a member is about to be created', pool) }
}

/** Groups members by bucket. The result is cached, because every lease in a queue needs the same grouping. */
const byBucket = memoize((members: readonly Member[]) => Map.groupBy(members, (member) => member.bucket))

function inBucket({ members }: WaitContext, bucket: Bucket): readonly Member[] {
  return byBucket(members).get(bucket) ?? []
}

function notAllowed({ observed: { refusal } }: WaitContext): LeaseCause | undefined {
  return refusal === undefined ? undefined : { reason: Reason.NotAllowed, message: refusal }
}

function clientSilent({ observed, now }: WaitContext): LeaseCause | undefined {
  const message = 'passed over, because the client that waited for it has been silent for a minute'
  return isClientSilent(observed, now) ? { reason: Reason.ClientSilent, message } : undefined
}

function quotaReached({ observed }: WaitContext): LeaseCause | undefined {
  const { quota } = observed
  if (quota === undefined || quota.held < quota.cap) return undefined
  return {
    reason: Reason.QuotaReached,
    message: `the requester has reached its limit of ${quota.cap} ${quota.cap === 1 ? 'lease' : 'leases'}`,
  }
}

function teamLimit({ observed: { lease }, pool, queue }: WaitContext): LeaseCause | undefined {
  const limit = pool.spec.maxLeasedPerTeam
  if (limit === undefined || !queue.isOverTeamLimit(lease.metadata.uid)) return undefined
  return {
    reason: Reason.TeamLimit,
    message: `${describeTeamLimit(teamNameOf(lease), limit)}, and its other leases have them or come first`,
  }
}

function awaitingResume({ pool, observed }: WaitContext): LeaseCause | undefined {
  const why = observed.lease.spec.allowStale ? undefined : whyNoneIsFresh(pool)
  return why === undefined ? undefined : { reason: Reason.Paused, message: `no fresh member is made: ${why}` }
}

function notIsolated({ pool }: WaitContext): LeaseCause | undefined {
  const { reason, message = '' } = findCondition(pool.status?.conditions, ConditionType.Available) ?? {}
  if (reason === Reason.CheckingIsolation) return { reason: Reason.Warming, message }
  return reason === Reason.NotIsolated ? { reason, message } : undefined
}

/**
 * Explains the wait while the pool creates members from an earlier template. The new template's problems are not given
 * as the reason, because they do not delay a lease that accepts the earlier one.
 */
function fallingBack(context: WaitContext): LeaseCause | undefined {
  const { pool, observed } = context
  const fallback = pool.status?.fallback
  if (fallback === undefined || fallback.consecutiveFailures > 0) return undefined
  if (!acceptsStale(observed.lease) && !pausedHash(pool)) return undefined
  const isComing = inBucket(context, 'creating').some((one) => one.specHash === fallback.specHash && !one.unschedulable)
  if (!isComing && placesOf(context.members, context.options.ceiling) >= context.options.ceiling)
    return atCeiling(context)
  return {
    reason: Reason.Warming,
    message: withPoolNotice(
      `members of ${pausedHash(pool) ? 'the paused revision' : 'the last template that worked'} are being created`,
      pool,
    ),
  }
}

function provisioning(context: WaitContext): LeaseCause | undefined {
  const creating = inBucket(context, 'creating').filter((member) => !member.drifted)
  if (creating.length === 0) return undefined
  const blocked = creating.find((member) => member.unschedulable)
  if (creating.some((member) => !member.unschedulable)) {
    return {
      reason: Reason.Warming,
      message: withPoolNotice('members are being created', context.pool, sizeHint(context)),
    }
  }
  const why = blocked?.message ?? ''
  // A member can also be blocked by missing permissions or settings. That is not reported as HostFull, because more
  // capacity would not help.
  return (blocked?.notice?.reason ?? Reason.Unschedulable) === Reason.Unschedulable
    ? { reason: Reason.HostFull, message: `the host cannot take another member: ${why}` }
    : { reason: Reason.Paused, message: `the pool cannot create members: ${why}` }
}

function sizeHint(context: WaitContext): string {
  const { options, pool } = context
  const fields = sizeFields(pool.spec)
  return inBucket(context, 'leased').length + inBucket(context, 'creating').length >= options.ceiling
    ? `${fields.ceiling} limits the pool to ${options.ceiling}`
    : `${fields.warm} keeps ${Math.max(options.warm, pool.status?.forecast?.size ?? 0)} Ready in advance`
}

/** Explains the wait if outdated members are free, but the lease accepts only members of the current template. */
function onlyStale(context: WaitContext): LeaseCause | undefined {
  const { options, observed, pool } = context
  const stale = inBucket(context, 'ready').some((member) => member.drifted && !whyWithdrawn(pool.status, member))
  if (!stale || acceptsStale(observed.lease)) return undefined
  if (options.maxRecycling === 0) {
    return {
      reason: Reason.Paused,
      message: 'only outdated members are free, and the upgrade is paused (maxRecycling 0)',
    }
  }
  return {
    reason: Reason.UpgradeFloor,
    message: `only outdated members are free; ${options.floor} must stay Ready while they are replaced (spec.upgradePolicy.minReadyDuringUpgrade), and ${ceilingField(pool.spec)} limits the pool to ${options.ceiling}`,
  }
}

function backoff({ pool, now }: WaitContext): LeaseCause | undefined {
  const until = pool.status?.nextAttemptAt
  if (until === undefined || now >= (parseTimestamp(until) ?? 0)) return undefined
  return {
    reason: Reason.Backoff,
    message: `members fail to start; next attempt at ${until}: ${pool.status?.lastFailureReason ?? ''}`,
  }
}

const CREATES_NOTHING: ReadonlySet<string> = new Set([
  Reason.Unsupported,
  Reason.BootstrapUnreadable,
  Reason.CreateRefused,
])

function stalled({ pool }: WaitContext): LeaseCause | undefined {
  const condition = pool.status?.conditions?.find(
    ({ status, reason }) => status === 'True' && CREATES_NOTHING.has(reason),
  )
  return condition && { reason: Reason.Paused, message: `the pool cannot create members: ${condition.message}` }
}

function atCeiling(context: WaitContext): LeaseCause | undefined {
  const { members, options, pool } = context
  if (placesOf(members, options.ceiling) < options.ceiling) return undefined
  if (options.ceiling === 0) return { reason: Reason.Paused, message: noPlace(pool.spec) }
  const limit = `the pool is at its limit of ${options.ceiling}`
  const leased = inBucket(context, 'leased').length
  if (leased >= options.ceiling)
    return {
      reason: Reason.AllLeased,
      message: `every member is in use and ${limit}; release a lease or raise ${ceilingField(pool.spec)}`,
    }
  const quarantined = inBucket(context, 'quarantined').length
  if (quarantined > 0)
    return {
      reason: Reason.Quarantined,
      message: withPoolNotice(`${limit}, with ${plural(quarantined, 'quarantined member')}`, pool),
    }
  if (inBucket(context, 'recycling').length + inBucket(context, 'unhealthy').length === 0) return undefined
  // The message contains no member counts, because each change of the message causes a write to every lease in the queue.
  return {
    reason: Reason.Warming,
    message: withPoolNotice(
      `${limit} until a recycled member is gone`,
      pool,
      `${ceilingField(pool.spec)} sets that limit`,
    ),
  }
}

function failingProbe(context: WaitContext): LeaseCause | undefined {
  const member = inBucket(context, 'ready').find(({ uid }) => context.observed.probes.get(uid)?.healthy === false)
  if (member === undefined) return undefined
  return {
    reason: Reason.Warming,
    message: withPoolNotice(`${member.name} is free but fails its health check`, context.pool),
  }
}

const NO_CAUSE_OF_WAITING: ReadonlySet<string> = new Set([
  Reason.SpecIgnored,
  Reason.UpgradePaused,
  Reason.Pinned,
  Reason.FloorNeverSatisfied,
  Reason.AllLeased,
  Reason.SnapshotSaving,
  Reason.SnapshotFailed,
  Reason.SnapshotNoRoom,
  Reason.SnapshotNotRequested,
  Reason.SnapshotSlower,
])

function withPoolNotice(message: string, { status }: ClusterPool, otherwise?: string): string {
  const notice = findCondition(status?.conditions, ConditionType.Notice)
  const cause = notice?.status !== 'True' || NO_CAUSE_OF_WAITING.has(notice.reason) ? otherwise : notice.message
  return cause === undefined ? message : `${message}; ${cause}`
}
