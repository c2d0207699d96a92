/** The status of a guest pod. It is worked out anew from the host pod each time, and nothing of it is written back. */
import type { CoreCondition } from '../../api/builtin/common.ts'
import type { ContainerStatus, Pod, PodStatus } from '../../api/builtin/pod.ts'
import { formatTimestamp } from '../../api/timestamp.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { inGuestWords } from './guest-words.ts'
import type { HostPlace } from './names.ts'

/** The conditions of the scheduler and the kubelet. All others belong to the guest's controllers. */
const HOST_CONDITIONS = new Set([
  ...['PodScheduled', 'PodReadyToStartContainers', 'Initialized', 'ContainersReady', 'Ready'],
  ...['PodResizePending', 'PodResizeInProgress'],
])
/** Either side may evict a pod. */
const DISRUPTION = 'DisruptionTarget'

type FullStatus = PodStatus & { readonly hostIPs?: readonly object[] }

export const conditionOf = ({ status }: Pod, type: string): CoreCondition | undefined =>
  status?.conditions?.find((condition) => condition.type === type)

/** A `nodeName` alone proves nothing, because users may set it themselves. */
export const wasScheduled = (guest: Pod): boolean =>
  guest.status?.startTime !== undefined || conditionOf(guest, 'PodScheduled')?.status === 'True'

export function guestStatus(guest: Pod, host: Pod, place: HostPlace, now: number): PodStatus {
  const seen: FullStatus = host.status ?? {}
  const { containers, initContainers, ephemeralContainers } = guest.spec
  const reworded = <T extends { readonly message?: string | undefined }>(holder: T): T =>
    holder.message ? { ...holder, message: inGuestWords(holder.message, guest, place) } : holder
  // A webhook of the host may have added containers.
  const own = (statuses: readonly ContainerStatus[] | undefined, known: readonly { name: string }[] = []) =>
    statuses
      ?.filter(({ name }) => known.some((container) => container.name === name))
      .map((one) => (one.state?.waiting ? { ...one, state: { waiting: reworded(one.state.waiting) } } : one))
  const fromHost = (seen.conditions ?? [])
    .filter(({ type }) => HOST_CONDITIONS.has(type) || type === DISRUPTION)
    .map(({ observedGeneration: _ofTheHostPod, ...one }) =>
      reworded(one.type === 'Ready' ? gated(one, guest, now) : one),
    )
  const fromGuest = (guest.status?.conditions ?? []).filter(
    ({ type }) => !HOST_CONDITIONS.has(type) && !fromHost.some((one) => one.type === type),
  )
  const { phase = 'Pending', reason, message, hostIP, hostIPs, podIP, podIPs, startTime } = reworded(seen)
  return omitUndefined<FullStatus>({
    ...guest.status,
    ...{ phase, reason, message, hostIP, hostIPs, podIP, podIPs, startTime },
    conditions: nonEmpty([...fromGuest, ...fromHost]),
    containerStatuses: nonEmpty(own(seen.containerStatuses, containers)),
    initContainerStatuses: nonEmpty(own(seen.initContainerStatuses, initContainers)),
    ephemeralContainerStatuses: nonEmpty(own(seen.ephemeralContainerStatuses, ephemeralContainers)),
  })
}

const nonEmpty = <T>(list: readonly T[] | undefined): readonly T[] | undefined => (list?.length ? list : undefined)

/** The host pod has no readiness gates, because their conditions are set in the guest. */
function gated(ready: CoreCondition, guest: Pod, now: number): CoreCondition {
  const gates = (guest.spec.readinessGates ?? []).map(({ conditionType }) => conditionType)
  if (gates.length === 0 || ready.status !== 'True') return ready
  const closed = gates.filter((type) => conditionOf(guest, type)?.status !== 'True')
  const message = `These readiness gates are not True: ${closed.join(', ')}.`
  const verdict =
    closed.length === 0 ? { status: 'True' } : { status: 'False', reason: 'ReadinessGatesNotReady', message }
  return since(guest, { type: 'Ready', ...verdict }, now)
}

function since(guest: Pod, condition: CoreCondition, now: number): CoreCondition {
  const before = conditionOf(guest, condition.type)
  const kept = before?.status === condition.status ? before.lastTransitionTime : undefined
  return { ...condition, lastTransitionTime: kept ?? formatTimestamp(now) }
}

function withConditions(guest: Pod, conditions: readonly CoreCondition[], now: number): CoreCondition[] {
  const others = (guest.status?.conditions ?? []).filter(({ type }) => !conditions.some((one) => one.type === type))
  return [...others, ...conditions.map((condition) => since(guest, condition, now))]
}

/** For a pod that has no host pod yet. */
export function pendingStatus(
  guest: Pod,
  { reason, message }: { reason: string; message: string },
  now: number,
): PodStatus {
  const conditions = withConditions(guest, [{ type: 'PodScheduled', status: 'False', reason, message }], now)
  return { ...guest.status, conditions }
}

/** For a pod whose host pod has gone before its end was seen. A Job holds its pod until the phase is final. */
export function lostStatus(guest: Pod, now: number): PodStatus {
  const { containerStatuses, initContainerStatuses } = guest.status ?? {}
  const message = 'The pod is gone from the host cluster.'
  const state = { terminated: { exitCode: 137, reason: 'ContainerStatusUnknown', message } }
  const ended = (one: ContainerStatus): ContainerStatus =>
    one.state?.terminated ? one : { ...one, ready: false, started: false, state }
  const notReady = ['ContainersReady', 'Ready'].map((type) => ({ type, status: 'False', reason: 'PodFailed' }))
  const disrupted = conditionOf(guest, DISRUPTION) ?? {
    type: DISRUPTION,
    status: 'True',
    reason: 'DeletionByPodGC',
    message,
  }
  return omitUndefined<PodStatus>({
    ...guest.status,
    phase: 'Failed',
    conditions: withConditions(guest, [...notReady, disrupted], now),
    containerStatuses: containerStatuses?.map(ended),
    initContainerStatuses: initContainerStatuses?.map(ended),
  })
}
