/**
 * Decides which nodes a rolling restart still has to restart. Progress is recorded on each Node, so the status stays
 * small at any cluster size, and a node whose request for a restart never clears is restarted only once.
 */

import { parseTimestamp } from '../../../api/timestamp.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import type { RestartRequest } from '../../../api/v1alpha1/rollout-fields.ts'
import type { ClusterNode, NodeFacts } from '../model.ts'
import type { RunFacts } from './run-facts.ts'

/** The Node condition type that conventionally signals that a reboot is required. */
const REBOOT_REQUIRED = 'RebootRequired'

type Run = Pick<RunFacts, 'observed' | 'lock'>

/** Returns the ID of a rolling restart, which defaults to the operation's UID, or undefined for any other operation. */
export function restartIdOf({ observed: { operation } }: Pick<Run, 'observed'>): string | undefined {
  const { restart } = operation.spec
  return restart === undefined ? undefined : (restart.id ?? operation.metadata.uid)
}

export function completedRestart(run: Run, { name, node, machine }: ClusterNode): boolean {
  if (node?.suspect === 'Cordoned' || machine?.command?.stage === 'Due') return false
  if (machine?.command?.stage === 'Done') return true
  if (node === undefined) return run.lock.restarted?.includes(name) ?? false
  return recordsThisRestart(run, node)
}

/** Returns true if the Node records that it has had the operation's rolling restart. */
export function recordsThisRestart(run: Run, { annotations }: NodeFacts): boolean {
  const restartId = restartIdOf(run)
  return restartId !== undefined && annotations?.[Annotation.restartId] === restartId
}

/** Returns why the operation has to restart this node, or undefined if it does not. */
export function restartReason(run: Run, member: ClusterNode): string | undefined {
  const { restart } = run.observed.operation.spec
  if (restart === undefined || member.machine === undefined || completedRestart(run, member)) return undefined
  const { command } = member.machine
  if (command?.stage === 'NotChosen') return undefined
  if (restart.when === 'Required') return requestedRestart(member, restart)
  if (command !== undefined) return 'selected'
  // Nodes that joined after the operation started are not restarted, because under an autoscaler the operation would never end.
  const joinedLater = (parseTimestamp(member.node?.createdAt) ?? 0) > (parseTimestamp(run.lock.startedAt) ?? 0)
  return joinedLater ? undefined : 'restart requested'
}

/** Describes how the node or its machine signals that it needs a restart, or returns undefined if neither does. */
export function requestedRestart(
  { machine, node }: ClusterNode,
  { conditions = [], annotations = [] }: RestartRequest = {},
): string | undefined {
  if (machine?.restartRequired !== undefined) return machine.restartRequired
  const condition = node?.conditions?.find(
    ({ type, status }) => status === 'True' && (type === REBOOT_REQUIRED || conditions.includes(type)),
  )
  if (condition !== undefined) return `condition ${condition.type} is True`
  const present = node?.annotations ?? {}
  const key = [Annotation.restartRequired, ...annotations].find(
    (one) => Object.hasOwn(present, one) && present[one] !== 'false',
  )
  return key === undefined ? undefined : `annotation ${key} is set`
}

/** Returns why Kobe cannot tell whether the node needs a restart, or undefined if it can. */
export function restartUndecided(run: Run, member: ClusterNode): string | undefined {
  if (run.observed.operation.spec.restart?.when !== 'Required' || completedRestart(run, member)) return undefined
  return restartReason(run, member) === undefined ? member.machine?.restartUnknown : undefined
}
