/** The words in which the CLI and the web page show a pool's revisions. */
import type { Answer } from './operations.ts'

type Revision = Answer<'getPoolHistory'>[number]
type Pool = Answer<'getPool'>

export const describeJobs = ({ jobs }: Revision): string =>
  jobs === undefined ? 'no jobs' : `${jobs.passed} passed, ${jobs.failed} failed`

/** A revision that an earlier release has recorded names only the field of the version. */
export function changesOf({ changes, version }: Revision): readonly string[] {
  if (version === undefined) return changes
  return [`Kubernetes ${version.from} to ${version.to}`, ...changes.filter((path) => path !== 'spec.cluster.version')]
}

export const remarksOn = ({ current, undone, stored }: Revision): string[] =>
  [current && 'current', undone && 'undone', !stored && !current && 'not stored'].filter(
    (remark) => typeof remark === 'string',
  )

/** The pool's `Stalled` condition, which the API splits over two fields. */
export function stalledCause({ stalled, failedUpgrade }: Pick<Pool, 'stalled' | 'failedUpgrade'>): Pool['stalled'] {
  return failedUpgrade === undefined ? stalled : { reason: 'UpgradeFailed', message: failedUpgrade }
}
