/** Prints and follows the upgrade of a pool. */
import { plural } from '../../../base/plural.ts'
import type { FollowUpgradeOptions, PoolUpgrade, UpgradeResult } from '../../../client/follow-upgrade.ts'
import { describeProgress, followUpgrade } from '../../../client/follow-upgrade.ts'
import { adviceForStall } from '../../../client/wait-for-lease.ts'
import type { CommandContext, CommandInput, OptionDefinition } from '../../define-command.ts'
import { durationOption } from '../../define-command.ts'
import type { Output } from '../../terminal/output.ts'
import { EXIT, UserError } from '../../user-error.ts'

export const UPGRADE_WAIT_OPTIONS: readonly OptionDefinition[] = [
  { flags: '--wait', description: 'follow the upgrade until it has a result' },
  { flags: '--timeout <duration>', description: 'give up waiting after this long; implies --wait' },
]

/** Returns the options for following an upgrade, or undefined if neither `--wait` nor `--timeout` is given. */
export function followOptions(input: CommandInput): FollowUpgradeOptions | undefined {
  const timeoutMs = durationOption(input, 'timeout')
  return input.options.wait === true || timeoutMs !== undefined ? { timeoutMs } : undefined
}

export function printUpgrade(output: Output, status: PoolUpgrade): void {
  const { name, revision, state, message, changes, notice, pinned, paused, ready, floor } = status
  const hasFailed = state === 'Failed' || state === 'Stalled'
  const fields = {
    Pool: name,
    Revision: revision && `${revision} (${changes.join(', ')})`,
    State: `${state}: ${message}`,
    Next: hasFailed && adviceForStall(status),
    Notice: revision && !hasFailed && ![pinned, paused].includes(notice?.message) && notice?.message,
    Warning: status.reapplied,
    Pinned: pinned,
    Paused: paused,
    Ready: `${ready}, with a floor of ${floor}`,
  }
  for (const [label, text] of Object.entries(fields)) if (text) output.wrap(label.padEnd(10), text)
  output.section(
    ['REVISION', 'READY', 'LEASED', 'CREATING', 'WITHDRAWN'],
    status.members.map((row) =>
      [row.revision ?? 'earlier', row.ready, row.leased, row.creating, row.withdrawn].map(String),
    ),
  )
  printHolders(output, status)
}

function printHolders(output: Output, { holders }: PoolUpgrade): void {
  output.section(
    ['OUTDATED MEMBER', 'REVISION', 'HOLDER', 'UNTIL'],
    holders.map(({ member, revision = 'earlier', holder = '-', expiresAt = '-' }) => [
      member,
      String(revision),
      holder,
      expiresAt,
    ]),
  )
}

/**
 * Follows a pool's upgrade until it has a result, and prints that result.
 * @throws UserError if the upgrade fails, stalls, is undone or is superseded.
 */
export async function showUntilResult(
  context: CommandContext,
  name: string,
  options: FollowUpgradeOptions,
): Promise<undefined> {
  const { output, signal } = context
  let lastOutdated = 0
  const onProgress = (status: PoolUpgrade): void => {
    const outdated = status.members.reduce(
      (sum, { revision, ready }) => (revision === status.revision ? sum : sum + ready),
      0,
    )
    // Without a terminal, a progress message is suppressed if only its numbers have changed. Ending the progress line
    // here makes each replaced member get a line anyway.
    if (outdated < lastOutdated && status.undoTo === undefined) output.progressDone()
    lastOutdated = outdated
    output.progress(`${name}: ${describeProgress(status)}`, { status })
  }
  const end = await followUpgrade(await context.api(), name, { ...options, signal, onProgress }).finally(
    output.progressDone,
  )
  const { result, revision, status } = end
  const failure = failureOf(end)
  if (status.reapplied) output.note(`kobe: warning: ${status.reapplied}`)
  await output.result({ ...status, result }, () => {
    if (failure !== undefined)
      return output.wrap(
        '',
        `Pool ${name} has ${plural(status.ready, 'cluster')} ready to lease, and every lease keeps its cluster.`,
      )
    output.wrap(
      '',
      `Revision ${revision} of pool ${name} ${result === 'Untried' ? `is untried: ${status.message}` : 'has rolled out'}.`,
    )
    printHolders(output, status)
  })
  if (failure !== undefined) throw failure
}

function failureOf({ result, revision, status }: UpgradeResult): UserError | undefined {
  const { name } = status
  const subject = `${revision === undefined ? 'the applied template' : `revision ${revision}`} of pool ${name}`
  switch (result) {
    case 'Failed':
    case 'Stalled':
      return new UserError(`${subject} ${result === 'Failed' ? 'has failed' : 'is stalled'}`, {
        why: status.message,
        fix: adviceForStall(status),
        exitCode: EXIT.stalled,
      })
    case 'Undone':
      return new UserError(`${subject} was undone`, {
        why: status.pinned,
        fix: 'revert or correct the manifest, and apply it',
        exitCode: EXIT.operationCancelled,
      })
    case 'Superseded':
      return new UserError(`${subject} was superseded by revision ${status.revision}`, {
        fix: `\`kobe pool history ${name}\` shows what changed`,
        exitCode: EXIT.operationCancelled,
      })
    default:
      return undefined
  }
}
