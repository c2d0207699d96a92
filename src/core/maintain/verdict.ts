/** Decides what people are told of a run's end. Its operation alone does not say that, because it also succeeds when time runs out. */

import { byCause } from '../../api/causes.ts'
import { NodeReason } from '../../api/v1alpha1/node-reasons.ts'
import { plural } from '../../base/plural.ts'
import { someOf } from '../../base/some-of.ts'
import type { RunError } from './maintain-request.ts'

export const MAX_NAMED = 20

export interface LeftOutNode {
  readonly name: string
  readonly reason?: string
  readonly message: string
}

export interface Progress {
  /** The nodes that this process has finished. */
  readonly finished: readonly string[]
  /** The chosen nodes that are not done, and that the user has not excluded. */
  readonly left: readonly LeftOutNode[]
}

interface EndOfRun extends Progress {
  readonly isScheduled: boolean
  readonly error: RunError | undefined
  /** The message of an operation that has not succeeded. */
  readonly ownCause: string | undefined
}

export interface Verdict {
  readonly event: 'Succeeded' | 'Unfinished' | 'Blocked' | 'Failed' | 'Cancelled' | 'Refused'
  /** They replace those of the operation. */
  readonly reason?: string
  readonly message?: string
  /** Set if somebody has to be paged, although the event does not say so by itself. */
  readonly urgent?: true
}

/** The cause is left out if it quotes the output of the user's commands, which may contain secrets. */
const describeError = ({ message, advice: { why, quotesOutput } }: RunError): string =>
  why === undefined || quotesOutput ? message : `${message}: ${why}`

const namesOf = (left: readonly LeftOutNode[]): string =>
  someOf(
    left.map(({ name }) => name),
    MAX_NAMED,
  )

/** One failed node can hold all others for many nights, so the message names those too. */
function verdictOfStop(error: RunError, { isScheduled, ownCause, left }: EndOfRun): Verdict | undefined {
  const notDone = left.length === 0 ? '' : `. Not done: ${namesOf(left)}`
  const message = describeError(error) + notDone
  if (error.kind === 'Refused' || error.kind === 'Denied')
    return { event: 'Refused', message, ...(isScheduled && !error.advice.isIntended && { urgent: true }) }
  if (error.kind === 'Interrupted') return { event: 'Cancelled' }
  if (error.kind === 'Lost') return { event: 'Failed' }
  return ownCause === undefined ? undefined : { event: 'Failed', message: ownCause + notDone }
}

export function verdictOf(end: EndOfRun): Verdict {
  const { error, finished, left, isScheduled } = end
  const stop = error && verdictOfStop(error, end)
  if (stop) return stop
  const hasFailed = error?.kind === 'Failed'
  const reason = left[0]?.reason ?? NodeReason.WindowClosed
  if (left.length > 0 && finished.length === 0 && (isScheduled || !hasFailed)) {
    const causes = byCause(left.slice(0, MAX_NAMED)).join('; ')
    const message = `no node was finished, with ${plural(left.length, 'node')} to go: ${causes}`
    return { event: 'Blocked', reason, message, urgent: true }
  }
  if (hasFailed)
    return { event: 'Failed', reason: left[0]?.reason ?? NodeReason.NodeWriteRefused, message: describeError(error) }
  if (left.length === 0) return { event: 'Succeeded' }
  return {
    event: 'Unfinished',
    reason,
    message: `${plural(finished.length, 'node')} finished, and ${left.length} to go: ${namesOf(left)}`,
  }
}
