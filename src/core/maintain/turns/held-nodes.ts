/** Derives what the run's record says of a node apart from its own command: that it is set aside, held back, or on trial. */

import type { Node } from '../../../api/builtin/node.ts'
import { hasReadyCondition } from '../../../api/node-facts.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { memoize } from '../../../base/memoize.ts'
import type { CommandFacts } from '../../nodes/provider-facts.ts'
import { failureOf, isSkipped, type RunRecord } from '../record/record.ts'

export function whySetAside(record: RunRecord, name: string): CommandFacts['leftOut'] {
  if (isSkipped(record, name)) return { reason: NodeReason.SkippedByName, message: 'it is named with --skip' }
  const failure = failureOf(record, name)
  return failure?.turn === 'None' ? { reason: NodeReason.SetAside, message: failure.why } : undefined
}

const failedFirstNodes = memoize((record: RunRecord): string[] =>
  Object.keys(record.failures ?? {}).filter((name) => failureOf(record, name)?.wasFirst),
)

/** A command that has failed on two first nodes is probably at fault itself, so it reaches no third one. */
export function whyHeldBack(record: RunRecord, name: string): CommandFacts['leftOut'] {
  const failed = failedFirstNodes(record)
  if (failed.length < 2 || failed.includes(name)) return undefined
  const message = `the command has failed on the first nodes ${failed.join(' and ')}, so it has to succeed on one of them first`
  return { reason: NodeReason.CommandFailed, message }
}

/** Sets a node aside that has failed in the schedule which this run has gone ahead of. It goes last, and not at all while it is down. */
export function withEarlierFailure<Stage extends { readonly command: CommandFacts }>(
  { failedBefore, commands }: RunRecord,
  node: Node,
  stage: Stage,
): Stage {
  const { name } = node.metadata
  if (!failedBefore?.includes(name) || commands.has(name)) return stage
  const leftOut = { reason: NodeReason.NodeUnreachable, message: 'it has failed in the scheduled run, and is down' }
  return { ...stage, command: { ...stage.command, isSetAside: true, ...(!hasReadyCondition(node) && { leftOut }) } }
}

/** Says whether a node that the run has not chosen is on trial, because an earlier run has left it unproven. */
export const roleInTrial = ({ unprovenBefore, provenParts }: RunRecord, name: string): Pick<CommandFacts, 'earlier'> =>
  unprovenBefore?.includes(name) ? { earlier: provenParts === undefined ? 'Unproven' : 'Proven' } : {}

/** Lets a node lend the trial pod, unless its own turn is under way. */
export function asLender<Stage extends { readonly command: CommandFacts }>(
  { options }: RunRecord,
  stage: Stage,
): Stage {
  const { command } = stage
  if (options.retirement || command.keepsCordon || !['NotChosen', 'Due', 'Done'].includes(command.stage)) return stage
  return { ...stage, command: { ...command, lendsPod: options.needsProof ? 'UntilProven' : 'ForNextNode' } }
}
