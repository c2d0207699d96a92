/**
 * Implements `kobe node rollout --resume`. It repeats the request of the cluster's last rollout, and the new rollout
 * skips the nodes that are already done.
 */

import { whyNotResumable } from '../../../../api/remedy.ts'
import { restOfRollout } from '../../../../client/resume-rollout.ts'
import type { CommandContext, CommandInput } from '../../../define-command.ts'
import type { OperationAnswer } from '../../../nodes/find-operation.ts'
import { type RolloutRequest, rolloutRequest } from '../../../nodes/rollout-options.ts'
import { EXIT, UserError, usageError } from '../../../user-error.ts'

const nothingToResume = (cluster: string, why: string, fix = 'start a rollout without --resume'): UserError =>
  new UserError(`${cluster} has no rollout to resume`, { why, fix, exitCode: EXIT.refused })

async function unfinishedRollout({ call }: CommandContext, cluster: string): Promise<OperationAnswer> {
  const { operation, lastOperation } = await call('getCluster', { params: { name: cluster } })
  if (operation !== undefined)
    throw nothingToResume(
      cluster,
      `${operation.name} is still running`,
      `watch it with \`kobe node status ${cluster} --follow\``,
    )
  if (lastOperation === undefined) throw nothingToResume(cluster, 'no operation has run on it')
  const last = await call('getOperation', { params: { name: lastOperation.name } })
  const obstacle = whyNotResumable(last)
  if (obstacle === 'OtherKind')
    throw nothingToResume(
      cluster,
      `its last operation, ${last.name}, is of another kind`,
      'repeat the command of that operation',
    )
  if (obstacle === 'Done') throw nothingToResume(cluster, `${last.name} has done every node`)
  return last
}

export async function resumedRequest(context: CommandContext, input: CommandInput): Promise<RolloutRequest> {
  const { settings, restart: asked, selector: only, groups: named, ...limits } = rolloutRequest(input)
  if ((settings ?? asked ?? only ?? named) !== undefined)
    throw usageError(
      '--resume keeps the nodes and the change of the last rollout',
      'remove --restart, the settings and the selectors',
    )
  return { ...restOfRollout(await unfinishedRollout(context, input.args[0] ?? '')), ...limits }
}
