/**
 * Finds an operation's targets, which are the nodes that are meant to take the pods. They are the changed nodes if the
 * drained ones return, the new nodes if those are replaced, and the staying nodes if those are removed. The same trial
 * tests all three.
 */

import type { TrimmedPod } from '../../../../api/builtin/pod.ts'
import { MAX_RECORDED } from '../../../../api/v1alpha1/availability-status.ts'
import { memoize } from '../../../../base/memoize.ts'
import { isRolledBack } from '../../limits/repair.ts'
import type { ClusterNode } from '../../model.ts'
import { isLeftUnproven } from '../../state/command.ts'
import { isInLedger, isLaunchedSince, notInService } from '../../state/ledger.ts'
import { isInOldPool } from '../../state/make-room.ts'
import { launchedAtOf } from '../../state/out-of-date.ts'
import { completedRestart } from '../../state/restart.ts'
import { differs, momentOf, type RunFacts } from '../../state/run-facts.ts'
import { surges } from '../../state/surge.ts'
import { createdAt } from '../pod-health.ts'
import { nodeNameOf } from '../workloads.ts'

/** Returns false for a scale-up, and for operations that start, stop or destroy the whole cluster. */
export const movesPods = ({ profile, lock: { scale } }: RunFacts): boolean =>
  profile.rollsGroups || profile.changesVersion || (scale !== undefined && scale.to < scale.from)

/** Returns true if the operation checks that its targets can run pods. */
export const checksTargets = (facts: RunFacts): boolean => movesPods(facts) && facts.requires.readyPods

/**
 * Returns the time since which the pods of a node that Kobe has neither changed nor launched count as moved, or
 * undefined if the node is no such target.
 */
function trialSince({ lock: { scale, startedAt } }: RunFacts, { name, machine }: ClusterNode): number | undefined {
  if (scale === undefined) return machine?.command?.trialSince
  return scale.nodes.includes(name) ? undefined : momentOf(startedAt, 0)
}

/** Returns the operation's targets, including the nodes that got its change from an earlier operation. */
export const targetNodes = memoize((facts: RunFacts): ReadonlySet<string> => {
  if (!movesPods(facts)) return new Set()
  const { profile, lock, observed } = facts
  const unproven = new Set(inheritsTargets(facts) ? observed.cluster.status?.unprovenNodes : [])
  const known = observed.members.filter(
    (one) =>
      (trialSince(facts, one) !== undefined && !isInOldPool(observed, one)) ||
      (profile.recordsRestarts && completedRestart(facts, one)) ||
      (isLeftUnproven(one) && lock.changed === undefined) ||
      (unproven.has(one.name) && !differs(facts, one)),
  )
  return new Set([...known.map(({ name }) => name), ...(lock.suspicion?.nodes ?? []), ...(lock.changed ?? [])])
})

/**
 * Returns true if untested targets pass from one operation to the next in `status.unprovenNodes`. A restart records its
 * progress on the Nodes instead, and staying nodes have no change that could be tested later.
 */
export const inheritsTargets = ({ profile }: RunFacts): boolean =>
  !profile.recordsRestarts && profile.fate !== 'Removed'

const NO_NODES: ReadonlySet<string> = new Set()

/**
 * Returns the targets that moved pods have to test. There are none under `allowPendingPods`, which turns off that test
 * but not the service checks.
 */
export const testedTargets = (facts: RunFacts): ReadonlySet<string> =>
  facts.requires.readyPods ? targetNodes(facts) : NO_NODES

/**
 * Returns true if the pod came to its node during the operation. That is always so on a changed or new node, but a
 * staying node may have older replicas of its own.
 */
export function isNewOnItsNode(facts: RunFacts, pod: TrimmedPod): boolean {
  const member = facts.byName.get(nodeNameOf(pod))
  return createdAt(pod) >= ((member && trialSince(facts, member)) ?? 0)
}

/**
 * Returns the replacements that have gone into service for the running batch, and are not recorded as targets yet. They
 * include the group's machines that an autoscaler has launched with the same change, because moved pods land there too.
 * A rollback gets no targets, because a trial would only delay the end of an outage.
 */
export function newReplacements(facts: RunFacts): ClusterNode[] {
  const { profile, batch, lock, observed, entries } = facts
  if (!profile.launchesMachines || batch === undefined || lock.suspicion !== undefined) return []
  const group = facts.byGroup.get(batch.group) ?? []
  if (group.some((one) => isRolledBack(facts, one))) return []
  const { changed = [] } = lock
  // A full list drops its oldest names, and those nodes must not be added again and again.
  const since = changed.length < MAX_RECORDED ? 0 : momentOf(batch.startedAt, 0)
  return group
    .filter((one) => isInLedger(observed, one) || isLaunchedSince(one, lock.startedAt))
    .filter((one) => !entries.has(one.name) && !changed.includes(one.name))
    .filter((one) => one.node !== undefined && (launchedAtOf(one) ?? 0) >= since)
    .filter((one) => !differs(facts, one) && notInService(observed, one) === undefined)
}

/** Returns the names of the replacements that have a Node, and have not gone into service. */
export function lateReplacements({ profile, observed }: RunFacts): string[] {
  if (!profile.launchesMachines) return []
  const late = observed.members.filter((one) => isInLedger(observed, one) && notInService(observed, one) !== undefined)
  return late.flatMap(({ node }) => node?.name ?? [])
}

/** Returns true if a target exists, or will have joined, when these nodes are drained. */
export const hasTargetFor = (facts: RunFacts, members: readonly ClusterNode[]): boolean =>
  facts.assumedTried !== undefined ||
  [...targetNodes(facts)].some((name) => facts.byName.get(name)?.type === 'worker') ||
  (facts.profile.launchesMachines && surges(facts, members))
