/** Defines the words for what has become of a node. The terminal, receipts, notifications and history all use these. */

import { someOf } from '../base/some-of.ts'
import { byCause } from './causes.ts'
import { NodeReason } from './v1alpha1/node-reasons.ts'

/** The outcomes, in the order in which a summary names them. `docs/reference/node-maintain.md` defines each. */
export const NODE_OUTCOMES = [
  'Succeeded',
  'Suspect',
  'Failed',
  'Unknown',
  'Blocked',
  'InProgress',
  'Pending',
  'Skipped',
  'Vanished',
  'Assumed',
  'Outdated',
] as const

export type NodeOutcome = (typeof NODE_OUTCOMES)[number]

export interface NodeAccount {
  readonly node: string
  readonly outcome: NodeOutcome
  /** Set if the node still needs the change, and the user has not excluded it. */
  readonly isLeft?: true
  readonly why?: string
  /** The reason code with which the node was left out. */
  readonly reason?: string
  /** Set if it waits for a Job: since when, whatever the pod, and whether that is longer than `--job-timeout`. */
  readonly jobWait?: { readonly since: string; readonly isOverdue: boolean }
  /** When its command ended. */
  readonly time?: string
}

/** A node with the cause of what has become of it. */
export type NodeCause = Readonly<Record<'node' | 'why', string>>

/** The most nodes that one list in a message names. */
export const MAX_NAMED_NODES = 20

export const IS_ANNOTATED = 'is annotated do-not-disrupt'

const BY_REASON: Readonly<Record<string, NodeOutcome>> = {
  [NodeReason.SkippedByName]: 'Skipped',
  [NodeReason.WindowClosed]: 'Pending',
  [NodeReason.SetAside]: 'Failed',
}

interface LeftOut {
  readonly name: string
  readonly reason: string
  readonly message: string
}

/** The annotation of a node is the user's choice to leave it out. That of a pod has the same reason code, and is an obstacle. */
export function accountOfLeftOut({ name, reason, message }: LeftOut): NodeAccount {
  const outcome = message === `it ${IS_ANNOTATED}` ? 'Skipped' : (BY_REASON[reason] ?? 'Blocked')
  return { node: name, outcome, reason, why: message, ...(outcome !== 'Skipped' && { isLeft: true }) }
}

interface Ended {
  readonly phase?: string | undefined
  readonly result?: { readonly leftOut?: readonly LeftOut[] | undefined } | undefined
}

/** Returns the nodes that a successful operation has left out, although the user has not excluded them. */
export const nodesLeftBy = ({ phase, result }: Ended): NodeAccount[] =>
  ((phase === 'Succeeded' && result?.leftOut) || []).map(accountOfLeftOut).filter(({ isLeft }) => isLeft)

/** Returns true if an operation has succeeded, but somebody has to act. A node that has missed its window goes in the next one. */
export const isIncomplete = (operation: Ended): boolean =>
  nodesLeftBy(operation).some(({ outcome }) => outcome !== 'Pending')

const byOutcome = (nodes: readonly NodeAccount[]): [NodeOutcome, NodeAccount[]][] =>
  NODE_OUTCOMES.map((word): [NodeOutcome, NodeAccount[]] => [
    word,
    nodes.filter(({ outcome }) => outcome === word),
  ]).filter(([, same]) => same.length > 0)

/** Returns a sentence such as `Failed: a, b` for each outcome other than a success. */
export const describeOutcomes = (nodes: readonly NodeAccount[]): string[] =>
  byOutcome(nodes.filter(({ outcome }) => outcome !== 'Succeeded')).map(
    ([outcome, same]) => `${outcome}: ${someOf(namesOf(same), MAX_NAMED_NODES)}`,
  )

/** Returns a sentence such as `Blocked: a, b: the cause` for each outcome that has a cause. */
export const describeCauses = (nodes: readonly NodeAccount[]): string[] =>
  byOutcome(nodes.filter(({ why }) => why !== undefined)).map(
    ([outcome, same]) =>
      `${outcome}: ${byCause(same.map(({ node, why = '' }) => ({ name: node, message: why }))).join('; ')}`,
  )

export const namesOf = (nodes: readonly { readonly node: string }[]): string[] => nodes.map(({ node }) => node)

/** Whether something has gone wrong on the node, as opposed to its turn not having come. */
export const hasGoneWrong = ({ outcome }: Pick<NodeAccount, 'outcome'>): boolean =>
  outcome === 'Failed' || outcome === 'Suspect' || outcome === 'Unknown'
