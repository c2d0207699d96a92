/** A selection that misses is a typo: it must not end as a successful rollout of nothing. */

import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { Problem } from '../limits/preflight.ts'
import { missingData, named } from '../limits/preflight.ts'
import type { NodesObserved } from '../model.ts'
import { fits } from '../run/run-facts.ts'

export function selectionRefusal(observed: NodesObserved): Problem | undefined {
  const message = ignoredSignals(observed) ?? (missingData(observed) === undefined ? mismatch(observed) : undefined)
  return message === undefined ? undefined : { reason: NodeReason.SelectorRefused, message }
}

function ignoredSignals({ operation }: NodesObserved): string | undefined {
  const { when, conditions, annotations } = operation.spec.restart ?? {}
  if (when === 'Required' || (conditions ?? annotations) === undefined) return undefined
  return 'restart.conditions and restart.annotations need restart.when: Required; without it every node would be restarted'
}

function mismatch({ operation, members, ungrouped }: NodesObserved): string | undefined {
  const { selector } = operation.spec
  if (selector === undefined) return undefined
  const known = new Set(members.flatMap(({ name, machine }) => [name, machine?.name]))
  const name = selector.names?.find((one) => !known.has(one))
  if (name !== undefined) {
    if (ungrouped.includes(name)) return `node ${name} belongs to no node group`
    return `there is no node ${name}; the cluster has ${named(members) || 'none'}`
  }
  const zones = new Set(members.flatMap(({ zone }) => zone ?? []))
  const zone = selector.zones?.find((one) => !zones.has(one))
  if (zone !== undefined) return `no node is in zone ${zone}; zones in use: ${[...zones].sort().join(', ') || 'none'}`
  return members.some((member) => fits(selector, member))
    ? undefined
    : `no node matches the selector ${JSON.stringify(selector)}`
}
