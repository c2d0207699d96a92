/** What the state of a Job on a node means. Its pod knows first, and knows why; the Job remembers when the pod is gone. */
import type { Job } from '../../api/builtin/batch.ts'
import { type ContainerState, isFinished, type TrimmedPod } from '../../api/builtin/pod.ts'
import { causesOf, preventsStart } from '../../api/pod-causes.ts'
import { parseTimestamp } from '../../api/timestamp.ts'
import { podOfJob, whyNotRunning } from './node-pod.ts'

export interface JobProgress {
  /** `Stuck`: it has not started for a reason that is unlikely to go away. Like a Pending one, it may still start. */
  readonly state: 'Pending' | 'Stuck' | 'Running' | 'Succeeded' | 'Failed'
  /** Completes a sentence that begins with what the Job is for. */
  readonly message: string
  /** Epoch milliseconds. */
  readonly endedAt?: number
  /** Absent unless its container has ended. */
  readonly exitCode?: number
  /** The end of the log of a container that failed. */
  readonly log?: string
  /** It ended by a signal or with its node, not by its own decision or its timeout. */
  readonly wasKilled?: boolean
}

export const isOver = ({ state }: Pick<JobProgress, 'state'>): boolean => state === 'Succeeded' || state === 'Failed'

/** A registry may fail briefly; in this time the kubelet tries three times. */
const STUCK_AFTER_MS = 60_000
/** The Job controller may be down, and then enforces no deadline. */
const DEADLINE_LAG_MS = 60_000
/** A node's message has room for 500 characters, and names the Job as well. */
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
  // The cache of pods may lag behind the Job, and would then lack the log.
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

/** SIGABRT and SIGSEGV: the program crashed. */
const CRASHES = [134, 139]
/** What the kubelet says of a pod that it stopped for the shutdown of its node, whatever the container then exited with. */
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

/** `Failed` waits for the pod to end, which it never does on a node that is down. `FailureTarget` comes at once. */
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
