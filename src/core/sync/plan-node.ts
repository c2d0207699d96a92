/** Mirrors into the guest the host nodes that its pool may use, under their real names and with only a few of their fields. */
import { NODES, type Node } from '../../api/builtin/node.ts'
import { isFinished, type Pod } from '../../api/builtin/pod.ts'
import { labelsMatch } from '../../base/label-selector.ts'
import { isTolerated, UNSCHEDULABLE_TAINT } from '../placement/taints.ts'
import { isSynced, SYNCED_LABEL } from './names.ts'
import { NOTHING, type Pair, type Plan, type Surroundings, warning } from './plan.ts'
import { wasScheduled } from './pod-status.ts'

export interface ObservedNode extends Pair<Node>, Surroundings {
  /** Reports whether a pod of the guest was scheduled to the node and has not finished. */
  readonly hasPods: () => boolean
}

const SHOWN_LABEL =
  /^(kubernetes\.io\/(hostname|os|arch)|topology\.kubernetes\.io\/.*|node\.kubernetes\.io\/instance-type|node-role\.kubernetes\.io\/.*)$/
const SHOWN_INFO = ['architecture', 'operatingSystem', 'kubeletVersion'] as const

/**
 * Returns the node that must stay in the guest because this pod runs on it, as a list of one or none. A pod that only
 * names a node in `nodeName` does not count. It would keep a node that the host has removed, and DaemonSets would wait
 * for that node forever.
 */
export const nodeOf = (pod: Pod | undefined): string[] =>
  pod?.spec.nodeName && wasScheduled(pod) && !isFinished(pod) ? [pod.spec.nodeName] : []

export function planNode({ guest, host, hasPods, settings }: ObservedNode): Plan {
  if (guest !== undefined && !isSynced(guest)) return NOTHING
  if (host !== undefined && (labelsMatch(settings.policy.nodeSelector, host.metadata.labels) || hasPods())) {
    return planShown(guest, host, settings)
  }
  if (guest === undefined || hasPods()) return NOTHING
  return { actions: [{ kind: 'Delete', side: 'guest', type: NODES, object: guest }] }
}

function planShown(guest: Node | undefined, host: Node, settings: Surroundings['settings']): Plan {
  const { nodeSelector = {}, tolerations } = settings.policy
  const write = { side: 'guest', type: NODES } as const
  const isShown = (key: string): boolean => SHOWN_LABEL.test(key) || Object.hasOwn(nodeSelector, key)
  const labels = Object.fromEntries([
    ...Object.entries(guest?.metadata.labels ?? {}).filter(([key]) => !isShown(key)),
    ...Object.entries(host.metadata.labels ?? {}).filter(([key]) => isShown(key)),
    [SYNCED_LABEL, 'true'],
  ])
  // The taints that the pool tolerates are hidden. Every host pod tolerates them, so they must not keep the guest's DaemonSets away.
  const taints = host.spec?.taints?.filter((taint) => !isTolerated(taint, tolerations))
  const spec = { ...guest?.spec, unschedulable: host.spec?.unschedulable, taints: taints?.length ? taints : undefined }
  const status = nodeStatus(guest, host, settings)
  if (guest === undefined) {
    const object = { metadata: { name: host.metadata.name, labels }, spec, status }
    return { actions: [{ ...write, kind: 'Create', object }] }
  }
  return {
    actions: [
      { ...write, kind: 'Patch', object: guest, metadata: { labels }, spec },
      { ...write, kind: 'PatchStatus', object: guest, status },
    ],
    notes: isCordonedInGuest(guest, host)
      ? [warning('CordonUndone', 'The host cluster schedules the pods, so a cordon in this cluster has no effect.')]
      : [],
  }
}

/**
 * Reports whether someone cordoned the node in the guest. A cordon that was mirrored from the host is told apart by its
 * taint, which no controller of the guest adds.
 */
const isCordonedInGuest = ({ spec }: Node, host: Node): boolean =>
  spec?.unschedulable === true &&
  !host.spec?.unschedulable &&
  !spec.taints?.some(({ key }) => key === UNSCHEDULABLE_TAINT)

function nodeStatus(guest: Node | undefined, host: Node, { syncerHost, ports }: Surroundings['settings']): object {
  const { capacity, allocatable, conditions, addresses = [], nodeInfo = {} } = host.status ?? {}
  return {
    ...guest?.status,
    capacity,
    allocatable,
    // Heartbeat times are left out, because they would cause writes while nothing changes.
    conditions: conditions?.map(({ lastHeartbeatTime: _, ...condition }) => condition),
    // The guest's API server prefers the InternalDNS address, and so sends its requests for the kubelet to the syncer.
    addresses: [...addresses.filter(({ type }) => type === 'InternalIP'), { type: 'InternalDNS', address: syncerHost }],
    daemonEndpoints: { kubeletEndpoint: { Port: ports.kubelet } },
    nodeInfo: {
      ...guest?.status?.nodeInfo,
      ...Object.fromEntries(SHOWN_INFO.map((key) => [key, nodeInfo[key] ?? ''])),
    },
  }
}
