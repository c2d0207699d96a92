/**
 * Compares the extended resources, huge pages and devices that a node offers with those that it, or its predecessor,
 * offered before. A node is Ready without its GPUs, and idle GPUs have no pod that would show their loss.
 */

import type { Node } from '../../../api/builtin/node.ts'
import type { ResourceSlice } from '../../../api/builtin/resource-slice.ts'
import { quantityOf } from '../../../api/quantity.ts'
import { MAX_RESOURCES, type Offer } from '../../../api/v1alpha1/node-offer.ts'
import type { Overrides } from '../../../api/v1alpha1/overrides.ts'
import { memoize } from '../../../base/memoize.ts'
import { plural } from '../../../base/plural.ts'
import { isExtended } from '../../../base/quantity.ts'
import { someOf } from '../../../base/some-of.ts'
import { needsNewPlace } from '../../drain/filters.ts'
import { claimsDevices } from '../../placement/find-place.ts'
import type { SchedulingFacts } from '../../placement/model.ts'
import { requestsOf } from '../../placement/requests.ts'
import { snapshotOf } from '../../placement/snapshot.ts'

const INSTANCE_TYPE_LABEL = 'node.kubernetes.io/instance-type'

/** Other resources may change at any time, as Koordinator's `kubernetes.io/batch-cpu` does with the load. */
const isCompared = (name: string): boolean => isExtended(name) || name.startsWith('hugepages-')

type Devices = NonNullable<Offer['devices']>

interface OfferingNode extends Node {
  /** The devices in the node's ResourceSlices. The field is absent if those were not read, which is not the same as none. */
  readonly devices?: Devices
}

const NO_DEVICES: Devices = {}

/** A driver that updates a pool leaves the slices of the old generation for a while, and the scheduler ignores those. */
function countDevices(slices: readonly ResourceSlice[]): string {
  const counts = new Map<string, number>()
  for (const pool of Map.groupBy(slices, ({ spec }) => `${spec.driver} ${spec.pool.name}`).values()) {
    const newest = Math.max(...pool.map(({ spec }) => spec.pool.generation))
    for (const { spec } of pool)
      if (spec.pool.generation === newest && spec.devices?.length)
        counts.set(spec.driver, (counts.get(spec.driver) ?? 0) + spec.devices.length)
  }
  return JSON.stringify(Object.fromEntries([...counts].sort().map(([driver, count]) => [driver, `${count}`])))
}

/** The counts are text, so that they are equal, and a node stays the same object, when another node's slices change. */
const devicesByNode = memoize((slices: readonly ResourceSlice[]): ReadonlyMap<string | undefined, string> => {
  const byNode = Map.groupBy(slices, ({ spec }) => spec.nodeName)
  return new Map([...byNode].flatMap(([node, own]) => (node ? [[node, countDevices(own)]] : [])))
})

const lastOffering = new WeakMap<Node, { readonly counts: string | undefined; readonly node: OfferingNode }>()

/** Returns the nodes with the devices of these slices, for `offerOf`. A node is the same object until it or its devices change. */
export function withDevices(nodes: readonly Node[], slices: readonly ResourceSlice[] | undefined): readonly Node[] {
  if (slices === undefined) return nodes
  const byNode = devicesByNode(slices)
  return nodes.map((node) => {
    const counts = byNode.get(node.metadata.name)
    const last = lastOffering.get(node)
    if (last !== undefined && last.counts === counts) return last.node
    const offering = { ...node, devices: counts === undefined ? NO_DEVICES : (JSON.parse(counts) as Devices) }
    lastOffering.set(node, { counts, node: offering })
    return offering
  })
}

export function offerOf({ metadata, status, devices }: OfferingNode): Offer {
  const offered = Object.entries(status?.allocatable ?? {}).filter(
    ([name, amount]) => isCompared(name) && quantityOf(amount) > 0,
  )
  return {
    resources: Object.fromEntries(offered),
    ...(devices && { devices }),
    size: `${metadata.labels?.[INSTANCE_TYPE_LABEL] ?? ''}/${status?.capacity?.cpu ?? ''}`,
  }
}

/** Returns the offer to store before the node's drain, or undefined if the node has nothing that it could lose. */
export function offerBefore(
  scheduling: SchedulingFacts | undefined,
  node: { readonly name: string; readonly offer?: Offer } | undefined,
): Offer | undefined {
  const offered = Object.entries(node?.offer?.resources ?? {}).slice(0, MAX_RESOURCES)
  const devices = Object.entries(node?.offer?.devices ?? {}).slice(0, MAX_RESOURCES)
  if (node?.offer === undefined || offered.length + devices.length === 0) return undefined
  const residents = (scheduling && snapshotOf(scheduling).host(node.name))?.residents ?? []
  const moved = residents.map(({ pod }) => pod).filter(needsNewPlace)
  const requests = moved.map((pod) => requestsOf(pod))
  // A pod does not say which driver serves its claim, so it may be any of the node's.
  const requested = [
    ...offered.filter(([name]) => requests.some((amounts) => amounts.get(name))),
    ...(moved.some(claimsDevices) ? devices : []),
  ].map(([name]) => name)
  return {
    size: node.offer.size,
    resources: Object.fromEntries(offered),
    ...(devices.length > 0 && { devices: Object.fromEntries(devices) }),
    ...(requested.length > 0 && { requested: requested.slice(0, MAX_RESOURCES) }),
  }
}

export interface LostResource {
  /** The name of the resource, or of the driver if the amounts count devices. */
  readonly name: string
  readonly isDriver?: true
  readonly before: string
  readonly now: string
}

/**
 * Returns the resources of which the node offers less than before. A machine of another size is meant to have other
 * amounts, so there only the complete loss of a resource that the moved pods need counts.
 */
export function lostResources(
  before: Offer | undefined,
  present: Offer | undefined,
  { allowLostResources = [] }: Overrides,
): LostResource[] {
  if (before === undefined || present === undefined) return []
  const isLost = ({ name, ...amounts }: LostResource): boolean =>
    before.size === present.size
      ? quantityOf(amounts.now) < quantityOf(amounts.before)
      : quantityOf(amounts.now) === 0 && before.requested?.includes(name) === true
  // An offer that an earlier release stored may include resources that are not compared.
  const resources = Object.entries(before.resources)
    .filter(([name]) => isCompared(name))
    .map(([name, amount]) => ({ name, before: amount, now: present.resources[name] ?? '0' }))
  const devices = Object.entries((present.devices && before.devices) ?? {}).map(
    ([name, count]): LostResource => ({ name, isDriver: true, before: count, now: present.devices?.[name] ?? '0' }),
  )
  return [...resources, ...devices].filter((one) => isLost(one) && !allowLostResources.includes(one.name))
}

/** Returns a phrase that follows the name of a node, with the option that accepts the loss. */
export function describeLoss(lost: readonly LostResource[]): string {
  const amounts = lost.map(
    ({ name, isDriver, before, now }) =>
      `${isDriver ? `${plural(Number(now), 'device')} of` : now} ${name} instead of ${before}`,
  )
  const options = lost.map(({ name }) => `--allow-lost-resource ${name}`)
  return `offers ${someOf(amounts)} (if that is intended, add ${options.join(' ')})`
}
