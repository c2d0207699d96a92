/** Finds the settings of a pool that have no effect. */

import { parseDuration } from '../../api/duration.ts'
import { type ClusterPool, DEFAULT_POOL_SIZE, type PoolSpec } from '../../api/v1alpha1/cluster-pool.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { memoize } from '../../base/memoize.ts'
import type { Note } from '../plan.ts'
import { isTimeZone } from '../weekly/time-zone.ts'
import { ignoredSources } from './addon-notice.ts'
import type { PoolFacts } from './facts.ts'
import { unscheduledSizeField } from './limiting-setting.ts'
import { ceilingField, resolvePoolOptions } from './resolve-options.ts'
import { ignoredWindows } from './schedule.ts'
import { snapshotsIgnored } from './snapshots/report.ts'

/** Returns a warning about settings that have no effect. They are not rejected, because existing manifests must keep working. */
export function ignoredSettings({ observed, options }: PoolFacts): Note | undefined {
  const { spec } = observed.pool
  const parts = [...(observed.ignoredSettings ?? []), ...snapshotsIgnored(observed)]
  const { warm, ceiling } = resolvePoolOptions(spec, 1)
  if (warm > ceiling)
    parts.push(`${unscheduledSizeField(spec)} is ${warm}, but ${ceilingField(spec)} limits the pool to ${ceiling}`)
  parts.push(...ignoredWindows(spec), ...changedSize(observed.pool), ...ignoredForecast(spec))
  const overridden = (['maxClusters', 'queueTimeout', 'creatingTimeout'] as const).filter(
    (key) => options.scales && spec[key] !== undefined,
  )
  for (const key of overridden) parts.push(`spec.${key} has no effect: use spec.scaling.${key}`)
  parts.push(...overlongDurations(spec))
  parts.push(...spec.addons.flatMap(ignoredSources))
  return parts.length === 0 ? undefined : { reason: Reason.SpecIgnored, message: parts.join('; '), level: 'Warning' }
}

const ignoredForecast = memoize(({ forecast }: PoolSpec): string[] => {
  const timeZone = forecast?.timeZone ?? 'UTC'
  if (timeZone === 'UTC' || isTimeZone(timeZone)) return []
  return [`spec.forecast has no effect: its time zone ${timeZone} is unknown; use an IANA name such as Europe/Berlin`]
})

/** Returns a message for each duration that is too long to be used. The CRD's schema checks only a duration's format, not its length. */
function overlongDurations({
  ttl,
  idleTimeout,
  queueTimeout,
  creatingTimeout,
  cleanupTimeout,
  scaling,
}: PoolSpec): string[] {
  const durations = {
    ttl,
    idleTimeout,
    queueTimeout,
    creatingTimeout,
    cleanupTimeout,
    'scaling.scaleDownAfter': scaling?.scaleDownAfter,
    'scaling.queueTimeout': scaling?.queueTimeout,
    'scaling.creatingTimeout': scaling?.creatingTimeout,
    'scaling.failureBackoff.base': scaling?.failureBackoff?.base,
    'scaling.failureBackoff.max': scaling?.failureBackoff?.max,
  }
  return Object.entries(durations)
    .filter(([, text]) => text !== undefined && parseDuration(text) === undefined)
    .map(([path]) => `spec.${path} has no effect: a duration is at most 365 days`)
}

/**
 * Returns the `size` that a scaling pool has had all along, which gets no warning because many manifests set both
 * fields. The default starts the comparison anew, because it is also the result of removing the field.
 */
export function overriddenSize({ spec: { scaling, size }, status }: ClusterPool): number | undefined {
  if (scaling === undefined) return undefined
  return size === DEFAULT_POOL_SIZE ? size : (status?.overriddenSize ?? size)
}

function changedSize(pool: ClusterPool): string[] {
  const { size } = pool.spec
  const before = overriddenSize(pool) ?? size
  if (before === size) return []
  return [
    `spec.size was changed from ${before} to ${size}, which has no effect beside spec.scaling: set spec.scaling.minReady, and remove spec.size`,
  ]
}
