/** Builds the status that a simulated kubelet writes to its Node. */
import { hash } from 'node:crypto'
import { type CoreCondition, findCondition } from '../../../api/builtin/common.ts'
import type { Node, NodeStatus } from '../../../api/builtin/node.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { isSet, NODE_ANNOTATIONS } from '../annotations.ts'

const KUBELET_VERSION = 'v1.36.3'

export interface Boot {
  readonly bootId: string
  /** The node's readiness. `starting` means that it is not Ready yet, and `never` that its container runtime does not come up. */
  readonly ready: 'ready' | 'starting' | 'never'
}

const CAPACITY = { cpu: '4', memory: '16Gi', pods: '110', 'ephemeral-storage': '100Gi' }

/**
 * Returns the Node's new status. It sets the boot ID and the kubelet's conditions. Other fields that are already set,
 * such as the capacity or the kubelet version, are kept.
 */
export function renderNodeStatus(node: Node, boot: Boot, now: number): NodeStatus {
  const status = node.status ?? {}
  const capacity = { ...CAPACITY, ...status.capacity }
  return {
    ...status,
    capacity,
    allocatable: { ...capacity, ...status.allocatable },
    addresses: status.addresses ?? [
      { type: 'InternalIP', address: nodeAddress(node) },
      { type: 'Hostname', address: node.metadata.name },
    ],
    conditions: conditions(node, boot, now),
    nodeInfo: {
      ...nodeFacts(node),
      ...given(status.nodeInfo),
      bootID: boot.bootId,
    },
  }
}

/** Returns the `nodeInfo` fields that are not empty. The API server stores an empty string for each field that nobody has set. */
function given(facts: NodeStatus['nodeInfo'] = {}): Record<string, string> {
  return Object.fromEntries(Object.entries(facts).filter(([, value]) => value !== ''))
}

function nodeFacts({ metadata }: Node): Record<string, string> {
  const id = hash('sha256', metadata.uid ?? metadata.name).slice(0, 32)
  return {
    architecture: 'amd64',
    containerRuntimeVersion: 'simulated://1',
    kernelVersion: '6.12.0-simulated',
    kubeProxyVersion: '',
    kubeletVersion: KUBELET_VERSION,
    machineID: id,
    operatingSystem: 'linux',
    osImage: 'Simulated Linux',
    systemUUID: id.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-'),
  }
}

/** Returns an IP address in 10.96.0.0/12 that is derived from the node's name. */
export function nodeAddress({ metadata }: Node): string {
  const [a = 0, b = 0, c = 0] = hash('sha256', metadata.name, 'buffer')
  return `10.${96 + (a % 16)}.${b}.${1 + (c % 254)}`
}

interface Wanted {
  readonly type: string
  readonly status: string
  readonly reason: string
  readonly message: string
}

const HEALTHY: readonly Wanted[] = [
  healthy('MemoryPressure', 'KubeletHasSufficientMemory', 'kubelet has sufficient memory available'),
  healthy('DiskPressure', 'KubeletHasNoDiskPressure', 'kubelet has no disk pressure'),
  healthy('PIDPressure', 'KubeletHasSufficientPID', 'kubelet has sufficient PID available'),
]

function healthy(type: string, reason: string, message: string): Wanted {
  return { type, status: 'False', reason, message }
}

const DISK_PRESSURE: Wanted = {
  type: 'DiskPressure',
  status: 'True',
  reason: 'KubeletHasDiskPressure',
  message: 'kubelet has disk pressure',
}

function pressures(node: Node): readonly Wanted[] {
  if (!isSet(node, NODE_ANNOTATIONS.diskPressure)) return HEALTHY
  return HEALTHY.map((one) => (one.type === DISK_PRESSURE.type ? DISK_PRESSURE : one))
}

const READY: Readonly<Record<Boot['ready'], Omit<Wanted, 'type'>>> = {
  ready: { status: 'True', reason: 'KubeletReady', message: 'kubelet is posting ready status' },
  starting: { status: 'False', reason: 'KubeletNotReady', message: 'container runtime is starting' },
  never: { status: 'False', reason: 'KubeletNotReady', message: 'container runtime is down' },
}

/** Returns the Node's conditions. A condition is rewritten only when it changes, because heartbeats are written to the node's Lease. */
function conditions(node: Node, { ready }: Boot, now: number): CoreCondition[] {
  const { status } = node
  const time = formatTimestamp(now)
  const wanted = [...pressures(node), { type: 'Ready', ...READY[ready] }]
  const written = wanted.map((next) => {
    const old = findCondition(status?.conditions, next.type)
    const sameStatus = old?.status === next.status
    if (old !== undefined && sameStatus && old.reason === next.reason) return old
    const lastTransitionTime = sameStatus ? old?.lastTransitionTime : time
    return { ...next, lastHeartbeatTime: time, ...(lastTransitionTime === undefined ? {} : { lastTransitionTime }) }
  })
  const others = (status?.conditions ?? []).filter(({ type }) => !wanted.some((next) => next.type === type))
  return [...others, ...written]
}
