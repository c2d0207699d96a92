/** Turns what the host reports about pods, claims and StatefulSets into a cause that a person can act on. The functions are pure. */

import type { KubeEvent } from '../../../api/builtin/core.ts'
import type { Container, ContainerStatus, Pod } from '../../../api/builtin/pod.ts'
import type { PersistentVolumeClaim } from '../../../api/builtin/storage.ts'
import { hasReadyCondition } from '../../../api/node-facts.ts'
import { causesOf, hasNoNode, type PodCause } from '../../../api/pod-causes.ts'
import { findCondition } from '../../../api/v1alpha1/conditions.ts'
import { Reason } from '../../../api/v1alpha1/reasons.ts'
import { isFatal, lastLogLine } from '../../../core/instance/last-log-line.ts'
import type { MemberProblem } from '../../backend.ts'

/** Returns a problem that keeps the member waiting without a timeout, because a replacement would have the same problem. */
export const held = (reason: Reason, message: string): MemberProblem => ({ state: 'Unschedulable', reason, message })
/** Returns a problem that may resolve itself. The member stays Provisioning until the pool's `creatingTimeout`. */
export const retrying = (reason: Reason, message: string): MemberProblem => ({ state: 'Provisioning', reason, message })
export const failed = (reason: Reason, message: string): MemberProblem => ({ state: 'Failed', reason, message })

const VOLUME_EVENTS = new Set(['FailedMount', 'FailedAttachVolume'])
/**
 * Reasons of Warning Events that do not indicate a problem with the pod's sandbox. For example, a pod is still Pending
 * while its sidecars start, and their probes fail until they are up.
 */
const NO_SANDBOX_EVENTS = new Set(['FailedScheduling', 'Unhealthy', 'BackOff'])
/** How long a claim may be pending before that is reported as a problem. Every dynamically provisioned claim is pending for a while. */
const PROVISIONING_GRACE_MS = 60_000

export const isReady = (pod: Pod): boolean => pod.metadata.deletionTimestamp === undefined && hasReadyCondition(pod)

/** Returns the problem that a pod's status shows, if there is one. */
export function podCause(pod: Pod): MemberProblem | undefined {
  const causes = causesOf(pod).filter(({ kind }) => kind !== 'Ended' || pod.status?.phase === 'Failed')
  return causes.length === 0 ? nodeCause(pod) : causes.map((cause) => problemOf(pod, cause)).find(Boolean)
}

/**
 * Returns a problem if the pod's host node is not ready. The node controller then marks the pod as not Ready, but
 * leaves its ContainersReady condition true.
 */
function nodeCause({ metadata, spec, status }: Pod): MemberProblem | undefined {
  const ready = findCondition(status?.conditions, 'Ready')
  if (ready?.status !== 'False' || ready.reason === 'ReadinessGatesNotReady') return undefined
  if (findCondition(status?.conditions, 'ContainersReady')?.status !== 'True') return undefined
  const fix = 'Bring it back, or delete the Node if its machine is gone'
  return retrying(Reason.MemberUnreachable, `host node ${spec?.nodeName} of pod ${metadata.name} is not ready. ${fix}`)
}

/**
 * How long a deleted pod may outlast its grace period before its node counts as lost. A working kubelet stops a pod
 * within the grace period.
 */
const OVERDUE_MS = 60_000

/**
 * Reports whether a deleted pod seems to be stuck on a lost node: it has no finalizers, and its node is not ready or
 * its deletion is overdue.
 */
export function isOnLostNode(pod: Pod, now: number): boolean {
  const { deletionTimestamp, finalizers = [] } = pod.metadata
  if (deletionTimestamp === undefined || finalizers.length > 0) return false
  return nodeCause(pod) !== undefined || now - Date.parse(deletionTimestamp) > OVERDUE_MS
}

/**
 * Returns why the host removed a pod, or undefined if somebody simply deleted it or no evidence is left. `pod` is
 * undefined if the pod is already gone. `events` must be sorted newest first.
 */
export function removalCause(pod: Pod | undefined, events: readonly KubeEvent[]): string | undefined {
  if (pod !== undefined && nodeCause(pod) !== undefined) return `host node ${pod.spec?.nodeName} is not ready`
  const disruption = findCondition(pod?.status?.conditions, 'DisruptionTarget')
  const said =
    (pod?.status?.phase === 'Failed' ? pod.status.message : undefined) ??
    (disruption?.status === 'True' ? disruption.message : undefined) ??
    events.find(({ reason }) => reason === 'Evicted' || reason === 'Preempted')?.message
  if (said !== undefined) return said.trim().replace(/\.$/, '')
  // The node is still not ready if NodeNotReady is the latest Event. A node that came back would have recorded newer
  // Events, at the latest when it stopped the pod.
  const last = events.find(({ reason }) => reason !== 'TaintManagerEviction')
  return last?.reason === 'NodeNotReady' ? 'its host node is not ready' : undefined
}

function problemOf(pod: Pod, cause: PodCause): MemberProblem | undefined {
  const { kind, reason, message, container = {} } = cause
  const { name } = pod.metadata
  if (hasNoNode(cause)) {
    // The rest of the scheduler's message is cut off, because its remarks on preemption and dynamic resources do not help the user.
    const why = message?.split(/\.? (?:no new claims|preemption:)/)[0] ?? reason
    const fix = 'Add capacity, or change spec.resources or spec.cluster.placement'
    return held(Reason.Unschedulable, `no room on the host for pod ${name}: ${why}. ${fix}`)
  }
  if (kind === 'Ended') return retrying(Reason.HostRefused, `the host ended pod ${name} (${reason}): ${message}`)
  if (kind === 'CannotStart') return retrying(Reason.HostRefused, `the host cannot start pod ${name}: ${message}`)
  if (kind !== 'ImagePull') return exitCause(pod, cause)
  // The kubelet alternates between the pull error and a back-off message that wraps it. Stripping the prefixes gives
  // the same text for both.
  const why =
    message?.replace(/^.*ErrImagePull: /, '').replace(/^.*failed to resolve reference "[^"]*": /, '') ?? reason
  const fix = 'Check spec.cluster.version, and the image and pull secrets in spec.backend'
  return retrying(Reason.ImagePullFailed, `cannot pull image ${specOf(pod, container)?.image}: ${why}. ${fix}`)
}

function exitCause(pod: Pod, { container = {}, exit }: PodCause): MemberProblem | undefined {
  if (exit === undefined || pod.metadata.deletionTimestamp !== undefined) return undefined
  const subject = subjectOf(pod, container)
  const limit = specOf(pod, container)?.resources?.limits?.memory
  if (exit.reason === 'OOMKilled') {
    const message =
      limit === undefined
        ? `${subject} was killed because its node ran out of memory. Raise spec.resources.requests.memory`
        : `${subject} was killed for exceeding its memory limit of ${limit}. Raise spec.resources.limits.memory`
    return retrying(Reason.OOMKilled, message)
  }
  const exits = (container.restartCount ?? 0) + (container.state?.running === undefined ? 1 : 0)
  if (exits < 2) return undefined
  const line = lastLogLine(exit.message)
  const code = `${exit.exitCode}${killHint(exit.exitCode, line, limit)}`
  return retrying(
    Reason.CrashLooping,
    `${subject} keeps crashing with exit code ${code}; ${logText(pod, exit.exitCode, line)}`,
  )
}

/**
 * Returns a hint if the exit code suggests an OOM kill that the container runtime did not report. The runtime misses
 * one when the guest's kubelet has moved the process out of the container's cgroup. k3s then exits with 255, but it
 * also does so after a fatal error, so the last log line is checked too.
 */
function killHint(exitCode: number, line: string | undefined, limit: string | number | undefined): string {
  const mayBeKill = exitCode === 255 && limit !== undefined && !isFatal(line ?? '')
  if (exitCode !== 137 && !mayBeKill) return ''
  return limit === undefined ? ' (killed, perhaps for memory)' : ` (killed, perhaps for its memory limit of ${limit})`
}

/**
 * Describes the end of a crashed container's log. After exit code 0 it points to `kubectl logs`, because Kubernetes
 * copies the log into the pod's status only after a failure.
 */
function logText({ metadata: { name, namespace } }: Pod, exitCode: number, line: string | undefined): string {
  if (line !== undefined) return `last log line: ${line}`
  return exitCode === 0 ? `kubectl -n ${namespace} logs ${name} --previous shows why` : 'its log is empty'
}

const subjectOf = ({ metadata, spec }: Pod, { name }: Partial<ContainerStatus>): string =>
  `${spec.containers.length > 1 ? `container ${name} of ` : ''}pod ${metadata.name}`

const specOf = ({ spec }: Pod, { name }: Partial<ContainerStatus>): Container | undefined =>
  [...(spec.initContainers ?? []), ...spec.containers].find((container) => container.name === name)

/**
 * Returns the problem of a pod whose containers have not been created, which only its Events show. The Events must be
 * sorted newest first.
 */
export function sandboxCause({ metadata }: Pod, [latest]: readonly KubeEvent[]): MemberProblem | undefined {
  if (latest?.type !== 'Warning' || latest.reason === undefined || NO_SANDBOX_EVENTS.has(latest.reason))
    return undefined
  const reason = VOLUME_EVENTS.has(latest.reason) ? Reason.VolumePending : Reason.HostRefused
  return retrying(reason, `the host cannot start pod ${metadata.name}: ${latest.message}`)
}

/**
 * Returns why a claim is not bound. Returns undefined while the claim only waits for its pod to be scheduled, because
 * the pod then shows the cause.
 */
export function claimCause(
  { metadata }: PersistentVolumeClaim,
  events: readonly KubeEvent[],
  now: number,
): MemberProblem | undefined {
  const event = events.find(({ type }) => type === 'Warning') ?? events[0]
  if (event?.reason === 'WaitForFirstConsumer' || event?.reason === 'WaitForPodScheduled') return undefined
  const hopeless = event?.type === 'Warning' || event?.reason === 'FailedBinding'
  if (!hopeless && now - Date.parse(metadata.creationTimestamp ?? '') < PROVISIONING_GRACE_MS) {
    return { state: 'Provisioning', message: `waiting for a volume for claim ${metadata.name}` }
  }
  const why = event?.message?.replace(/\.$/, '') ?? 'no volume is bound to it yet'
  return held(Reason.VolumePending, `volume claim ${metadata.name} is pending: ${why}. Check spec.cluster.persistence`)
}

/**
 * Returns why the host refuses to create a StatefulSet's pod. Pod Security, quotas and admission webhooks reject a pod
 * before it exists, so only the StatefulSet gets an Event.
 */
export function admissionCause([latest]: readonly KubeEvent[], namespace: string): MemberProblem | undefined {
  if (latest?.reason !== 'FailedCreate') return undefined
  const why = latest.message?.replace(/^.*? failed error: /, '')
  return held(Reason.HostRefused, `the host refuses the pod: ${why}. ${admissionFix(why ?? '', namespace)}`)
}

function admissionFix(why: string, namespace: string): string {
  if (why.includes('PodSecurity'))
    return `Label namespace ${namespace} pod-security.kubernetes.io/enforce=privileged, or run members in another one`
  if (why.includes('security context constraint') && why.includes('.privileged'))
    return `Let the ServiceAccount default of namespace ${namespace} use the SecurityContextConstraints privileged`
  return `Change the quota or admission policy of namespace ${namespace}, or the pool`
}
