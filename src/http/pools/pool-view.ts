/** Converts a ClusterPool to its API response. The counts of members by state and `queueDepth` are 0 until the pool has been observed. */

import { isDeleting } from '../../api/resource.ts'
import type { ClusterPool, PoolSpec } from '../../api/v1alpha1/cluster-pool.ts'
import { ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { whyTemplateUnknown } from '../../core/lease/current-template.ts'
import { awaitsAddons } from '../../core/pool/addon-workloads.ts'
import { FAILING_AFTER } from '../../core/pool/creation-limit.ts'
import { optionsInForce, resolvePoolOptions } from '../../core/pool/resolve-options.ts'
import {
  describePause,
  describePin,
  hasUnobservedChange,
  isFailedRevision,
  isUpgradeUnproven,
  stallOf,
} from '../../core/pool/revisions/history.ts'
import { describeSchedule } from '../../core/pool/schedule.ts'
import type { PoolView } from './pool-schema.ts'

export function poolView(pool: ClusterPool): PoolView {
  const { status } = pool
  const { warm, ceiling } = optionsInForce(pool)
  const forecast = forecastView(pool)
  return omitUndefined({
    name: pool.metadata.name,
    phase: status?.phase,
    ...countsOf(pool),
    ...upgradeFields(pool),
    failing: hasUnobservedChange(pool) || isDeleting(pool) ? undefined : lastingFailure(pool),
    backoff: backoffView(pool),
    outdated: status?.drifted || undefined,
    notice: conditionView(pool, ConditionType.Notice),
    schedule: scheduleView(pool),
    forecast,
    policy: { ...policyView(pool.spec), warmTarget: Math.max(warm, forecast?.size ?? 0), ceiling },
  })
}

function countsOf({ status }: ClusterPool) {
  const {
    ready = 0,
    leased = 0,
    creating = 0,
    recycling = 0,
    unhealthy = 0,
    quarantined = 0,
    queueDepth = 0,
  } = status ?? {}
  return { ready, leased, creating, recycling, unhealthy, quarantined, queueDepth }
}

/**
 * Returns the fields of a pool's response that describe its upgrade. A failed revision and a stuck removal are not
 * reported as `stalled`, because clients give up a queued lease when they see that field, and Kobe keeps trying both.
 */
function upgradeFields(pool: ClusterPool): Partial<PoolView> {
  const { metadata, status } = pool
  const stalled = stalledView(pool)
  const hasFailed = stalled?.reason === Reason.UpgradeFailed
  const upgrading = findCondition(status?.conditions, ConditionType.Upgrading)?.reason
  return omitUndefined({
    revision: status?.revision,
    stalled: isFailedRevision(stalled?.reason) || stalled?.reason === Reason.RecyclingStuck ? undefined : stalled,
    failedUpgrade: hasFailed && !hasUnobservedChange(pool) ? stalled.message : undefined,
    failedTemplate: hasUnobservedChange(pool) || status?.pause ? undefined : status?.trial?.failure,
    undoTo: status?.trial?.undoTo,
    unproven: isUnproven(pool, upgrading) || undefined,
    untried: upgrading === Reason.UpgradeUntried || undefined,
    pinned: status && describePin(metadata.name, status),
    paused: status && describePause(metadata.name, status),
  })
}

function isUnproven(pool: ClusterPool, upgrading: string | undefined): boolean {
  if (whyTemplateUnknown(pool) !== undefined) return true
  if (upgrading === Reason.UpgradePaused || upgrading === Reason.UpgradeUntried) return false
  const { ready = 0, leased = 0, creating = 0 } = pool.status ?? {}
  // A pool's first template is not an upgrade, but it also counts as unproven until its addons have started in a member.
  return isUpgradeUnproven(pool) || (awaitsAddons(pool) && ready + leased + creating > 0)
}

/**
 * Returns the last error if several members in a row have failed and the latest failed with an error. A timeout is not
 * reported, because the host may have been slow only for a while.
 */
function lastingFailure({ status }: ClusterPool): string | undefined {
  const isLasting =
    (status?.consecutiveFailures ?? 0) >= FAILING_AFTER && status?.failures?.at(-1)?.reason === Reason.CreateFailed
  return isLasting ? status.lastFailureReason : undefined
}

function backoffView({ status }: ClusterPool): PoolView['backoff'] {
  if (!status?.consecutiveFailures) return undefined
  const { consecutiveFailures: failures, lastFailureReason: lastFailure, nextAttemptAt } = status
  return omitUndefined({ failures, lastFailure, nextAttemptAt })
}

export function scheduleView(pool: ClusterPool): PoolView['schedule'] {
  const windows = describeSchedule(pool.spec)
  if (windows.length === 0) return undefined
  const { nextSize, nextChangeAt, fillingFor } = pool.status?.schedule ?? {}
  // A window may ask for more members than the pool may have.
  const [size = 0, next] = [pool.status?.schedule?.size, nextSize].map((asked) => {
    const { warm, ceiling } = resolvePoolOptions(pool.spec, 1, asked)
    return Math.min(warm, ceiling)
  })
  const change = nextSize === undefined || next === size ? {} : { nextSize: next, nextChangeAt }
  return omitUndefined({ windows, size, ...change, fillingFor })
}

export function forecastView({ spec: { forecast }, status }: ClusterPool): PoolView['forecast'] {
  const { size = 0, message = 'none is in force, so the pool keeps its own size' } = status?.forecast ?? {}
  return forecast && { servedAtOnce: forecast.servedAtOnce, size, message }
}

export function stalledView(pool: ClusterPool): PoolView['stalled'] {
  const stalled = stallOf(pool)
  return stalled && { reason: stalled.reason, message: stalled.message }
}

export function conditionView({ status }: ClusterPool, type: ConditionType): PoolView['notice'] {
  const condition = findCondition(status?.conditions, type)
  return condition?.status === 'True' ? { reason: condition.reason, message: condition.message } : undefined
}

function policyView({ scaling, ttl, queueTimeout }: PoolSpec): Omit<PoolView['policy'], 'warmTarget'> {
  if (scaling === undefined) return omitUndefined({ mode: 'fixed', ttl, queueTimeout })
  return {
    mode: 'autoscaled',
    ttl,
    maxClusters: scaling.maxClusters,
    scaleUpThreshold: scaling.scaleUpThreshold,
    scaleDownAfter: scaling.scaleDownAfter,
    queueTimeout: scaling.queueTimeout,
  }
}
