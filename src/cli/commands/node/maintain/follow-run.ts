/** Shows the progress of `kobe node maintain` or `retire`, and reacts to signals and to the loss of the run's lock or API server. */

import { basename } from 'node:path'
import { formatDuration } from '../../../../api/duration.ts'
import type { NodeOperation } from '../../../../api/v1alpha1/node-operation.ts'
import { errorMessage } from '../../../../base/error-message.ts'
import type { OperationView } from '../../../../client/follow-operation.ts'
import type { RunRecord } from '../../../../core/maintain/record.ts'
import { MAX_OUTAGE_MS } from '../../../../core/maintain/run-life.ts'
import { hasEnded } from '../../../../core/nodes/state/operation.ts'
import { nodeTimeoutMs } from '../../../../core/nodes/state/run-facts.ts'
import type { Note } from '../../../../core/plan.ts'
import { operationView } from '../../../../http/operations/operation-view.ts'
import { isKubeError } from '../../../../kube/errors.ts'
import { type Log, silentLog } from '../../../../kube/log.ts'
import type { SkippedNode } from '../../../../runs/choose-nodes.ts'
import type { OperationRunner } from '../../../../runs/operation-runner.ts'
import type { RunStore } from '../../../../runs/run-store.ts'
import type { UserCluster } from '../../../host/user-cluster.ts'
import { type EndingSignal, Interrupt } from '../../../interrupt.ts'
import { clockTime } from '../../../terminal/live/elapsed.ts'
import { createPresenter } from '../../../terminal/live/presenter.ts'
import type { RunChecks } from './run-checks.ts'
import type { Session } from './session.ts'

export interface Run extends Session {
  readonly runner: OperationRunner
  readonly store: RunStore
  /** The controller that, when aborted, kills the user's commands that are in progress. */
  readonly ending: AbortController
  readonly log: Log
  readonly checks: RunChecks
  readonly skipped: readonly SkippedNode[]
  /** The nodes that the plan has found blocked. */
  readonly blocked: readonly string[]
}

const TICK_MS = 250
/**
 * A second SIGINT within this time counts as the same Ctrl-C, because npm forwards the signal that the process has also
 * received from the terminal.
 */
const DUPLICATE_MS = 200

/**
 * Returns a logger that prints each distinct error of the controller once. It prints nothing while the lock is not
 * held. It also skips conflicts, expired watches, and connection or authentication errors, because an outage is
 * reported as a whole.
 */
export function troubleLog({ context, lock }: Session): Log {
  const told = new Set<string>()
  const tell = (fields: object, message: string): void => {
    if (
      !('err' in fields) ||
      !lock.isHeld ||
      isKubeError(fields.err, 'Conflict', 'Unreachable', 'Unauthorized', 'Gone')
    )
      return
    const line = `kobe: ${message}: ${errorMessage(fields.err)}`
    if (!told.has(line)) context.output.note(line)
    told.add(line)
  }
  const log: Log = { ...silentLog, warn: tell, error: tell, child: () => log }
  return log
}

function listenForSignals({ context, ending, cluster: { clock } }: Run): () => void {
  let firstAt: number | undefined
  const onSignal = (signal: EndingSignal): void => {
    const isFirst = firstAt === undefined
    firstAt ??= clock.monotonic()
    // SIGTERM or a second Ctrl-C kills the commands. A repeated SIGHUP does not, because a closing terminal sends several.
    if (signal === 'SIGTERM' || (signal === 'SIGINT' && clock.monotonic() - firstAt > DUPLICATE_MS)) {
      context.output.note('kobe: ending the commands in progress')
      ending.abort(new Interrupt(signal))
    } else if (isFirst)
      context.output.note('kobe: finishing the nodes in progress; press Ctrl-C again to end their commands')
  }
  if (context.signal.reason instanceof Interrupt) onSignal(context.signal.reason.signalName)
  return context.onSignal(onSignal)
}

/**
 * Returns a function to be polled during the run. That function prints a line when the lock lapses or is regained, and
 * returns true when the run has to give up.
 */
function watchLock({ context: { output, signal }, cluster: { clock }, lock, runner }: Run): () => boolean {
  const patienceMs = Math.min(MAX_OUTAGE_MS, nodeTimeoutMs(runner.cluster))
  let lapsedAt: number | undefined
  const say = (text: string): void => output.note(`kobe: ${clockTime(clock.now(), clock.now())} ${text}`)
  return () => {
    if (lock.isHeld) {
      if (lapsedAt !== undefined) say('connected again; listing the cluster anew')
      lapsedAt = undefined
      return false
    }
    if (lapsedAt === undefined)
      say(
        `the lock cannot be renewed, so nothing more starts; trying for ${formatDuration(patienceMs)}: ${lock.trouble}`,
      )
    lapsedAt ??= clock.monotonic()
    return !runner.provider.isBusy() && (signal.aborted || clock.monotonic() - lapsedAt >= patienceMs)
  }
}

async function keepPolling({ runner, log, cluster: { clock } }: Run, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    await runner.poll().catch((err: unknown) => log.warn({ err }, 'trying again'))
    await clock.after(TICK_MS, signal)
  }
}

async function windDown({ context, cluster, runner, lock, closing }: Run, polling: Promise<void>): Promise<void> {
  const { clock } = cluster
  if (lock.lost !== undefined)
    context.output.note(`kobe: the run starts nothing more, and lets its commands finish: ${lock.lost}`)
  const halted = Promise.all([runner.halt(), polling])
  // If the lock is lost while the runner halts, pending requests are aborted. Nothing may be written without the lock,
  // so their answers are not needed.
  while (!(await Promise.race([halted, clock.after(TICK_MS)]))) if (!lock.isHeld) closing.abort()
  while (runner.provider.isBusy()) await clock.after(TICK_MS)
}

/**
 * Adds the gaps (times in which a workload had no Ready pod) from before a resume to the view. The operation of a
 * resumed run knows only the gaps since the resume.
 */
export function withEarlierGaps<View extends Pick<OperationView, 'gaps'>>(
  view: View,
  { earlierGaps = [] }: RunRecord,
): View {
  const { gaps } = view
  if (gaps === undefined || earlierGaps.length === 0) return view
  return { ...view, gaps: { ...gaps, items: [...earlierGaps, ...(gaps.items ?? [])] } }
}

const UNFREEZE = 'to go on, run `kobe node unfreeze` with the same --context or --kubeconfig'

/**
 * Returns the view of a run's operation. The operation's own remedy is dropped, because it names commands that need a
 * Kobe server. Advice on how to continue a run that has ended is printed after its cleanup.
 */
export function viewOfRun(operation: NodeOperation, record: RunRecord, { context, clock }: UserCluster): OperationView {
  const { remedy: _ofServer, ...own } = operationView(operation, clock.now())
  return { ...withEarlierGaps(own, record), cluster: context, ...(own.phase === 'Frozen' && { remedy: UNFREEZE }) }
}

/**
 * Starts the run and shows its progress until none of the user's commands is running any more. Returns the operation if
 * it has ended, and undefined if it was cut short.
 */
export async function followRun(run: Run, forecast: readonly Note[]): Promise<OperationView | undefined> {
  const { context, request, cluster, runner, ending, lock, store, notifier } = run
  const { clock } = cluster
  const presenter = createPresenter(context, {
    clock,
    forecast: forecast.map(({ reason, level, message }) => ({ reason, level, message })),
    footer: 'Ctrl-C stops after the nodes in progress.',
    command: request.commandTitle ?? basename(request.command[0] ?? ''),
    // A drill has its own verdict, so the end of its restarts must not read as the drill's success.
    subject: store.record.options.drill ? 'the restart of the workers' : `the run ${store.record.id}`,
    remarkOn: (node) => (runner.hasRebooted(node) ? 'rebooted' : undefined),
  })
  const stopListening = listenForSignals(run)
  const mustGiveUp = watchLock(run)
  const stopped = new AbortController()
  let lastNote = ''
  await runner.begin((_about, { type, reason, message }) => {
    // A repeated message is shown once, because the failure of a node is reported again as the failure of the operation.
    if (message !== lastNote) presenter.note({ reason, message, level: type === 'Warning' ? type : 'Info' })
    lastNote = message
  })
  const polling = keepPolling(run, stopped.signal)
  let [version, view]: [string | undefined, OperationView | undefined] = [undefined, undefined]
  const show = (): void => {
    const { operation } = runner
    // The end is reported after the cleanup, which may still fail.
    if (operation && !hasEnded(operation)) notifier.observe(operation)
    if (operation === undefined || operation.metadata.resourceVersion === version) return
    version = operation.metadata.resourceVersion
    view = viewOfRun(operation, store.record, cluster)
    presenter.operation(view)
  }
  while (!runner.isOver && !ending.signal.aborted && !lock.lost && !mustGiveUp()) {
    if (context.signal.aborted && !runner.operation?.spec.cancel) await runner.cancel()
    await clock.after(TICK_MS / 5)
    show()
  }
  stopped.abort()
  await windDown(run, polling)
  stopListening()
  show()
  const ended = runner.isOver ? view : undefined
  await presenter.done(ended)
  return ended
}
