/** Orders nodes by the label that an operation's `orderBy` names. Nodes without that label go last. */

import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { compareNaturally } from '../../../base/compare-naturally.ts'
import { memoize } from '../../../base/memoize.ts'
import { plural } from '../../../base/plural.ts'
import { someOf } from '../../../base/some-of.ts'
import type { Note } from '../../plan.ts'
import type { ClusterNode } from '../model.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { note } from '../state/step.ts'

export function orderValue({ observed }: RunFacts, { node }: ClusterNode): string | undefined {
  const { orderBy } = observed.operation.spec
  return orderBy !== undefined && Object.hasOwn(node?.labels ?? {}, orderBy) ? node?.labels?.[orderBy] : undefined
}

const valuesOf = (facts: RunFacts, members: readonly ClusterNode[]): string[] =>
  [...new Set(members.flatMap((member) => orderValue(facts, member) ?? []))].sort(compareNaturally)

const positions = memoize(
  (facts: RunFacts) => new Map(valuesOf(facts, facts.observed.members).map((value, index) => [value, index])),
)

/**
 * Returns a rank below 1 that orders nodes by their label's value, and then by `within`, which is below 1 too. A node
 * that an earlier run left marked still goes first, and the operator's own node last.
 */
export function byLabel(facts: RunFacts, member: ClusterNode, within: number): number {
  if (facts.observed.operation.spec.orderBy === undefined || member.node?.mark !== undefined) return within
  const { size } = positions(facts)
  const value = orderValue(facts, member)
  const position = member.node?.holdsOperator
    ? size + 1
    : ((value === undefined ? undefined : positions(facts).get(value)) ?? size)
  return (position + within) / (size + 2)
}

const MAX_VALUES = 10

export function orderNotes(facts: RunFacts, batches: readonly { readonly members: readonly ClusterNode[] }[]): Note[] {
  const members = batches.flatMap((batch) => batch.members)
  const { orderBy } = facts.observed.operation.spec
  if (orderBy === undefined || members.length === 0) return []
  if (positions(facts).size === 0)
    return [note(NodeReason.NoData, `no node has the label ${orderBy}, so it does not change the order`, 'Warning')]
  const values = valuesOf(facts, members)
  if (values.length === 0) return [note(NodeReason.BatchClaimed, `none of these nodes has the label ${orderBy}`)]
  const { length } = members.filter((member) => orderValue(facts, member) === undefined)
  const rest = length === 0 ? '' : `, and then ${plural(length, 'node')} without it`
  return [note(NodeReason.BatchClaimed, `nodes go by the label ${orderBy}: ${someOf(values, MAX_VALUES)}${rest}`)]
}
