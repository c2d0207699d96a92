/** Gives every ending of a run or a round its verdict, its reason and its exit code. All channels tell of this one value. */

import { withoutCodes } from '../../../api/causes.ts'
import { describeCauses, hasGoneWrong, MAX_NAMED_NODES, type NodeAccount } from '../../../api/node-outcomes.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { plural } from '../../../base/plural.ts'
import type { RunError } from '../maintain-request.ts'
import { type Account, describeAccount, leftNodes } from './account.ts'

export type Verdict = 'Succeeded' | 'Unfinished' | 'Blocked' | 'Failed' | 'Cancelled' | 'Refused' | 'Aborted'

/** The verdict, the reason and the exit code of each ending. A more exact reason, such as that of a failed node, wins. */
export const ENDINGS = {
  Done: ['Succeeded', NodeReason.Healthy, 0],
  WindowEnded: ['Unfinished', NodeReason.WindowClosed, 0],
  UntilPassed: ['Unfinished', NodeReason.WindowClosed, 5],
  HandedOver: ['Unfinished', NodeReason.NeededByRun, 15],
  OwnNodeLeft: ['Unfinished', NodeReason.NeededByRun, 0],
  OnlyOwnNode: ['Blocked', NodeReason.NeededByRun, 0],
  NoProgress: ['Blocked', NodeReason.WindowClosed, 5],
  JobOverdue: ['Blocked', NodeReason.WaitingForJobs, 5],
  NothingDrained: ['Blocked', NodeReason.NodesLeftOut, 9],
  Expired: ['Blocked', NodeReason.WaveWaiting, 9],
  OtherChange: ['Blocked', NodeReason.ClusterBusy, 11],
  Failed: ['Failed', NodeReason.NodesLeftOut, 9],
  Lost: ['Failed', NodeReason.NoData, 6],
  Interrupted: ['Cancelled', NodeReason.Cancelled, 130],
  Aborted: ['Aborted', NodeReason.Cancelled, 0],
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
  /** Set if a sound ending must not resolve the alert, because the change has gone wrong on other nodes. */
  readonly keepsAlert?: true
  /** Set while a node stays cordoned by Kobe. A sound ending then calls no heartbeat either. */
  readonly hasCordons?: true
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

/** Waiting for a Job is what the user has asked for, until the node has waited for `--job-timeout`. */
function nameOfTimeEnd({ hasProgress, endsWithWindow, left = [] }: EndingFacts): keyof typeof ENDINGS {
  const waiting = left.filter(({ jobWait }) => jobWait)
  if (waiting.some(({ jobWait }) => jobWait?.isOverdue)) return 'JobOverdue'
  const onlyWaits = waiting.length > 0 && left.every(({ jobWait, outcome }) => jobWait || outcome === 'Pending')
  if (!hasProgress && !onlyWaits) return 'NoProgress'
  return endsWithWindow ? 'WindowEnded' : 'UntilPassed'
}

function nameOf(facts: EndingFacts): keyof typeof ENDINGS {
  const { error, isScheduled, hasProgress, left = [] } = facts
  const ofOwnNode = hasProgress ? 'OwnNodeLeft' : 'OnlyOwnNode'
  if (error === undefined) return left.length === 0 ? 'Done' : ofOwnNode
  if (error.kind === 'Postponed') return nameOfTimeEnd(facts)
  if (error.kind === 'Failed' && isOnlyBlocked(facts)) return 'NothingDrained'
  return isScheduled && error.advice.waitsFor === 'OtherChange' ? 'OtherChange' : error.kind
}

/** Returns the ending with the error as its message, which a caller that knows the nodes replaces. */
export function endingOf(facts: EndingFacts): Ending {
  const { error, isScheduled } = facts
  const [verdict, ofEnding, exitCode] = ENDINGS[nameOf(facts)]
  const reason = error?.advice.reason ?? ofEnding
  const isUrgent = verdict === 'Blocked' || (verdict === 'Refused' && isScheduled && !error?.advice.waitsFor)
  const own = { verdict, reason, exitCode, message: error ? describeError(error) : '', remedy: error?.advice.fix }
  return omitUndefined<Ending>({ ...own, urgent: isUrgent || undefined, error: exitCode === 0 ? undefined : error })
}

export function abortedEnding(message: string, remedy?: string): Ending {
  const [verdict, reason, exitCode] = ENDINGS.Aborted
  return omitUndefined<Ending>({ verdict, reason, exitCode, message, remedy })
}

/** Returns the ending with what keeps a sound one from saying that all is well. */
export function withOpenTrouble(ending: Ending, hasCordons: boolean, hasFailedElsewhere: boolean): Ending {
  if (ending.verdict !== 'Succeeded' && ending.verdict !== 'Unfinished') return ending
  return {
    ...ending,
    ...((hasCordons || hasFailedElsewhere) && { keepsAlert: true }),
    ...(hasCordons && { hasCordons }),
  }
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

/** What a message says before and after the account. The account does not name the `explained` nodes again. */
interface Words {
  readonly reason?: string | undefined
  readonly cause: string | undefined
  readonly details?: readonly (string | undefined)[]
  readonly explained?: readonly NodeAccount[]
}

function wordsOfLeft(left: readonly NodeAccount[], { operation, hasProgress }: EndOfRun, { verdict }: Ending): Words {
  const explained = left.filter(({ why }) => why).slice(0, MAX_NAMED_NODES)
  const toGo = `${plural(left.length, 'node')} to go`
  const reason = left.find((one) => one.reason)?.reason
  if (operation && hasProgress && verdict !== 'Blocked') return { reason, cause: toGo, details: [operation.details] }
  const last = operation?.lastState && `Its last state was: ${withoutCodes(operation.lastState)}`
  const cause = hasProgress ? toGo : `no node was finished, with ${toGo}`
  return { reason, cause, details: [...describeCauses(explained), last], explained }
}

/** An operation names each node that it has set aside with its cause, and its message has room for a few of them. */
const namedBy = (reason: string | undefined, left: readonly NodeAccount[]): NodeAccount[] =>
  reason === NodeReason.SetAside && left.length <= 3 ? left.filter(({ outcome }) => outcome === 'Failed') : []

/** The error of a run that has begun may quote a check's output, so only the operation's own words give the cause. */
function wordsOf(left: readonly NodeAccount[], end: EndOfRun, ending: Ending): Words {
  const { error, account, hasStopped, operation: { reason, details } = {} } = end
  if (ending.verdict === 'Refused' || error?.kind === 'Refused') return { cause: ending.message }
  if (error?.kind === 'Interrupted') return { cause: error.message, details: [details] }
  if (error?.kind === 'Lost') return { cause: error.message }
  if (hasStopped) return { reason, cause: details, explained: namedBy(reason, left) }
  if (left.length > 0) return wordsOfLeft(left, end, ending)
  if (error) return { cause: error.message, details: [details] }
  return { reason, cause: account?.nodes.length ? undefined : 'no node is due', details: [details] }
}

export function endingOfRun(end: EndOfRun): Ending {
  const { account } = end
  const left = account ? leftNodes(account) : []
  const ending = endingOf({ ...end, left })
  const { reason = ending.reason, cause, details = [], explained } = wordsOf(left, end, ending)
  const message = [cause, account && describeAccount(account, { explained }), ...details].filter(Boolean).join('. ')
  return withOpenTrouble({ ...ending, reason, message }, !!account?.hasOwnCordons, !!account?.failedElsewhere.length)
}
