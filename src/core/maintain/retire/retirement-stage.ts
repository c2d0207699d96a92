/**
 * Derives the stage of each node in `kobe node retire` from the run's record and the Node object. A chosen node is done
 * as soon as its command succeeds:
 *
 *   Due -> Running -> Failed
 *                  -> Done, and with `--replace` also replaced, once a new worker is in service
 */

import type { Node } from '../../../api/builtin/node.ts'
import { hasReadyCondition, isControlNode } from '../../../api/node-facts.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { memoize } from '../../../base/memoize.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { someOf } from '../../../base/some-of.ts'
import { isStartingUp } from '../../nodes/limits/joining.ts'
import type { NewNode } from '../../nodes/state/in-service.ts'
import { barrierId, barrierIdsOf, whyNotInService } from '../../nodes/state/in-service.ts'
import { offerOf } from '../../nodes/state/offer.ts'
import { CORDON_TAINT } from '../../placement/taints.ts'
import {
  type CommandRecord,
  isFinished,
  isSkipped,
  type RetiredNode,
  type RunRecord,
  withCommand,
} from '../record/record.ts'
import { type Circumstances, hasSucceeded, type Stage, stageOf } from '../turns/command-stage.ts'
import { assumedDone, idOf, isChosen } from '../turns/node-changes.ts'
import { isRetired } from './retired-nodes.ts'

const arrivals = memoize((seen: readonly number[]) => new Map(seen.map((id, index) => [id, index])))

/** Returns true if the node is a worker that first appeared after `record.seen` had `length` entries. */
const isNewSince = ({ seen }: RunRecord, length: number, node: Node): boolean =>
  seen !== undefined && !isControlNode(node) && (arrivals(seen).get(idOf(node)) ?? length) >= length

const seenAtCommands = memoize((commands: RunRecord['commands']): number[] =>
  [...commands.values()].flatMap(({ retirement }) => retirement?.seen ?? []).sort((a, b) => a - b),
)

/** Returns the stage of a Node that is not retired. `startedAt` is the start of the run by the API server's clock. */
export function retirementStageOf(
  record: RunRecord,
  node: Node,
  circumstances: Circumstances & { readonly startedAt: number },
  now: number,
): Stage {
  const { name } = node.metadata
  return isChosen(record, name) && !isFinished(record.commands.get(name))
    ? stageOf(record, node, { ...circumstances, isDeleted: false }, now)
    : stayingStage(record, node, circumstances.startedAt)
}

function stayingStage(record: RunRecord, node: Node, startedAt: number): Stage {
  const stage = { state: 'Running', command: { stage: 'NotChosen' } } as const
  const isJoining = isStartingUp({ conditions: node.status?.conditions, createdAt: node.metadata.creationTimestamp })
  if (isRetired(node) || (isJoining && !isControlNode(node))) return { ...stage, unmanaged: true }
  if (isSkipped(record, node.metadata.name)) return { ...stage, command: { ...stage.command, isSetAside: true } }
  if (!record.options.retirement?.replaces) return { ...stage, command: { ...stage.command, trialSince: startedAt } }
  const seenAtFirst = record.seenAtStart ?? seenAtCommands(record.commands)[0]
  const isNew = seenAtFirst !== undefined && isNewSince(record, seenAtFirst, node)
  return isNew ? { ...stage, command: { ...stage.command, trialSince: 0 } } : stage
}

/** Returns the stage of a node whose retirement is finished. It is derived from the record, because the Node object may be gone. */
export function retiredStageOf(record: RunRecord, { retirement }: CommandRecord, nodes: readonly Node[]): Stage {
  const awaitsReplacement =
    retirement && isUnreplaced(retirement) ? whyUnreplaced(record, retirement, nodes) : undefined
  return {
    state: 'Running',
    unmanaged: true,
    command: omitUndefined({ stage: 'Done', awaitsReplacement }),
  }
}

const isUnreplaced = ({ seen, replacedBy }: RetiredNode): boolean => seen !== undefined && replacedBy === undefined

/** Returns the workers that have joined since the run began, and that do not replace another node yet. */
function candidatesFor(record: RunRecord, { seen = 0 }: RetiredNode, nodes: readonly Node[]): Node[] {
  const taken = new Set([...record.commands.values()].map(({ retirement }) => retirement?.replacedBy))
  return nodes.filter((node) => isNewSince(record, seen, node) && !taken.has(idOf(node)))
}

const stateOfNew = (node: Node): NewNode => ({
  ready: hasReadyCondition(node),
  isCordoned: node.spec?.unschedulable === true,
  taints: node.spec?.taints ?? [],
  conditions: node.status?.conditions ?? [],
  offer: offerOf(node),
})

/** Returns the taints that the node's replacement may have too, which include a cordon that somebody else has set. */
function expectedTaints(node: Node): string[] {
  const isForeign = node.spec?.unschedulable && node.metadata.annotations?.[Annotation.maintenanceCordon] === undefined
  return [
    ...(hasReadyCondition(node) ? barrierIdsOf(stateOfNew(node)) : []),
    ...(isForeign ? [barrierId(CORDON_TAINT)] : []),
  ]
}

const whyNoReplacement = (
  { options }: RunRecord,
  { taints = [], offer }: RetiredNode,
  node: Node,
): string | undefined => whyNotInService(stateOfNew(node), { taints, offer }, options.overrides)

function whyUnreplaced(record: RunRecord, retired: RetiredNode, nodes: readonly Node[]): string {
  const causes = candidatesFor(record, retired, nodes).map(
    (node) =>
      `the new node ${node.metadata.name} ${whyNoReplacement(record, retired, node) ?? 'has just become Ready'}`,
  )
  return causes.length === 0 ? 'no new worker has joined' : someOf(causes)
}

function withSeenNodes(record: RunRecord, nodes: readonly Node[]): RunRecord {
  const { seen } = record
  if (seen === undefined) return { ...record, seen: nodes.map(idOf), seenAtStart: nodes.length }
  const unseen = nodes.map(idOf).filter((id) => !arrivals(seen).has(id))
  return unseen.length === 0 ? record : { ...record, seen: [...seen, ...unseen] }
}

/** Adds the data of a retirement, such as the Node's identity and taints, to the entry of a command that is about to start. */
export function withStartedRetirement(before: RunRecord, node: Node, nodes: readonly Node[]): RunRecord {
  const { retirement: kind } = before.options
  const command = before.commands.get(node.metadata.name)
  if (kind === undefined || command === undefined) return before
  const record = kind.replaces ? withSeenNodes(before, nodes) : before
  // The node's device plugins have been stopped by now, so its offer is taken from the start of its turn.
  const { offer } = record.cluster?.operation?.watched?.find(({ name }) => name === node.metadata.name) ?? {}
  const retirement = omitUndefined<RetiredNode>({
    id: idOf(node),
    isEmptied: kind.hasCommand ? undefined : true,
    ...(kind.replaces && { seen: record.seenAtStart ?? record.seen?.length, taints: expectedTaints(node), offer }),
  })
  return withCommand(record, node.metadata.name, { ...command, retirement })
}

/** Returns the entry marked as finished if it belongs to a retirement and its command has succeeded, and otherwise unchanged. */
export const withRetirementEnd = (command: CommandRecord): CommandRecord =>
  command.retirement && hasSucceeded(command) ? { ...command, finalBootId: command.bootId } : command

/**
 * Records the nodes that have appeared. It also pairs each retired node that awaits a replacement with a new worker, if
 * one is in service.
 */
export function withReplacements(before: RunRecord, nodes: readonly Node[]): RunRecord {
  if (!before.options.retirement?.replaces) return before
  let record = withSeenNodes(before, nodes)
  for (const [name, command] of before.commands) {
    const { retirement } = command
    if (!isFinished(command) || retirement === undefined || !isUnreplaced(retirement)) continue
    const successor = candidatesFor(record, retirement, nodes).find((one) => !whyNoReplacement(before, retirement, one))
    if (successor === undefined) continue
    const replaced = omitUndefined<RetiredNode>({ ...retirement, offer: undefined, replacedBy: idOf(successor) })
    record = withCommand(record, name, { ...command, retirement: replaced })
  }
  return record
}

/** Returns the chosen nodes that are down and not retired yet, in a run that has no command to end their machines. */
export const unreachableChosenNodes = (record: RunRecord, nodes: readonly Node[]): Node[] =>
  nodes.filter(
    (node) =>
      record.options.retirement?.hasCommand === false &&
      isChosen(record, node.metadata.name) &&
      !record.commands.has(node.metadata.name) &&
      !hasReadyCondition(node),
  )

/** Returns the entry of an unreachable node that counts as empty, because the user has switched its machine off. */
export function assumedEmpty(node: Node, now: number): CommandRecord {
  return withRetirementEnd({ ...assumedDone(node, now), retirement: { id: idOf(node), isEmptied: true } })
}
