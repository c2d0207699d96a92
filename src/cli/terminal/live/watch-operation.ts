/** Follows an operation on the screen until it ends. The operation continues if the user stops watching. */

import { withoutCodes } from '../../../api/causes.ts'
import { accountOfLeftOut, describeCauses, isIncomplete } from '../../../api/node-outcomes.ts'
import { remedyText, resumeCommand } from '../../../api/remedy.ts'
import { KobeError } from '../../../client/errors.ts'
import { followOperation, type OperationNote, type OperationView } from '../../../client/follow-operation.ts'
import { outageText } from '../../../wording/describe-outages.ts'
import { describeBasis } from '../../../wording/describe-report.ts'
import type { CommandContext } from '../../define-command.ts'
import { interruptCode } from '../../interrupt.ts'
import { EXIT, type ExitCode, UserError } from '../../user-error.ts'
import { printGaps } from './gap-table.ts'
import { hasRemarks, phaseText } from './operation-view.ts'
import { createPresenter } from './presenter.ts'

export interface Watched {
  readonly operation: Pick<OperationView, 'name' | 'cluster' | 'type'> & { readonly cancelRequested?: boolean }
  readonly timeoutMs: number | undefined
  /** The warnings that were already printed with the plan, and are not repeated. */
  readonly forecast?: readonly OperationNote[] | undefined
  /** True if the user asked for the cancellation, so that the phase `Cancelled` counts as success. */
  readonly isCancelWanted?: boolean
  readonly exitOnFreeze?: boolean
  /** If true, even the nodes that their own annotation excludes make the exit code 9. If false, no node that is left out does. */
  readonly failOnLeftOut?: boolean | undefined
}

/**
 * Shows an operation's progress until it ends or the user stops watching, and returns the exit code.
 * @throws UserError if the outcome counts as a failure, or KobeError on a timeout or an API error.
 */
export async function watchOperation(
  context: CommandContext,
  { operation, timeoutMs, forecast, exitOnFreeze = false, ...wishes }: Watched,
): Promise<ExitCode> {
  const { signal, output } = context
  const footer = `Ctrl-C stops watching, not the ${operation.type}.`
  const presenter = createPresenter(context, { footer, forecast })
  const frozen = new AbortController()
  let ended: OperationView | undefined
  try {
    ended = await followOperation(await context.api(), operation.name, {
      signal: AbortSignal.any([signal, frozen.signal]),
      timeoutMs,
      onOperation(view) {
        presenter.operation(view)
        if (exitOnFreeze && view.phase === 'Frozen') frozen.abort(view)
      },
      onNote: presenter.note,
      onTrouble: presenter.trouble,
    })
  } catch (error) {
    if (!signal.aborted && !frozen.signal.aborted) throw withWayOn(error, operation)
  } finally {
    await presenter.done(ended)
  }
  printResult(context, ended ?? frozen.signal.reason)
  if (ended === undefined && frozen.signal.aborted) throw frozenError(frozen.signal.reason)
  if (ended !== undefined) return judged(context, ended, wishes)
  output.note(`stopped watching; ${goesOn(operation)}`)
  return interruptCode(signal)
}

function frozenError(operation: OperationView): UserError {
  const { type, name, cluster, message, hold } = operation
  return new UserError(`${type} ${name} of ${cluster} is frozen`, {
    why: hold?.cause ?? message,
    fix: [operation.remedy, `\`kobe node cancel ${cluster}\` ends it`].filter(Boolean).join('; '),
    exitCode: EXIT.stalled,
  })
}

const leftOutError = (operation: OperationView): UserError =>
  new UserError(`${operation.type} ${operation.name} of ${operation.cluster} has left nodes out`, {
    why: describeCauses((operation.result?.leftOut ?? []).map(accountOfLeftOut)).join('. ') || operation.message,
    fix: remedyText(operation) ?? `remove the cause, then run \`${resumeCommand(operation)}\``,
    exitCode: EXIT.operationFailed,
  })

/**
 * Returns the line that sums up an ended operation. A successful one gets its full message if that says more than the
 * node counts, such as which nodes were removed or left out, or which workloads were interrupted.
 */
function resultLine(ended: OperationView): string | undefined {
  const saysMore = ended.type === 'Scale' || ended.type === 'Upgrade' || hasRemarks(ended)
  if (ended.phase === 'Succeeded' && saysMore) return ended.message
  return [ended.phase !== 'Succeeded' && outageText(ended), ended.result?.headline]
    .flatMap((part) => (part ? `${part}.` : []))
    .join(' ')
}

/**
 * Returns the cause from an ended operation's message. In text output, the parts that `printResult` has already printed
 * (the headline and the outages) are left out.
 */
export function causeText(
  { format }: CommandContext,
  { message, result }: Partial<OperationView> = {},
): string | undefined {
  if (format !== 'text' || message === undefined) return message
  return withoutCodes(result?.cause || message)
}

export function printResult(
  { output, format }: CommandContext,
  ended: OperationView | undefined,
  { showsBasis = true } = {},
): void {
  if (ended === undefined || format === 'json' || format === 'yaml') return
  const line = resultLine(ended)
  if (line) output.say('', line, 'strong')
  const basis = describeBasis(ended)
  if (basis && showsBasis) output.say('', `${basis}.`)
  printGaps(output, ended)
}

export const secondCancel = (cluster: string): string =>
  `a second \`kobe node cancel ${cluster}\` ends the wait for a node that does not come back or join`

/** Returns a sentence that tells the user that the operation continues, and how to watch or cancel it. */
export const goesOn = ({ cluster, name, cancelRequested }: Watched['operation']): string =>
  `${name} goes on: \`kobe node status ${cluster} --follow\` watches it, ${cancelRequested ? secondCancel(cluster) : `\`kobe node cancel ${cluster}\` ends it`}`

function withWayOn(error: unknown, operation: Watched['operation']): unknown {
  if (!(error instanceof KobeError) || !['timeout', 'unreachable'].includes(error.code)) return error
  return new KobeError(error.code, error.message, { why: error.why, fix: goesOn(operation), cause: error })
}

function judged(
  context: CommandContext,
  operation: OperationView,
  { isCancelWanted, failOnLeftOut }: Partial<Watched>,
): ExitCode {
  const { phase } = operation
  const hasLeftOut = failOnLeftOut ? phase === 'Succeeded' && operation.progress?.skipped : isIncomplete(operation)
  if (hasLeftOut && failOnLeftOut !== false && !isCancelWanted) throw leftOutError(operation)
  if (phase === 'Succeeded') return EXIT.ok
  if (!isCancelWanted || phase !== 'Cancelled') throw failureOf(context, operation)
  // No error follows that would say what the operation has left behind, such as failing pods.
  const cause = context.format === 'text' && hasRemarks(operation) ? causeText(context, operation) : undefined
  if (cause) context.output.say('', cause)
  return EXIT.ok
}

const howToResume = (operation: OperationView): string | undefined =>
  operation.type === 'Rollout' || operation.type === 'Upgrade'
    ? `\`${resumeCommand(operation)}\` resumes it`
    : undefined

function failureOf(context: CommandContext, operation: OperationView): UserError {
  const { phase, type, name, cluster, refused, remedy, lastError } = operation
  const message = causeText(context, operation)
  if (phase === 'Failed') {
    return new UserError(`${type} ${name} of ${cluster} ${refused ? phaseText(operation) : 'failed'}`, {
      why: operation.result ? message : (lastError ?? message),
      fix: refused ? remedy : [remedy, `\`kobe node explain ${name}\` says more`].filter(Boolean).join('. '),
      exitCode: EXIT.operationFailed,
    })
  }
  return new UserError(`${type} ${name} of ${cluster} ${phaseText(operation)}`, {
    why: message,
    fix: remedy ?? howToResume(operation),
    exitCode: EXIT.operationCancelled,
  })
}
