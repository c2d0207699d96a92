/**
 * Finds the nodes that an operation goes on without, because the user has accepted that with `--skip` or `--max-failed`.
 * Such a node counts against neither `maxUnavailable` nor the preflight checks. The rules for room and workloads still hold.
 */

import { findCondition } from '../../../api/builtin/common.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { memoize } from '../../../base/memoize.ts'
import { someOf } from '../../../base/some-of.ts'
import type { ClusterNode } from '../model.ts'
import { isStaying } from '../state/node-progress.ts'
import type { Problem } from '../state/problem.ts'
import { isSchedulableWorker, isServing, type RunFacts } from '../state/run-facts.ts'
import { isJoining } from './joining.ts'
import { podsLeftOn, whyGivenUp } from './unreachable.ts'

function isInProgress({ entries }: RunFacts, { name }: ClusterNode): boolean {
  const entry = entries.get(name)
  return entry !== undefined && !isStaying(entry)
}

/** The reasons of a node that the user has skipped, and of one that has failed in another run. */
const COUNTS_AGAINST_NOTHING: readonly unknown[] = [NodeReason.SkippedByName, NodeReason.NodeUnreachable]

/** A node that the run has changed is no such worker, because the change may be what took it down. */
function isDownBeforeItsTurn(facts: RunFacts, member: ClusterNode): boolean {
  const { stage, keepsCordon, isRetried, isSetAside, leftOut } = member.machine?.command ?? {}
  if (member.type !== 'worker' || member.node?.ready !== false || isRetried) return false
  if (isInProgress(facts, member) || isJoining(facts, member)) return false
  if (isSetAside) return stage === 'Due' && !COUNTS_AGAINST_NOTHING.includes(leftOut?.reason)
  return (stage === 'Due' || stage === 'NotChosen') && !keepsCordon
}

export const downSince = ({ node }: ClusterNode): string =>
  findCondition(node?.conditions, 'Ready')?.lastTransitionTime ?? ''

/**
 * Returns the names of the workers that count against `--max-failed`, in the order in which they use it up. One that is
 * merely down stops counting when it is back.
 */
export const failedWorkers = memoize((facts: RunFacts): readonly string[] => {
  const { members } = facts.observed
  const earlier = members.filter(({ machine }) => machine?.command?.failure !== undefined)
  const stored = (facts.lock.failures ?? []).filter(({ verdict }) => verdict !== 'Blocked')
  const down = members
    .filter((member) => isDownBeforeItsTurn(facts, member))
    .sort((a, b) => downSince(a).localeCompare(downSince(b)))
  return [...new Set([...earlier, ...stored, ...down].map(({ name }) => name))]
})

/** Returns what has happened to a worker that `--max-failed` lets the run go on without. */
function toleratedFailure(facts: RunFacts, member: ClusterNode): string | undefined {
  const { maxFailed } = facts.observed.capabilities
  if (!maxFailed) return undefined
  const stored = facts.lock.failures?.find(({ name }) => name === member.name)
  if (stored !== undefined) return stored.verdict === 'OverLimit' ? undefined : stored.message
  const isTolerated = isDownBeforeItsTurn(facts, member) && failedWorkers(facts).indexOf(member.name) < maxFailed
  return isTolerated ? 'it was not Ready before its turn' : undefined
}

/** Returns why the user's choices keep the node's command from running, or undefined if they do not. */
export function whyNoCommand(facts: RunFacts, member: ClusterNode): Problem | undefined {
  const { leftOut } = member.machine?.command ?? {}
  const pods = leftOut?.reason === NodeReason.SkippedByName && facts.profile.leavesNoPod && podsLeftOn(facts, member)
  if (pods && pods.length > 0)
    return { reason: NodeReason.DrainSkipped, message: `${leftOut.message}, and still has ${someOf(pods)}` }
  const message = leftOut?.reason === NodeReason.SetAside ? undefined : toleratedFailure(facts, member)
  return message === undefined ? leftOut : { reason: NodeReason.SetAside, message }
}

const isAccepted = (facts: RunFacts, member: ClusterNode): boolean =>
  !isInProgress(facts, member) &&
  (member.machine?.command?.isSetAside === true || toleratedFailure(facts, member) !== undefined)

/** Besides the nodes that the user has accepted, a retirement sets aside the unreachable ones that it cannot empty. */
export const isSetAside = (facts: RunFacts, member: ClusterNode): boolean =>
  isAccepted(facts, member) || whyGivenUp(facts, member) !== undefined

const isOut = ({ node }: ClusterNode): boolean => node !== undefined && (!node.ready || node.cordon !== 'none')

const troubledNames = memoize((members: readonly ClusterNode[]): string[] =>
  members.filter((member) => isOut(member) || !isServing(member)).map(({ name }) => name),
)

/**
 * Returns a list that has every node that is down or cordoned. All batches of a plan share one search, because a plan only ever returns
 * nodes to service. A search for each batch would make its cost grow with the square of the nodes.
 */
export const troubledNodes = ({ observed, byName }: RunFacts): ClusterNode[] =>
  troubledNames(observed.members).flatMap((name) => byName.get(name) ?? [])

/**
 * Returns the names of the accepted nodes that are down or cordoned. No operation can wait for a pod that needs one of
 * them. A node that is set aside and still takes pods is left out, because a pod that starts there has to be waited for.
 */
export const writtenOffNodes = memoize((facts: RunFacts): ReadonlySet<string> => {
  const accepted = troubledNodes(facts).filter((member) => isOut(member) && isAccepted(facts, member))
  return new Set(accepted.map(({ name }) => name))
})

/** Returns `facts.schedulableWorkers` without the workers that are not expected back. */
export function usableWorkers(facts: RunFacts): number {
  const writtenOff = [...writtenOffNodes(facts)].flatMap((name) => facts.byName.get(name) ?? [])
  return facts.schedulableWorkers - writtenOff.filter(isSchedulableWorker).length
}
