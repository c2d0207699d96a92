/** Connects a command line that has a file with waves to the terminal, and to each cluster of that file. */

import { omitUndefined } from '../../../../base/omit-undefined.ts'
import { asTyped } from '../../../../base/shell-quoted.ts'
import type { Wave } from '../../../../core/maintain/rounds/round.ts'
import type { Caller } from '../../../../runs/caller.ts'
import type { RoundCaller, RoundRequest } from '../../../../runs/rounds/round-caller.ts'
import { type CommandContext, type CommandInput, stringOption } from '../../../define-command.ts'
import { clusterOptionsOf } from '../kubeconfig-options.ts'
import { contextFor } from '../run/cluster-output.ts'
import type { ChangeFile } from './change-file.ts'
import { confirm, connect } from './maintain.ts'
import { parseRequest, type TypedRequest, wordsOf } from './request.ts'
import { questionOfRound, showProposal, showRoundPlan } from './show-round.ts'
import { isText } from './terminal.ts'

export interface Line {
  readonly context: CommandContext
  readonly input: CommandInput
  readonly request: TypedRequest
  readonly receivers: Caller['receivers']
}

export function callerOf(line: Line, waves: readonly Wave[]): RoundCaller {
  const { context, request, receivers } = line
  const { output } = context
  return {
    cancel: context.signal,
    editedScript: request.scripts?.edited,
    receivers,
    say: (kind, text) =>
      kind === 'Warning' ? output.note(`kobe: ${text}`) : (isText(context) ? output.line : output.hint)(text),
    async connect(name) {
      const input = { ...line.input, options: { ...line.input.options, context: name } }
      const own = { ...request, clusterOptions: clusterOptionsOf(input) }
      const ofCluster = contextFor(
        context,
        name,
        (value) => context.format === 'json' && output.event({ event: 'result', ...(value as object), context: name }),
      )
      const { terminal, ...connection } = await connect(ofCluster, input, own, receivers)
      // The round has shown the plan. A file that cannot be written must still refuse the run before a node is drained.
      const showPlan = async (): Promise<void> => terminal.commandCluster.open(request.command).close()
      return { ...connection, caller: { ...connection.caller, showPlan } }
    },
    showPlan: (round, plans) => showRoundPlan(context, request, { round, waves, plans }),
    confirm(what) {
      if (typeof what === 'object' && 'setAside' in what) showProposal(context, request, what)
      return confirm(context, request, questionOfRound(request, what))
    },
  }
}

export function askedOf({ request, input }: Line, waves: readonly Wave[], flags: CommandInput): RoundRequest {
  const { skipGate = false, retryChanged = false, file, kubeconfig } = flags.options
  const words = wordsOf(Object.entries({ file, kubeconfig })).map(asTyped)
  const approveLine = ['kobe node approve', ...words].join(' ')
  return {
    request,
    waves,
    only: stringOption(input, 'context'),
    skipsGate: skipGate,
    isEdited: retryChanged,
    approveLine,
  }
}

/** Returns the line of a command that runs nothing. The file's reason and its `yes` are those of a run, and not of an approval. */
export function lineToLookAt(context: CommandContext, flags: CommandInput, file: ChangeFile): Line {
  const { reason, yes } = flags.options
  const input = {
    ...file.input,
    options: omitUndefined<CommandInput['options']>({ ...file.input.options, reason, yes, dryRun: true }),
  }
  return { context, input, request: file.parse(() => parseRequest(input)), receivers: [] }
}
