/**
 * Refuses an operation whose choice of nodes is invalid or matches nothing. That is probably a typo, and must not end
 * as a successful rollout.
 */

import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { closest } from '../../../base/closest.ts'
import type { NodesObserved } from '../model.ts'
import { missingData, named, type Problem } from '../state/problem.ts'
import { isSelected } from '../state/run-facts.ts'

export function selectionRefusal(observed: NodesObserved): Problem | undefined {
  const message =
    ignoredSignals(observed) ??
    unknownGroup(observed) ??
    (missingData(observed) === undefined ? mismatch(observed) : undefined)
  return message === undefined ? undefined : { reason: NodeReason.SelectorRefused, message }
}

function ignoredSignals({ operation }: NodesObserved): string | undefined {
  const { when, conditions, annotations } = operation.spec.restart ?? {}
  if (when === 'Required' || (conditions ?? annotations) === undefined) return undefined
  return 'restart.conditions and restart.annotations need restart.when: Required; without it every node would be restarted'
}

function unknownGroup({ operation, cluster }: NodesObserved): string | undefined {
  const { nodeGroups } = cluster.spec
  const unknown = operation.spec.groups?.find(
    (one) => !nodeGroups.some(({ name, type }) => one === name || one === type),
  )
  return unknown && `there is no group or node type ${unknown}; the cluster has ${named(nodeGroups)}`
}

function mismatch(observed: NodesObserved): string | undefined {
  const { operation, members, ungrouped } = observed
  const { selector, groups } = operation.spec
  if (selector === undefined) return undefined
  const known = new Set(members.flatMap(({ name, machine }) => [name, machine?.name]))
  const name = selector.names?.find((one) => !known.has(one))
  if (name !== undefined) {
    if (ungrouped.includes(name)) return `node ${name} belongs to no node group`
    // The message has room for only a few names, so the one that was probably meant comes first.
    const names = members.map((member) => member.name)
    const meant = closest(name, names)
    const listed = names.toSorted((a, b) => Number(b === meant) - Number(a === meant))
    return `there is no node ${name}; the cluster has ${named(listed) || 'none'}`
  }
  const zones = new Set(members.flatMap(({ zone }) => zone ?? []))
  const zone = selector.zones?.find((one) => !zones.has(one))
  if (zone !== undefined) return `no node is in zone ${zone}; zones in use: ${[...zones].sort().join(', ') || 'none'}`
  if (members.some((member) => isSelected(observed, member))) return undefined
  return `no node${groups === undefined ? '' : ` of ${groups.join(', ')}`} matches the selector ${JSON.stringify(selector)}`
}
