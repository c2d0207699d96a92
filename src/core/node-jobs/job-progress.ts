/**
 * Derives the progress of a Job that runs on a node. It reads both the Job and its pod: the pod shows the result first
 * and gives the reason, and the Job keeps the result after the pod is gone.
 */
import type { Job } from '../../api/builtin/batch.ts'
import { type ContainerState, isFinished, type TrimmedPod } from '../../api/builtin/pod.ts'
import { causesOf, preventsStart } from '../../api/pod-causes.ts'
import { parseTimestamp } from '../../api/timestamp.ts'
import { podOfJob, whyNotRunning } from './node-pod.ts'

export interface JobProgress {
  /** The state of the Job. `Stuck` means that it has not started for a reason that is unlikely to go away, although it may still start. */
  readonly state: 'Pending' | 'Stuck' | 'Running' | 'Succeeded' | 'Failed'
  /** A phrase such as "is running (Job ns/name)". The caller puts the purpose of the Job before it to form a sentence. */
  readonly message: string
  /** The time at which the Job ended, in epoch milliseconds. It is absent if the Job timed out. */
  readonly endedAt?: number
  /** The exit code of the Job's container, if the container failed before the Job timed out. */
  readonly exitCode?: number
  /** The end of the log of a container that failed. */
  readonly log?: string
  /** Whether the Job was ended by a signal or by the shutdown of its node, as opposed to exiting by itself or timing out. */
  readonly wasKilled?: boolean
}

export const isOver = ({ state }: Pick<JobProgress, 'state'>): boolean => state === 'Succeeded' || state === 'Failed'

/**
 * How long a pod may fail to start before its Job counts as stuck. A registry may fail briefly, and the kubelet tries
 * to pull three times in this period.
 */
const STUCK_AFTER_MS = 60_000
/** How long after a Job's deadline Kobe itself declares the timeout. The Job controller may be down, and then enforces no deadline. */
const DEADLINE_LAG_MS = 60_000
/** The maximum number of log characters in a message. A node's status message is limited to 500 characters, and also names the Job. */
const LOG_LENGTH = 300

type Terminated = ContainerState['terminated']

interface Seen {
  readonly job: Job
  readonly title: string
  readonly pod: TrimmedPod | undefined
  readonly container: ContainerState
  readonly timeoutSeconds: number
  readonly ageMs: number
}

export function jobProgress(job: Job, pods: readonly TrimmedPod[], now: number): JobProgress {
  const { namespace, name, creationTimestamp } = job.metadata
  const pod = podOfJob(job, pods)
  const seen = {
    job,
    title: `(Job ${namespace}/${name})`,
    pod,
    container: pod?.status?.containerStatuses?.[0]?.state ?? {},
    timeoutSeconds: job.spec?.activeDeadlineSeconds ?? 0,
    ageMs: now - (parseTimestamp(creationTimestamp) ?? now),
  }
  return ended(seen, now) ?? unfinished(seen)
}

function ended(
  { job, title, pod, container: { terminated }, timeoutSeconds }: Seen,
  now: number,
): JobProgress | undefined {
  const end = endOf(job, now)
  if (end?.type === 'Complete' || terminated?.exitCode === 0)
    return { state: 'Succeeded', message: `succeeded ${title}`, endedAt: end?.at ?? finishedAt(terminated, now) }
  if (end?.reason === 'DeadlineExceeded') return timedOut(timeoutSeconds, `${title}${logOf(terminated)}`)
  if (terminated !== undefined) return exited(terminated, pod, title, now)
  // While the Job's pod has not ended, the failure is not reported yet. The pod cache may lag behind the Job, and would then lack the log.
  if (end === undefined || (pod !== undefined && !isFinished(pod))) return undefined
  return {
    state: 'Failed',
    message: `failed ${title}: ${whyNotRunning(pod)}`,
    endedAt: end.at,
    wasKilled: pod === undefined,
  }
}

function unfinished({ title, pod, container: { running }, timeoutSeconds, ageMs }: Seen): JobProgress {
  if (ageMs > timeoutSeconds * 1000 + DEADLINE_LAG_MS) return timedOut(timeoutSeconds, title)
  if (running !== undefined) return { state: 'Running', message: `is running ${title}` }
  const isStuck = causesOf(pod ?? {}).some(preventsStart) && ageMs > Math.min(STUCK_AFTER_MS, timeoutSeconds * 500)
  return { state: isStuck ? 'Stuck' : 'Pending', message: `has not started ${title}: ${whyNotRunning(pod)}` }
}

const timedOut = (seconds: number, details: string): JobProgress => ({
  state: 'Failed',
  message: `did not finish within ${seconds}s ${details}`,
})

const finishedAt = (terminated: Terminated, now: number): number => parseTimestamp(terminated?.finishedAt) ?? now

/** The exit codes for SIGABRT and SIGSEGV, which mean that the program crashed and was not killed from outside. */
const CRASHES = [134, 139]
/** The values of `status.reason` that the kubelet sets on a pod that it stopped for a node shutdown, whatever the container's exit code. */
const SHUTDOWN_REASONS = ['Terminated', 'NodeShutdown']

function exited(terminated: NonNullable<Terminated>, pod: Seen['pod'], title: string, now: number): JobProgress {
  const { exitCode, reason } = terminated
  const wasSignalled = exitCode > 128 && !CRASHES.includes(exitCode) && reason !== 'OOMKilled'
  const wasKilled = wasSignalled || SHUTDOWN_REASONS.includes(pod?.status?.reason ?? '')
  const message = `exited with ${exitCode} ${title}${logOf(terminated)}`
  return {
    state: 'Failed',
    message,
    exitCode,
    log: logOf(terminated).slice(': '.length),
    endedAt: finishedAt(terminated, now),
    wasKilled,
  }
}

/**
 * Returns the condition that shows the end of the Job. `FailureTarget` counts because it is set at once, whereas
 * `Failed` waits for the pod to end, which never happens on a node that is down.
 */
function endOf({ status }: Job, now: number) {
  const end = status?.conditions?.find(
    ({ type, status: is }) => is === 'True' && ['Complete', 'Failed', 'FailureTarget'].includes(type),
  )
  return end && { ...end, at: parseTimestamp(end.lastTransitionTime) ?? now }
}

function logOf(terminated: Terminated): string {
  const log = (terminated?.message ?? '').trim().replace(/\s*\n\s*/g, ' | ')
  if (log === '') return ''
  return log.length > LOG_LENGTH ? `: ...${log.slice(-LOG_LENGTH)}` : `: ${log}`
}
