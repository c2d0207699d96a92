/** Handles the failed pods of a Job: `podFailurePolicy`, the failure count of each index, and the backoff before the next attempt. */
import type { Job } from '../../../api/builtin/batch.ts'
import type { Pod } from '../../../api/builtin/pod.ts'
import { isDeleting } from '../../../api/resource.ts'
import { parseTimestamp } from '../../../api/timestamp.ts'
import { backoffMs } from '../../../base/backoff.ts'
import { conditionOf, isTerminating } from '../objects/pods.ts'

type Rule = NonNullable<Job['spec']['podFailurePolicy']>['rules'][number]

/** The annotations that carry an index's failure counts from each pod to its replacement. */
const COUNTED = 'batch.kubernetes.io/job-index-failure-count'
const IGNORED = 'batch.kubernetes.io/job-index-ignored-failure-count'
const WAIT = { baseMs: 10_000, maxMs: 600_000 }

export const hasSucceeded = ({ status }: Pod): boolean => status?.phase === 'Succeeded'

/**
 * Reports whether a terminating pod must not be replaced yet. With `podReplacementPolicy: Failed`, a deleted pod is
 * replaced only once its containers have stopped.
 */
export const holdsItsPlace = ({ spec }: Job, pod: Pod): boolean =>
  spec.podReplacementPolicy === 'Failed' && isTerminating(pod) && pod.metadata.deletionGracePeriodSeconds !== 0

export const hasFailed = (job: Job, pod: Pod): boolean =>
  pod.status?.phase === 'Failed' || (isTerminating(pod) && !holdsItsPlace(job, pod))

export const containerStatusesOf = ({ status }: Pod) => [
  ...(status?.containerStatuses ?? []),
  ...(status?.initContainerStatuses ?? []),
]

/** Returns the action of the first `podFailurePolicy` rule that a failed pod matches, with a message that describes the match. */
export function ruleFor({ spec }: Job, pod: Pod): { action: string; message: string } | undefined {
  for (const [index, rule] of (spec.podFailurePolicy?.rules ?? []).entries()) {
    const match = describeMatch(rule, pod)
    if (match) return { action: rule.action, message: `${match} matching ${rule.action} rule at index ${index}` }
  }
  return undefined
}

function describeMatch({ onExitCodes, onPodConditions = [] }: Rule, pod: Pod): string | undefined {
  const key = `${pod.metadata.namespace}/${pod.metadata.name}`
  if (!onExitCodes) {
    const met = onPodConditions.find(
      ({ type, status = 'True' }) => conditionOf(pod.status?.conditions, type)?.status === status,
    )
    return met && `Pod ${key} has condition ${met.type}`
  }
  const { containerName, operator, values } = onExitCodes
  const exit = containerStatusesOf(pod)
    .map(({ name, state }) => ({ name, code: state?.terminated?.exitCode ?? 0 }))
    .find(
      ({ name, code }) =>
        code !== 0 && name === (containerName ?? name) && values.includes(code) === (operator === 'In'),
    )
  return exit && `Container ${exit.name} for pod ${key} failed with exit code ${exit.code}`
}

export const isIgnored = (job: Job, pod: Pod): boolean => ruleFor(job, pod)?.action === 'Ignore'

const countIn = ({ metadata }: Pod, annotation: string): number => Number(metadata.annotations?.[annotation]) || 0

/** Returns which attempt at its index the pod is, starting at 1. */
export const attemptOf = (pod: Pod): number => countIn(pod, COUNTED) + countIn(pod, IGNORED) + 1

/** Reports whether the pod's failure marks its index as failed, so that the index is not retried. */
export const failsItsIndex = (job: Job, pod: Pod): boolean =>
  ruleFor(job, pod)?.action === 'FailIndex' ||
  (!isIgnored(job, pod) && countIn(pod, COUNTED) >= (job.spec.backoffLimitPerIndex ?? 0))

export function failureAnnotations(job: Job, replaced: Pod | undefined): Record<string, string> {
  if (job.spec.backoffLimitPerIndex === undefined) return {}
  if (replaced === undefined) return { [COUNTED]: '0' }
  const ignored = countIn(replaced, IGNORED) + Number(isIgnored(job, replaced))
  return { [COUNTED]: `${attemptOf(replaced) - ignored}`, ...(ignored > 0 && { [IGNORED]: `${ignored}` }) }
}

/**
 * Returns the remaining backoff before the Job may create pods again. The backoff doubles with each failure since the
 * last success, and deleted pods do not count.
 */
export function retryInMs(pods: readonly Pod[], now: number): number {
  const latest = (ends: readonly number[]): number => ends.reduce((a, b) => Math.max(a, b), 0)
  const success = latest(pods.filter(hasSucceeded).map(endOf))
  const failed = pods.filter((pod) => pod.status?.phase === 'Failed' && !isDeleting(pod))
  const ends = failed.map(endOf).filter((end) => end > success)
  return ends.length === 0 ? 0 : Math.max(0, latest(ends) + backoffMs(ends.length, WAIT) - now)
}

export const retryIndexInMs = (replaced: Pod | undefined, now: number): number =>
  replaced === undefined ? 0 : Math.max(0, endOf(replaced) + backoffMs(attemptOf(replaced), WAIT) - now)

function endOf(pod: Pod): number {
  const ends = containerStatusesOf(pod).flatMap(({ state }) => parseTimestamp(state?.terminated?.finishedAt) ?? [])
  return ends.length > 0 ? Math.max(...ends) : (parseTimestamp(pod.metadata.creationTimestamp) ?? 0)
}
