/** Computes how far a Job has progressed, and whether it has succeeded or failed. */
import type { Job } from '../../../api/builtin/batch.ts'
import type { CoreCondition } from '../../../api/builtin/common.ts'
import type { Pod } from '../../../api/builtin/pod.ts'
import { isDeleting } from '../../../api/resource.ts'
import { parseTimestamp } from '../../../api/timestamp.ts'
import { isActive, isFinished } from '../objects/pods.ts'
import { attemptOf, containerStatusesOf, failsItsIndex, hasFailed, hasSucceeded, ruleFor } from './failures.ts'
import {
  countIndexes,
  formatRanges,
  hasIndex,
  indexOf,
  isIndexed,
  isInRange,
  type Ranges,
  rangesOf,
} from './indexes.ts'
import { isTracked, tally, trueCondition } from './tracking.ts'

export interface Progress {
  readonly job: Job
  readonly pods: readonly Pod[]
  readonly active: readonly Pod[]
  readonly succeeded: number
  readonly completedIndexes: Ranges
  readonly failedIndexes: Ranges
  /**
   * The failed pods that are waiting for a replacement, by index. Each keeps its finalizer until the replacement has
   * taken over its failure count.
   */
  readonly toReplace: ReadonlyMap<number, Pod>
  readonly now: number
}

export function progressOf(job: Job, pods: readonly Pod[], now: number): Progress {
  const { spec, status } = job
  const active = pods.filter(isActive)
  const givenUp = rangesOf(job, status?.failedIndexes)
  // A success is ignored if its index has already failed. A deleted pod can still succeed after it was counted as a
  // failure, and no index may be in both `completedIndexes` and `failedIndexes`.
  const done = pods.filter(
    (pod) => hasSucceeded(pod) && !hasIndex(givenUp, indexOf(pod)) && (isTracked(pod) || !isDeleting(pod)),
  )
  const completedIndexes = isIndexed(job) ? rangesOf(job, status?.completedIndexes, done) : []
  const failed = (spec.backoffLimitPerIndex === undefined || trueCondition(job, 'FailureTarget') ? [] : pods)
    .filter((pod) => isTracked(pod) && hasFailed(job, pod) && isInRange(job, pod))
    .filter((pod) => !hasIndex(completedIndexes, indexOf(pod)))
  const failedIndexes = rangesOf(
    job,
    status?.failedIndexes,
    failed.filter((pod) => failsItsIndex(job, pod)),
  )
  const running = new Set(active.map(indexOf))
  const waiting = failed
    .filter((pod) => !running.has(indexOf(pod)) && !hasIndex(failedIndexes, indexOf(pod)))
    .sort((a, b) => attemptOf(a) - attemptOf(b))
  const succeeded = isIndexed(job) ? countIndexes(completedIndexes) : tally(job, pods, 'succeeded').total
  const toReplace = new Map(waiting.map((pod) => [indexOf(pod), pod]))
  return { job, pods, active, succeeded, completedIndexes, failedIndexes, toReplace, now }
}

type Verdict = CoreCondition | undefined

const failure = (reason: string, message: string): Verdict => ({
  type: 'FailureTarget',
  status: 'True',
  reason,
  message,
})
const success = (reason: string, message: string): Verdict => ({
  type: 'SuccessCriteriaMet',
  status: 'True',
  reason,
  message,
})

/** Returns the condition FailureTarget or SuccessCriteriaMet if the Job's outcome is decided, and undefined otherwise. */
export const verdictOf = (progress: Progress): Verdict =>
  byFailurePolicy(progress) ??
  byLimits(progress) ??
  byFailedIndexes(progress) ??
  bySuccessPolicy(progress) ??
  byCompletions(progress)

function byFailurePolicy({ job, pods }: Progress): Verdict {
  const rules = pods.filter((pod) => hasFailed(job, pod)).map((pod) => ruleFor(job, pod))
  const fatal = rules.find((rule) => rule?.action === 'FailJob')
  return fatal && failure('PodFailurePolicy', fatal.message)
}

function byLimits({ job, pods, now }: Progress): Verdict {
  const { backoffLimit = 6, template } = job.spec
  // With `restartPolicy: OnFailure` a pod restarts instead of failing, so its container restarts count against `backoffLimit`.
  const restarting = template.spec.restartPolicy === 'OnFailure' ? pods.filter((pod) => !isFinished(pod)) : []
  const restarts = restarting.flatMap(containerStatusesOf).reduce((sum, { restartCount }) => sum + restartCount, 0)
  if (tally(job, pods, 'failed').total > backoffLimit || restarts >= Math.max(1, backoffLimit)) {
    return failure('BackoffLimitExceeded', 'Job has reached the specified backoff limit')
  }
  const isLate = (deadlineInMs(job, now) ?? 1) <= 0
  return isLate ? failure('DeadlineExceeded', 'Job was active longer than specified deadline') : undefined
}

export function deadlineInMs({ spec, status }: Job, now: number): number | undefined {
  const startedAt = parseTimestamp(status?.startTime)
  if (spec.activeDeadlineSeconds === undefined || startedAt === undefined || spec.suspend) return undefined
  return startedAt + spec.activeDeadlineSeconds * 1000 - now
}

function byFailedIndexes({ job: { spec }, failedIndexes, succeeded }: Progress): Verdict {
  const failed = countIndexes(failedIndexes)
  if (failed > (spec.maxFailedIndexes ?? failed)) {
    return failure('MaxFailedIndexesExceeded', 'Job has exceeded the specified maximal number of failed indexes')
  }
  return failed > 0 && failed + succeeded >= (spec.completions ?? 0)
    ? failure('FailedIndexes', 'Job has failed indexes')
    : undefined
}

function bySuccessPolicy({ job, completedIndexes, succeeded }: Progress): Verdict {
  const size = (text: string): number => countIndexes(rangesOf(job, text))
  const index = (job.spec.successPolicy?.rules ?? []).findIndex(
    ({ succeededIndexes: named = `0-${job.spec.completions}`, succeededCount }) => {
      const inBoth = size(named) + succeeded - size(`${named},${formatRanges(completedIndexes)}`)
      return inBoth > 0 && inBoth >= (succeededCount ?? size(named))
    },
  )
  return index < 0 ? undefined : success('SuccessPolicy', `Matched rules at index ${index}`)
}

/**
 * Returns SuccessCriteriaMet if enough pods have succeeded. A Job without `completions` needs one success, and must
 * have no active pods or be suspended.
 */
function byCompletions({ job: { spec }, active, succeeded }: Progress): Verdict {
  const isDone =
    spec.completions === undefined
      ? succeeded > 0 && (active.length === 0 || spec.suspend)
      : succeeded >= spec.completions
  return isDone ? success('CompletionsReached', 'Reached expected number of succeeded pods') : undefined
}
