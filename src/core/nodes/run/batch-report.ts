/** Turns the steps of a batch's nodes into notes, and into the per-node entries of the operation's status. */

import type { OperationNode } from '../../../api/v1alpha1/node-operation.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { MAX_CAUSE_OBJECTS } from '../../../api/v1alpha1/operation-result.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { plural } from '../../../base/plural.ts'
import { someOf } from '../../../base/some-of.ts'
import type { Note } from '../../plan.ts'
import { describeUnconfirmedPods } from '../limits/unreachable.ts'
import type { DrainFacts } from '../model.ts'
import { type NodeAction, takesNodeDown } from '../state/action.ts'
import { isDue } from '../state/command.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { aboutNode, note } from '../state/step.ts'
import { type StepView, truncate } from '../state/step-view.ts'
import { hasGivenWay } from './blame.ts'

const REASONS: Partial<Record<NodeAction['kind'], NodeReason>> = {
  MarkNode: NodeReason.Marking,
  CordonNode: NodeReason.Cordoning,
  GuardNode: NodeReason.Cordoning,
  DrainNode: NodeReason.Draining,
  EvictPod: NodeReason.Draining,
  LabelNode: NodeReason.Draining,
  RemoveEtcdMember: NodeReason.LeavingEtcd,
  TerminateMachine: NodeReason.Terminating,
  DeleteNode: NodeReason.Terminating,
  StopMachine: NodeReason.Stopping,
  RebootMachine: NodeReason.Restarting,
  UpgradeCluster: NodeReason.Upgrading,
  UpgradeMachine: NodeReason.Upgrading,
  ApplySettings: NodeReason.Changing,
  StartMachine: NodeReason.Starting,
  SuspectNode: NodeReason.Uncordoning,
  ReleaseNode: NodeReason.Uncordoning,
}

export function returnedPodsNote({ entry, member }: StepView): Note[] {
  const pods = member?.drain?.returned ?? []
  if (pods.length === 0) return []
  const message = `${entry.name}: ${someOf(pods)} came back after eviction despite the cordon, and will go down with the node`
  return [note(NodeReason.PodsReturned, message, 'Warning', aboutNode(entry.name, member?.node?.uid))]
}

export function unconfirmedPodsNote(facts: RunFacts, { member, action }: StepView): Note[] {
  const message = member && takesNodeDown(action) ? describeUnconfirmedPods(facts, member) : undefined
  if (member === undefined || message === undefined) return []
  return [note(NodeReason.NodeUnreachable, message, 'Warning', aboutNode(member.name, member.node?.uid))]
}

/** A Warning on a node of a run says that this node needs a look, so one that only gives way gets none. */
function levelOfEnd(member: StepView['member'], { failed, withdrawn }: NonNullable<StepView['change']>): Note['level'] {
  return hasGivenWay(member, failed) || (withdrawn && member !== undefined && isDue(member)) ? 'Info' : 'Warning'
}

export function noteOf({ entry, member, step, action, waits, change, done, gone }: StepView): Note[] {
  const about = aboutNode(entry.name, member?.node?.uid)
  const say = (reason: NodeReason, message: string, level: Note['level']) => [
    note(reason, `${entry.name}: ${message}`, level, about),
  ]
  if (done) return [note(NodeReason.NodeDone, `${entry.name} is done`, 'Info', about)]
  if (gone) return say(NodeReason.NodeGone, 'deleted with its machine; continuing without it', 'Warning')
  if (entry.lends && change?.skipped) return say(NodeReason.Uncordoning, change.skipped, 'Info')
  if (change?.failed !== undefined)
    return say(change.failed.reason as NodeReason, change.failed.message, levelOfEnd(member, change))
  if (change?.skipped !== undefined) return say(NodeReason.DrainSkipped, change.skipped, levelOfEnd(member, change))
  if (change?.restoreCause !== undefined) return say(NodeReason.Restoring, change.restoreCause, 'Warning')
  if (action === undefined) return waits === undefined ? [] : say(NodeReason.Verifying, `${step}: ${waits}`, 'Debug')
  return say(...describe(step, action), 'Info')
}

function describe(step: StepView['step'], action: NodeAction): [NodeReason, string] {
  if (action.kind === 'CreateJob') return [NodeReason.RunningHook, `running ${action.title}`]
  const reason = step === 'Restoring' ? NodeReason.Restoring : REASONS[action.kind]
  return [reason ?? NodeReason.Verifying, step]
}

export function nodeOf({ entry, member, step, waits, change }: StepView): Omit<OperationNode, 'since'> {
  const message =
    change?.failed?.message ?? change?.skipped ?? entry.failed?.message ?? entry.skipped ?? (waits && truncate(waits))
  const failure = change?.failed ?? entry.failed
  const isSkipped = change?.skipped !== undefined || hasGivenWay(member, failure)
  const shown = isSkipped ? 'Skipped' : change?.failed === undefined ? step : 'Failed'
  return omitUndefined({
    name: entry.name,
    group: member?.group ?? 'unknown',
    step: shown,
    message,
    ...(failure ? { cause: { reason: failure.reason } } : drainOf(member?.drain?.progress, waits)),
  })
}

/** Returns the drain's progress for a node's status entry. The result is empty unless the drain is what the node waits for. */
function drainOf(
  progress: DrainFacts['progress'],
  waits: string | undefined,
): Pick<OperationNode, 'summary' | 'podsLeft' | 'cause'> {
  if (progress === undefined || progress.details !== waits) return {}
  const { summary, podsLeft, cause } = progress
  return omitUndefined({
    summary,
    podsLeft,
    cause: cause && {
      reason: cause.reason,
      objects: cause.objects?.slice(0, MAX_CAUSE_OBJECTS) ?? [],
      message: truncate(cause.message),
    },
  })
}

export function summary(views: readonly StepView[]): string {
  const steps = [...Map.groupBy(views, ({ step }) => step)].map(([step, own]) => `${own.length} ${step}`).join(', ')
  // A failed node's own status entry shows its failure, so only this summary can say why the node has not been released yet.
  const unreleased = views.find(({ entry, waits }) => entry.failed && waits)
  const waits =
    views.find(({ forPods }) => forPods)?.waits ?? (unreleased && `${unreleased.entry.name} waits: ${unreleased.waits}`)
  const lender = views.find(({ entry }) => entry.lends)?.entry.name
  const state = lender
    ? `${lender} lends a pod to test the change`
    : `${plural(views.length, 'node')} in progress: ${steps}`
  return `${state}${waits === undefined ? '' : `; ${waits}`}`
}
