/**
 * Decides which nodes a run of `kobe node maintain` blames for its end. The node that happens to be in progress is often
 * not the cause, and a node that is wrongly recorded as failed or as done may never get its patch.
 */

import type { BatchNode } from '../../../api/v1alpha1/batch-status.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { lastBatchNodes } from '../availability/proof/live-nodes.ts'
import type { ClusterNode } from '../model.ts'
import { fallenNodes, isDue, isLeftUnproven, isOfEarlierPart } from '../state/command.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { blamedNodes } from '../state/suspect.ts'

/** The reasons with which a run ends because a node is down. */
const NODE_IS_DOWN: ReadonlySet<string | undefined> = new Set([
  NodeReason.BudgetSpent,
  NodeReason.LateReboot,
  NodeReason.NodeUnreachable,
  NodeReason.NodeSilent,
  NodeReason.PreflightFailed,
  NodeReason.QuorumAtRisk,
])

/** Returns the finished nodes that have stopped the run by going down, if it ends for this reason. */
const stoppedBy = ({ profile, observed }: RunFacts, reason: string | undefined): ClusterNode[] =>
  profile.fate === 'Returns' && NODE_IS_DOWN.has(reason) ? fallenNodes(observed) : []

const isInDoubt = (facts: RunFacts, member: ClusterNode): boolean =>
  (isOfEarlierPart(member) ? isLeftUnproven(member) : !facts.lock.proven) || lastBatchNodes(facts).includes(member.name)

/** Returns those of them that the change has probably broken, because it is unproven or they have only just had it. */
export const suspectFallenNodes = (facts: RunFacts, reason: string | undefined): ClusterNode[] =>
  stoppedBy(facts, reason).filter((member) => isInDoubt(facts, member))

/** Returns the others, once the run has its outcome. They count as failed. */
export const failedFallenNodes = (facts: RunFacts): ClusterNode[] =>
  stoppedBy(facts, facts.lock.outcome?.reason).filter(({ name }) => !blamedNodes(facts.lock).includes(name))

/** The failures before a node's command that lie with that node or its pods. */
const OWN_FAILURES: ReadonlySet<string> = new Set([
  NodeReason.DrainFailed,
  NodeReason.LocalData,
  NodeReason.NodeNotEmpty,
  NodeReason.NodeTimeout,
  NodeReason.NodeWriteRefused,
  NodeReason.NoRoom,
  NodeReason.PodMustStay,
  NodeReason.PodsNotReady,
  NodeReason.PodsPending,
])

/** Returns true if the node's turn has ended before its command, because something elsewhere has stopped the run. */
export const hasGivenWay = (member: ClusterNode | undefined, failed: BatchNode['failed']): boolean =>
  failed !== undefined && member !== undefined && isDue(member) && !OWN_FAILURES.has(failed.reason)

/** Returns the entries of the batch whose nodes have failed themselves. */
export const failedEntries = ({ batch, byName }: RunFacts): BatchNode[] =>
  (batch?.nodes ?? []).filter(({ name, failed }) => failed !== undefined && !hasGivenWay(byName.get(name), failed))
