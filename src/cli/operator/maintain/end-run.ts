/** Cleans up after a run, says what is left, and chooses the exit code. */
import { plural } from '../../../base/plural.ts'
import { someOf } from '../../../base/some-of.ts'
import type { OperationView } from '../../../client/follow-operation.ts'
import { describeOutcome, hasSucceeded, mayStillRun, withFinishedNodes } from '../../../core/maintain/command-stage.ts'
import { isFinished, type RunRecord, unfinishedCommands } from '../../../core/maintain/record.ts'
import { leaderClient } from '../../../kube/election/leader-client.ts'
import { isKubeError } from '../../../kube/errors.ts'
import { cleanUpNodes, listNodes, staysCordoned } from '../../../operator/maintain/node-marks.ts'
import { interruptCode } from '../../interrupt.ts'
import { printResult } from '../../live/watch-operation.ts'
import { EXIT, type ExitCode, UserError } from '../../user-error.ts'
import type { Run } from './follow-run.ts'
import { type CordonedNode, cordonedNodes, isText, printCordoned, withRetries } from './session.ts'

interface Result {
  readonly done: readonly string[]
  readonly notDone: readonly string[]
  readonly cordoned: readonly CordonedNode[]
  readonly resumable: boolean
}

const MOST_NAMED = 20

export const leftOutError = (nodes: readonly string[], why: string | undefined): UserError =>
  new UserError(`${plural(nodes.length, 'node was', 'nodes were')} left out: ${someOf(nodes, MOST_NAMED)}`, {
    why,
    fix: 'remove the cause, and start a new run that names them with --node',
    exitCode: EXIT.operationFailed,
  })

function howToGoOn(record: RunRecord): string {
  const choices = unfinishedCommands(record).map(([name, command]) => {
    const flags = `--retry ${name} or --assume-done ${name}`
    if (mayStillRun(command)) return `${name} also needs ${flags}`
    return hasSucceeded(command, record.options)
      ? `that waits for ${name} again, unless you add ${flags}`
      : `that runs it again for ${name}, unless you add --assume-done ${name}`
  })
  return ['continue with --resume and the command', ...choices, 'or give up with --abort'].join('; ')
}

async function cleanUp(run: Run, ended: OperationView | undefined): Promise<Result> {
  const { cluster, engine, store, lock } = run
  const client = leaderClient(cluster.client, () => !lock.isHeld)
  const nodes = await listNodes(client)
  store.record = withFinishedNodes(store.record, nodes)
  await engine.save()
  const { record } = store
  const cordoned = cordonedNodes(nodes, record)
  const isUntouched = run.request.mode === 'start' && record.lastBatch === undefined
  const isFinal = isUntouched || (ended?.phase === 'Succeeded' && !nodes.some((node) => staysCordoned(node, record)))
  await cleanUpNodes(client, nodes, { record, isFinal, now: Date.now() })
  if (isFinal) await store.remove()
  const present = new Set(nodes.map(({ metadata }) => metadata.name))
  const { done = [], notDone = [] } = Object.groupBy(record.nodes ?? [], (name) =>
    isFinished(record.commands.get(name)) ? 'done' : 'notDone',
  )
  return { done, notDone: notDone.filter((name) => present.has(name)), cordoned, resumable: !isFinal }
}

/** The cluster may not have the last outcomes, so they are printed. */
function lostError({ lock, store }: Run, cause = lock.trouble): UserError {
  const outcomes = unfinishedCommands(store.record).map(
    ([name, one]) => `${name} was left cordoned: ${describeOutcome(one)}`,
  )
  return new UserError(
    `the run has lost ${lock.lost === undefined ? 'the API server' : 'its lock'}, and could not clean up`,
    {
      why: [lock.lost ?? cause, ...outcomes].join('; '),
      fix: 'unless somebody else has taken over, continue with --resume and the command, or give up with --abort',
      exitCode: EXIT.unavailable,
    },
  )
}

function print({ context }: Run, result: Result): void {
  const { done, notDone, cordoned } = result
  if (context.format === 'json') context.output.event({ event: 'result', ...result })
  if (!isText(context)) return
  const rest = notDone.length === 0 ? '' : ` Not done: ${someOf(notDone, MOST_NAMED)}.`
  context.output.line(`${done.length} of ${plural(done.length + notDone.length, 'node')} done.${rest}`)
  printCordoned(context, cordoned)
}

export async function endRun(run: Run, ended: OperationView | undefined): Promise<ExitCode> {
  const { context, store, lock, ending } = run
  if (!lock.isHeld) throw lostError(run)
  const result = await withRetries(run, () => cleanUp(run, ended)).catch((error: unknown) => {
    throw isKubeError(error) ? lostError(run, error.message) : error
  })
  printResult(context, ended)
  print(run, result)
  const { phase = 'Cancelled', message: why } = ended ?? {}
  if (phase === 'Succeeded' && !result.resumable) {
    if (result.notDone.length > 0) throw leftOutError(result.notDone, why)
    return EXIT.ok
  }
  const fix = result.resumable ? howToGoOn(store.record) : 'no node was drained, so start a new run'
  if (phase !== 'Cancelled') throw new UserError('the run has failed', { why, fix, exitCode: EXIT.operationFailed })
  throw new UserError('the run was interrupted', {
    why,
    fix,
    exitCode: interruptCode(ending.signal.aborted ? ending.signal : context.signal),
  })
}
