/** Whether a pod works, is still starting, or fails. */

import { type ContainerStatus, containerStatusesOf, isFinished, type TrimmedPod } from '../../../api/builtin/pod.ts'
import { hasReadyCondition } from '../../../api/node-facts.ts'
import { isDeleting } from '../../../api/resource.ts'
import { parseTimestamp } from '../../../api/timestamp.ts'

/** A pod that the scheduler has not tried yet counts too. One with a scheduling gate does not, because it is not asking for a node. */
export const lacksNode = (pod: TrimmedPod): boolean =>
  !pod.spec?.nodeName &&
  !isFinished(pod) &&
  !isDeleting(pod) &&
  !pod.status?.conditions?.some(({ reason }) => reason === 'SchedulingGated')

/** Reasons for which the kubelet keeps retrying a container. A pod that is only slow to become Ready has none of them. */
const FAILURES: ReadonlySet<unknown> = new Set([
  'CrashLoopBackOff',
  'ErrImagePull',
  'ImagePullBackOff',
  'ErrImageNeverPull',
  'InvalidImageName',
  'ImageInspectError',
  'CreateContainerConfigError',
  'CreateContainerError',
  'RunContainerError',
])

/** A container without a readiness probe is Ready between two crashes, so it must run this long to count as recovered. */
const RECOVERY_MS = 30_000
/** The kubelet reports this exit code for a container that went down with its node. */
const NODE_RESTARTED = 255

type Container = Partial<ContainerStatus>

export const hasCrashedBefore = ({ lastState }: Container): boolean =>
  ![0, NODE_RESTARTED].includes(lastState?.terminated?.exitCode ?? 0)

const isRecovering = (container: Container, now: number): boolean =>
  hasCrashedBefore(container) && now - (parseTimestamp(container.state?.running?.startedAt) ?? 0) < RECOVERY_MS

const FLAPPING_MS = 15 * 60_000

/** Whether a container has failed at least twice lately: the run that failed last was itself a restart. */
export const isFlapping = (pod: TrimmedPod, now: number): boolean =>
  containerStatusesOf(pod).some((container) => {
    const { restartCount = 0, state, lastState } = container
    const startedAt = parseTimestamp(lastState?.terminated?.startedAt) ?? 0
    return hasCrashedBefore(container) && restartCount >= (state?.running ? 2 : 1) && now - startedAt <= FLAPPING_MS
  })

/** A container in a crash loop waits only part of the time: in between, it runs again and exits again. */
function containerFailure(container: Container, now: number): string | undefined {
  const { ready, state, lastState } = container
  if (FAILURES.has(state?.waiting?.reason)) return state?.waiting?.reason
  const { exitCode = 0 } = state?.terminated ?? lastState?.terminated ?? {}
  if (exitCode === NODE_RESTARTED && state?.running !== undefined) return undefined
  return exitCode === 0 || (ready && !isRecovering(container, now)) ? undefined : `exit code ${exitCode}`
}

export const failureOf = (pod: TrimmedPod, now: number): string | undefined =>
  containerStatusesOf(pod)
    .map((container) => containerFailure(container, now))
    .find((failure) => failure !== undefined)

export const isUnready = (pod: TrimmedPod, now: number): boolean =>
  Boolean(pod.spec?.nodeName) &&
  !isFinished(pod) &&
  !isDeleting(pod) &&
  (!hasReadyCondition(pod) || containerStatusesOf(pod).some((container) => isRecovering(container, now)))
