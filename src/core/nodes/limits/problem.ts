/** Why a rule holds an operation back. */
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { ClusterFacts } from '../model.ts'

export interface Problem {
  readonly reason: NodeReason
  readonly message: string
}

/** What could not be read, and why; undefined if both nodes and machines are known. */
export function missingData(facts: ClusterFacts): Problem | undefined {
  if (facts.providerMissing !== undefined) return { reason: NodeReason.Unsupported, message: facts.providerMissing }
  const failed = (what: string, why?: string): string => `the ${what} could not be read${why ? `: ${why}` : ''}`
  const parts = [
    ...(facts.nodesKnown ? [] : [failed('nodes', facts.nodesError)]),
    ...(facts.machinesKnown ? [] : [failed('machines', facts.machinesError)]),
  ]
  return parts.length === 0 ? undefined : { reason: NodeReason.NoData, message: parts.join('; ') }
}

/** Maximum number of names in a message. */
const NAMED = 5

export function named(members: readonly { readonly name: string }[]): string {
  const names = members.slice(0, NAMED).map(({ name }) => name)
  return members.length > NAMED ? `${names.join(', ')} and ${members.length - NAMED} more` : names.join(', ')
}
