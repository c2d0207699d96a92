/** Builds the API's report on how well a pool has served its leases, with suggestions for its size. */
import { formatDuration } from '../../api/duration.ts'
import { formatTimestamp } from '../../api/timestamp.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { sizeFields } from '../../core/pool/limiting-setting.ts'
import type { PoolOptions } from '../../core/pool/resolve-options.ts'
import { describeChanges } from '../../core/pool/spec-change.ts'
import { type Asked, adviceOn } from '../../core/usage/advice.ts'
import { idleSecondsIn, intervalsOf, requestedLeases, serviceOf, wasteIn } from '../../core/usage/figures.ts'
import type { FullRecord } from '../../core/usage/history.ts'
import { SUGGESTED_SHARE } from '../../core/usage/pool-forecast.ts'
import { AT_ONCE_SECONDS, type LeaseEntry, toSeconds, waitOf } from '../../core/usage/record.ts'
import type { Suggestion } from '../../core/usage/suggest.ts'
import type { PoolUsage } from './pool-usage-schema.ts'

const timestamp = (seconds: number): string => formatTimestamp(seconds * 1000)
const timeoutsOf = (leases: readonly LeaseEntry[]): number => leases.filter(({ timedOut }) => timedOut).length

/** Summarises a pool's recorded usage. */
export function poolUsage(record: FullRecord, asked: Asked, nowMs: number): PoolUsage {
  const { pool } = asked
  const now = Math.max(record.since, toSeconds(nowMs))
  const { options, suggestions, withForecast, week, leases: predicted } = adviceOn(record, asked, now)
  const leases = requestedLeases(record)
  const intervals = intervalsOf(record, now)
  const {
    bound = [],
    queued = [],
    ended = [],
  } = Object.groupBy(leases, ({ boundAt, endedAt }) => {
    if (boundAt !== undefined) return 'bound'
    return endedAt === undefined ? 'queued' : 'ended'
  })
  return omitUndefined({
    from: timestamp(record.since),
    to: timestamp(now),
    leases: leases.length,
    ...serviceOf(
      bound.map((lease) => waitOf(lease, now)),
      timeoutsOf(ended),
      idleSecondsIn(record, record.since, now),
    ),
    cancelled: ended.length - timeoutsOf(ended),
    queued: queued.length,
    peakLeased: Math.max(...intervals.map(({ leased }) => leased)),
    peakWanted: Math.max(...intervals.map(({ wanted }) => wanted)),
    limit: options.ceiling,
    startSeconds: record.history.startSeconds,
    waste: wasteIn(record),
    causes: causesOf(
      pool,
      leases.filter((lease) => lease.timedOut || waitOf(lease, now) > AT_ONCE_SECONDS),
    ),
    suggestions: suggestions.map((one) => ({
      goal: one.goal,
      ...changeOf(pool, options, one),
      predicted: { leases: predicted, ...one.predicted },
    })),
    withForecast: withForecast && { leases: predicted, ...withForecast },
    week: week.map((hour) => ({ ...hour, from: timestamp(hour.from) })),
    intervals: intervals.map((interval) => ({ ...interval, from: timestamp(interval.from) })),
    lastChange: lastChangeOf(pool),
  })
}

function causesOf({ spec }: ClusterPool, waited: readonly LeaseEntry[]): PoolUsage['causes'] {
  const fields = new Map(Object.entries(sizeFields(spec)))
  return [...Map.groupBy(waited, ({ cause = 'Unknown' }) => fields.get(cause) ?? cause)]
    .map(([cause, own]) => ({ cause, leases: own.length, timedOut: timeoutsOf(own) }))
    .sort((a, b) => b.timedOut - a.timedOut || b.leases - a.leases)
}

function changeOf(
  { metadata, spec }: ClusterPool,
  before: PoolOptions,
  { options: after, addsForecast }: Suggestion,
): Pick<PoolUsage['suggestions'][number], 'settings' | 'command'> {
  const fields = sizeFields(spec)
  const pinsCeiling = spec.scaling === undefined && spec.maxClusters === undefined && addsForecast
  const changes = (Object.keys(fields) as (keyof typeof fields)[])
    .filter((key) => before[key] !== after[key] || (key === 'ceiling' && pinsCeiling))
    .map((key) => {
      const [from, to] = [before, after].map(({ [key]: value = 0 }) =>
        key.endsWith('Ms') ? formatDuration(value) : value,
      )
      return { field: fields[key], from, to }
    })
  if (addsForecast) changes.unshift({ field: 'spec.forecast.servedAtOnce', from: 'not set', to: SUGGESTED_SHARE })
  const patch: Record<string, unknown> = {}
  for (const { field, to } of changes) {
    const [, name = '', inner] = field.split('.')
    patch[name] = inner === undefined ? to : { ...(patch[name] as object), [inner]: to }
  }
  return {
    settings: changes.map(({ field, from, to }) => ({ field, from: `${from}`, to: `${to}` })),
    command: `kubectl -n ${metadata.namespace} patch clusterpool ${metadata.name} --type=merge -p '${JSON.stringify({ spec: patch })}'`,
  }
}

function lastChangeOf({ status }: ClusterPool): PoolUsage['lastChange'] {
  const last = status?.revisions?.at(-1)
  return last === undefined || last.source === 'Initial'
    ? undefined
    : { at: last.createdAt, fields: describeChanges(last) }
}
