/** Builds pod and container statuses as a kubelet writes them. */

import type { CoreCondition } from '../../../api/builtin/common.ts'
import type { Container, ContainerState, ContainerStatus, Pod, PodStatus } from '../../../api/builtin/pod.ts'
import { gatedReadiness } from '../../../api/readiness-gates.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { withCondition } from '../../workload-controllers/objects/conditions.ts'
import type { Obstacle } from '../checks/obstacle.ts'

/** Returns an IP address in 10.128.0.0/9 that is derived from the pod's UID. */
function podAddress({ metadata }: Pod): string {
  const hex = metadata.uid.replaceAll('-', '').padEnd(6, '0')
  const [a = 0, b = 0, c = 0] = [0, 2, 4].map((at) => Number.parseInt(hex.slice(at, at + 2), 16) || 0)
  return `10.${128 + (a % 128)}.${b}.${1 + (c % 254)}`
}

export interface Change {
  readonly phase: string
  /** The state that all main containers get. */
  readonly state: ContainerState
  readonly ready: boolean
  readonly restartCount?: number
  readonly lastState?: ContainerState
  readonly initContainerStatuses?: readonly ContainerStatus[]
  readonly nodeIp: string
}

/** Returns the pod's status after `change` is applied to all of its main containers. */
export function changedStatus(pod: Pod, change: Change, now: number): PodStatus {
  const { phase, ready, nodeIp, initContainerStatuses = pod.status?.initContainerStatuses } = change
  const started = change.state.running !== undefined
  const ip = pod.spec.hostNetwork ? nodeIp : podAddress(pod)
  const hasEnded = phase === 'Succeeded' || phase === 'Failed'
  const hasAddress = started || pod.status?.podIP !== undefined
  return {
    ...pod.status,
    phase,
    hostIP: nodeIp,
    startTime: pod.status?.startTime ?? formatTimestamp(now),
    ...(hasAddress ? { podIP: ip, podIPs: [{ ip }] } : {}),
    conditions: podConditions(pod, { phase, ready, initialized: isInitialized(pod, initContainerStatuses) }, now),
    containerStatuses: pod.spec.containers.map((container) => containerStatus(pod, container, change)),
    ...ephemeralStatuses(pod, now),
    ...(initContainerStatuses === undefined
      ? {}
      : { initContainerStatuses: initContainerStatuses.map((status) => (hasEnded ? stopped(status, now) : status)) }),
  }
}

/**
 * Returns the status of a pod that an obstacle blocks. The affected container shows the obstacle as its waiting reason,
 * and the other waiting containers are reset to the usual reason.
 */
export function heldStatus({ spec, status }: Pod, { container, waiting: reason, message }: Obstacle): PodStatus {
  const usual = { reason: spec.initContainers?.length ? 'PodInitializing' : 'ContainerCreating' }
  const held = (one: ContainerStatus): ContainerStatus => {
    const waiting = one.name === container && reason !== undefined ? { reason, message } : usual
    return one.state?.waiting === undefined ? one : { ...one, state: { waiting } }
  }
  return omitUndefined({
    ...status,
    initContainerStatuses: status?.initContainerStatuses?.map(held),
    containerStatuses: status?.containerStatuses?.map(held),
  })
}

/** Returns the status of an init container after the pod has finished. A sidecar that is still running becomes terminated. */
function stopped(status: ContainerStatus, now: number): ContainerStatus {
  const running = status.state?.running
  if (running === undefined) return status
  const terminated = { ...running, exitCode: 0, reason: 'Completed', finishedAt: formatTimestamp(now) }
  return { ...status, ready: false, started: false, state: { terminated } }
}

function containerStatus(pod: Pod, container: Container, change: Change): ContainerStatus {
  const old = pod.status?.containerStatuses?.find(({ name }) => name === container.name)
  const { state, ready, lastState = old?.lastState, restartCount = old?.restartCount ?? 0 } = change
  const started = state.running !== undefined
  return omitUndefined({
    name: container.name,
    image: container.image ?? '',
    imageID: started ? `simulated://${container.image ?? ''}` : (old?.imageID ?? ''),
    containerID: started ? `simulated://${pod.metadata.uid}/${container.name}/${restartCount}` : undefined,
    ready,
    started,
    restartCount,
    state,
    lastState,
  })
}

/**
 * Returns the statuses of ephemeral containers, which terminate at once. `kubectl debug -it` then prints their log,
 * which says that no container runs.
 */
function ephemeralStatuses({ spec, status }: Pod, now: number): Pick<PodStatus, 'ephemeralContainerStatuses'> {
  const time = formatTimestamp(now)
  const state = { terminated: { exitCode: 0, reason: 'Completed', startedAt: time, finishedAt: time } }
  const ephemeralContainerStatuses = (spec.ephemeralContainers ?? []).map(
    ({ name, image = '' }) =>
      status?.ephemeralContainerStatuses?.find((old) => old.name === name) ?? {
        name,
        image,
        imageID: '',
        ready: false,
        restartCount: 0,
        state,
      },
  )
  return ephemeralContainerStatuses.length === 0 ? {} : { ephemeralContainerStatuses }
}

function isInitialized({ spec }: Pod, statuses: readonly ContainerStatus[] = []): boolean {
  const done = statuses.filter(({ state }) => state?.terminated?.exitCode === 0 || state?.running !== undefined)
  return done.length >= (spec.initContainers ?? []).length
}

interface Facts {
  readonly phase: string
  readonly ready: boolean
  readonly initialized: boolean
}

function podConditions(pod: Pod, { phase, ready, initialized }: Facts, now: number): readonly CoreCondition[] {
  const done = phase === 'Succeeded'
  const names = pod.spec.containers.map(({ name }) => name).join(' ')
  const why = done
    ? { reason: 'PodCompleted' }
    : { reason: 'ContainersNotReady', message: `containers with unready status: [${names}]` }
  const wanted: CoreCondition[] = [
    { type: 'PodReadyToStartContainers', status: phase === 'Running' ? 'True' : 'False' },
    initialized
      ? { type: 'Initialized', status: 'True' }
      : { type: 'Initialized', status: 'False', reason: 'ContainersNotInitialized' },
    ready ? gatedReadiness(pod) : { type: 'Ready', status: 'False', ...why },
    { type: 'ContainersReady', ...(ready ? { status: 'True' } : { status: 'False', ...why }) },
    { type: 'PodScheduled', status: 'True' },
    { type: 'Simulated', status: 'True', reason: 'SimulatedNode', message: 'no image is pulled and no container runs' },
  ]
  return wanted.reduce<readonly CoreCondition[]>(
    (conditions, next) => withCondition(conditions, next, now),
    pod.status?.conditions ?? [],
  )
}

/** Returns the statuses of the init containers once the one at `index` has completed, or has started if it is a sidecar. */
export function initStatuses(pod: Pod, index: number, now: number): ContainerStatus[] {
  const time = formatTimestamp(now)
  return (pod.spec.initContainers ?? []).map((container, at) => {
    const old = pod.status?.initContainerStatuses?.find(({ name }) => name === container.name)
    if (at < index && old !== undefined) return old
    const isSidecar = container.restartPolicy === 'Always'
    const done: ContainerState = isSidecar
      ? { running: { startedAt: time } }
      : { terminated: { exitCode: 0, reason: 'Completed', startedAt: time, finishedAt: time } }
    const isDone = at <= index
    return {
      name: container.name,
      image: container.image ?? '',
      imageID: '',
      ready: isDone,
      started: isDone && isSidecar,
      restartCount: old?.restartCount ?? 0,
      state: isDone ? done : { waiting: { reason: 'PodInitializing' } },
    }
  })
}
