/** Builds the API's report on how well a pool has served its leases, with suggestions for its size. */
import { formatDuration } from '../../api/duration.ts'
import { formatTimestamp } from '../../api/timestamp.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { sizeFields } from '../../core/pool/limiting-setting.ts'
import { type PoolOptions, resolvePoolOptions } from '../../core/pool/resolve-options.ts'
import { scheduledSizes } from '../../core/pool/schedule.ts'
import { describeChanges } from '../../core/pool/spec-change.ts'
import {
  AT_ONCE_SECONDS,
  idleSecondsIn,
  intervalsOf,
  requestedLeases,
  serviceOf,
  waitOf,
} from '../../core/usage/figures.ts'
import { type LeaseEntry, toSeconds, type UsageRecord } from '../../core/usage/record.ts'
import { demandOf, suggest } from '../../core/usage/suggest.ts'
import type { PoolUsage } from './pool-usage-schema.ts'

const timestamp = (seconds: number): string => formatTimestamp(seconds * 1000)
const timeoutsOf = (leases: readonly LeaseEntry[]): number => leases.filter(({ timedOut }) => timedOut).length

/** Summarises a pool's recorded usage. `defaultCreates` is the backend's default for `maxConcurrentCreates`. */
export function poolUsage(pool: ClusterPool, defaultCreates: number, record: UsageRecord, nowMs: number): PoolUsage {
  const now = Math.max(record.since, toSeconds(nowMs))
  const sizes = scheduledSizes(pool, defaultCreates, { start: record.since * 1000, end: (now + 1) * 1000 })
  // The limit of a fixed pool follows its schedule. The replay takes the highest, under which its busy hours ran.
  const options = resolvePoolOptions(pool.spec, defaultCreates, sizes && Math.max(...sizes.map(({ size }) => size)))
  const leases = requestedLeases(record)
  const intervals = intervalsOf(record, now)
  const recorded = demandOf(record, now)
  const demand = recorded && { ...recorded, ...(sizes && { sizes }) }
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
    startSeconds: demand?.startSeconds,
    causes: causesOf(
      pool,
      leases.filter((lease) => lease.timedOut || waitOf(lease, now) > AT_ONCE_SECONDS),
    ),
    suggestions:
      demand === undefined
        ? []
        : suggest(record, demand, options).map(({ goal, options: next, predicted }) => ({
            goal,
            ...changeOf(pool, options, next),
            predicted: { leases: demand.jobs.length, ...predicted },
          })),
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
  after: PoolOptions,
): Pick<PoolUsage['suggestions'][number], 'settings' | 'command'> {
  const fields = sizeFields(spec)
  // A suggestion that shrinks a fixed pool also sets `maxClusters`, because its default would otherwise fall with `size`.
  const pinsCeiling = spec.scaling === undefined && spec.maxClusters === undefined && after.warm < before.warm
  const changes = (Object.keys(fields) as (keyof typeof fields)[])
    .filter((key) => before[key] !== after[key] || (key === 'ceiling' && pinsCeiling))
    .map((key) => {
      const [from, to] = [before, after].map(({ [key]: value = 0 }) =>
        key === 'queueTimeoutMs' ? formatDuration(value) : value,
      )
      return { field: fields[key], from, to }
    })
  const under = (parent: string): object =>
    Object.fromEntries(
      changes.map(({ field, to }) => [field.replace(parent, ''), to] as const).filter(([name]) => !name.includes('.')),
    )
  const scaling = under('spec.scaling.')
  const patch = { spec: { ...under('spec.'), ...(Object.keys(scaling).length > 0 && { scaling }) } }
  return {
    settings: changes.map(({ field, from, to }) => ({ field, from: `${from}`, to: `${to}` })),
    command: `kubectl -n ${metadata.namespace} patch clusterpool ${metadata.name} --type=merge -p '${JSON.stringify(patch)}'`,
  }
}

function lastChangeOf({ status }: ClusterPool): PoolUsage['lastChange'] {
  const last = status?.revisions?.at(-1)
  return last === undefined || last.source === 'Initial'
    ? undefined
    : { at: last.createdAt, fields: describeChanges(last) }
}
