/** Ends a run of `kobe node maintain` or `retire` with its verdict, and says what is left to do. */

import { remedyFor, withoutCodes } from '../api/causes.ts'
import { describeCauses, hasGoneWrong, MAX_NAMED_NODES } from '../api/node-outcomes.ts'
import { NodeReason } from '../api/v1alpha1/node-reasons.ts'
import { plural } from '../base/plural.ts'
import { someOf } from '../base/some-of.ts'
import { leftNodes } from '../core/maintain/account.ts'
import { describeOutcome, hasSucceeded, mayStillRun } from '../core/maintain/command-stage.ts'
import { RunError } from '../core/maintain/maintain-request.ts'
import { nodesDownAgain } from '../core/maintain/node-changes.ts'
import { withLastPart } from '../core/maintain/parts.ts'
import { isRepeatable } from '../core/maintain/prepare.ts'
import { isFinished, isSkipped, unfinishedCommands } from '../core/maintain/record.ts'
import { type Repair, repairOfNodes } from '../core/maintain/repair.ts'
import { describeRequest } from '../core/maintain/requests.ts'
import { howToReplaceSuspects } from '../core/maintain/retirement-checks.ts'
import { type EndOfRun, verdictOf } from '../core/maintain/verdict.ts'
import { reportOf } from '../core/notifications/transitions.ts'
import { isKubeError } from '../kube/errors.ts'
import type { Ending, RunResult } from './caller.ts'
import { type CleanedUp, cleanUp, isPostponed } from './clean-up.ts'
import type { Ended, Run } from './follow-run.ts'
import { keepVerdict } from './history-store.ts'
import { leftOutError, nodesInTheWay } from './left-out.ts'
import { markRun } from './rounds/mark-store.ts'
import { haltOf, unreleasedError, withRetries } from './session.ts'

function howToGoOn({ request, store: { record } }: Run, { result: { suspects }, notBack }: CleanedUp): string {
  if (record.options.retirement && suspects.length > 0) return howToReplaceSuspects(suspects, record)
  const leftOut = record.operation?.result?.leftOut?.filter(({ reason }) => reason !== NodeReason.WindowClosed) ?? []
  const choices = unfinishedCommands(record).map(([name, command]) => {
    const flags = `--retry ${name} or --assume-done ${name}`
    if (leftOut.some((one) => one.name === name)) return `${name} stays cordoned until a run that can take it`
    if (command.vanished) return `that goes on without ${name}`
    if (mayStillRun(command)) return `${name} also needs ${flags}`
    if (notBack.includes(name)) return `that waits for ${name} again, unless you add --skip ${name}`
    return hasSucceeded(command)
      ? `that waits for ${name} again, unless you add ${flags}`
      : `that runs it again for ${name}, unless you add --assume-done ${name}`
  })
  const repeat = `repeat your command line${isRepeatable(request) && choices.length === 0 ? '' : ' with --resume'}`
  return [repeat, ...choices, 'or give up with --abort'].join('; ')
}

/**
 * Returns the error for a run that lost its lock or the API server. It lists the outcomes of the unfinished commands,
 * because the record in the cluster may not have them.
 */
function lostError({ lock, store }: Run, cause = lock.trouble): RunError {
  const outcomes = unfinishedCommands(store.record).map(
    ([name, one]) => `${name} was left cordoned: ${describeOutcome(one)}`,
  )
  return new RunError(
    'Lost',
    `the run has lost ${lock.lost === undefined ? 'the API server' : 'its lock'}, and could not clean up`,
    {
      why: [lock.lost ?? cause, ...outcomes].join('; '),
      fix: 'unless somebody else has taken over, repeat your command line with --resume, or give up with --abort',
      isUnfinished: true,
    },
  )
}

/** Returns what the operation says of its end, without its own count of the nodes, which the account replaces. */
function detailsOf(ended: Ended, now: number): EndOfRun['operation'] {
  const { phase, reason, lastState, message = '', result } = ended
  const isCounted = result !== undefined && phase !== 'Failed'
  const rest = isCounted ? message.replace(`${result.summary}. `, '').replace(result.summary, '') : message
  return { hasSucceeded: phase === 'Succeeded', reason, lastState, details: reportOf(rest, now, ended).message }
}

type Conclusion = Pick<Ending, 'account' | 'result' | 'remedy' | 'error' | 'verdict' | 'finished'>

function judge(
  run: Run,
  ended: Ended | undefined,
  cleaned: CleanedUp | undefined,
  error: RunError | undefined,
): Conclusion {
  const { account, result } = cleaned ?? {}
  const finished = result?.done.filter((node) => !run.finishedBefore.has(node)).length ?? 0
  const operation = ended && detailsOf(ended, run.cluster.clock.now())
  const verdict = verdictOf({ isScheduled: run.request.isScheduled, account, finished, error, operation })
  const remedy = cleaned && ended?.phase === 'Failed' ? remedyOfRun(run, cleaned, ended) : undefined
  return { account, result, remedy, error, verdict, finished }
}

/** Cleans up. The history and the mark of a round are written before the record is removed, so that a kill between the two loses no run. */
async function conclude(run: Run, ended: Ended | undefined): Promise<Conclusion> {
  const { store } = run
  if (!run.lock.isHeld) return judge(run, ended, undefined, lostError(run))
  store.record = withLastPart(store.record, { ended: ended?.phase ?? 'Interrupted' })
  try {
    const cleaned = await withRetries(run, () => cleanUp(run, ended))
    const conclusion = judge(run, ended, cleaned, errorOf(run, cleaned, ended))
    const verdict = await keepVerdict(run, store.record, cleaned.account, conclusion.verdict)
    await withRetries(run, () => markRun(run, store.record, cleaned.account))
    if (!cleaned.result.resumable) await withRetries(run, () => store.remove())
    return { ...conclusion, verdict }
  } catch (error) {
    if (isKubeError(error)) return judge(run, ended, undefined, lostError(run, error.message))
    throw error
  }
}

export async function endRun(run: Run, ended: Ended | undefined): Promise<Ending> {
  const { runner, store } = run
  const conclusion = await conclude(run, ended)
  return {
    ...conclusion,
    record: store.record,
    operation: runner.operation,
    timeline: await runner.timeline(),
    hasEnded: ended !== undefined,
    remaining: conclusion.result?.done.filter((node) => runner.hasNode(node)) ?? [],
  }
}

/** Returns how to repair the changed nodes, if some are suspect, or a service check has failed after the command has run. */
function repairOf({ store: { record } }: Run, result: RunResult, reason: string | undefined): Repair | undefined {
  if (!result.resumable || record.options.retirement) return undefined
  const patched = result.suspects.filter((name) => isFinished(record.commands.get(name)) && !isSkipped(record, name))
  const isLateFailure =
    reason === NodeReason.HealthCheckFailing && result.done.length > 0 && unfinishedCommands(record).length === 0
  return patched.length > 0 || isLateFailure ? repairOfNodes(record, patched) : undefined
}

function remedyOfRun(run: Run, cleaned: CleanedUp, ended: Ended | undefined): string {
  const { request } = run
  const { result, notBack } = cleaned
  const { reason, result: { obstacle } = {} } = ended ?? {}
  const goOn = (): string => repairOf(run, result, reason)?.advice ?? howToGoOn(run, cleaned)
  if (reason === NodeReason.OldPoolGrows) return remedyFor(reason, request.verb) ?? goOn()
  const next = result.resumable ? goOn() : 'start a new run, because no node was drained'
  const isStillDown = reason === NodeReason.NodeTimeout && notBack.length > 0
  const repair = isStillDown ? `bring ${someOf(notBack)} back` : remedyFor(reason, request.verb, obstacle)
  const down = nodesDownAgain(run.store.record, cleaned.nodes).filter((name) => !result.suspects.includes(name))
  const others = result.done.filter((name) => !down.includes(name))
  const watched = others.length > 0 ? `, and watch ${someOf(others)}` : ''
  const doubt = down.length > 0 && `find out whether the command has taken ${someOf(down)} down${watched}`
  return [doubt, repair, next].filter(Boolean).join('; then ')
}

function failure(run: Run, cleaned: CleanedUp, ended: Ended, why: string | undefined): RunError {
  const { result, nodes } = cleaned
  const retries = repairOf(run, result, ended.reason)?.retries
  return new RunError(
    'Failed',
    ended.reason === NodeReason.SetAside ? 'the run has set nodes aside' : 'the run has failed',
    {
      why,
      fix: remedyOfRun(run, cleaned, ended),
      retries,
      skip: retries ? undefined : { nodes: nodesInTheWay(run, ended, nodes), resumes: result.resumable },
      isUnfinished: result.resumable,
    },
  )
}

/** Failed nodes go last, so a night may end before their turn. It must not pass for a sound one. */
function postponement(run: Run, cleaned: CleanedUp): RunError {
  const halt = haltOf(run, howToGoOn(run, cleaned))
  if (halt !== undefined) return halt.error
  const end = run.endsWithWindow ? 'the window has closed' : 'the time of --until has passed'
  const left = leftNodes(cleaned.account)
  const failed = left.filter(hasGoneWrong)
  const freezes = run.lock.requests.freezes.map((freeze) => `runs stay frozen ${describeRequest(freeze)}`)
  return new RunError(failed.length > 0 ? 'Failed' : 'Postponed', `${end}, with ${plural(left.length, 'node')} to go`, {
    why: [...describeCauses(failed.slice(0, MAX_NAMED_NODES)), ...freezes].join('; ') || undefined,
    fix: howToGoOn(run, cleaned),
    isUnfinished: true,
  })
}

function errorOf(run: Run, cleaned: CleanedUp, ended: Ended | undefined): RunError | undefined {
  const { resumable, unreleased } = cleaned.result
  if (ended?.phase === 'Succeeded' && unreleased.length > 0) return unreleasedError(run, unreleased)
  if (isPostponed(run, ended)) return postponement(run, cleaned)
  if (ended?.phase === 'Succeeded' && !resumable) return leftOutError(run, cleaned.account)
  const cause = ended && run.caller.causeOf(ended)
  const why = cause && [cause, ...run.checks.lastLinesFor(cause)].join('. ')
  return ended && ended.phase !== 'Cancelled'
    ? failure(run, cleaned, ended, why)
    : interruption(run, cleaned, ended, why)
}

function interruption(run: Run, cleaned: CleanedUp, ended: Ended | undefined, why: string | undefined): RunError {
  const { lock } = run
  const { resumable } = cleaned.result
  const { cancel } = lock.requests
  const { message, nodes = [] } = run.runner.operation?.status ?? {}
  // The operation's own message only counts the steps of the nodes in progress.
  const last = someOf(nodes.flatMap((node) => (node.message ? `${node.name}: ${node.message}` : []))) || message
  const nextNight = run.request.isScheduled ? '; the next night goes on, unless `kobe node freeze` holds it' : ''
  const { reason } = run.caller.cancel
  if (reason instanceof RunError)
    return new RunError('Interrupted', `the run was stopped with its round: ${reason.message}`, {
      fix: reason.advice.fix,
      isUnfinished: resumable,
    })
  return new RunError(
    'Interrupted',
    cancel ? `the run was cancelled ${describeRequest(cancel)}` : 'the run was interrupted',
    {
      why: why ?? (last && `its last state was: ${withoutCodes(last)}`),
      fix: remedyOfRun(run, cleaned, ended) + nextNight,
      isUnfinished: resumable,
    },
  )
}
