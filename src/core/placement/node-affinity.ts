/** Matches a node against a pod's `nodeSelector` and required node affinity. */

import type { NodeConstraints, NodeSelectorTerm } from '../../api/builtin/pod.ts'
import { isMet } from '../../base/label-selector.ts'
import type { PlacementNode } from './model.ts'

export const HOSTNAME_LABEL = 'kubernetes.io/hostname'
export const NAME_FIELD = 'metadata.name'

export function nodeMatches({ nodeSelector, affinity }: NodeConstraints, node: PlacementNode): boolean {
  for (const key in nodeSelector) if (node.metadata.labels?.[key] !== nodeSelector[key]) return false
  const required = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution
  return required === undefined || required.nodeSelectorTerms.some((term) => termMatches(term, node))
}

/** Returns true if the node meets all requirements of the term. A term without any requirement matches no node. */
export function termMatches(
  { matchExpressions = [], matchFields = [] }: NodeSelectorTerm,
  { metadata }: PlacementNode,
): boolean {
  return (
    matchExpressions.length + matchFields.length > 0 &&
    matchExpressions.every((one) => isMet(one, metadata.labels ?? {})) &&
    matchFields.every((one) => isMet(one, { [NAME_FIELD]: metadata.name }))
  )
}
