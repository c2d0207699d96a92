/** Looks for a node for one pod, and says how far the result can be trusted. */

import type { TrimmedPod } from '../../api/builtin/pod.ts'
import { hasReadyCondition } from '../../api/node-facts.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { isExtended } from '../../base/quantity.ts'
import { ephemeralClaimsOf, lastingClaimsOf } from '../drain/pod.ts'
import { checkFor, DEFAULT_SCHEDULER, describeRejections, NOT_READY, shortageOf } from './filters.ts'
import { isPlacedByKueue, withoutChosenNode } from './kueue.ts'
import { INLINE_DISKS, type Judgement } from './model.ts'
import { dependsOnNamespaces } from './pod-affinity.ts'
import { requestsOf } from './requests.ts'
import type { Shortlist } from './shortlist.ts'
import { freeOn, type Host, type NodeCheck, type Snapshot } from './snapshot.ts'
import { disksOf } from './volume-filters.ts'

export interface Search {
  /** The nodes that take no pods whatever the filters say, by their index `Host.at`, each with the reason. */
  readonly closed: ReadonlyMap<number, readonly string[]>
  /** The nodes to try first. */
  readonly preferred: readonly Host[]
  /**
   * The index from which the other nodes are tried, backwards, because the nodes that sort before a batch have usually
   * been changed already.
   */
  readonly before: number
  /** The only nodes that can have room for the pod. If it is set, no others are scanned. */
  readonly shortlist?: Shortlist | undefined
  /** The nodes on which the scheduler has found room for the pod's placeholder. */
  readonly reserved?: readonly Host[] | undefined
}

export interface Found {
  readonly judgement: Judgement
  readonly host?: Host
}

/** Returns the entries of `Search.closed` for the nodes with these names. */
export function closeNodes(
  snapshot: Snapshot,
  names: Iterable<string>,
  reason: string,
): Map<number, readonly string[]> {
  const reasons = [reason]
  return new Map([...names].flatMap((name) => snapshot.host(name) ?? []).map(({ at }) => [at, reasons]))
}

export function checkIn(snapshot: Snapshot, pod: TrimmedPod, search: Search): NodeCheck {
  const filters = checkFor(withoutChosenNode(pod), snapshot)
  // Nodes that are not Ready are rejected even for a pod that tolerates everything, because it could be bound there but would not start.
  return (host) =>
    search.closed.get(host.at) ?? filters(host) ?? (hasReadyCondition(host.node) ? undefined : [NOT_READY])
}

export function findPlace(snapshot: Snapshot, pod: TrimmedPod, search: Search): Found {
  const check = checkIn(snapshot, pod, search)
  const found = search.preferred.find((host) => check(host) === undefined) ?? scan(snapshot, check, search)
  const unknown = whyUnknown(pod, snapshot)
  if (typeof found === 'string') {
    if (unknown !== undefined) return placeUnknown(snapshot, pod, search, unknown)
    const preempts = snapshot.hosts.some((host) => fitsByPreemption(pod, host, check))
    return { judgement: preempts ? { verdict: 'Unknown', reason: PREEMPTS } : { verdict: 'DoesNotFit', reason: found } }
  }
  const reason = unknown ?? whyItMayNotFit(pod, snapshot)
  const judgement: Judgement =
    reason === undefined ? { verdict: 'Fits', to: found.node.metadata.name } : { verdict: 'Unknown', reason }
  return { judgement, host: found }
}

/**
 * Returns a check of only the pod's selector, required node affinity, tolerations and volumes. Every scheduler has to
 * respect those, whatever else runs on the node.
 */
export function constraintCheck(snapshot: Snapshot, pod: TrimmedPod): NodeCheck {
  const { nodeSelector, tolerations, volumes, affinity } = pod.spec ?? {}
  const spec = omitUndefined<NonNullable<TrimmedPod['spec']>>({
    nodeSelector: isPlacedByKueue(pod) ? undefined : nodeSelector,
    tolerations,
    volumes,
    affinity: affinity?.nodeAffinity && { nodeAffinity: affinity.nodeAffinity },
  })
  const check = checkFor({ metadata: { ...pod.metadata, labels: {} }, spec }, snapshot)
  return (host) => check({ ...host, residents: [], free: undefined })
}

/**
 * Judges a pod whose placement cannot be predicted, and that the filters accept nowhere. The node of its placeholder
 * counts as its place. It is known not to fit only if `constraintCheck` rejects every open node.
 */
function placeUnknown(snapshot: Snapshot, pod: TrimmedPod, search: Search, reason: string): Found {
  const { closed, before, reserved = [] } = search
  const constraints = constraintCheck(snapshot, pod)
  const loosely: NodeCheck = (host) => closed.get(host.at) ?? constraints(host)
  const check = lacksNamespaces(pod, snapshot) ? loosely : checkIn(snapshot, pod, search)
  const host = reserved.find((one) => check(withUnlistedDevices(one, pod)) === undefined)
  if (host !== undefined) return { judgement: { verdict: 'Unknown', reason }, host }
  const found = scan(snapshot, loosely, { closed, before, preferred: [] })
  return {
    judgement: typeof found === 'string' ? { verdict: 'DoesNotFit', reason: found } : { verdict: 'Unknown', reason },
  }
}

/** Returns true if a DeviceClass may provide the resource. Each class also has an implicit name, which is no extended resource. */
const mayBeDevice = (resource: string): boolean =>
  isExtended(resource) || resource.startsWith('deviceclass.resource.kubernetes.io/')

/** Returns the node as if it had enough of the pod's extended resources that it does not list, which a DeviceClass may provide. */
export function withUnlistedDevices(host: Host, pod: TrimmedPod): Host {
  const listed = host.node.status?.allocatable ?? {}
  const unlisted = [...requestsOf(pod)].filter(([resource]) => mayBeDevice(resource) && !(resource in listed))
  return unlisted.length === 0 ? host : { ...host, free: new Map([...freeOn(host), ...unlisted]) }
}

/** Returns the first node that passes the check, or a message that says why none does. */
function scan(snapshot: Snapshot, check: NodeCheck, { before, shortlist }: Search): Host | string {
  const { hosts } = shortlist ?? snapshot
  const rejections: (readonly string[])[] = []
  for (let step = 1; step <= hosts.length; step++) {
    const host = hosts[(before + hosts.length - step) % hosts.length]
    if (!host?.exists) continue
    const reasons = check(host)
    if (reasons === undefined) return host
    rejections.push(reasons)
  }
  if (shortlist === undefined) return describeRejections(rejections)
  const lack = shortageOf(shortlist.resource)
  return rejections.length === 0 ? `all nodes: ${lack}` : `${describeRejections(rejections)}; all others: ${lack}`
}

/** Returns why Kobe cannot predict the pod's placement at all, so that the filters may wrongly accept or wrongly reject a node. */
export function whyUnknown(pod: TrimmedPod, snapshot: Snapshot): string | undefined {
  const scheduler = pod.spec?.schedulerName ?? DEFAULT_SCHEDULER
  if (scheduler !== DEFAULT_SCHEDULER) return `it is placed by the scheduler ${scheduler}`
  if (pod.spec?.schedulingGroup !== undefined)
    return 'it is scheduled together with the other pods of its scheduling group'
  if (isPlacedByKueue(pod)) return 'Kueue chooses its nodes'
  if (lacksNamespaces(pod, snapshot))
    return 'its place depends on a namespace selector, and namespaces could not be listed'
  return usesDeviceClass(pod, snapshot) ? 'it gets an extended resource from dynamic resource allocation' : undefined
}

const lacksNamespaces = (pod: TrimmedPod, snapshot: Snapshot): boolean =>
  snapshot.namespaces === undefined && dependsOnNamespaces(pod, snapshot)

export const claimsDevices = ({ spec }: TrimmedPod): boolean => (spec?.resourceClaims?.length ?? 0) > 0

/** Returns true if a DeviceClass satisfies one of the pod's ordinary requests. Nodes need not list such a resource. */
function usesDeviceClass(pod: TrimmedPod, snapshot: Snapshot): boolean {
  if (pod.status?.extendedResourceClaimStatus !== undefined) return true
  const extended = [...requestsOf(pod)].filter(([resource, amount]) => amount > 0 && mayBeDevice(resource))
  // `hosts` also has the pod's own node after a prediction has removed it.
  const own = extended[0] && snapshot.hosts.find(({ node }) => node.metadata.name === pod.spec?.nodeName)
  const listed = own?.node.status?.allocatable
  return listed !== undefined && extended.some(([resource]) => !(resource in listed))
}

/** Returns why the real scheduler may reject a node that the filters accept for this pod. Their rejections can still be trusted. */
function whyItMayNotFit(pod: TrimmedPod, snapshot: Snapshot): string | undefined {
  const { volumes = [] } = pod.spec ?? {}
  if (claimsDevices(pod)) return 'it claims dynamic resources'
  if (ephemeralClaimsOf(pod).length > 0) return 'its ephemeral volume has yet to be provisioned'
  if (volumes.some((volume) => INLINE_DISKS.some((disk) => disk in volume))) return 'it mounts a disk without a claim'
  const unbound = lastingClaimsOf(pod).find((claim) => !snapshot.volumes?.has(claim))
  if (unbound !== undefined)
    return snapshot.volumes ? `its claim ${unbound} is not bound` : 'PersistentVolumes could not be listed'
  if (snapshot.csiNodes === undefined && disksOf(pod, snapshot).length > 0)
    return 'it mounts a CSI volume, and the attach limits in CSINodes could not be listed'
  return undefined
}

const PREEMPTS = 'it fits only if the scheduler preempts pods of lower priority'

export const priorityOf = ({ spec }: TrimmedPod): number => spec?.priority ?? 0

/** Returns true if the pod would fit on the node after the pods of lower priority there were preempted. */
export function fitsByPreemption(pod: TrimmedPod, host: Host, check: NodeCheck): boolean {
  if (pod.spec?.preemptionPolicy === 'Never' || host.lowestPriority >= priorityOf(pod)) return false
  const residents = host.residents.filter((one) => priorityOf(one.pod) >= priorityOf(pod))
  return residents.length < host.residents.length && check({ ...host, residents, free: undefined }) === undefined
}
