/**
 * Asks the questions of `kobe up` on a terminal. They come before the start, because a Kobe that runs in the background
 * has no terminal.
 */

import { stateDirAt } from '../../../operator/start/state-dir.ts'
import type { CommandContext, CommandInput } from '../../define-command.ts'
import { describeLeases, expiredAmong } from '../../local-kobe/held-leases.ts'
import { hasNewLoss } from '../../local-kobe/lost-writes.ts'
import { describeOperations } from '../../local-kobe/node-work.ts'
import { runningProcess } from '../../local-kobe/run-lock.ts'
import { settingsIfReadable } from '../../local-kobe/settings.ts'
import type { UpOptions } from '../../local-kobe/up-options.ts'
import { confirm } from '../../terminal/choose.ts'
import { UserError } from '../../user-error.ts'

/**
 * Asks whether to resume unfinished node operations and whether to destroy expired leases. Returns the command's input,
 * with `--keep-expired` added if the user wants to keep the leases.
 */
export async function askBeforeStart(
  context: CommandContext,
  input: CommandInput,
  options: UpOptions,
): Promise<CommandInput> {
  const dir = stateDirAt(options.stateDir)
  if ((await runningProcess(dir.lockFile)) !== undefined) return input
  const { leases = [], nodeWork } = settingsIfReadable(dir.settingsFile)
  const unfinished = describeOperations(nodeWork?.operations ?? [], (count) => `The state holds ${count}`)
  if (unfinished.length > 0 && !options.cancelOperations) {
    context.output.note(unfinished)
    if (!(await confirm(context, 'Start Kobe and resume this work?')))
      throw new UserError('Kobe was not started', { fix: 'to start it and cancel that work, add --cancel-operations' })
  }
  const expired = expiredAmong(leases, Date.now())
  if (expired.length === 0 || options.keepExpiredMs !== undefined || hasNewLoss(dir)) return input
  context.output.note(describeLeases(expired, (count) => `${count} expired while Kobe was stopped`))
  if (await confirm(context, 'Destroy their clusters now? Otherwise they are kept for an hour.')) return input
  return { ...input, options: { ...input.options, keepExpired: '1h' } }
}
