/**
 * Plans the rotation label, the PreferNoSchedule taint and the optional cordon of the nodes outside the current batch.
 * The taint steers evicted pods to nodes that will not be drained later.
 */

import { Label } from '../../../api/v1alpha1/labels.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { needsNewPlace } from '../../drain/filters.ts'
import { lacksProof } from '../availability/proof/proof.ts'
import { trialScores } from '../availability/proof/trial-scores.ts'
import { hasTrials, provingNodes } from '../availability/proof/untried.ts'
import { queuedNodes, workOf } from '../batches/pick-batch.ts'
import { writtenOffNodes } from '../limits/set-aside.ts'
import type { ClusterNode, NodeFacts, RotationLabel } from '../model.ts'
import { type NodeAction, type NodeWrite, nodeFence, releaseNode } from '../state/action.ts'
import { isOfEarlierPart } from '../state/command.ts'
import { carryOver } from '../state/inheritance.ts'
import { notInService, replacementRecordOf } from '../state/ledger.ts'
import { replacementReasons } from '../state/out-of-date.ts'
import { differs, hasMachine, isCordonedInAdvance, isSelected, type RunFacts } from '../state/run-facts.ts'
import type { Step } from '../state/step.ts'
import { spentGuards, unguardNode } from './guards.ts'

/**
 * The most Nodes that one reconcile writes to. A freeze has to wait for these writes. With fewer, a large cluster would need so many
 * reconciles to taint its nodes that they cost more than listing it.
 */
const MAX_NODE_WRITES = 500

/** Returns the write that gives the node this rotation label and the matching taint, or undefined if it already has both. */
export function labelNode(node: NodeFacts, rotation: RotationLabel): NodeWrite | undefined {
  const tainted = rotation !== 'updated' && rotation !== 'uninitialized'
  if (node.labels?.[Label.rotation] === rotation && hasRotationTaint(node) === tainted) return undefined
  return { ...taintNode(node, tainted), rotation }
}

function taintNode(node: NodeFacts, tainted: boolean): Extract<NodeWrite, { kind: 'LabelNode' }> {
  const others = (node.taints ?? []).filter(({ key }) => key !== Label.rotation)
  const taints = tainted ? [...others, { key: Label.rotation, value: 'old', effect: 'PreferNoSchedule' }] : others
  return { kind: 'LabelNode', ...nodeFence(node), taints }
}

/**
 * Returns the write that removes the rotation taint, if the node has it. A rotation label other than `updated` is reset
 * to `uninitialized`. A node without that label, such as one that a restart has tainted, does not get one.
 */
export function untaintNode(node: NodeFacts): NodeWrite | undefined {
  if (!hasRotationTaint(node)) return undefined
  const label = node.labels?.[Label.rotation]
  return label === undefined || label === 'updated' ? taintNode(node, false) : labelNode(node, 'uninitialized')
}

/**
 * Returns the writes that taint the workers that are still to be drained, so that evicted pods prefer the others. That
 * includes the nodes of the next batch, because a pod that tolerates the cordon could otherwise come straight back.
 */
export function taintWaitingNodes(facts: RunFacts, members: readonly ClusterNode[]): NodeAction[] {
  if (facts.profile.drainsPlainly || !facts.observed.scheduling?.pods.some(needsNewPlace)) return []
  const waiting = new Set(members)
  return forNodes(facts, (node, member) => {
    // A pod that tolerates every cordon would otherwise prefer a dead node that is set aside.
    const isAvoided = waiting.has(member) || writtenOffNodes(facts).has(member.name) || divertsTrial(facts, member)
    if (!isAvoided) return untaintNode(node)
    return member.type === 'worker' && !hasRotationTaint(node) ? taintNode(node, true) : undefined
  })
}

/** Returns true for a node of an earlier part of the run, on which a pod that is due for a trial would prove nothing. */
const divertsTrial = (facts: RunFacts, member: ClusterNode): boolean =>
  isOfEarlierPart(member) &&
  hasTrials(facts) &&
  !provingNodes(facts).has(member.name) &&
  (lacksProof(facts) || trialScores(facts).size > 0)

/** Returns the writes that taint the named nodes and untaint all others, so that evicted pods avoid exactly these nodes. */
export const taintOnly = (facts: RunFacts, names: ReadonlySet<string>): NodeAction[] =>
  forNodes(facts, (node) => {
    if (!names.has(node.name)) return untaintNode(node)
    return hasRotationTaint(node) ? undefined : taintNode(node, true)
  })

export const hasRotationTaint = ({ taints = [] }: NodeFacts): boolean =>
  taints.some(({ key }) => key === Label.rotation)

export function forNodes(
  facts: RunFacts,
  actionFor: (node: NodeFacts, member: ClusterNode) => NodeAction | undefined,
): NodeAction[] {
  return facts.observed.members
    .flatMap((member) => (member.node && actionFor(member.node, member)) ?? [])
    .slice(0, MAX_NODE_WRITES)
}

/**
 * Returns the writes that label and taint the nodes that a rotation has yet to replace, and cordon them if
 * `cordonAllOld` is set. It runs before each batch.
 */
export function markOldNodes(facts: RunFacts): NodeAction[] {
  const old = new Set(queuedNodes(workOf(facts)))
  const { cordonAllOld } = facts.observed.operation.spec
  return forNodes(facts, (node, member) => {
    if (!old.has(member)) return unmark(facts, node, member)
    const cordon = cordonAllOld && node.cordon === 'none'
    return labelNode(node, 'old') ?? (cordon ? { kind: 'CordonNode', ...nodeFence(node) } : undefined)
  })
}

/**
 * Returns the writes that remove Kobe's taints and guards from the nodes. It runs at the end of every type of
 * operation, so that it also removes what a force-deleted rotation left behind.
 */
export const unmarkOldNodes = (facts: RunFacts): NodeAction[] =>
  forNodes(facts, (node, member) => {
    // A node whose retirement command has failed keeps all its guards, because the command may still be terminating the machine.
    const guards = facts.profile.fate !== 'Returns' && node.keepsCordon ? [] : spentGuards(node)
    return unguardNode(node, guards) ?? unmark(facts, node, member)
  })

function unmark(facts: RunFacts, node: NodeFacts, member: ClusterNode): NodeAction | undefined {
  if (facts.profile.launchesMachines && isCordonedInAdvance(node)) return releaseNode(node)
  const rotation = labelAtRest(facts, node, member)
  // A replacement may have joined after its batch was given up, so it may still lack the labels and taints of its predecessor.
  return (
    carryOver(node, replacementRecordOf(facts.observed, member)) ??
    (rotation ? labelNode(node, rotation) : untaintNode(node))
  )
}

/**
 * Returns the rotation label for a node that is not waiting to be replaced, or undefined to keep its current label. A
 * node loses the label `updated` once it is outdated, even if the operation does not select it.
 */
function labelAtRest(facts: RunFacts, node: NodeFacts, member: ClusterNode): RotationLabel | undefined {
  const { observed, wanted, groups } = facts
  const isOutdated = (): boolean =>
    replacementReasons(member, { settings: groups.get(member.group)?.settings ?? {} }).length > 0
  if (facts.profile.launchesMachines && wanted.has(member.group) && isSelected(observed, member) && hasMachine(member))
    return differs(facts, member) || isOutdated() || notInService(observed, member) ? 'uninitialized' : 'updated'
  const isStale = node.labels?.[Label.rotation] === 'updated' && isOutdated()
  return isStale ? 'uninitialized' : undefined
}

/**
 * Returns the writes that uncordon the nodes that `cordonAllOld` has cordoned in advance. A freeze may last for days,
 * and pods must be able to schedule meanwhile.
 */
export const liftAdvanceCordons = (facts: RunFacts): NodeAction[] =>
  forNodes(facts, (node) => (isCordonedInAdvance(node) ? releaseNode(node) : undefined))

export const labelling = (actions: readonly NodeAction[], message: string): Step | undefined =>
  actions.length === 0 ? undefined : { actions, reason: NodeReason.Labelling, message }
