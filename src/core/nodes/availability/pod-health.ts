/** Judges a pod's health from its own status. `pod-state.ts` combines the result with what the operation has done. */

import { findCondition } from '../../../api/builtin/common.ts'
import { type ContainerStatus, containerStatusesOf, isFinished, type TrimmedPod } from '../../../api/builtin/pod.ts'
import { hasReadyCondition } from '../../../api/node-facts.ts'
import { causesOf, isFailure, type PodCause } from '../../../api/pod-causes.ts'
import { isDeleting } from '../../../api/resource.ts'
import { parseTimestamp } from '../../../api/timestamp.ts'
import { isOverdue } from '../../drain/pod.ts'

/**
 * Returns true if the pod is waiting for a node, even if the scheduler has not tried it yet. A pod with a scheduling
 * gate does not count.
 */
export const lacksNode = (pod: TrimmedPod): boolean =>
  !pod.spec?.nodeName && !isFinished(pod) && !isDeleting(pod) && causesOf(pod)[0]?.kind !== 'Gated'

/** How long a container must run after a crash to count as recovered. Without a readiness probe, it is Ready between two crashes. */
const RECOVERY_MS = 30_000
/** The kubelet reports this exit code for a container that went down with its node. */
const NODE_RESTARTED = 255

type Container = Partial<ContainerStatus>

export const hasCrashedBefore = ({ lastState }: Container): boolean =>
  ![0, NODE_RESTARTED].includes(lastState?.terminated?.exitCode ?? 0)

/** Returns, for each container that has crashed, how many seconds it ran before its last crash. */
export const secondsBeforeCrash = (pod: TrimmedPod): number[] =>
  containerStatusesOf(pod)
    .filter(hasCrashedBefore)
    .flatMap(({ lastState }) => {
      const { startedAt, finishedAt } = lastState?.terminated ?? {}
      const [from, to] = [parseTimestamp(startedAt), parseTimestamp(finishedAt)]
      // The kubelet reports the epoch as the start of a container that could not be started.
      return from && to && to > from ? Math.ceil((to - from) / 1000) : []
    })

const isRecovering = (container: Container, now: number): boolean =>
  hasCrashedBefore(container) && now - (parseTimestamp(container.state?.running?.startedAt) ?? 0) < RECOVERY_MS

const FLAPPING_MS = 15 * 60_000

/** Returns true if a container has failed repeatedly: its last failed run was itself a restart, and began within the last 15 minutes. */
export const isFlapping = (pod: TrimmedPod, now: number): boolean =>
  containerStatusesOf(pod).some((container) => {
    const { restartCount = 0, state, lastState } = container
    const startedAt = parseTimestamp(lastState?.terminated?.startedAt) ?? 0
    return hasCrashedBefore(container) && restartCount >= (state?.running ? 2 : 1) && now - startedAt <= FLAPPING_MS
  })

const isBackFromBoot = ({ exit, container }: PodCause): boolean =>
  exit?.exitCode === NODE_RESTARTED && container?.state?.running !== undefined

export function failureOf(pod: TrimmedPod, now: number): string | undefined {
  const cause = causesOf(pod).find((one) => isFailure(one) && !isBackFromBoot(one))
  if (cause?.container?.state?.waiting) return cause.reason
  const exit = cause?.exit ?? containerStatusesOf(pod).find((one) => isRecovering(one, now))?.lastState?.terminated
  return exit && `exit code ${exit.exitCode}`
}

export const isUnready = (pod: TrimmedPod, now: number): boolean =>
  Boolean(pod.spec?.nodeName) &&
  !isFinished(pod) &&
  !isDeleting(pod) &&
  (!hasReadyCondition(pod) || containerStatusesOf(pod).some((container) => isRecovering(container, now)))

/** How long a new pod may take to become Ready and still count as starting. */
const MAX_START_MS = 120_000

export const createdAt = ({ metadata }: TrimmedPod): number => parseTimestamp(metadata.creationTimestamp) ?? 0

/** Returns when a pod that is not Ready got its node. It may have been Pending for long before that. */
export function scheduledAt(pod: TrimmedPod): number {
  const scheduled = findCondition(pod.status?.conditions, 'PodScheduled')
  return parseTimestamp(scheduled?.status === 'True' ? scheduled.lastTransitionTime : undefined) ?? createdAt(pod)
}

/** Returns true if the pod is new and has not failed. The caller must already know that it is not Ready. */
export const isStarting = (pod: TrimmedPod, now: number): boolean =>
  now - createdAt(pod) < MAX_START_MS && failureOf(pod, now) === undefined

/** Returns true unless a terminating pod has overrun its grace period by `MAX_START_MS`. Until then, its replacement is still expected. */
export const isStoppingInTime = (pod: TrimmedPod, now: number): boolean => !isOverdue(pod, now - MAX_START_MS)

/** A pod that starts within this time counts as placed at once, so that the cache need not keep its start time. */
const PLACEMENT_MS = 10_000

/** Returns true if the pod was without a node for a while before it started. */
export const hasWaitedForNode = (pod: TrimmedPod): boolean =>
  (parseTimestamp(pod.status?.startTime) ?? 0) > createdAt(pod) + PLACEMENT_MS

/** Returns since when the pod has been on its node. Unlike `scheduledAt`, this is also known for a Ready pod. */
export const arrivedAt = (pod: TrimmedPod): number =>
  (hasWaitedForNode(pod) ? parseTimestamp(pod.status?.startTime) : undefined) ?? createdAt(pod)
