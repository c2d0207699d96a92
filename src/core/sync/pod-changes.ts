/**
 * Copies changes of a running guest pod to its host pod: labels, Downward API values, autoscaler annotations, images,
 * resources, the deadline, tolerations and ephemeral containers.
 */
import { type Container, type ContainerStatus, PODS, type Pod } from '../../api/builtin/pod.ts'
import { allowed, type Findings } from './allow-list.ts'
import { autoscalerAnnotations, NO_AUTOSCALER_ANNOTATIONS } from './autoscaler.ts'
import { type ContainerInput, hostContainer } from './host-container.ts'
import { outageTolerations } from './host-placement.ts'
import { followedAnnotations, ofContainers, SENT_EVICTION, SENT_IMAGES, SENT_RESOURCES } from './host-pod.ts'
import { GUEST_LABEL_PREFIX, hostLabels } from './labels.ts'
import type { Action } from './plan.ts'
import { CONTAINER_FIELDS } from './pod-fields.ts'

type Texts = Readonly<Record<string, string>>

export function planChanges(guest: Pod, host: Pod): Action[] {
  const patch = { kind: 'StrategicPatch', side: 'host', type: PODS, object: host } as const
  const { labels: held = {}, annotations: sent = {} } = host.metadata
  const wanted = hostLabels(guest.metadata.namespace ?? '', guest.metadata.labels)
  const removed = Object.keys(held).filter((key) => key.startsWith(GUEST_LABEL_PREFIX) && !(key in wanted))
  const labels = { ...changed(held, wanted), ...Object.fromEntries(removed.map((key) => [key, null])) }
  const { [SENT_RESOURCES]: resources, ...followed } = changed(sent, followedAnnotations(guest))
  const eviction = SENT_EVICTION in followed && { ...NO_AUTOSCALER_ANNOTATIONS, ...autoscalerAnnotations(guest) }
  const annotations = { ...followed, ...eviction }
  const spec = { ...(SENT_IMAGES in annotations && ofContainers(guest, 'image')), ...specChanges(guest, host) }
  const isChanged = Object.keys({ ...labels, ...annotations, ...spec }).length > 0
  // The resize comes last, so that a host that refuses it still gets the other changes.
  const resize = [
    { ...patch, spec: ofContainers(guest, 'resources'), subresource: 'resize' },
    { ...patch, metadata: { annotations: { [SENT_RESOURCES]: resources } } },
  ] as const
  return [...(isChanged ? [{ ...patch, metadata: { labels, annotations }, spec }] : []), ...(resources ? resize : [])]
}

/** Reports whether every change of the guest pod's spec has been sent to the host pod, or was refused. */
export function hasSpecOf(guest: Pod, host: Pod): boolean {
  const answered = [...(host.spec.ephemeralContainers ?? []), ...(guest.status?.ephemeralContainerStatuses ?? [])]
  const isWaiting = guest.spec.ephemeralContainers?.some(({ name }) => !answered.some((one) => one.name === name))
  const unsent = {
    ...changed(host.metadata.annotations ?? {}, followedAnnotations(guest)),
    ...specChanges(guest, host),
  }
  return !isWaiting && Object.keys(unsent).length === 0
}

const changed = (held: Texts, wanted: Texts): Texts =>
  Object.fromEntries(Object.entries(wanted).filter(([key, value]) => held[key] !== value))

function specChanges(guest: Pod, host: Pod): object {
  const { activeDeadlineSeconds = Number.POSITIVE_INFINITY } = guest.spec
  const isEarlier = activeDeadlineSeconds < (host.spec.activeDeadlineSeconds ?? Number.POSITIVE_INFINITY)
  const { tolerations: held = [] } = host.spec
  const wanted = outageTolerations(guest)
  const missing = wanted.filter(
    ({ key, tolerationSeconds }) => !held.some((one) => one.key === key && one.tolerationSeconds === tolerationSeconds),
  )
  // All other tolerations are kept, because an update of a pod may add tolerations and change their seconds, but not remove one.
  const others = held.filter((one) => !wanted.some(({ key, effect }) => one.key === key && one.effect === effect))
  return {
    ...(isEarlier && { activeDeadlineSeconds }),
    ...(missing.length > 0 && { tolerations: [...wanted, ...others] }),
  }
}

interface Debugging {
  readonly actions: readonly Action[]
  readonly dropped: readonly string[]
  /** A waiting status for each refused ephemeral container. `kubectl debug` prints its message, and would otherwise hang silently. */
  readonly refused: readonly ContainerStatus[]
}

/** Adds the ephemeral containers that the host pod lacks. */
export function planDebugging(guest: Pod, host: Pod, input: () => ContainerInput): Debugging {
  const present = new Set(host.spec.ephemeralContainers?.map(({ name }) => name))
  const added = (guest.spec.ephemeralContainers ?? [])
    .filter(({ name }) => !present.has(name))
    .map((container) => {
      const findings: Findings = { dropped: [], refused: [] }
      return { ...findings, kept: allowed(container, CONTAINER_FIELDS, container.name, findings) as Container }
    })
  const accepted = added.filter(({ refused }) => refused.length === 0)
  const spec = { ephemeralContainers: accepted.map(({ kept }) => hostContainer(kept, input())) }
  const patch = {
    kind: 'StrategicPatch',
    side: 'host',
    type: PODS,
    object: host,
    subresource: 'ephemeralcontainers',
  } as const
  return {
    actions: accepted.length === 0 ? [] : [{ ...patch, spec }],
    dropped: accepted.flatMap(({ dropped }) => dropped),
    refused: added
      .filter(({ refused }) => refused.length > 0)
      .map(({ kept: { name, image = '' }, refused }) => {
        const message = `This cluster does not allow ${refused.join(', ')}. Try kubectl debug --profile=baseline.`
        const state = { waiting: { reason: 'Refused', message } }
        return { name, image, imageID: '', ready: false, restartCount: 0, state, lastState: {} }
      }),
  }
}
