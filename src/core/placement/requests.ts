/** Computes what a pod takes from its node: resources and host ports. */

import type { Quantities } from '../../api/builtin/common.ts'
import {
  type ContainerPort,
  type ContainerStatus,
  containerStatusesOf,
  type TrimmedContainer,
  type TrimmedPod,
  type TrimmedPodSpec,
} from '../../api/builtin/pod.ts'
import { quantityOf } from '../../api/quantity.ts'
import { memoize } from '../../base/memoize.ts'

/** Amounts by resource name, as whole numbers: CPU in millicores, and everything else in its own unit. */
export type Amounts = Map<string, number>

/**
 * Converts a quantity to a whole number, rounding up as the scheduler does. The small margin keeps a floating-point
 * error from adding one.
 */
export const amountOf = (resource: string, quantity: string | undefined): number =>
  Math.ceil(quantityOf(quantity) * (resource === 'cpu' ? 1000 : 1) - 1e-6)

export type FixedAmounts = ReadonlyMap<string, number>

export function addQuantities(to: Amounts, quantities: Quantities = {}): Amounts {
  for (const resource in quantities)
    to.set(resource, (to.get(resource) ?? 0) + amountOf(resource, quantities[resource]))
  return to
}

const isSidecar = ({ restartPolicy }: TrimmedContainer): boolean => restartPolicy === 'Always'

/**
 * Returns the most that the pod requests at any time, plus its overhead. An init container runs beside the sidecars
 * that are listed before it, and the containers run beside all sidecars. Pod-level requests replace those of the
 * containers.
 */
export function requestsOf({ spec = {} }: TrimmedPod, side: 'requests' | 'limits' = 'requests'): FixedAmounts {
  const { containers, initContainers = NO_CONTAINERS, resources, overhead } = spec
  if (containers === undefined || side === 'limits' || (resources ?? overhead) !== undefined) return sumOf(spec, side)
  return usualRequests(containers)(initContainers)
}

type Containers = readonly TrimmedContainer[]

const NO_CONTAINERS: Containers = []

/** The replicas of a workload share their lists of containers, so their quantities are parsed only once. */
const usualRequests = memoize((containers: Containers) =>
  memoize((initContainers: Containers) => sumOf({ containers, initContainers }, 'requests')),
)

function sumOf(spec: TrimmedPodSpec, side: 'requests' | 'limits'): FixedAmounts {
  const total: Amounts = new Map()
  const initPeaks = (spec.initContainers ?? []).map((container) =>
    addQuantities(isSidecar(container) ? total : new Map(total), container.resources?.[side]),
  )
  for (const { resources } of spec.containers ?? []) addQuantities(total, resources?.[side])
  for (const peak of initPeaks)
    for (const [resource, amount] of peak) total.set(resource, Math.max(amount, total.get(resource) ?? 0))
  for (const resource in spec.resources?.[side]) total.delete(resource)
  addQuantities(total, spec.resources?.[side])
  return addQuantities(total, spec.overhead).set('pods', 1)
}

const isResizeInfeasible = ({ status }: TrimmedPod): boolean =>
  status?.conditions?.some(({ type, reason }) => type === 'PodResizePending' && reason === 'Infeasible') === true

/** The part of a pod's or a container's status that says what the kubelet has granted. */
export type Granted = Pick<ContainerStatus, 'resources' | 'allocatedResources'>

const hasGrant = ({ resources, allocatedResources }: Granted = {}): boolean => !!(resources ?? allocatedResources)

const hasAnyGrant = memoize(
  (status: NonNullable<TrimmedPod['status']>): boolean =>
    hasGrant(status) || containerStatusesOf({ status }).some(hasGrant),
)

/**
 * Returns what a running pod takes from its node. While it is resized in place, its status may still have more than its
 * spec asks for, and the scheduler counts the larger amount. A resize that the kubelet has refused does not count.
 */
export function allocationOf(pod: TrimmedPod): FixedAmounts {
  if (pod.status === undefined || !hasAnyGrant(pod.status)) return requestsOf(pod)
  const statuses = containerStatusesOf(pod)
  const { containers = [], initContainers = [], ...spec } = pod.spec ?? {}
  const largest = (asked: Quantities = {}, granted: Granted = {}): { requests: Quantities } => {
    const isRefused = hasGrant(granted) && isResizeInfeasible(pod)
    const ascending = [isRefused ? {} : asked, granted.resources?.requests, granted.allocatedResources]
      .flatMap((one) => Object.entries(one ?? {}))
      .sort((a, b) => quantityOf(a[1]) - quantityOf(b[1]))
    return { requests: Object.fromEntries(ascending) }
  }
  const atMost = (container: TrimmedContainer): TrimmedContainer => {
    const status = statuses.find(({ name }) => name === container.name)
    return { ...container, resources: largest(container.resources?.requests, status) }
  }
  return requestsOf({
    ...pod,
    spec: {
      ...spec,
      containers: containers.map(atMost),
      initContainers: initContainers.map(atMost),
      ...(spec.resources?.requests && { resources: largest(spec.resources.requests, pod.status) }),
    },
  })
}

const hostPortsIn = memoize((containers: Containers): readonly Partial<ContainerPort>[] =>
  containers.flatMap(({ ports = [] }) => ports.filter(({ hostPort = 0 }) => hostPort > 0)),
)

export function hostPortsOf({
  spec: { containers = NO_CONTAINERS, initContainers } = {},
}: TrimmedPod): readonly Partial<ContainerPort>[] {
  return initContainers === undefined
    ? hostPortsIn(containers)
    : [...hostPortsIn(initContainers.filter(isSidecar)), ...hostPortsIn(containers)]
}

const ANY_ADDRESS = '0.0.0.0'

export const shareHostPort = (a: TrimmedPod, b: TrimmedPod): boolean =>
  hostPortsOf(b).some((taken) => hostPortsOf(a).some((port) => portsCollide(port, taken)))

export function portsCollide(a: Partial<ContainerPort>, b: Partial<ContainerPort>): boolean {
  if (a.hostPort !== b.hostPort || (a.protocol || 'TCP') !== (b.protocol || 'TCP')) return false
  const addresses = [a.hostIP || ANY_ADDRESS, b.hostIP || ANY_ADDRESS]
  return addresses.includes(ANY_ADDRESS) || addresses[0] === addresses[1]
}
