/** Implements `kobe node maintain`, whose options may come from a file. A file with waves makes it a round through several clusters. */

import { omitUndefined } from '../../../../base/omit-undefined.ts'
import type { Wave } from '../../../../core/maintain/rounds/plan-round.ts'
import type { Caller } from '../../../../runs/caller.ts'
import { performRound } from '../../../../runs/rounds/round.ts'
import type { RoundCaller } from '../../../../runs/rounds/round-caller.ts'
import { type CommandContext, type CommandInput, firstGiven, flagOf, stringOption } from '../../../define-command.ts'
import { EXIT, type ExitCode, usageError } from '../../../user-error.ts'
import { clusterOptionsOf } from '../kubeconfig-options.ts'
import { contextFor } from '../run/cluster-output.ts'
import { type ChangeFile, readChangeFile } from './change-file.ts'
import { OF_ONE_CLUSTER } from './file-keys.ts'
import { confirm, connect, prepareRequest, runRequest } from './maintain.ts'
import { parseRequest, type TypedRequest, withScripts } from './request.ts'
import { warnWithoutPlaceholder } from './show-plan.ts'
import { printRoundResult, questionOfRound, showRoundPlan } from './show-round.ts'
import { isText } from './terminal.ts'
import { userErrorOfRun } from './way-out.ts'

/** An abort takes only the cluster and the name of the change from the file. */
function inputOf({ input, waves }: ChangeFile, flags: CommandInput): CommandInput {
  const { kubeconfig, context, change, yes, retryChanged, ...others } = input.options
  const kept = omitUndefined<CommandInput['options']>({ kubeconfig, context, change, yes })
  if (flags.options.abort) return { ...flags, options: { ...kept, ...flags.options } }
  // In a round, `--retry-changed` acts as a changed command does, and no single run has to know of it.
  return { ...input, options: { ...kept, ...others, ...(retryChanged && !waves && { retryChanged }) } }
}

function refuseStrayFlags(flags: CommandInput, waves: ChangeFile['waves']): void {
  const { skipGate, context } = flags.options
  if (skipGate && (waves === undefined || context === undefined))
    throw usageError('--skip-gate needs --context, and a --file with waves', 'name the one cluster that may go ahead')
  const ofOne = firstGiven(flags, [...OF_ONE_CLUSTER, 'resume', 'retry', 'assumeDone', 'acceptDamage', 'withoutChecks'])
  if (waves === undefined || context !== undefined || ofOne === undefined) return
  const hint = ofOne === 'resume' ? ', or remove it: the same line continues a round' : ''
  throw usageError(`${flagOf(ofOne)} is about one cluster, and the file has several`, `add --context${hint}`)
}

export async function maintain(context: CommandContext, flags: CommandInput): Promise<ExitCode> {
  const file = flags.options.file === undefined ? undefined : await readChangeFile(context, flags)
  refuseStrayFlags(flags, file?.waves)
  if (file === undefined) return await runRequest(context, flags, withScripts(parseRequest(flags), context.cwd))
  const input = inputOf(file, flags)
  const parsed = file.parse(() => parseRequest(input))
  const request = { ...withScripts(parsed, file.folder), file: { flags, folder: file.folder } }
  const receivers = file.parse(() => prepareRequest(context, input, request))
  if (file.waves === undefined) return await runRequest(context, input, request, receivers)
  return await runRound({ context, input, request, receivers }, file.waves, flags)
}

interface Line {
  readonly context: CommandContext
  readonly input: CommandInput
  readonly request: TypedRequest
  readonly receivers: Caller['receivers']
}

/** Returns the line as if the user had named this cluster, which is how the advice of its run has to read. */
function lineIn({ input, request }: Line, name: string): Pick<Line, 'input' | 'request'> {
  const own = { ...input, options: { ...input.options, context: name } }
  const { flags = input, folder = '' } = request.file ?? {}
  const file = { folder, flags: { ...flags, options: { ...flags.options, context: name } } }
  return { input: own, request: { ...request, file, clusterOptions: clusterOptionsOf(own) } }
}

function callerOf(line: Line, waves: readonly Wave[]): RoundCaller {
  const { context, request, receivers } = line
  const { output } = context
  return {
    cancel: context.signal,
    editedScript: request.scripts?.edited,
    receivers,
    say: (kind, text) =>
      kind === 'Warning' ? output.note(`kobe: ${text}`) : (isText(context) ? output.line : output.hint)(text),
    async connect(name) {
      const own = lineIn(line, name)
      const ofCluster = contextFor(
        context,
        name,
        (value) => context.format === 'json' && output.event({ event: 'result', ...(value as object), context: name }),
      )
      const { terminal, ...connection } = await connect(ofCluster, own.input, own.request, receivers)
      // The round has shown the plan. A file that cannot be written must still refuse the run before a node is drained.
      const showPlan = async (): Promise<void> => terminal.commandCluster.open(request.command).close()
      return { ...connection, caller: { ...connection.caller, showPlan } }
    },
    showPlan: (round, plans) => showRoundPlan(context, request, { round, waves, plans }),
    confirm: (what) => confirm(context, request, questionOfRound(request, what)),
  }
}

async function runRound(line: Line, waves: readonly Wave[], flags: CommandInput): Promise<ExitCode> {
  const { context, input, request } = line
  const only = stringOption(input, 'context')
  const caller = callerOf(line, waves)
  warnWithoutPlaceholder(line)
  const { skipGate = false, retryChanged = false } = flags.options
  const outcome = await performRound({ request, waves, only, skipsGate: skipGate, isEdited: retryChanged }, caller)
  await printRoundResult(context, request, outcome)
  const { error, failedIn } = outcome
  if (error === undefined) return outcome.refusesPlan ? EXIT.refused : EXIT.ok
  if (failedIn === undefined) throw userErrorOfRun(error, request, context.signal)
  throw userErrorOfRun(error, lineIn(line, failedIn).request, context.signal, failedIn)
}
