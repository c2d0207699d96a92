/** Defines the fields of a node operation that the live view uses, and the phrases that it derives from them. */

import { withoutCodes } from '../../../api/causes.ts'
import { elapsed } from '../../../base/short-duration.ts'
import type { Answer } from '../../../client/api.ts'
import { timeLeft } from '../../../wording/node-steps.ts'

type Operation = Answer<'getOperation'>

export type OperationNodeView = Operation['nodes'][number]
export type OperationView = Pick<Operation, 'name' | 'cluster' | 'type' | 'phase' | 'ended' | 'cancelRequested'> & {
  readonly nodes: readonly OperationNodeView[]
} & Partial<
    Pick<
      Operation,
      | 'state'
      | 'reason'
      | 'message'
      | 'remedy'
      | 'refused'
      | 'startedAt'
      | 'endedAt'
      | 'progress'
      | 'eta'
      | 'secondsLeft'
      | 'lastError'
      | 'hold'
      | 'result'
      | 'gaps'
      | 'forcedPods'
    >
  >

/** Returns true if a listed node is still being worked on. Nodes that failed or were skipped also stay in the operation's list. */
export const isInFlight = ({ step }: { readonly step: string }): boolean => step !== 'Failed' && step !== 'Skipped'

/** Returns text such as `3/8 done, 2 in progress, 1 failed`, or an empty string if the operation has no nodes yet. */
export function progressText({ progress }: Pick<OperationView, 'progress'>): string {
  if (progress === undefined || progress.total === 0) return ''
  const { total, done, inFlight, failed, skipped } = progress
  const more = [
    [inFlight, 'in progress'],
    [failed, 'failed'],
    [skipped, 'left out'],
  ] as const
  const counts = more.flatMap(([count, what]) => (count > 0 ? [`${count} ${what}`] : []))
  return [`${done}/${total} done`, ...counts].join(', ')
}

/**
 * Returns text such as `about 2m left`. Returns undefined if there is no estimate, if the estimated end has passed, or
 * if the operation is blocked by anything but a freeze.
 */
export function leftText(operation: OperationView, now: number): string | undefined {
  if (operation.secondsLeft) return `about ${elapsed(operation.secondsLeft * 1000)} left after the freeze`
  const left = operation.ended ? undefined : timeLeft(operation, now)
  return left === undefined ? undefined : `about ${elapsed(left)} left`
}

/**
 * Returns the phase to display. A refused request is shown as `Refused`, because its real phase, Failed or Cancelled,
 * would suggest that it changed something.
 */
export const shownPhase = ({ phase, refused }: Pick<OperationView, 'phase' | 'refused'>): string =>
  refused ? 'Refused' : phase

/** Returns the operation's message without reason codes. With `-o wide`, the codes are kept. */
export const plainMessage = ({ message = '' }: Partial<OperationView>, isWide = false): string =>
  isWide ? message : withoutCodes(message)

/** Returns the operation's phase as a verb phrase, such as `is running` or `has succeeded`. */
export function phaseText({ phase, refused, progress }: Pick<OperationView, 'phase' | 'refused' | 'progress'>): string {
  if (refused) return 'was refused'
  if (phase === 'Succeeded' && progress?.skipped) return 'has ended'
  const verbs: Partial<Record<typeof phase, string>> = {
    Succeeded: 'has',
    Failed: 'has',
    Cancelled: 'was',
    Superseded: 'was',
  }
  return `${verbs[phase] ?? 'is'} ${phase.toLowerCase()}`
}

/**
 * Returns the reason codes that the display of the operation's status already explains. Notes with these reasons need
 * not be printed as well.
 */
export function reasonsShown(operation: OperationView): string[] {
  const { reason, ended, hold, nodes, result } = operation
  return [
    ended || hold ? reason : undefined,
    ...nodes.map(({ step, cause }) => (step === 'Skipped' ? 'DrainSkipped' : cause?.reason)),
    ...(result?.leftOut ?? []).map((node) => node.reason),
    hold?.kind === 'Frozen' ? 'Frozen' : undefined,
    ended ? 'Interruption' : undefined,
  ].filter((one) => one !== undefined)
}

/** Returns true if the message of an ended operation says more than how many nodes it changed. */
export const hasRemarks = ({ result, message = '' }: OperationView): boolean =>
  result === undefined ? message.includes('. ') : message !== result.summary
