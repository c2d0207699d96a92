/** Shows the progress of `kobe node maintain` or `retire`, and reacts to signals meanwhile. */

import type { NodeOperation } from '../../../../api/v1alpha1/node-operation.ts'
import type { OperationView } from '../../../../client/follow-operation.ts'
import type { RunRecord } from '../../../../core/maintain/record/record.ts'
import { operationView } from '../../../../http/operations/operation-view.ts'
import type { Caller } from '../../../../runs/caller.ts'
import type { UserCluster } from '../../../host/user-cluster.ts'
import { type EndingSignal, Interrupt } from '../../../interrupt.ts'
import { createPresenter } from '../../../terminal/live/presenter.ts'
import type { Terminal } from './terminal.ts'

/**
 * A second SIGINT within this time counts as the same Ctrl-C, because npm forwards the signal that the process has also
 * received from the terminal.
 */
const DUPLICATE_MS = 200

function listenForSignals({ context, kill, cluster: { clock } }: Terminal): () => void {
  let firstAt: number | undefined
  const onSignal = (signal: EndingSignal): void => {
    const isFirst = firstAt === undefined
    firstAt ??= clock.monotonic()
    // SIGTERM or a second Ctrl-C kills the commands. A repeated SIGHUP does not, because a closing terminal sends several.
    if (signal === 'SIGTERM' || (signal === 'SIGINT' && clock.monotonic() - firstAt > DUPLICATE_MS)) {
      context.output.note('kobe: ending the commands in progress')
      kill.abort(new Interrupt(signal))
    } else if (isFirst)
      context.output.note('kobe: finishing the nodes in progress; press Ctrl-C again to end their commands')
  }
  if (context.signal.reason instanceof Interrupt) onSignal(context.signal.reason.signalName)
  return context.onSignal(onSignal)
}

/**
 * Adds the gaps (times in which a workload had no Ready pod) from before a resume to the view. The operation of a
 * resumed run knows only the gaps since the resume.
 */
export function withEarlierGaps<View extends Pick<OperationView, 'gaps'>>(
  view: View,
  { earlierGaps = [] }: Pick<RunRecord, 'earlierGaps'>,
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
  return {
    ...withEarlierGaps(own, record),
    cluster: context,
    ...(own.phase === 'Frozen' && !!record.acknowledged?.length && { remedy: UNFREEZE }),
  }
}

export const followerOf =
  (terminal: Terminal): Caller['follow'] =>
  ({ id, options }, { notes }, hasRebooted) => {
    const { context, request, cluster } = terminal
    const presenter = createPresenter(context, {
      clock: cluster.clock,
      forecast: context.quiet ? [] : notes.map(({ reason, level, message }) => ({ reason, level, message })),
      footer: 'Ctrl-C stops after the nodes in progress.',
      command: request.commandTitle ?? request.program,
      // A drill has its own verdict, so the end of its restarts must not read as the drill's success.
      subject: options.drill ? 'the restart of the workers' : `the run ${id}`,
      remarkOn: (node) => (hasRebooted(node) ? 'rebooted' : undefined),
    })
    const stopListening = listenForSignals(terminal)
    let [version, view]: [string | undefined, OperationView | undefined] = [undefined, undefined]
    return {
      note: (note) => presenter.note(note),
      operation(operation, record) {
        if (operation.metadata.resourceVersion === version) return
        version = operation.metadata.resourceVersion
        view = viewOfRun(operation, record, cluster)
        presenter.operation(view)
      },
      done(hasEnded) {
        stopListening()
        return presenter.done(hasEnded ? view : undefined)
      },
    }
  }
