/**
 * The course of a node that is restarted. Its next step is derived from its observed state:
 *
 *   failed or skipped          -> released if it never went down or is back; otherwise it stays cordoned
 *   Node and machine deleted   -> dropped from the batch
 *   running, not yet restarted -> locks -> mark -> cordon -> drain -> load balancers -> locks -> stop, or restart in place
 *   stopped                    -> change (or restore the previous settings) -> start
 *   running again              -> verify: Ready, new boot ID, up to date, etcd healthy, DaemonSets Ready -> uncordon and unmark
 *
 * "Locks" waits for package managers on the node, and "mark" records its boot ID in an annotation. In `kobe node
 * maintain`, the user's command is the restart in place. A machine of an external etcd has no Node, so it is neither
 * marked, cordoned nor drained. It is verified by its state, its settings and its etcd endpoint.
 */

import { parseDuration } from '../../../api/duration.ts'
import type { BatchNode } from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { DEFAULT_REBOOT_TIMEOUT } from '../../../api/v1alpha1/provider-settings.ts'
import { schedulingFailureOf } from '../../placement/pending-pods.ts'
import { daemonsProblem } from '../availability/daemons.ts'
import { displacedPods } from '../availability/evicted-pods.ts'
import { isLeftover } from '../limits/left-out.ts'
import { etcdHealthy, holdsEtcd } from '../limits/quorum.ts'
import type { ClusterNode, NodeFacts } from '../model.ts'
import {
  dueGuards,
  excludeForDaemons,
  excludeForNodeChecks,
  excludeUntilUncordoned,
  guardNode,
  missingGuards,
} from '../neighbours/guards.ts'
import type { CommandFacts, MachineFacts } from '../provider-facts.ts'
import { type Guard, nodeFence, releaseNode } from '../state/action.ts'
import { hasRestarted, isHeld, neverWentDown } from '../state/node-progress.ts'
import { missingData } from '../state/problem.ts'
import { completedRestart, recordsThisRestart, restartIdOf } from '../state/restart.ts'
import {
  deadlineOf,
  differs,
  hasNode,
  isProviderLost,
  isRunning,
  isStopped,
  PROVIDER_PATIENCE_MS,
  type RunFacts,
  reasonsToUpdate,
} from '../state/run-facts.ts'
import { failStep, type NextStep, type NodeWithMachine, skipStep } from '../state/step-view.ts'
import { blamedNodes, cordonAsSuspect, isSuspect, suspectNode } from '../state/suspect.ts'
import { awaitMachine } from './await-machine.ts'
import type { Course, Stage } from './course.ts'
import { drainStep, timedOut } from './drain-step.ts'
import { beforeCordon } from './hook-steps.ts'
import { bringUp, restartsInPlace, takeDown } from './machine-step.ts'

/** The stages that cordon a node. A machine without a Node passes them, as it passes the drain. */
export const cordon: Stage = (facts, member, entry) =>
  member.node && (beforeCordon(facts, member) ?? markAndCordon(facts, entry, member.node))

export const RESTART: Course = {
  column: 'Returns',
  before: [
    // A node of the batch can be left out after the batch has started, for example if the user resumes the run on that very node.
    (_facts, { machine }) => machine?.command?.leftOut && skipStep(machine.command.leftOut.message),
    (facts, member) => awaitMachine(facts, member, 'Claimed'),
    cordon,
    drainStep,
    (facts, member) => awaitMachine(facts, member, 'Draining'),
  ],
  commit,
  after,
  cleanUp,
}

function after(facts: RunFacts, member: ClusterNode | undefined, entry: BatchNode): NextStep | undefined {
  const machine = member?.machine
  if (member === undefined || machine === undefined) return withoutMachine(facts, entry, member)
  if (machine.state === 'Stopped') return whileStopped(facts, entry, { member, machine })
  if (machine.state !== 'Running') return inTransition(facts, entry, machine)
  if (neverWentDown(facts, entry, member)) return undefined
  if (hasRestarted(entry, member) || !hasNode(member)) return verify(facts, entry, member)
  return { step: entry.restoring ? 'Restoring' : 'Verifying', waits: 'it has not reported a new boot ID yet' }
}

function inTransition(facts: RunFacts, entry: BatchNode, { state, activity, command }: MachineFacts): NextStep {
  if (command !== undefined) return commandStep(command, activity)
  const waits = (what: string): string => `its machine is ${what}${activity === undefined ? '' : `: ${activity}`}`
  if (state === 'Stopping') return { step: 'Stopping', waits: waits('stopping') }
  if (state !== 'Starting') return { step: 'Verifying', waits: waits(state) }
  if (restartsInPlace(facts)) return { step: 'Restarting', waits: waits('restarting') }
  return { step: entry.restoring ? 'Restoring' : 'Starting', waits: waits('starting') }
}

function commandStep({ stage }: CommandFacts, waits = ''): NextStep {
  if (stage === 'Failed') return failStep(NodeReason.CommandFailed, waits)
  return { step: stage === 'Running' ? 'Changing' : 'Verifying', waits }
}

/**
 * Returns the step for a node whose machine the provider does not list. The node counts as gone only if the provider
 * and the cluster both answered and both lack it, because a provider's list may be incomplete.
 */
function withoutMachine(
  { observed }: RunFacts,
  { name, machineId }: BatchNode,
  member: ClusterNode | undefined,
): NextStep {
  const step = shownStep(observed, name)
  const unreadable = missingData(observed)
  if (unreadable !== undefined) return { step, waits: unreadable.message }
  if (observed.ungrouped.includes(name)) return { step, waits: 'it no longer belongs to a node group' }
  // A machine of an external etcd has no Node that could show that it still exists, so its etcd membership is checked instead.
  if (member === undefined && observed.etcd?.members.some((one) => one.machineId === machineId))
    return { step, waits: 'the provider does not list its machine, but it is still a member of etcd' }
  if (member === undefined) return { step, gone: true }
  return {
    step,
    waits: 'the provider does not list its machine; if the machine was removed, delete the Node to continue',
  }
}

/**
 * While the Nodes cannot be read, the batch is paused and the previous step is still shown, so that a node that was
 * draining does not appear to be stopping.
 */
function commit(facts: RunFacts, member: ClusterNode | undefined, entry: BatchNode): NextStep {
  if (member?.machine === undefined) return withoutMachine(facts, entry, member)
  const next = takeDown(facts, entry, { member, machine: member.machine })
  return facts.observed.nodesKnown || next.change ? next : { ...next, step: shownStep(facts.observed, entry.name) }
}

const shownStep = ({ operation }: RunFacts['observed'], name: string): NextStep['step'] =>
  operation.status?.nodes?.find((node) => node.name === name)?.step ?? 'Claimed'

/**
 * Returns the next write that marks, cordons and guards the node, or undefined once all are in place. The guards
 * against load balancers and autoscalers are set with the cordon, or on their own if the node was cordoned already.
 */
export function markAndCordon(facts: RunFacts, entry: BatchNode, node: NodeFacts): NextStep | undefined {
  const guards = dueGuards(facts, node)
  const action = guardNode(node, guards)
  return takeNode(entry, node, guards) ?? (action && { step: 'Cordoning', action })
}

/**
 * Returns the step that annotates the node with its boot ID (the mark), and then the one that cordons it. The mark
 * comes first, so that a node that this step has cordoned always has it. A node that someone else has cordoned gets no
 * mark.
 */
export function takeNode(entry: BatchNode, node: NodeFacts, guards: readonly Guard[]): NextStep | undefined {
  if (node.cordon === 'foreign') {
    if (node.mark === undefined) return undefined
    return { step: 'Marking', action: releaseNode(node) }
  }
  const bootId = entry.bootId ?? node.bootId
  if (node.mark !== bootId || node.markFromEarlierRun)
    return { step: 'Marking', action: { kind: 'MarkNode', ...nodeFence(node), bootId } }
  if (node.cordon === 'none')
    return { step: 'Cordoning', action: { kind: 'CordonNode', ...nodeFence(node), ...missingGuards(node, guards) } }
  return undefined
}

function whileStopped(facts: RunFacts, entry: BatchNode, on: NodeWithMachine): NextStep {
  const { node } = on.member
  if ((facts.profile.recordsRestarts || isSuspect(on.member)) && !entry.stopped)
    return { step: 'Starting', change: { stopped: true } }
  if (!facts.observed.nodesKnown || node === undefined) return bringUp(facts, entry, on)
  // Either the provider's state lags or the machine went down again. Kobe waits, because starting the machine now would
  // let a stale Ready condition pass the verification.
  if (hasRestarted(entry, on.member) && node.ready)
    return { step: 'Verifying', waits: 'the provider reports it as stopped, but its Node is Ready with a new boot ID' }
  // The stopped node is cordoned before it is started, so that no pod is scheduled on it before it is verified.
  return markAndCordon(facts, entry, node) ?? bringUp(facts, entry, on)
}

/**
 * Returns a step that waits until the node is Ready and, if it hosts etcd, until etcd is healthy. Returns undefined
 * once both are. The etcd members for which `comesNext` returns true may still be down.
 */
export function awaitHealth(
  facts: RunFacts,
  member: ClusterNode,
  comesNext: (other: ClusterNode) => boolean,
): NextStep | undefined {
  if (hasNode(member) && member.node?.ready !== true) return { step: 'Verifying', waits: 'it is not Ready yet' }
  if (!holdsEtcd(facts, member) || etcdHealthy(facts, comesNext)) return undefined
  return { step: 'Verifying', waits: 'etcd is not healthy yet' }
}

/** Names the disk that a restored machine keeps, if it has the wanted size while others of its group are still smaller. */
function grownDisk(facts: RunFacts, { group, machine }: ClusterNode): string {
  const size = machine?.settings.rootDiskSizeGB
  if (size === undefined || size !== facts.wanted.get(group)?.rootDiskSizeGB) return ''
  const hasGrown = facts.byGroup.get(group)?.some((other) => (other.machine?.settings.rootDiskSizeGB ?? size) < size)
  return hasGrown ? ` but the new root disk of ${size} GB` : ''
}

function verify(facts: RunFacts, entry: BatchNode, member: ClusterNode): NextStep {
  // An etcd member that an earlier run left stopped is not waited for, because two such members are brought back one after the other.
  const waiting = awaitHealth(facts, member, (other) => isStopped(other) && isLeftover(facts, other))
  if (waiting !== undefined) return waiting
  if (entry.restoring) {
    const cause = entry.restoreCause ?? 'it could not start with the new ones'
    return failStep(
      NodeReason.Restored,
      `running with its previous settings${grownDisk(facts, member)}, because ${cause}`,
    )
  }
  if (differs(facts, member))
    return failStep(
      NodeReason.SettingsNotTaken,
      `it restarted but still differs from the desired settings: the provider reports ${reasonsToUpdate(facts, member).join('; ')}`,
    )
  return awaitDaemons(facts, member) ?? finish(facts, member)
}

/** Returns a step that waits for the node's DaemonSet pods, or undefined once they are Ready again. */
export function awaitDaemons(facts: RunFacts, member: ClusterNode): NextStep | undefined {
  const { name, node } = member
  if (node !== undefined && blamedNodes(facts.lock).includes(name)) return endAsSuspect(facts, member, node)
  const problem = daemonsProblem(facts, (other) => other === name)
  if (problem === undefined) return undefined
  if (facts.now >= deadlineOf(facts, name)) return timedOut(facts, problem)
  const waiting = { step: 'Verifying', waits: problem.message, forPods: true } as const
  if (node?.cordon !== 'ours' || !displacedPods(facts).some(schedulingFailureOf)) return waiting
  // The node is uncordoned early, because a DaemonSet pod may depend on a Pending pod that needs this node. It stays
  // out of the load balancers meanwhile.
  return { ...waiting, action: { ...releaseNode(node), remove: [] } }
}

/**
 * Ends the turn of a node that has become suspect before its uncordon. It ends up like one that became suspect
 * afterwards, but never takes pods or traffic in between.
 */
function endAsSuspect(facts: RunFacts, member: ClusterNode, node: NodeFacts): NextStep {
  const action =
    (node.cordon !== 'foreign' && !isSuspect(member) && cordonAsSuspect(facts.lock, node)) ||
    (node.guards?.loadBalancers === 'ours' && excludeUntilUncordoned(node))
  if (action) return { step: 'Verifying', action }
  const record = restartRecord(facts, node)
  if (record === undefined && !isHeld(node)) return { step: 'Verifying', done: true }
  return { step: 'Verifying', action: { ...releaseNode(node), uncordon: false, remove: [], ...record } }
}

/** Returns the fields of a release that record the node's restart, or undefined if none has to be recorded. */
function restartRecord(facts: RunFacts, node: NodeFacts): { restartId: string; sameBoot?: true } | undefined {
  const restartId = restartIdOf(facts)
  if (restartId === undefined || recordsThisRestart(facts, node)) return undefined
  const sameBoot = node.bootId === facts.entries.get(node.name)?.bootId
  return { restartId, ...(sameBoot && { sameBoot }) }
}

/**
 * Returns the name of a node's last step. It is not `Uncordoning` if somebody else cordoned the node, because Kobe
 * leaves that cordon in place.
 */
const lastStep = (node: NodeFacts | undefined): NextStep['step'] =>
  node?.cordon === 'foreign' ? 'Verifying' : 'Uncordoning'

function finish(facts: RunFacts, member: ClusterNode): NextStep {
  const exclusion = excludeForNodeChecks(facts, member.node)
  if (exclusion !== undefined) return { step: 'Verifying', action: exclusion }
  if (isSuspect(member)) return uncordon(member)
  const { node } = member
  const record = node && !completedRestart(facts, member) && restartRecord(facts, node)
  return node && record ? { step: lastStep(node), action: { ...releaseNode(node), ...record } } : uncordon(member)
}

export function uncordon({ node }: ClusterNode): NextStep {
  if (node?.suspect === 'Cordoned') return { step: 'Uncordoning', action: suspectNode(node, 'Uncordon') }
  return node !== undefined && isHeld(node)
    ? { step: lastStep(node), action: releaseNode(node) }
    : { step: lastStep(node), done: true }
}

function cleanUp(facts: RunFacts, member: ClusterNode | undefined, entry: BatchNode): NextStep {
  const step = entry.failed === undefined ? 'Skipped' : 'Failed'
  const unreadable = missingData(facts.observed)
  // While the machines cannot be read, a skipped node waits, because it has to be uncordoned before the run goes on. It
  // stops waiting once the provider counts as lost. A failed node need not wait for the machines, because its failure
  // ends the run, and the run's cleanup releases it.
  if (unreadable !== undefined && (!facts.observed.nodesKnown || (step === 'Skipped' && !isProviderLost(facts))))
    return { step, waits: unreadable.message }
  if (member?.machine?.command?.stage === 'Running') return { step, waits: 'its command is still running' }
  const action = excludeForDaemons(facts, entry, member?.node)
  return { step, ...(action ? { action } : releaseIfUp(facts, entry, member)) }
}

function releaseIfUp(facts: RunFacts, entry: BatchNode, member: ClusterNode | undefined): Omit<NextStep, 'step'> {
  if (member?.node === undefined || !isHeld(member.node)) return { settled: true }
  // A node also counts as back without a new boot ID if it has been running undisturbed, because a provider may report
  // a stop that never happened.
  const stayedUp = isRunning(member) && member.machine?.undisturbed === true
  const isBack = member.node.ready && (hasRestarted(entry, member) || stayedUp)
  if (isRestartPending(facts, entry, member)) return { waits: 'the requested restart may still happen' }
  if (!isBack && !neverWentDown(facts, entry, member)) return { settled: true }
  if (!isBack && mayStillGoDown(entry, member.machine)) return { waits: 'the provider may still take the machine down' }
  return { action: releaseNode(member.node) }
}

/**
 * Returns true if an earlier request may still stop or terminate the machine. An operator that has taken over from
 * another does not know the outcome of that request, so it waits until any effect would be visible.
 */
export const mayStillGoDown = (entry: BatchNode, machine: MachineFacts | undefined): boolean =>
  machine?.mayGoDown ??
  ((entry.stopRequestedAt ?? entry.terminateRequestedAt) !== undefined && machine?.undisturbed !== true)

/**
 * Returns true if a requested restart in place may still happen, since such a request cannot be withdrawn. The wait
 * covers two reboot timeouts: one for the reboot Job to start, and one for it to take the node down.
 */
function isRestartPending(facts: RunFacts, entry: BatchNode, member: ClusterNode): boolean {
  if (!restartsInPlace(facts) || member.machine?.state !== 'Starting') return false
  if (!member.node?.ready || hasRestarted(entry, member)) return false
  const timeoutMs = parseDuration(facts.spec.provider.reboot?.timeout ?? DEFAULT_REBOOT_TIMEOUT) ?? 0
  return facts.now < deadlineOf(facts, entry.name) + 2 * timeoutMs + PROVIDER_PATIENCE_MS
}
