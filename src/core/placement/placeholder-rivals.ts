/**
 * Finds the nodes that would take a pod's placeholder, but not the pod. A placeholder has no host ports, no volumes and
 * none of the pod's labels, so the scheduler does not see the pods that compete with the real one for those: its rivals.
 */

import type { TrimmedPod } from '../../api/builtin/pod.ts'
import { belongsToNode } from '../drain/pod.ts'
import { hostPorts, resources } from './filters.ts'
import { withUnlistedDevices } from './find-place.ts'
import type { SchedulingFacts } from './model.ts'
import { hostPortsOf, shareHostPort } from './requests.ts'
import { type Filter, type Snapshot, snapshotOf } from './snapshot.ts'
import { mostOnNewNode, peerTest, spreadByNodeOf, topologySpread } from './topology-spread.ts'
import { disksOf, volumeLimits } from './volume-filters.ts'

interface Rule {
  readonly filter: Filter
  isRival(pod: TrimmedPod, other: TrimmedPod, snapshot: Snapshot): boolean
}

const RULES: readonly Rule[] = [
  { filter: hostPorts, isRival: shareHostPort },
  {
    filter: volumeLimits,
    isRival: (pod, other, snapshot) =>
      disksOf(other, snapshot).some(({ driver }) => disksOf(pod, snapshot).some((own) => own.driver === driver)),
  },
  {
    filter: (pod, snapshot) =>
      topologySpread({ ...pod, spec: { ...pod.spec, topologySpreadConstraints: spreadByNodeOf(pod) } }, snapshot),
    isRival: (pod, other) => spreadByNodeOf(pod).some((constraint) => peerTest(constraint, pod)(other)),
  },
]

export interface Rivalry {
  /** One rival for each node that would take only the placeholder, by the node's name. One of `others` is there by its placeholder. */
  readonly rivals: ReadonlyMap<string, TrimmedPod>
  /** How many pods like this one their spread by hostname allows on a new node. */
  readonly mostPerNode: number
}

/** Judges the cluster as it will be once the nodes of these pods are drained, and `others` have taken the places of their placeholders. */
export function rivalryOf(facts: SchedulingFacts, pod: TrimmedPod, others: readonly TrimmedPod[]): Rivalry {
  const snapshot = snapshotOf(facts)
  if (hostPortsOf(pod).length + disksOf(pod, snapshot).length + spreadByNodeOf(pod).length === 0)
    return { rivals: new Map(), mostPerNode: Number.POSITIVE_INFINITY }
  return snapshot.trial(() => {
    const drained = new Set([pod, ...others].flatMap(({ spec }) => snapshot.host(spec?.nodeName ?? '') ?? []))
    for (const resident of [...drained].flatMap(({ residents }) => residents))
      if (!belongsToNode(resident.pod)) snapshot.move(resident, undefined)
    snapshot.freeRoomOf(pod)
    for (const other of others) for (const host of snapshot.freeRoomOf(other)) snapshot.addPod(other, host)
    return { rivals: new Map(rivalsByNode(snapshot, pod)), mostPerNode: mostOnNewNode(pod, snapshot) }
  })
}

/** A rule against a DaemonSet's pod, or against a pod without labels, could keep a placeholder off new nodes too. */
const isPoorLandmark = (pod: TrimmedPod): number =>
  Number(belongsToNode(pod) || Object.keys(pod.metadata.labels ?? {}).length === 0)

function rivalsByNode(snapshot: Snapshot, pod: TrimmedPod): [string, TrimmedPod][] {
  const lacksRoom = resources(pod, snapshot)
  const checks = RULES.map(({ filter, isRival }) => ({ check: filter(pod, snapshot), isRival }))
  return snapshot.hosts.flatMap((host): [string, TrimmedPod][] => {
    if (!host.exists || host.node.spec?.unschedulable || lacksRoom?.(withUnlistedDevices(host, pod))) return []
    const broken = checks.filter(({ check }) => check?.(host) !== undefined)
    const [rival] = host.residents
      .map((resident) => resident.pod)
      .filter((other) => broken.some(({ isRival }) => isRival(pod, other, snapshot)))
      .sort((a, b) => isPoorLandmark(a) - isPoorLandmark(b))
    return rival === undefined ? [] : [[host.node.metadata.name, rival]]
  })
}
