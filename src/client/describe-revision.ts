/** Describes a pool's revisions in words, for both the CLI and the web page. */
import type { Answer } from './operations.ts'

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

/** Returns the reason and message of the pool's `Stalled` condition, which the API splits over two fields. */
export function stalledCause({ stalled, failedUpgrade }: Pick<Pool, 'stalled' | 'failedUpgrade'>): Pool['stalled'] {
  return failedUpgrade === undefined ? stalled : { reason: 'UpgradeFailed', message: failedUpgrade }
}
