/** Works out from a pod's status why the pod is not running or not Ready. Callers add their own wording, advice and time limits. */
import { type ContainerState, type ContainerStatus, containerStatusesOf, type TrimmedPod } from './builtin/pod.ts'

export interface PodCause {
  /**
   * The category of the cause.
   * - For the whole pod, it is `Gated` (by a scheduling gate), `Unschedulable`, or `Ended` (by its node).
   * - For a failing container, it is `ImagePull`, `CannotStart` or `Crashed`.
   * - Any other container is `Starting` until it runs, `NotReady` while it runs, and `Completed` once it has exited
   *   with 0.
   */
  readonly kind:
    | 'Gated'
    | 'Unschedulable'
    | 'Ended'
    | 'ImagePull'
    | 'CannotStart'
    | 'Crashed'
    | 'Starting'
    | 'NotReady'
    | 'Completed'
  /** `reason` and `message` are copied from what the scheduler or the kubelet reported. */
  readonly reason?: string | undefined
  readonly message?: string | undefined
  readonly container?: Partial<ContainerStatus>
  /** How the container's latest run ended. */
  readonly exit?: ContainerState['terminated']
}

/** Maps the kubelet's reasons for a waiting container to a category. A reason that is not listed here counts as `CannotStart`. */
const WAITING_REASONS: ReadonlyMap<string, PodCause['kind']> = new Map([
  ['ContainerCreating', 'Starting'],
  ['PodInitializing', 'Starting'],
  ['CrashLoopBackOff', 'Crashed'],
  ['ErrImagePull', 'ImagePull'],
  ['ImagePullBackOff', 'ImagePull'],
  ['ErrImageNeverPull', 'ImagePull'],
  ['InvalidImageName', 'ImagePull'],
  ['ImageInspectError', 'ImagePull'],
])

/**
 * Returns the causes why a pod is not Ready. A cause that concerns the whole pod comes first. If the pod is scheduled,
 * one cause follows for each container that is not Ready, beginning with the init containers.
 */
export function causesOf(pod: Pick<TrimmedPod, 'status'>): PodCause[] {
  const { conditions, reason, message } = pod.status ?? {}
  const scheduled = conditions?.find(({ type }) => type === 'PodScheduled')
  if (scheduled?.status === 'False') {
    const kind = scheduled.reason === 'SchedulingGated' ? 'Gated' : 'Unschedulable'
    return [{ kind, reason: scheduled.reason, message: scheduled.message }]
  }
  const containers = containerStatusesOf(pod)
    .filter(({ ready }) => !ready)
    .map(containerCause)
  return (reason ?? message) === undefined ? containers : [{ kind: 'Ended', reason, message }, ...containers]
}

function containerCause(container: Partial<ContainerStatus>): PodCause {
  const { waiting, terminated } = container.state ?? {}
  const exit = terminated ?? container.lastState?.terminated
  return {
    kind: kindOf(container, exit),
    reason: (waiting ?? terminated)?.reason,
    message: waiting?.message,
    container,
    exit,
  }
}

/**
 * Classifies a container that is not Ready. A non-zero last exit code also counts as `Crashed`, because a container in
 * a crash loop shows `CrashLoopBackOff` only between its attempts.
 */
function kindOf({ state = {} }: Partial<ContainerStatus>, exit: PodCause['exit']): PodCause['kind'] {
  const kind = WAITING_REASONS.get(state.waiting?.reason ?? 'ContainerCreating') ?? 'CannotStart'
  if (kind !== 'Starting') return kind
  if (exit?.exitCode) return 'Crashed'
  if (state.terminated) return 'Completed'
  return state.running ? 'NotReady' : 'Starting'
}

export const hasNoNode = ({ kind }: PodCause): boolean => kind === 'Gated' || kind === 'Unschedulable'

export const preventsStart = ({ kind }: PodCause): boolean => kind === 'ImagePull' || kind === 'CannotStart'

/** Reports whether the container has crashed or cannot be started. A container that is only slow to become Ready has not failed. */
export const isFailure = (cause: PodCause): boolean => preventsStart(cause) || cause.kind === 'Crashed'
