/** Describes a pool's revisions in words, for both the CLI and the web page. */
import type { Answer } from '../client/operations.ts'

type Revision = Answer<'getPoolHistory'>[number]
type Pool = Answer<'getPool'>

export const describeJobs = ({ jobs }: Revision): string =>
  jobs === undefined ? 'no jobs' : `${jobs.passed} passed, ${jobs.failed} failed`

/**
 * Returns what the revision changed, with the old and new Kubernetes version in place of `spec.cluster.version`. A
 * revision that an earlier release of Kobe recorded lacks these versions and shows the field's path.
 */
export function changesOf({ changes, version }: Revision): readonly string[] {
  if (version === undefined) return changes
  return [`Kubernetes ${version.from} to ${version.to}`, ...changes.filter((path) => path !== 'spec.cluster.version')]
}

export const remarksOn = ({ current, undone, stored }: Revision): string[] =>
  [current && 'current', undone && 'undone', !stored && !current && 'not stored'].filter(
    (remark) => typeof remark === 'string',
  )

/** Returns the reason and message of the pool's `Stalled` condition, which the API splits over several fields. */
export function stalledCause({
  stalled,
  failedUpgrade,
  failedTemplate,
}: Pick<Pool, 'stalled' | 'failedUpgrade' | 'failedTemplate'>): Pool['stalled'] {
  if (failedUpgrade !== undefined) return { reason: 'UpgradeFailed', message: failedUpgrade }
  return stalled ?? (failedTemplate === undefined ? undefined : { reason: 'TemplateFailed', message: failedTemplate })
}

/** Returns `Stalled`, `UpgradeFailed` or `TemplateFailed` for a pool whose phase alone would hide that state. */
export const failureState = (pool: Pool): string | undefined =>
  pool.stalled === undefined ? stalledCause(pool)?.reason : 'Stalled'
