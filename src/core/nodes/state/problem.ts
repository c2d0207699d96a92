/** A reason why an operation cannot go on. */

import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { someOf } from '../../../base/some-of.ts'
import type { ClusterFacts } from '../model.ts'

type Failure = { readonly reason: string; readonly obstacle?: string | undefined }

export interface Problem {
  readonly reason: NodeReason
  readonly message: string
  /** The main cause of a drain that has failed. */
  readonly obstacle?: string
}

/** Returns the problem in the form in which the status stores it, with another message. */
export const storedAs = ({ reason, obstacle }: Failure, message: string): Problem =>
  omitUndefined<Problem>({ reason: reason as NodeReason, message, obstacle })

/**
 * A problem with its own start time, `since`, in epoch milliseconds. Its timeout counts from then, if that is later
 * than the start of the operation's wait.
 */
export interface TimedProblem extends Problem {
  readonly since?: number
  /**
   * The timeout of a health check with the role Recovery, which is timed separately from other problems. It is infinite
   * unless the check is failing.
   */
  readonly recoveryTimeoutMs?: number
}

/** Returns a problem that says what could not be read and why, or undefined if both the nodes and the machines are known. */
export function missingData(facts: Omit<ClusterFacts, 'etcd' | 'serving' | 'health'>): Problem | undefined {
  if (facts.providerMissing !== undefined) return { reason: NodeReason.Unsupported, message: facts.providerMissing }
  const failed = (what: string, why?: string): string => `the ${what} could not be read${why ? `: ${why}` : ''}`
  const parts = [
    ...(facts.nodesKnown ? [] : [failed('nodes', facts.nodesError)]),
    ...(facts.machinesKnown ? [] : [failed('machines', facts.machinesError)]),
  ]
  return parts.length === 0 ? undefined : { reason: NodeReason.NoData, message: parts.join('; ') }
}

export const memoryProblem = ({ tooLarge }: ClusterFacts): Problem | undefined =>
  tooLarge === undefined ? undefined : { reason: NodeReason.TooLarge, message: tooLarge }

/** The maximum number of names that `named` lists. */
const NAMED = 5

export const named = (items: readonly (string | { readonly name: string })[]): string =>
  someOf(
    items.map((item) => (typeof item === 'string' ? item : item.name)),
    NAMED,
  )

/** Combines several problems into one, which has the reason of the first. */
export const allOf = (problems: readonly Problem[]): Problem => ({
  reason: problems[0]?.reason ?? NodeReason.NoData,
  message: [...new Set(problems.map(({ message }) => message))].join('; '),
})
