/** Decides what people are told of a run's end. Its operation alone does not say that, because it also succeeds when time runs out. */

import { withoutCodes } from '../../api/causes.ts'
import { describeCauses, hasGoneWrong, MAX_NAMED_NODES, type NodeAccount } from '../../api/node-outcomes.ts'
import { NodeReason } from '../../api/v1alpha1/node-reasons.ts'
import { plural } from '../../base/plural.ts'
import { type Account, describeAccount, leftNodes } from './account.ts'
import type { RunError } from './maintain-request.ts'

export interface EndOfRun {
  readonly isScheduled: boolean
  /** It is undefined if the run has lost its cluster, or could not read it. */
  readonly account: Account | undefined
  /** How many nodes this process has finished. */
  readonly finished: number
  readonly error: RunError | undefined
  /** How the operation has ended, if it has. `lastState` is what it was doing when the run's time ended. */
  readonly operation?:
    | {
        readonly hasSucceeded: boolean
        readonly reason?: string | undefined
        readonly details: string
        readonly lastState?: string | undefined
      }
    | undefined
}

export interface Verdict {
  readonly event: 'Succeeded' | 'Unfinished' | 'Blocked' | 'Failed' | 'Cancelled' | 'Refused'
  readonly reason: string
  readonly message: string
  /** Set if somebody has to be paged, although the event does not say so by itself. */
  readonly urgent?: true
  /** Set if the change has failed on nodes that the run does not cover, so that its success must not resolve the alert. */
  readonly keepsAlert?: true
}

/** A verdict whose message has only what comes before the account, and what comes after it. */
type Judgement = Omit<Verdict, 'message'> & {
  readonly cause?: string | undefined
  readonly details?: readonly string[]
}

/** The cause is left out if it quotes the output of the user's commands, which may contain secrets. */
export const describeError = ({ message, advice: { why, quotesOutput } }: RunError): string =>
  why === undefined || quotesOutput ? message : `${message}: ${why}`

function judgeRefusal(error: RunError, isScheduled: boolean): Judgement {
  const cause = describeError(error)
  if (error.advice.waitsFor === 'OtherChange' && isScheduled)
    return { event: 'Blocked', reason: NodeReason.ClusterBusy, cause, urgent: true }
  const isUrgent = isScheduled && error.advice.waitsFor === undefined
  return { event: 'Refused', reason: NodeReason.PreflightFailed, cause, ...(isUrgent && { urgent: true }) }
}

function isOnlyBlocked(account: Account | undefined): boolean {
  const left = account ? leftNodes(account) : []
  return left.some(({ outcome }) => outcome === 'Blocked') && !left.some(hasGoneWrong)
}

/** The error of a run that has begun may quote a check's output, so only the operation's own words give the cause. */
function judgeStop({ error, operation, isScheduled, finished, account }: EndOfRun): Judgement | undefined {
  if (error?.kind === 'Refused' || error?.kind === 'Denied') return judgeRefusal(error, isScheduled)
  const { reason = NodeReason.Cancelled, details = '' } = operation ?? {}
  if (error?.kind === 'Interrupted') return { event: 'Cancelled', reason, cause: error.message, details: [details] }
  if (error?.kind === 'Lost') return { event: 'Failed', reason, cause: error.message }
  if (operation?.hasSucceeded !== false) return undefined
  const isBlocked = isScheduled && finished === 0 && isOnlyBlocked(account)
  return { reason, cause: details, ...(isBlocked ? { event: 'Blocked', urgent: true } : { event: 'Failed' }) }
}

/** Judges a run that nothing has stopped, and that has nodes left. */
function judgeLeft({ finished, error, operation, isScheduled }: EndOfRun, left: readonly NodeAccount[]): Judgement {
  const hasFailed = error?.kind === 'Failed'
  const causes = describeCauses(left.filter(({ why }) => why).slice(0, MAX_NAMED_NODES))
  const details = operation ? [operation.details] : causes
  const reason = left.find((one) => one.reason)?.reason ?? NodeReason.WindowClosed
  const toGo = `${plural(left.length, 'node')} to go`
  if (finished > 0 || (hasFailed && (!isScheduled || left.some(hasGoneWrong))))
    return { event: hasFailed ? 'Failed' : 'Unfinished', reason, cause: toGo, details }
  const last = operation?.lastState ? `Its last state was: ${withoutCodes(operation.lastState)}` : ''
  return {
    event: 'Blocked',
    reason,
    urgent: true,
    cause: `no node was finished, with ${toGo}`,
    details: [...causes, last],
  }
}

function judgeProgress(end: EndOfRun): Judgement {
  const { account, error, operation } = end
  const left = account ? leftNodes(account) : []
  if (left.length > 0) return judgeLeft(end, left)
  const details = [operation?.details ?? '']
  if (error?.kind === 'Failed')
    return { event: 'Failed', reason: NodeReason.NodeWriteRefused, cause: error.message, details }
  const cause = account?.nodes.length ? undefined : 'no node is due'
  return { event: 'Succeeded', reason: operation?.reason ?? NodeReason.Healthy, cause, details }
}

export function verdictOf(end: EndOfRun): Verdict {
  const { cause, details = [], ...verdict } = judgeStop(end) ?? judgeProgress(end)
  const keepsAlert = ['Succeeded', 'Unfinished'].includes(verdict.event) && !!end.account?.failedElsewhere.length
  return {
    ...verdict,
    ...(keepsAlert && { keepsAlert }),
    message: [cause, end.account && describeAccount(end.account), ...details].filter(Boolean).join('. '),
  }
}
