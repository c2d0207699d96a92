/** Gives every ending of a run or a round its verdict, its reason and its exit code. All channels tell of this one value. */

import { withoutCodes } from '../../api/causes.ts'
import { describeCauses, hasGoneWrong, MAX_NAMED_NODES, type NodeAccount } from '../../api/node-outcomes.ts'
import { NodeReason } from '../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { plural } from '../../base/plural.ts'
import { type Account, describeAccount, leftNodes } from './account.ts'
import type { RunError } from './maintain-request.ts'

export type Verdict = 'Succeeded' | 'Unfinished' | 'Blocked' | 'Failed' | 'Cancelled' | 'Refused' | 'Aborted'

/** The verdict, the reason and the exit code of each ending. A more exact reason, such as that of a failed node, wins. */
export const ENDINGS = {
  Done: ['Succeeded', NodeReason.Healthy, 0],
  WindowEnded: ['Unfinished', NodeReason.WindowClosed, 0],
  UntilPassed: ['Unfinished', NodeReason.WindowClosed, 5],
  OwnNodeLeft: ['Unfinished', NodeReason.NeededByRun, 0],
  OnlyOwnNode: ['Blocked', NodeReason.NeededByRun, 0],
  NoProgress: ['Blocked', NodeReason.WindowClosed, 5],
  NothingDrained: ['Blocked', NodeReason.NodesLeftOut, 9],
  Expired: ['Blocked', NodeReason.WaveWaiting, 9],
  OtherChange: ['Blocked', NodeReason.ClusterBusy, 11],
  Failed: ['Failed', NodeReason.NodeWriteRefused, 9],
  Lost: ['Failed', NodeReason.Cancelled, 6],
  Interrupted: ['Cancelled', NodeReason.Cancelled, 130],
  Invalid: ['Refused', NodeReason.PreflightFailed, 2],
  Denied: ['Refused', NodeReason.PreflightFailed, 3],
  OutsideWindow: ['Refused', NodeReason.WindowClosed, 5],
  Refused: ['Refused', NodeReason.PreflightFailed, 11],
} as const satisfies Record<string, readonly [Verdict, string, number]>

export interface Ending {
  readonly verdict: Verdict
  readonly reason: string
  readonly exitCode: (typeof ENDINGS)[keyof typeof ENDINGS][2]
  /** What the receivers are told, and what to do next. Neither has a word or any output of the user's commands. */
  readonly message: string
  readonly remedy?: string
  /** Set if somebody has to be paged, although the verdict does not say so by itself. */
  readonly urgent?: true
  /** Set if the change has failed on nodes that the run does not cover, so that its success must not resolve the alert. */
  readonly keepsAlert?: true
  /** It is absent if the exit code is 0. */
  readonly error?: RunError | undefined
}

export interface EndingFacts {
  readonly error?: RunError | undefined
  readonly isScheduled?: boolean
  readonly endsWithWindow?: boolean | undefined
  /** Whether this process has finished a node, or has only waited for something that is meant to take time. */
  readonly hasProgress?: boolean
  /** The nodes that still need the change. */
  readonly left?: readonly NodeAccount[]
  /** Set if an operation has failed, so that the nodes which only wait for their turn have not held it. */
  readonly hasStopped?: boolean | undefined
}

function isOnlyBlocked({ isScheduled, hasProgress, hasStopped, left = [] }: EndingFacts): boolean {
  const isHeld = left.some(({ outcome }) => outcome === 'Blocked' || !hasStopped)
  return isScheduled === true && !hasProgress && isHeld && !left.some(hasGoneWrong)
}

function nameOf(facts: EndingFacts): keyof typeof ENDINGS {
  const { error, isScheduled, hasProgress, endsWithWindow, left = [] } = facts
  const ifProgress = <const Name>(sound: Name, stuck: Name): Name => (hasProgress ? sound : stuck)
  if (error === undefined) return left.length === 0 ? 'Done' : ifProgress('OwnNodeLeft', 'OnlyOwnNode')
  if (error.kind === 'Postponed') return ifProgress(endsWithWindow ? 'WindowEnded' : 'UntilPassed', 'NoProgress')
  if (error.kind === 'Failed' && isOnlyBlocked(facts)) return 'NothingDrained'
  return isScheduled && error.advice.waitsFor === 'OtherChange' ? 'OtherChange' : error.kind
}

/** Returns the ending with the error as its message, which a caller that knows the nodes replaces. */
export function endingOf(facts: EndingFacts): Ending {
  const { error, isScheduled } = facts
  const [verdict, reason, exitCode] = ENDINGS[nameOf(facts)]
  const isUrgent = verdict === 'Blocked' || (verdict === 'Refused' && isScheduled && !error?.advice.waitsFor)
  const own = { verdict, reason, exitCode, message: error ? describeError(error) : '', remedy: error?.advice.fix }
  return omitUndefined<Ending>({ ...own, urgent: isUrgent || undefined, error: exitCode === 0 ? undefined : error })
}

/** The cause is left out if it quotes the output of the user's commands, which may contain secrets. */
export const describeError = ({ message, advice: { why, quotesOutput } }: RunError): string =>
  why === undefined || quotesOutput ? message : `${message}: ${why}`

export interface EndOfRun extends Omit<EndingFacts, 'left'> {
  /** It is undefined if the run has lost its cluster, or could not read it. */
  readonly account?: Account | undefined
  /** What the operation says of its end. `lastState` is what it was doing when the run's time ended. */
  readonly operation?: Partial<Record<'reason' | 'details' | 'lastState', string | undefined>> | undefined
}

/** The reason, what a message says before the account, and what it says after it. */
type Words = readonly (string | undefined)[]

function wordsOfLeft(left: readonly NodeAccount[], { operation }: EndOfRun, { verdict }: Ending): Words {
  const causes = describeCauses(left.filter(({ why }) => why).slice(0, MAX_NAMED_NODES))
  const toGo = `${plural(left.length, 'node')} to go`
  const reason = left.find((one) => one.reason)?.reason ?? NodeReason.WindowClosed
  if (verdict !== 'Blocked') return [reason, toGo, ...(operation ? [operation.details] : causes)]
  const last = operation?.lastState && `Its last state was: ${withoutCodes(operation.lastState)}`
  return [reason, `no node was finished, with ${toGo}`, ...causes, last]
}

/** The error of a run that has begun may quote a check's output, so only the operation's own words give the cause. */
function wordsOf(left: readonly NodeAccount[], end: EndOfRun, ending: Ending): Words {
  const { error, account, hasStopped, operation: { reason, details } = {} } = end
  if (ending.verdict === 'Refused' || error?.kind === 'Refused') return [undefined, ending.message]
  if (error?.kind === 'Interrupted') return [reason, error.message, details]
  if (error?.kind === 'Lost') return [reason, error.message]
  if (hasStopped) return [reason, details]
  if (left.length > 0) return wordsOfLeft(left, end, ending)
  if (error) return [undefined, error.message, details]
  return [reason, account?.nodes.length ? undefined : 'no node is due', details]
}

export function endingOfRun(end: EndOfRun): Ending {
  const { account } = end
  const left = account ? leftNodes(account) : []
  const ending = endingOf({ ...end, left })
  const [reason = ending.reason, cause, ...details] = wordsOf(left, end, ending)
  const keepsAlert = ['Succeeded', 'Unfinished'].includes(ending.verdict) && !!account?.failedElsewhere.length
  const message = [cause, account && describeAccount(account), ...details].filter(Boolean).join('. ')
  return { ...ending, reason, message, ...(keepsAlert && { keepsAlert }) }
}
