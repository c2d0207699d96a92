/** Computes the status of a guest pod from the status of its host pod. */
import type { CoreCondition } from '../../api/builtin/common.ts'
import type { Container, ContainerStatus, Pod, PodStatus } from '../../api/builtin/pod.ts'
import { gatedReadiness } from '../../api/readiness-gates.ts'
import { formatTimestamp } from '../../api/timestamp.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { inGuestWords } from './guest-words.ts'
import type { HostPlace } from './names.ts'
import { hasSpecOf } from './pod-changes.ts'

/** The conditions that the host's scheduler and kubelet set. Other conditions, except `DISRUPTION`, belong to the guest's controllers. */
const HOST_CONDITIONS = new Set([
  ...['PodScheduled', 'PodReadyToStartContainers', 'Initialized', 'ContainersReady', 'Ready'],
  ...['PodResizePending', 'PodResizeInProgress'],
])
/** The condition that marks an evicted pod. Both the guest and the host may set it. */
const DISRUPTION = 'DisruptionTarget'

type FullStatus = PodStatus & { readonly hostIPs?: readonly object[] }

export const conditionOf = ({ status }: Pod, type: string): CoreCondition | undefined =>
  status?.conditions?.find((condition) => condition.type === type)

/** Reports whether the guest pod has been scheduled. Its `nodeName` does not show that, because users may set it themselves. */
export const wasScheduled = (guest: Pod): boolean =>
  guest.status?.startTime !== undefined || conditionOf(guest, 'PodScheduled')?.status === 'True'

export function guestStatus(guest: Pod, host: Pod, place: HostPlace, now: number): PodStatus {
  const seen: FullStatus = host.status ?? {}
  const { containers, initContainers, ephemeralContainers } = guest.spec
  const reworded = <T extends { readonly message?: string | undefined }>(holder: T): T =>
    holder.message ? { ...holder, message: inGuestWords(holder.message, guest, place) } : holder
  // Only the statuses of the guest's own containers are kept, because a webhook on the host may have added containers.
  const own = (statuses: readonly ContainerStatus[] | undefined, known: readonly Requester[] = []) =>
    statuses
      ?.flatMap((one) => known.filter(({ name }) => name === one.name).map((own) => withoutDefaults(one, own)))
      .map((one) => (one.state?.waiting ? { ...one, state: { waiting: reworded(one.state.waiting) } } : one))
  // The two pods have separate generations. The guest's generation counts as observed once its whole spec has been sent
  // to the host, and the host has observed its own latest generation.
  const latest = hasSpecOf(guest, host) ? host.metadata.generation : undefined
  const generation = ({ observedGeneration }: Observer, before: Observer | undefined) =>
    latest !== undefined && observedGeneration === latest ? guest.metadata.generation : before?.observedGeneration
  const fromHost = (seen.conditions ?? [])
    .filter(({ type }) => HOST_CONDITIONS.has(type) || type === DISRUPTION)
    .map((one) =>
      omitUndefined<CoreCondition>({
        ...reworded(one.type === 'Ready' ? gated(one, guest, now) : one),
        observedGeneration: generation(one, conditionOf(guest, one.type)),
      }),
    )
  const fromGuest = (guest.status?.conditions ?? []).filter(
    ({ type }) => !HOST_CONDITIONS.has(type) && !fromHost.some((one) => one.type === type),
  )
  const { phase = 'Pending', reason, message, hostIP, hostIPs, podIP, podIPs, startTime } = reworded(seen)
  return omitUndefined<FullStatus>({
    ...guest.status,
    phase,
    reason,
    message,
    hostIP,
    hostIPs,
    podIP,
    podIPs,
    startTime,
    observedGeneration: generation(seen, guest.status),
    conditions: nonEmpty([...fromGuest, ...fromHost]),
    containerStatuses: nonEmpty(own(seen.containerStatuses, containers)),
    initContainerStatuses: nonEmpty(own(seen.initContainerStatuses, initContainers)),
    ephemeralContainerStatuses: nonEmpty(own(seen.ephemeralContainerStatuses, ephemeralContainers)),
  })
}

type Observer = Pick<PodStatus, 'observedGeneration'>
type Requester = Pick<Container, 'name' | 'resources'>

/** Removes from a container's status the requests and limits that the guest did not set. A LimitRange on the host may have added them. */
function withoutDefaults(status: ContainerStatus, { resources: own = {} }: Requester): ContainerStatus {
  const only = <T>(seen: Readonly<Record<string, T>> = {}, wanted: object = {}) => {
    const kept = Object.entries(seen).filter(([name]) => Object.hasOwn(wanted, name))
    return kept.length === 0 ? undefined : Object.fromEntries(kept)
  }
  const { resources, allocatedResources } = status
  return omitUndefined<ContainerStatus>({
    ...status,
    allocatedResources: only(allocatedResources, own.requests),
    resources:
      resources &&
      omitUndefined({ requests: only(resources.requests, own.requests), limits: only(resources.limits, own.limits) }),
  })
}

const nonEmpty = <T>(list: readonly T[] | undefined): readonly T[] | undefined => (list?.length ? list : undefined)

/**
 * Returns the Ready condition for a pod with readiness gates. The pod becomes Ready only once the host pod is Ready and
 * so gets traffic, but it stops being Ready as soon as one of its own gates is false.
 */
function gated(ready: CoreCondition, guest: Pod, now: number): CoreCondition {
  if (!guest.spec.readinessGates?.length) return ready
  const own = gatedReadiness(guest)
  const isDecisive = ready.status === 'True' || (ready.reason === own.reason && own.status === 'False')
  return since(guest, isDecisive ? own : ready, now)
}

function since(guest: Pod, condition: CoreCondition, now: number): CoreCondition {
  const before = conditionOf(guest, condition.type)
  const kept = before?.status === condition.status ? before.lastTransitionTime : undefined
  return { ...condition, lastTransitionTime: kept ?? formatTimestamp(now) }
}

export function withConditions(guest: Pod, conditions: readonly CoreCondition[], now: number): CoreCondition[] {
  const others = (guest.status?.conditions ?? []).filter(({ type }) => !conditions.some((one) => one.type === type))
  return [...others, ...conditions.map((condition) => since(guest, condition, now))]
}

/** Returns the status of a pod that has no host pod yet, with the reason in its PodScheduled condition. */
export function pendingStatus(
  guest: Pod,
  { reason, message }: { reason: string; message: string },
  now: number,
): PodStatus {
  const conditions = withConditions(guest, [{ type: 'PodScheduled', status: 'False', reason, message }], now)
  return { ...guest.status, conditions }
}

/**
 * Returns a Failed status for a pod whose host pod disappeared before its end was seen. The pod needs a final phase,
 * because a Job keeps its finalizer on the pod until then.
 */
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
