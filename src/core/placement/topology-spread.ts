/**
 * Implements the scheduler's filter for topology spread constraints with `DoNotSchedule`. A cordoned node still counts
 * as a domain, unless `nodeTaintsPolicy` is `Honor`.
 */

import type { SpreadConstraint, TrimmedPod } from '../../api/builtin/pod.ts'
import { isDeleting } from '../../api/resource.ts'
import { type LabelSelector, selectorMatches } from '../../base/label-selector.ts'
import type { PlacementNode } from './model.ts'
import { nodeMatches } from './node-affinity.ts'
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

function checkOf(constraint: SpreadConstraint, pod: TrimmedPod, snapshot: Snapshot): NodeCheck {
  const { topologyKey, maxSkew, minDomains = 1 } = constraint
  const { namespace = '', labels } = pod.metadata
  const selector = selectorOf(constraint, pod)
  const { key, domainOf } = eligibility(constraint, pod)
  const counts = new Map<string, number>()
  for (const { pod: other, host } of isEmpty(selector) ? [] : snapshot.index.candidates(selector, [namespace])) {
    const isPeer = other.metadata.namespace === namespace && selectorMatches(selector, other.metadata.labels)
    if (host !== undefined && isPeer && !isDeleting(other)) tally(counts, domainOf(host.node), 1)
  }
  const domains = snapshot.countDomains(key, domainOf)
  const fewest = domains < minDomains || counts.size < domains ? 0 : Math.min(...counts.values())
  const most = fewest + maxSkew - Number(selectorMatches(selector, labels))
  return ({ node }) => {
    const domain = node.metadata.labels?.[topologyKey]
    if (domain === undefined) return UNLABELLED
    return (counts.get(domain) ?? 0) > most ? SKEWED : undefined
  }
}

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
