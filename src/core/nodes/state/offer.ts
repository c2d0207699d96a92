/**
 * Compares the extended resources and huge pages that a node offers with those that it, or its predecessor, offered
 * before. A node is Ready without its GPUs, and idle GPUs have no pod that would show their loss.
 */

import type { Node } from '../../../api/builtin/node.ts'
import { quantityOf } from '../../../api/quantity.ts'
import { MAX_RESOURCES, type Offer } from '../../../api/v1alpha1/node-offer.ts'
import type { Overrides } from '../../../api/v1alpha1/overrides.ts'
import { isExtended } from '../../../base/quantity.ts'
import { someOf } from '../../../base/some-of.ts'
import { needsNewPlace } from '../../drain/filters.ts'
import type { SchedulingFacts } from '../../placement/model.ts'
import { requestsOf } from '../../placement/requests.ts'
import { snapshotOf } from '../../placement/snapshot.ts'

const INSTANCE_TYPE_LABEL = 'node.kubernetes.io/instance-type'

/** Other resources may change at any time, as Koordinator's `kubernetes.io/batch-cpu` does with the load. */
const isCompared = (name: string): boolean => isExtended(name) || name.startsWith('hugepages-')

export function offerOf({ metadata, status }: Node): Offer {
  const offered = Object.entries(status?.allocatable ?? {}).filter(
    ([name, amount]) => isCompared(name) && quantityOf(amount) > 0,
  )
  return {
    resources: Object.fromEntries(offered),
    size: `${metadata.labels?.[INSTANCE_TYPE_LABEL] ?? ''}/${status?.capacity?.cpu ?? ''}`,
  }
}

/** Returns the offer to store before the node's drain, or undefined if the node has nothing that it could lose. */
export function offerBefore(
  scheduling: SchedulingFacts | undefined,
  node: { readonly name: string; readonly offer?: Offer } | undefined,
): Offer | undefined {
  const offered = Object.entries(node?.offer?.resources ?? {}).slice(0, MAX_RESOURCES)
  if (node?.offer === undefined || offered.length === 0) return undefined
  const residents = (scheduling && snapshotOf(scheduling).host(node.name))?.residents ?? []
  const requests = residents.flatMap(({ pod }) => (needsNewPlace(pod) ? requestsOf(pod) : []))
  const requested = offered.flatMap(([name]) => (requests.some((amounts) => amounts.get(name)) ? name : []))
  return { ...node.offer, resources: Object.fromEntries(offered), ...(requested.length > 0 && { requested }) }
}

export interface LostResource {
  readonly name: string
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
  return Object.entries(before.resources)
    .filter(([name]) => isCompared(name))
    .map(([name, amount]) => ({ name, before: amount, now: present.resources[name] ?? '0' }))
    .filter((one) => isLost(one) && !allowLostResources.includes(one.name))
}

/** Returns a phrase that follows the name of a node, with the option that accepts the loss. */
export const describeLoss = (lost: readonly LostResource[]): string =>
  `offers ${someOf(lost.map(({ name, before, now }) => `${now} ${name} instead of ${before}`))} (if that is intended, add --allow-lost-resource ${lost[0]?.name})`
