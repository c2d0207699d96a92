/** Implements `kobe node maintain`, whose options may come from a file. A file with waves makes it a round through several clusters. */

import { omitUndefined } from '../../../../base/omit-undefined.ts'
import { KobeError } from '../../../../client/errors.ts'
import { ROUND_START, usesRoundStart, type Wave } from '../../../../core/maintain/rounds/round.ts'
import type { Caller } from '../../../../runs/caller.ts'
import { performRound } from '../../../../runs/rounds/round.ts'
import { type CommandContext, type CommandInput, firstGiven, flagOf, listOption } from '../../../define-command.ts'
import { type ExitCode, UserError, usageError } from '../../../user-error.ts'
import { type ChangeFile, readChangeFile } from './change-file.ts'
import { OF_ONE_CLUSTER } from './file-keys.ts'
import { prepareRequest, runRequest } from './maintain.ts'
import { readReceivers } from './notify.ts'
import { parseRequest, type TypedRequest, withScripts } from './request.ts'
import { askedOf, callerOf, type Line } from './round-line.ts'
import { warnWithoutPlaceholder } from './show-plan.ts'
import { printRoundResult } from './show-round.ts'
import { exitWith } from './way-out.ts'

/** An abort takes only the cluster and the name of the change from the file. */
function inputOf({ input, waves }: ChangeFile, flags: CommandInput): CommandInput {
  const { kubeconfig, context, change, yes, retryChanged, ...others } = input.options
  const kept = omitUndefined<CommandInput['options']>({ kubeconfig, context, change, yes })
  if (flags.options.abort) return { ...flags, options: { ...kept, ...flags.options } }
  // With waves, `--retry-changed` gives the round's command a new digest, so the runs of the clusters do not get that option.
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

function requireRound(request: TypedRequest, waves: ChangeFile['waves']): TypedRequest {
  const { command, onlyIf = [], checks } = request
  if (checks.some((check) => usesRoundStart(check.command)))
    throw usageError(`a check cannot use ${ROUND_START}`, 'only the command and --only-if can')
  if (waves === undefined && usesRoundStart([...command, ...onlyIf]))
    throw usageError(`${ROUND_START} needs a --file with waves`, 'give the file one wave, or write the time yourself')
  return request
}

/** The person who aborts may not have the schedule's secrets, and that must not keep them from stopping a bad change. */
function receiversOfAbort({ output, cwd }: CommandContext, { input }: ChangeFile): Caller['receivers'] {
  return listOption(input, 'notify').flatMap((option, at) => {
    try {
      return readReceivers([option], cwd).map((one) => ({ ...one, name: `${one.name} #${at + 1}` }))
    } catch (error) {
      if (!(error instanceof UserError || error instanceof KobeError)) throw error
      output.note(`kobe: warning: a receiver hears of the abort only with the next night: ${error.message}`)
      return []
    }
  })
}

export async function maintain(context: CommandContext, flags: CommandInput): Promise<ExitCode> {
  const file = flags.options.file === undefined ? undefined : await readChangeFile(context, flags)
  refuseStrayFlags(flags, file?.waves)
  if (file === undefined)
    return await runRequest(context, flags, requireRound(withScripts(parseRequest(flags), context.cwd), undefined))
  const input = inputOf(file, flags)
  const parsed = requireRound(
    file.parse(() => parseRequest(input)),
    file.waves,
  )
  const request = { ...withScripts(parsed, file.folder), file: { flags, folder: file.folder } }
  const receivers = file.parse(() => prepareRequest(context, input, request))
  if (file.waves === undefined) return await runRequest(context, input, request, receivers)
  const all = request.mode === 'abort' ? receiversOfAbort(context, file) : receivers
  return await runRound({ context, input, request, receivers: all }, file.waves, flags)
}

async function runRound(line: Line, waves: readonly Wave[], flags: CommandInput): Promise<ExitCode> {
  const { context, request } = line
  warnWithoutPlaceholder(line)
  const outcome = await performRound(askedOf(line, waves, flags), callerOf(line, waves))
  await printRoundResult(context, request, outcome)
  const { failedIn, runError } = outcome
  if (runError) context.output.note(`kobe: ${[runError.message, runError.advice.why ?? []].flat().join(': ')}`)
  return exitWith(outcome, { ...line, failedIn })
}
