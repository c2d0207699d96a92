/**
 * Implements the scheduler's filter for topology spread constraints with `DoNotSchedule`. A cordoned node still counts
 * as a domain, unless `nodeTaintsPolicy` is `Honor`.
 */

import type { SpreadConstraint, TrimmedPod } from '../../api/builtin/pod.ts'
import { isDeleting } from '../../api/resource.ts'
import { type LabelSelector, selectorMatches } from '../../base/label-selector.ts'
import type { PlacementNode } from './model.ts'
import { HOSTNAME_LABEL, nodeMatches } from './node-affinity.ts'
import { type Filter, type NodeCheck, type Snapshot, tally } from './snapshot.ts'
import { untolerated } from './taints.ts'

const SKEWED = ["node(s) didn't match pod topology spread constraints"]
const UNLABELLED = [`${SKEWED[0]} (missing required label)`]

export const hardSpreadOf = ({ spec }: TrimmedPod): readonly SpreadConstraint[] =>
  spec?.topologySpreadConstraints?.filter(({ whenUnsatisfiable }) => whenUnsatisfiable === 'DoNotSchedule') ?? []

export const topologySpread: Filter = (pod, snapshot) => {
  const checks = hardSpreadOf(pod).map((constraint) => checkOf(constraint, pod, snapshot))
  if (checks.length === 0) return undefined
  return (host) => checks.reduce<ReturnType<NodeCheck>>((reasons, check) => reasons ?? check(host), undefined)
}

/** Returns a test for the pods that count against this constraint of the pod. */
export function peerTest(constraint: SpreadConstraint, pod: TrimmedPod): (other: TrimmedPod) => boolean {
  const selector = selectorOf(constraint, pod)
  return ({ metadata }) =>
    !isEmpty(selector) && metadata.namespace === pod.metadata.namespace && selectorMatches(selector, metadata.labels)
}

/** Returns the number of peers in each domain that has any, and the lowest number in any domain, if `more` domains join and fill up. */
function countPeers(constraint: SpreadConstraint, pod: TrimmedPod, snapshot: Snapshot, more = 0) {
  const selector = selectorOf(constraint, pod)
  const isPeer = peerTest(constraint, pod)
  const { key, domainOf } = eligibility(constraint, pod)
  const counts = new Map<string, number>()
  const candidates = isEmpty(selector) ? [] : snapshot.index.candidates(selector, [pod.metadata.namespace ?? ''])
  for (const { pod: other, host } of candidates)
    if (host !== undefined && isPeer(other) && !isDeleting(other)) tally(counts, domainOf(host.node), 1)
  const domains = snapshot.countDomains(key, domainOf)
  const hasEmptyDomain = domains + more < (constraint.minDomains ?? 1) || counts.size < domains
  return { counts, fewest: hasEmptyDomain ? 0 : Math.min(...counts.values()) }
}

function checkOf(constraint: SpreadConstraint, pod: TrimmedPod, snapshot: Snapshot): NodeCheck {
  const { topologyKey, maxSkew } = constraint
  const { counts, fewest } = countPeers(constraint, pod, snapshot)
  const most = fewest + maxSkew - Number(selectorMatches(selectorOf(constraint, pod), pod.metadata.labels))
  return ({ node }) => {
    const domain = node.metadata.labels?.[topologyKey]
    if (domain === undefined) return UNLABELLED
    return (counts.get(domain) ?? 0) > most ? SKEWED : undefined
  }
}

export const spreadByNodeOf = (pod: TrimmedPod): SpreadConstraint[] =>
  hardSpreadOf(pod).filter(({ topologyKey }) => topologyKey === HOSTNAME_LABEL)

/** Returns how many pods like this one their spread by hostname allows on one new node. It is infinite if there is no limit. */
export const mostOnNewNode = (pod: TrimmedPod, snapshot: Snapshot): number =>
  Math.min(
    ...spreadByNodeOf(pod)
      .filter((constraint) => peerTest(constraint, pod)(pod))
      .map((constraint) => countPeers(constraint, pod, snapshot, 1).fewest + constraint.maxSkew),
  )

/**
 * Returns true if the selector has no requirement. In a spread constraint such a selector counts no pods, although
 * elsewhere it matches all.
 */
const isEmpty = ({ matchLabels = {}, matchExpressions = [] }: LabelSelector = {}): boolean =>
  Object.keys(matchLabels).length + matchExpressions.length === 0

function selectorOf(
  { labelSelector, matchLabelKeys = [] }: SpreadConstraint,
  { metadata }: TrimmedPod,
): LabelSelector | undefined {
  const own = matchLabelKeys.flatMap((key) => {
    const value = metadata.labels?.[key]
    return value === undefined ? [] : { key, operator: 'In', values: [value] }
  })
  return labelSelector && { ...labelSelector, matchExpressions: [...(labelSelector.matchExpressions ?? []), ...own] }
}

/**
 * Returns `domainOf`, which gives the topology domain of each node that counts for the constraint, and a cache `key`
 * that is equal for all pods that count the same nodes.
 */
function eligibility(
  { topologyKey, nodeAffinityPolicy, nodeTaintsPolicy }: SpreadConstraint,
  pod: TrimmedPod,
): { readonly key: string; readonly domainOf: (node: PlacementNode) => string | undefined } {
  const keys = hardSpreadOf(pod).map((one) => one.topologyKey)
  const asked = nodeAffinityPolicy === 'Ignore' ? {} : (pod.spec ?? {})
  const tolerations = nodeTaintsPolicy === 'Honor' ? (pod.spec?.tolerations ?? []) : undefined
  const counts = (node: PlacementNode): boolean =>
    keys.every((key) => node.metadata.labels?.[key] !== undefined) &&
    nodeMatches(asked, node) &&
    (tolerations === undefined || untolerated(node.spec?.taints, tolerations) === undefined)
  return {
    key: JSON.stringify([topologyKey, keys, asked.nodeSelector, asked.affinity?.nodeAffinity, tolerations]),
    domainOf: (node) => (counts(node) ? node.metadata.labels?.[topologyKey] : undefined),
  }
}
