/**
 * Plans the lifecycle of a guest pod and its host pod. The spec comes from the guest, and the status from the host. The
 * first row that fits applies.
 *
 *   guest pod           host pod      what happens
 *   none, or a new UID  exists        The host pod is deleted.
 *   terminating         none          The guest pod gets a final phase and is deleted for good, as a kubelet would do.
 *   finished            none          The guest pod stays.
 *   was scheduled       none          The host has lost the pod. The guest pod is deleted, so its controller replaces it.
 *   new                 none          Its ConfigMaps, Secrets and tokens are copied, and then the host pod is created.
 *   terminating         exists        The host pod is deleted with the same grace period. The status is still copied.
 *   alive               terminating   The guest pod is deleted with the same grace period.
 *   alive               alive         The node binding, the status, the tokens and changes of the spec are synced.
 */

import { CONFIG_MAPS, SECRETS, type Secret } from '../../api/builtin/core.ts'
import { isFinished, PODS, type Pod, type PodStatus } from '../../api/builtin/pod.ts'
import type { PersistentVolumeClaim } from '../../api/builtin/storage.ts'
import { closedGates } from '../../api/readiness-gates.ts'
import { isDeleting } from '../../api/resource.ts'
import type { Note } from '../../api/write.ts'
import { ephemeralClaimsOf } from '../drain/pod.ts'
import { type HostPodInput, hostPod } from './host-pod.ts'
import { guestOf, HOST_GATE } from './names.ts'
import {
  type Action,
  ignored,
  isHostCopy,
  NOTHING,
  type Pair,
  type Plan,
  removeFromHost,
  type Surroundings,
  warning,
} from './plan.ts'
import { planReference } from './plan-reference.ts'
import { planChanges, planDebugging } from './pod-changes.ts'
import { conditionOf, guestStatus, lostStatus, pendingStatus, wasScheduled, withConditions } from './pod-status.ts'
import { planRemount, planTokens } from './tokens.ts'

export interface Referred extends Omit<HostPodInput, 'guest' | keyof Surroundings> {
  readonly claims: ReadonlyMap<string, Pair<PersistentVolumeClaim>>
}

export interface ObservedPod extends Pair<Pod>, Surroundings {
  readonly tokenSecret: Secret | undefined
  /**
   * Returns the objects that the pod refers to. It is called only when a pod or container must be created, so that no
   * other decision depends on those objects.
   */
  readonly referred: (guest: Pod) => Referred
}

export function planPod(observed: ObservedPod, now: number): Plan {
  const { guest, host } = observed
  if (host === undefined) return planWithoutHost(observed, now)
  return guest !== undefined && isHostCopy(host, guest)
    ? planPair(observed, guest, host, now)
    : planStranger(guest, host, now)
}

function planWithoutHost(observed: ObservedPod, now: number): Plan {
  const { guest, tokenSecret } = observed
  const removeTokens = removeFromHost(SECRETS, tokenSecret)
  if (guest === undefined) return { actions: removeTokens }
  if (isDeleting(guest)) return { actions: [...endGuest(guest, now), ...removeTokens] }
  if (isFinished(guest)) return { actions: removeTokens }
  if (wasScheduled(guest)) {
    const notes = [warning('HostPodLost', 'The pod is gone from the host cluster, so it is deleted here too.')]
    return { actions: [remove('guest', guest, 1)], notes }
  }
  if (tokenSecret !== undefined && !isHostCopy(tokenSecret, guest)) return { actions: removeTokens }
  return guest.spec.schedulingGates?.length ? NOTHING : planCreation(observed, guest, now)
}

const setStatus = (guest: Pod, status: PodStatus): Action => ({
  kind: 'PatchStatus',
  side: 'guest',
  type: PODS,
  object: guest,
  status,
})

const remove = (side: 'guest' | 'host', object: Pod, gracePeriodSeconds: number): Action => ({
  kind: 'Delete',
  side,
  type: PODS,
  object,
  gracePeriodSeconds,
})

/** Returns the pod's deletion grace period, but at least 1 s. A period of 0 would free the pod's name while its containers still run. */
const graceOf = (pod: Pod | undefined): number => Math.max(1, pod?.metadata.deletionGracePeriodSeconds ?? 1)

const endHost = (host: Pod, grace: number): Action[] =>
  isDeleting(host) && graceOf(host) <= grace ? [] : [remove('host', host, grace)]

const endGuest = (guest: Pod, now: number): Action[] => [
  ...(isFinished(guest) ? [] : [setStatus(guest, lostStatus(guest, now))]),
  // If the grace period is already 0, only finalizers keep the pod, and another delete would do nothing.
  ...(guest.metadata.deletionGracePeriodSeconds === 0 ? [] : [remove('guest', guest, 0)]),
]

/**
 * Plans for a host pod that has the right name but is not this guest pod's copy. If it belongs to an earlier guest pod,
 * it is deleted. If it belongs to somebody else, it is left alone.
 */
function planStranger(guest: Pod | undefined, host: Pod, now: number): Plan {
  const isOurs = guestOf(host) !== undefined
  const actions = isOurs ? endHost(host, 1) : []
  if (guest === undefined) return { actions }
  if (isDeleting(guest)) return { actions: [...actions, ...endGuest(guest, now)] }
  if (wasScheduled(guest) || isFinished(guest)) return { actions }
  const message = isOurs
    ? 'An earlier pod of this name is still terminating on the host cluster.'
    : `The host cluster has a pod ${host.metadata.name} that does not belong to this cluster.`
  const waiting = planWaiting(guest, { type: 'Normal', reason: 'WaitingForHost', message }, now)
  return { ...waiting, actions: [...actions, ...waiting.actions] }
}

/**
 * Leaves the pod Pending, with the reason in its PodScheduled condition. If the pod were marked Failed, its controller
 * would create the same pod again and again.
 */
function planWaiting(guest: Pod, why: Note, now: number): Plan {
  if (conditionOf(guest, 'PodScheduled')?.message === why.message) return NOTHING
  return { actions: [setStatus(guest, pendingStatus(guest, why, now))], notes: [why] }
}

function planCreation(observed: ObservedPod, guest: Pod, now: number): Plan {
  const { place, settings, tokenSecret } = observed
  const referred = observed.referred(guest)
  const { pod, dropped, refused } = hostPod({ ...referred, guest, place, settings })
  if (refused.length > 0) {
    const message = `The pods of this cluster run on shared nodes, and may not use ${refused.join(', ')}.`
    return planWaiting(guest, warning('Refused', message), now)
  }
  const [claim] = [...referred.claims].find(([name, pair]) => !isUsable(guest, name, pair)) ?? []
  if (claim !== undefined) {
    const message = `The PersistentVolumeClaim ${claim} is missing or not usable yet; see its Events.`
    return planWaiting(guest, { type: 'Normal', reason: 'WaitingForClaim', message }, now)
  }
  // IMPORTANT: the pod is created after its ConfigMaps and Secrets. The kubelet can take two minutes to retry a missing volume.
  const actions: Action[] = [
    ...[...referred.configMaps.values()].flatMap((pair) => planReference(CONFIG_MAPS, pair, place)),
    ...[...referred.secrets.values()].flatMap((pair) => planReference(SECRETS, pair, place)),
    ...planTokens(guest, tokenSecret, place, now).actions,
    { kind: 'Create', side: 'host', type: PODS, object: pod },
  ]
  return { actions, notes: ignored(dropped) }
}

/**
 * Reports whether the pod may mount the claim. The host's claim must be the copy of this very claim, because the host
 * may still have an earlier claim of the same name, with its data.
 */
function isUsable(pod: Pod, name: string, { guest, host }: Pair<PersistentVolumeClaim>): boolean {
  if (guest === undefined || host === undefined || !isHostCopy(host, guest)) return false
  const isOwned = guest.metadata.ownerReferences?.some(({ uid }) => uid === pod.metadata.uid) ?? false
  return !isDeleting(guest) && !isDeleting(host) && (isOwned || !ephemeralClaimsOf(pod).includes(name))
}

function planPair(observed: ObservedPod, guest: Pod, host: Pod, now: number): Plan {
  // A finished guest pod keeps its status, because the cache of the host may still show an earlier phase.
  const isBehind = isFinished(guest) && guest.status?.phase !== host.status?.phase
  const status = isBehind ? (guest.status ?? {}) : guestStatus(guest, host, observed.place, now)
  if (isDeleting(guest)) return { actions: [...endHost(host, graceOf(guest)), setStatus(guest, status)] }
  if (isFinished(guest)) return { actions: [setStatus(guest, status)] }
  if (isDeleting(host)) {
    const message = conditionOf(host, 'DisruptionTarget')?.message ?? 'It was deleted there.'
    const notes = [warning('EvictedByHost', `The pod is terminating on the host cluster. ${message}`)]
    return { actions: [remove('guest', guest, graceOf(host))], notes }
  }
  return planBinding(guest, host) ?? planRunning(observed, { guest, host, status }, now)
}

function planBinding(guest: Pod, host: Pod): Plan | undefined {
  const node = host.spec.nodeName
  if (!node || node === guest.spec.nodeName) return undefined
  // If something in the guest, such as its own scheduler, has bound the pod to another node, the host pod is deleted.
  return { actions: guest.spec.nodeName ? endHost(host, 1) : [{ kind: 'Bind', pod: guest, node }] }
}

function planRunning(observed: ObservedPod, running: { guest: Pod; host: Pod; status: PodStatus }, now: number): Plan {
  const { guest, host, status } = running
  const { place, settings, tokenSecret } = observed
  if (isFinished(host)) return { actions: [setStatus(guest, status)] }
  const tokens = planTokens(guest, tokenSecret, place, now)
  const debugging = planDebugging(guest, host, () => ({ ...observed.referred(guest), guest, place, settings }))
  const ephemeralContainerStatuses = [...(status.ephemeralContainerStatuses ?? []), ...debugging.refused]
  return {
    actions: [
      setStatus(guest, debugging.refused.length === 0 ? status : { ...status, ephemeralContainerStatuses }),
      ...planGate(guest, host, now),
      ...tokens.actions,
      ...debugging.actions,
      ...planChanges(guest, host),
      ...planRemount(host, tokenSecret),
    ],
    notes: ignored(debugging.dropped),
    requeueAfterMs: tokens.requeueAfterMs,
  }
}

/**
 * Sets the host pod's readiness gate from the gates of the guest's pod, because the host routes Service traffic by the
 * readiness of host pods. One gate represents all of the guest's gates, because their own names could trigger a
 * controller on the host.
 */
function planGate(guest: Pod, host: Pod, now: number): Action[] {
  if (!host.spec.readinessGates?.some(({ conditionType }) => conditionType === HOST_GATE)) return []
  const status = closedGates(guest).length === 0 ? 'True' : 'False'
  if ((conditionOf(host, HOST_GATE)?.status ?? 'False') === status) return []
  const conditions = withConditions(host, [{ type: HOST_GATE, status }], now)
  return [{ kind: 'PatchStatus', side: 'host', type: PODS, object: host, status: { ...host.status, conditions } }]
}
