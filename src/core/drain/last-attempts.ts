/**
 * Finds the pods whose eviction would fail their Job for good. Kubernetes counts an evicted pod as a failure, unless a
 * rule of the Job's `podFailurePolicy` says otherwise, and does not retry a Job or an index that has used up its limit.
 */

import type { Job } from '../../api/builtin/batch.ts'
import { findCondition } from '../../api/builtin/common.ts'
import { isFinished, type TrimmedPod } from '../../api/builtin/pod.ts'
import { controllerOf, isDeleting } from '../../api/resource.ts'
import { Label, OPERATOR_NAME } from '../../api/v1alpha1/labels.ts'
import { memoize } from '../../base/memoize.ts'
import type { SchedulingFacts } from '../placement/model.ts'
import { letsKobeDisrupt } from './do-not-disrupt.ts'
import { isMirror, podsByController } from './pod.ts'

/** The annotation in which a pod carries the number of earlier failures of its index. */
export const INDEX_FAILURES = 'batch.kubernetes.io/job-index-failure-count'

const DEFAULT_BACKOFF_LIMIT = 6

/** The exit codes of a container that SIGTERM or SIGKILL has ended. Nobody knows in advance which of the two it will be. */
const EXIT_CODES = [143, 137]

const ENDINGS: ReadonlySet<string> = new Set(['Complete', 'Failed', 'SuccessCriteriaMet', 'FailureTarget'])

/** Returns true if the Job's outcome is decided, even if its last pods are still stopping. */
export const isDecided = ({ status }: Job): boolean =>
  status?.conditions?.some((one) => ENDINGS.has(one.type) && one.status === 'True') === true

/** Returns true if evicting the pod loses its work, as with a Job, a step of a workflow or a CI runner. */
export function isRunningJob(pod: TrimmedPod): boolean {
  const { labels = {} } = pod.metadata
  const isOurs = labels[Label.managedBy] === OPERATOR_NAME || labels[Label.healthCheck] !== undefined
  const { kind = 'Job' } = controllerOf(pod) ?? {}
  const runsOnce = kind === 'Job' || (pod.spec?.restartPolicy ?? 'Always') !== 'Always'
  return runsOnce && !isFinished(pod) && !isDeleting(pod) && !isMirror(pod) && !isOurs
}

type Rule = NonNullable<Job['spec']['podFailurePolicy']>['rules'][number]

function matchesEviction({ onExitCodes, onPodConditions = [] }: Rule, pod: TrimmedPod, exitCode: number): boolean {
  if (onExitCodes) {
    const { containerName, operator, values } = onExitCodes
    const { containers = [], initContainers = [] } = pod.spec ?? {}
    const running = [...containers, ...initContainers.filter(({ restartPolicy }) => restartPolicy === 'Always')]
    const applies = !containerName || running.some(({ name }) => name === containerName)
    return applies && values.includes(exitCode) === (operator === 'In')
  }
  const statusOf = (type: string): string | undefined =>
    type === 'DisruptionTarget' ? 'True' : findCondition(pod.status?.conditions, type)?.status
  return onPodConditions.some(({ type, status = 'True' }) => statusOf(type) === status)
}

/**
 * Returns true if the Job cannot afford to lose its pods. All of them count, because several nodes may be drained at
 * the same moment, before the Job's status shows the first failure.
 */
function lacksRetries({ spec, status }: Job, pods: readonly TrimmedPod[]): boolean {
  const limit = spec.backoffLimit ?? (spec.backoffLimitPerIndex === undefined ? DEFAULT_BACKOFF_LIMIT : Infinity)
  // By default, a pod is counted in the status as soon as it is deleted. With this policy, that waits until it has stopped.
  const isUncounted = (pod: TrimmedPod): boolean => !isDeleting(pod) || spec.podReplacementPolicy === 'Failed'
  const exposed = pods.filter((pod) => pod.spec?.nodeName && !isFinished(pod) && isUncounted(pod))
  return (status?.failed ?? 0) + (status?.uncountedTerminatedPods?.failed?.length ?? 0) + exposed.length > limit
}

function lastAttemptsOfJob(job: Job, pods: readonly TrimmedPod[]): TrimmedPod[] {
  const { podFailurePolicy, backoffLimitPerIndex = Infinity } = job.spec
  const isShort = lacksRetries(job, pods)
  const failsJob = (pod: TrimmedPod, exitCode: number): boolean => {
    const { action = 'Count' } = podFailurePolicy?.rules.find((rule) => matchesEviction(rule, pod, exitCode)) ?? {}
    if (action !== 'Count') return action !== 'Ignore'
    return isShort || (Number(pod.metadata.annotations?.[INDEX_FAILURES]) || 0) >= backoffLimitPerIndex
  }
  return pods.filter(
    (pod) => isRunningJob(pod) && !letsKobeDisrupt(pod) && EXIT_CODES.some((code) => failsJob(pod, code)),
  )
}

const openJobs = memoize((jobs: readonly Job[]) => jobs.filter((job) => !isDecided(job) && !isDeleting(job)))

/** The pods whose eviction would fail their Job for good, by UID. */
export type LastAttempts = ReadonlyMap<string, TrimmedPod>

/** Returns no pod if the Jobs were not read. */
export const lastAttempts = memoize(({ jobs, pods }: Pick<SchedulingFacts, 'jobs' | 'pods'>): LastAttempts => {
  const found = (jobs ? openJobs(jobs) : []).flatMap((job) =>
    lastAttemptsOfJob(job, podsByController(pods).get(job.metadata.uid) ?? []),
  )
  return new Map(found.map((pod) => [pod.metadata.uid, pod]))
})
