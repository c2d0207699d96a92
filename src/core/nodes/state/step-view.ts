/** The next step of one node of a batch. */
import type { Obstacle } from '../../../api/causes.ts'
import type { BatchNode } from '../../../api/v1alpha1/managed-cluster.ts'
import type { NodeStep } from '../../../api/v1alpha1/node-operation.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { ClusterNode } from '../model.ts'
import type { MachineFacts } from '../provider-facts.ts'
import type { NodeAction } from './action.ts'
import { storedAs } from './problem.ts'

export interface NextStep {
  readonly step: NodeStep
  readonly action?: NodeAction
  /** What the step is waiting for. */
  readonly waits?: string
  /** Whether the step is waiting for the user's pods. `waits` then also appears in the operation's own message. */
  readonly forPods?: boolean
  /** The fields to store in the node's batch entry before anything else is done. */
  readonly change?: Omit<
    BatchNode,
    'name' | 'startedAt' | 'soakSeconds' | 'bootId' | 'machineId' | 'before' | 'surplus'
  >
  readonly done?: true
  /** Whether both the Node and its machine have been deleted. */
  readonly gone?: true
  /** Whether the node has failed or was skipped, and needs no more cleanup. */
  readonly settled?: true
}

export interface StepView extends NextStep {
  readonly entry: BatchNode
  readonly member: ClusterNode | undefined
  /** Whether the node is before its point of no return, so that interruptions and pauses apply to it. */
  readonly beforeStop?: true
}

export interface NodeWithMachine {
  readonly member: ClusterNode
  readonly machine: MachineFacts
}

const MAX_MESSAGE = 500

/** Fits a message into the per-node fields of a status. */
export const truncate = (message: string): string =>
  message.length > MAX_MESSAGE ? `${message.slice(0, MAX_MESSAGE)}...` : message

export const failStep = (reason: NodeReason, message: string, obstacle?: Obstacle): NextStep => ({
  step: 'Failed',
  change: { failed: storedAs({ reason, obstacle }, truncate(message)) },
})

export const skipStep = (why: string, more?: Pick<BatchNode, 'withdrawn'>): NextStep => ({
  step: 'Skipped',
  change: { skipped: truncate(why), ...more },
})

/** Returns true if the step fails or skips its node. */
export const isEnding = ({ change }: NextStep): boolean => (change?.failed ?? change?.skipped) !== undefined

/** Returns the view with another next step. A node whose turn ends is counted in the summary at the step that it had reached. */
export const withStep = ({ entry, member, step }: StepView, next: NextStep): StepView => ({
  entry,
  member,
  ...next,
  ...(next.change?.failed && { step }),
})

/** Turns a step that would skip its node into one that fails it. Other steps are returned unchanged. */
export const withoutSkipping = (next: NextStep): NextStep =>
  next.change?.skipped === undefined ? next : failStep(NodeReason.DrainFailed, next.change.skipped)
