/** Implements `kobe node approve`. */

import { performRound } from '../../../../runs/rounds/round.ts'
import type { CommandContext, CommandInput } from '../../../define-command.ts'
import { usageError } from '../../../user-error.ts'
import { readChangeFile } from '../maintain/change-file.ts'
import { withScripts } from '../maintain/request.ts'
import { askedOf, callerOf, lineToLookAt } from '../maintain/round-line.ts'
import { liftedBy } from '../maintain/show-round.ts'
import { exitWith } from '../maintain/way-out.ts'

export async function approveRound(context: CommandContext, flags: CommandInput): Promise<undefined> {
  const { output } = context
  if (flags.options.file === undefined) throw usageError('--file is missing', 'name the file of the round')
  const file = await readChangeFile(context, flags)
  if (file.waves === undefined)
    throw usageError('the file has no waves, so nothing in it needs an approval', 'name a file with waves')
  const bare = lineToLookAt(context, flags, file)
  const line = { ...bare, request: withScripts(bare.request, file.folder) }
  const asked = { ...askedOf(line, file.waves, flags), approves: true }
  const { approved, ...outcome } = await performRound(asked, callerOf(line, file.waves))
  exitWith(outcome, line)
  const { round, roundStart, contexts = [], setAside, weakenings } = approved ?? {}
  const { change } = line.request.options
  await output.result(
    { change, round, roundStart, contexts, setAside, weakenings, lifted: approved && liftedBy(approved) },
    () => {
      const what = contexts.length > 0 ? `The wave of ${contexts.join(', ')} is approved` : 'The approval is stored'
      output.line(`${what}. A process that is waiting goes on, and so does the next start of your line.`)
    },
  )
}
