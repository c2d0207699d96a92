/** What the live view needs to know of an operation. */

import { withoutCodes } from '../../../api/causes.ts'
import { type RemedySubject, remedyText } from '../../../api/remedy.ts'
import { elapsed } from '../../../base/short-duration.ts'
import { someOf } from '../../../base/some-of.ts'
import type { Answer } from '../../../client/api.ts'
import { isBlocked } from '../../../client/node-steps.ts'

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
      | 'lastError'
      | 'hold'
      | 'result'
      | 'gaps'
      | 'forcedPods'
    >
  >

/** Nodes that failed or were skipped stay in the list, though nothing is done to them any more. */
export const isInFlight = ({ step }: { readonly step: string }): boolean => step !== 'Failed' && step !== 'Skipped'

/** An operation that succeeded or was cancelled keeps its last batch in its status. Only unfinished nodes are shown then. */
export function shownNodes({ phase, nodes }: Pick<OperationView, 'phase' | 'nodes'>): readonly OperationNodeView[] {
  return phase === 'Succeeded' || phase === 'Cancelled' ? nodes.filter((node) => !isInFlight(node)) : nodes
}

/** `3/8 done, 2 in progress, 1 failed`; empty while nothing is known of any node. */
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

/** Returns text such as `about 2m left`, or undefined if there is no estimate, it has passed, or something blocks. */
export function leftText(operation: OperationView, now: number): string | undefined {
  const left = Date.parse(operation.eta ?? '') - now
  return left >= 1_000 && !operation.ended && !isBlocked(operation) ? `about ${elapsed(left)} left` : undefined
}

/** A refused request has the phase Failed or Cancelled, which would suggest that it did something. */
export const shownPhase = ({ phase, refused }: Pick<OperationView, 'phase' | 'refused'>): string =>
  refused ? 'Refused' : phase

/** Returns what to do about a failure or a freeze. Servers up to 0.6 do not send that, so it is worked out here for them. */
export const nextStep = (operation: RemedySubject & Pick<OperationView, 'remedy'>): string | undefined =>
  operation.remedy ?? remedyText(operation)

/** Returns the message for a person to read. `-o wide` keeps its reason code. */
export const plainMessage = ({ message = '' }: Partial<OperationView>, isWide = false): string =>
  isWide ? message : withoutCodes(message)

/** Such as `is running` or `has succeeded`. */
export function phaseText({ phase, refused }: Pick<OperationView, 'phase' | 'refused'>): string {
  if (refused) return 'was refused'
  const verbs: Partial<Record<typeof phase, string>> = {
    Succeeded: 'has',
    Failed: 'has',
    Cancelled: 'was',
    Superseded: 'was',
  }
  return `${verbs[phase] ?? 'is'} ${phase.toLowerCase()}`
}

/** The reasons of the causes that an operation's own status gives, so that no note has to. */
export function reasonsShown(operation: OperationView): string[] {
  const { reason, ended, nodes, result } = operation
  return [
    ended || holdKind(operation) ? reason : undefined,
    ...nodes.map(({ step, cause }) => (step === 'Skipped' ? 'DrainSkipped' : cause?.reason)),
    ...(result?.leftOut ?? []).map((node) => node.reason),
    holdKind(operation) === 'Frozen' ? 'Frozen' : undefined,
    ended ? 'Interruption' : undefined,
  ].filter((one) => one !== undefined)
}

type HoldKind = NonNullable<OperationView['hold']>['kind']

/** Servers up to 0.4 give the kind of a hold only in their sentence. */
const PREFIXES: readonly (readonly [string, HoldKind])[] = [
  ['paused', 'Paused'],
  ['frozen', 'Frozen'],
  ['waiting:', 'Waiting'],
  ['waiting for long jobs', 'WaitingForJobs'],
]

export const holdKind = ({ hold, message }: Partial<OperationView> = {}): HoldKind | undefined =>
  hold?.kind ?? PREFIXES.find(([prefix]) => message?.startsWith(prefix))?.[1]

/** Whether the message of an ended operation says more than its count of nodes. */
export const hasRemarks = ({ result, message = '' }: OperationView): boolean =>
  result === undefined ? message.includes('. ') : message !== result.summary

/** Says what is down, or that nothing is. Undefined if that is unknown, or if the result's headline has it. */
export function outageText({ gaps, result }: OperationView): string | undefined {
  const down = (gaps?.items ?? []).filter(({ ongoing }) => ongoing).map(({ name }) => name)
  if (down.length > 0) return result?.headline ? undefined : `Down: ${someOf(down)}`
  // The headline also names workloads that have been down since an earlier operation.
  if (result?.headline?.startsWith('Down: ')) return undefined
  if (gaps === undefined || gaps.unwatched !== undefined) return undefined
  return gaps.items?.length ? 'Every workload that went down is back' : 'No workload went down'
}
