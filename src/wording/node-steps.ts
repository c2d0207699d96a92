/** Describes the steps of a node operation in plain words, for the CLI, the web page and the report. */

import { isRoutine } from '../api/causes.ts'
import { elapsed } from '../base/short-duration.ts'
import type { Answer } from '../client/operations.ts'

type Operation = Answer<'getOperation'>
type Node = Operation['nodes'][number]

export const STAGES: Readonly<Record<string, readonly Node['step'][]>> = {
  Prepare: ['Claimed', 'Provisioning', 'Marking', 'Cordoning'],
  Drain: ['Draining'],
  Change: ['Stopping', 'Changing', 'Starting', 'Restarting', 'Upgrading', 'LeavingEtcd', 'Terminating', 'Restoring'],
  Verify: ['Verifying', 'Uncordoning'],
}

/** The words that users see for each step. Steps that differ only inside Kobe have the same words. */
export const ACTIVITIES: Readonly<Record<Node['step'], string>> = {
  Claimed: 'preparing',
  Marking: 'preparing',
  Cordoning: 'preparing',
  Provisioning: 'starting a new machine',
  Draining: 'draining',
  Stopping: 'stopping',
  Changing: 'applying the settings',
  Starting: 'starting',
  Restarting: 'restarting',
  Upgrading: 'upgrading',
  LeavingEtcd: 'leaving etcd',
  Terminating: 'removing the machine',
  Restoring: 'restoring the old settings',
  Verifying: 'verifying',
  Uncordoning: 'verifying',
  Failed: 'failed',
  Skipped: 'left out',
}

export interface TimedStep {
  readonly step: Node['step']
  readonly durationMs: number
}

/** Returns the time spent in each stage that the node has reached, such as `drain 11s, command 24s`. */
export function describeStages(steps: readonly TimedStep[], titles: Readonly<Record<string, string>>): string {
  return Object.entries(titles)
    .flatMap(([stage, title]) => {
      const own = steps.filter(({ step }) => STAGES[stage]?.includes(step))
      return own.length === 0 ? [] : `${title} ${elapsed(own.reduce((sum, { durationMs }) => sum + durationMs, 0))}`
    })
    .join(', ')
}

/**
 * Returns what a node is waiting for, or undefined if its drain is proceeding normally. A wait that has no
 * `cause` is described by its `waitingFor` text.
 */
export function obstacleOf({ cause, waitingFor }: Node): string | undefined {
  return cause && isRoutine(cause) ? undefined : (cause?.message ?? (waitingFor || undefined))
}

/** Returns true if a listed node is still being worked on. Nodes that failed or were left out also stay in the operation's list. */
const isInProgress = ({ step }: Node): boolean => step !== 'Failed' && step !== 'Skipped'

export interface Wait {
  /** The node that waits. It is absent if the whole operation does. */
  readonly node?: Node
  /** When the operation began to wait, or when the node entered the step in which it waits. */
  readonly since: string
  readonly cause: string
}

/** Returns what a running operation and its nodes are waiting for. A freeze is left out, because it has a notice of its own. */
export function currentWaits({ hold, nodes }: Pick<Operation, 'hold' | 'nodes'>): Wait[] {
  const own = hold === undefined || hold.kind === 'Frozen' ? [] : [{ since: hold.since, cause: hold.cause }]
  const ofNodes = nodes.filter(isInProgress).flatMap((node) => {
    const cause = obstacleOf(node)
    return cause === undefined || cause === hold?.cause ? [] : { node, since: node.since, cause }
  })
  return [...own, ...ofNodes]
}

/**
 * Reports whether the operation is frozen, on hold, or waiting for a node whose drain is obstructed. The remaining time
 * of such an operation cannot be estimated.
 */
const isBlocked = ({
  phase,
  hold,
  nodes,
}: Pick<Operation, 'phase' | 'hold'> & { readonly nodes: readonly Node[] }): boolean =>
  phase === 'Frozen' ||
  hold !== undefined ||
  nodes.some((node) => ['Claimed', 'Draining'].includes(node.step) && obstacleOf(node))

/**
 * Returns the milliseconds that the operation still needs, or undefined if that is unknown. A node that has waited for
 * longer than the rest should take is stuck, whatever the estimate says.
 */
export function timeLeft(
  operation: Parameters<typeof isBlocked>[0] & Pick<Operation, 'eta'>,
  now: number,
): number | undefined {
  const left = Date.parse(operation.eta ?? '') - now
  const isStuck = (node: Node): boolean =>
    isInProgress(node) && !!obstacleOf(node) && now - Date.parse(node.since) > left
  return left >= 1_000 && !isBlocked(operation) && !operation.nodes.some(isStuck) ? left : undefined
}
