/**
 * Where each node stands, from the record and its Node:
 *
 *   Due -> Running -> Failed
 *                  -> Waiting: for a reboot if one is expected or possible, then for its Lease -> Back -> Done
 */
import type { Node } from '../../api/builtin/node.ts'
import { parseDuration } from '../../api/duration.ts'
import { Annotation } from '../../api/v1alpha1/labels.ts'
import { memoize } from '../../base/memoize.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { CommandFacts, ListedMachine } from '../nodes/provider-facts.ts'
import { momentOf } from '../nodes/state/run-facts.ts'
import { type CommandRecord, isFinished, type RunOptions, type RunRecord, withCommand } from './record.ts'

/** ssh exits with this code when its connection breaks, as it does in a reboot. */
const CONNECTION_LOST = 255

export const currentBootId = (node: Node): string => node.status?.nodeInfo?.bootID ?? ''

export const hasSucceeded = ({ outcome, retry }: CommandRecord, { reboots }: RunOptions): boolean =>
  !retry && (outcome === 0 || outcome === 'Assumed' || (outcome === CONNECTION_LOST && reboots))

/** Ending ssh or Ansible does not end what they have started on the node. */
export const mayStillRun = ({ outcome, retry }: CommandRecord): boolean =>
  !retry && (outcome === undefined || outcome === 'TimedOut' || outcome === 'Interrupted')

export function describeOutcome({ outcome, startedAt }: CommandRecord): string {
  if (outcome === undefined) return `its command started at ${startedAt}, and the outcome is unknown`
  if (typeof outcome === 'number') return `its command exited with ${outcome}`
  return {
    NotStarted: 'its command could not be started',
    TimedOut: 'its command was ended at --command-timeout',
    Interrupted: 'its command was ended by a signal',
    Assumed: 'its command is assumed to be done',
  }[outcome]
}

/** The first node shows whether the command reboots. If any node did reboot, every later one gets the time to do so. */
const mayRebootLate = memoize(({ commands, options }: RunRecord): boolean => {
  const finished = [...commands.values()].filter((one) => isFinished(one) && one.outcome !== 'Assumed')
  return !options.reboots && (finished.length === 0 || finished.some((one) => one.finalBootId !== one.bootId))
})

const settledAt = (record: RunRecord, { endedAt }: CommandRecord): number =>
  momentOf(endedAt, 0) + (mayRebootLate(record) ? (parseDuration(record.options.settleTime) ?? 0) : 0)

function awaitedReboot(record: RunRecord, command: CommandRecord, node: Node, now: number): string | undefined {
  if (currentBootId(node) !== command.bootId || command.outcome === 'Assumed') return undefined
  if (record.options.reboots) return `${describeOutcome(command)}, and it has not reported a new boot ID yet`
  if (!mayRebootLate(record) || now >= settledAt(record, command)) return undefined
  return `it stays cordoned for ${record.options.settleTime}, in case it reboots late (--settle-time)`
}

/** Whether only a change of the node's Lease is missing. A node that has just gone down stays Ready for most of a minute. */
export function awaitsLease(record: RunRecord, node: Node, now: number): boolean {
  const command = record.commands.get(node.metadata.name)
  if (command === undefined || command.alive || !hasSucceeded(command, record.options)) return false
  return awaitedReboot(record, command, node, now) === undefined
}

type Stage = Pick<ListedMachine, 'state' | 'activity'> & { readonly command: CommandFacts }

const chosenNodes = memoize((nodes: readonly string[]): ReadonlySet<string> => new Set(nodes))

export function stageOf(record: RunRecord, node: Node, leftOut: string | undefined, now: number): Stage {
  const { name } = node.metadata
  const command = record.commands.get(name)
  if (command !== undefined && !command.retry) return stageAfterStart(record, command, node, now)
  const stage = record.nodes === undefined || chosenNodes(record.nodes).has(name) ? 'Due' : 'NotChosen'
  return { state: 'Running', command: omitUndefined({ stage, leftOut, keepsCordon: command?.retry }) }
}

function stageAfterStart(record: RunRecord, command: CommandRecord, node: Node, now: number): Stage {
  const { startedAt, outcome, alive } = command
  const span = { from: momentOf(startedAt, now), ...(outcome !== undefined && { to: settledAt(record, command) }) }
  const held = (stage: CommandFacts['stage'], activity: string): Stage => ({
    state: stage === 'Failed' ? 'Error' : 'Starting',
    activity,
    command: { stage, span, keepsCordon: true },
  })
  if (alive) {
    const finalBootId = record.options.reboots ? undefined : command.finalBootId
    return {
      state: 'Running',
      command: omitUndefined({ stage: isFinished(command) ? 'Done' : 'Back', span, finalBootId }),
    }
  }
  if (outcome === undefined) return held('Running', 'its command is running')
  if (hasSucceeded(command, record.options))
    return held('Waiting', awaitedReboot(record, command, node, now) ?? 'its kubelet has not renewed its Lease yet')
  const hint = outcome === CONNECTION_LOST ? '; if a reboot has cut the connection, add --reboots' : ''
  return held('Failed', describeOutcome(command) + hint)
}

/** Copies from the Nodes which of them are finished, because an operator's restart would overwrite the annotation. */
export function withFinishedNodes(record: RunRecord, nodes: readonly Node[]): RunRecord {
  let next = record
  for (const node of nodes) {
    const { name, annotations } = node.metadata
    const command = record.commands.get(name)
    if (command?.alive && !isFinished(command) && annotations?.[Annotation.restartId] === record.id)
      next = withCommand(next, name, { ...command, finalBootId: currentBootId(node) })
  }
  return next
}
