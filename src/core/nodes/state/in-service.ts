/** Decides whether a node takes pods, from its readiness, its cordon, its taints, its conditions and its resources. */

import type { Taint } from '../../../api/builtin/node.ts'
import type { Offer } from '../../../api/v1alpha1/node-offer.ts'
import type { Overrides } from '../../../api/v1alpha1/overrides.ts'
import { GROUP } from '../../../api/v1alpha1/resources.ts'
import { CORDON_TAINT } from '../../placement/taints.ts'
import type { NodeFacts } from '../model.ts'
import { describeLoss, lostResources } from './offer.ts'
import { allowedTaintKeys } from './overrides.ts'

/** The taint that Kubernetes sets for each node condition, a moment after the condition appears. */
const TAINT_OF_CONDITION: Readonly<Record<string, string>> = {
  NetworkUnavailable: 'node.kubernetes.io/network-unavailable',
  MemoryPressure: 'node.kubernetes.io/memory-pressure',
  DiskPressure: 'node.kubernetes.io/disk-pressure',
  PIDPressure: 'node.kubernetes.io/pid-pressure',
}

/**
 * Matches the taints with which autoscalers and termination handlers announce that they will remove or reboot a node.
 * They are not blamed on a change.
 */
const LEAVING_TAINT =
  /(Of|By)ClusterAutoscaler$|^karpenter\.sh\/(disrupted|disruption|rebooting)$|^aws-node-termination-handler\/|^cloud\.google\.com\/impending-node-termination$/

/** The taints with which the cluster autoscaler and Karpenter mark a node whose removal they have begun. */
const REMOVAL_TAINTS: readonly string[] = [
  'ToBeDeletedByClusterAutoscaler',
  'karpenter.sh/disrupted',
  'karpenter.sh/disruption',
]

export const isBeingRemoved = (node: { readonly taints?: readonly Taint[] | undefined } | undefined): boolean =>
  node?.taints?.some(({ key }) => REMOVAL_TAINTS.includes(key)) === true

/** Returns true if an autoscaler or a termination handler is about to take the node down. A mere candidate for removal does not count. */
export const isLeaving = (node: { readonly taints?: readonly Taint[] | undefined } | undefined): boolean =>
  node?.taints?.some(({ key, effect }) => effect !== 'PreferNoSchedule' && LEAVING_TAINT.test(key)) === true

export interface Barrier extends Taint {
  /** The node condition from which this taint is inferred, if any. */
  readonly condition?: string
}

type Repellents = Pick<NodeFacts, 'taints' | 'conditions'>

export const barrierId = ({ key, effect }: Taint): string => `${key}:${effect}`

/** Returns the taints and conditions that keep new pods away from the node, apart from its cordon. */
function allBarriers({ taints = [], conditions = [] }: Repellents): Barrier[] {
  const ofConditions = conditions.flatMap(({ type, status }): Barrier[] => {
    const key = TAINT_OF_CONDITION[type]
    return key !== undefined && status === 'True' ? [{ key, effect: 'NoSchedule', condition: type }] : []
  })
  const repelling = taints.filter(({ key, effect }) => effect !== 'PreferNoSchedule' && key !== CORDON_TAINT.key)
  return [...new Map([...repelling, ...ofConditions].map((one) => [barrierId(one), one])).values()]
}

/** Returns the taints and conditions that keep new pods away from the node, and that a change may have caused. */
const barriersOf = (node: Repellents): Barrier[] =>
  allBarriers(node).filter(({ key }) => !LEAVING_TAINT.test(key) && !key.startsWith(`${GROUP}/`))

/** Returns the result of `barriersOf` in the stored form `key:effect`. */
export const barrierIdsOf = (node: Repellents): string[] => barriersOf(node).map(barrierId)

/** Returns the barriers that are not among those from `before`, and that the user has not allowed. */
export function newBarriersOf(
  before: readonly string[] | undefined,
  node: Repellents,
  overrides: Overrides,
): Barrier[] {
  const allowed = allowedTaintKeys(overrides)
  return barriersOf(node).filter((one) => !before?.includes(barrierId(one)) && !allowed.includes(one.key))
}

export interface NewNode extends Repellents, Pick<NodeFacts, 'offer'> {
  readonly ready: boolean
  /** Whether somebody else has cordoned the node. */
  readonly isCordoned: boolean
}

/** What was recorded of a replacement's predecessor. */
interface Expected {
  /** The `key:effect` of its taints, and of the cordon if somebody else had set one. If they were not recorded, no taint counts. */
  readonly taints?: readonly string[] | undefined
  readonly offer?: Offer | undefined
}

/** Returns why a replacement node is not in service, as a phrase that follows its name, or undefined if it is. */
export function whyNotInService(
  node: NewNode,
  { taints, offer }: Expected,
  overrides: Overrides = {},
): string | undefined {
  if (!node.ready) return 'is not Ready'
  if (node.isCordoned && !taints?.includes(barrierId(CORDON_TAINT))) return 'is cordoned'
  const allowed = allowedTaintKeys(overrides)
  const taint =
    taints && allBarriers(node).find((one) => !taints.includes(barrierId(one)) && !allowed.includes(one.key))
  if (taint) return `has the taint ${barrierId(taint)}, which its predecessor did not have`
  const lost = lostResources(offer, node.offer, overrides)
  return lost.length === 0 ? undefined : describeLoss(lost)
}
