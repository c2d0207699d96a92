/**
 * Watches changed and new nodes until they accept pods and pass their per-node health checks. A node's taints and
 * resources are stored when its batch begins, when a new node goes into service, or when a staying node takes a moved pod,
 * so that later ones can be compared with them.
 */

import { formatTimestamp } from '../../../../api/timestamp.ts'
import { MAX_EVICTED, MAX_RECORDED } from '../../../../api/v1alpha1/availability-status.ts'
import type { NodeHealthCheck } from '../../../../api/v1alpha1/health-check.ts'
import type { ManagedCluster } from '../../../../api/v1alpha1/managed-cluster.ts'
import type { OperationLock } from '../../../../api/v1alpha1/managed-cluster-status.ts'
import { NodeReason } from '../../../../api/v1alpha1/node-reasons.ts'
import { MAX_TAINTS, type WatchedNode } from '../../../../api/v1alpha1/proof-status.ts'
import { memoize } from '../../../../base/memoize.ts'
import { omitUndefined } from '../../../../base/omit-undefined.ts'
import { someOf } from '../../../../base/some-of.ts'
import type { ClusterNode, HealthFacts, NodeFacts } from '../../model.ts'
import { activeChecks, nodeChecks, resultOfCheck } from '../../state/checks.ts'
import { isRetried } from '../../state/command.ts'
import { type Barrier, barrierId, barrierIdsOf, newBarriersOf } from '../../state/in-service.ts'
import { describeLoss, type LostResource, lostResources, offerBefore } from '../../state/offer.ts'
import { overridesOf } from '../../state/overrides.ts'
import { named, type Problem } from '../../state/problem.ts'
import { completedRestart } from '../../state/restart.ts'
import { differs, isServing, momentOf, type RunFacts } from '../../state/run-facts.ts'
import { bounded } from '../../state/stored-lists.ts'
import { blamedNodes, isSuspect } from '../../state/suspect.ts'
import { createdAt } from '../pod-health.ts'
import { nodeNameOf } from '../workloads.ts'
import { lacksProof } from './proof.ts'
import { movedPodsOnTargets } from './service-soak.ts'
import { testedTargets } from './targets.ts'

/** The maximum number of healthy nodes from earlier batches that stay watched until a moved pod has proven the change. */
const MAX_EARLIER_NODES = 50

function newBarriers(facts: RunFacts, { name, taints }: WatchedNode): Barrier[] {
  const node = facts.byName.get(name)?.node
  // A node that is not Ready is ignored here, because the rules for nodes that are down already pause the operation.
  return node?.ready && facts.requires.readyPods ? newBarriersOf(taints, node, overridesOf(facts.observed)) : []
}

function missingResources(facts: RunFacts, { name, offer }: WatchedNode): LostResource[] {
  const node = facts.byName.get(name)?.node
  return node?.ready && facts.requires.readyPods ? lostResources(offer, node.offer, overridesOf(facts.observed)) : []
}

const isClosed = (facts: RunFacts, watched: WatchedNode): boolean =>
  newBarriers(facts, watched).length + missingResources(facts, watched).length > 0

/**
 * Returns the nodes that the operation watches. Before its first batch, these are the nodes that the previous operation
 * left unverified.
 */
export const watchedIn = (lock: OperationLock, { status }: ManagedCluster): readonly WatchedNode[] =>
  lock.watched ?? status?.unverifiedNodes ?? []

const watchedNodes = ({ lock, observed }: RunFacts): readonly WatchedNode[] => watchedIn(lock, observed.cluster)

/** Returns the watched nodes that have been changed and have left their batch. */
export const returnedNodes = memoize((facts: RunFacts): WatchedNode[] =>
  watchedNodes(facts).filter(({ name }) => {
    const member = facts.byName.get(name)
    if (member === undefined || facts.entries.has(name) || isSuspect(member)) return false
    const isInherited = facts.lock.watched === undefined && !facts.profile.recordsRestarts && !differs(facts, member)
    return (
      facts.lock.changed?.includes(name) ||
      testedTargets(facts).has(name) ||
      completedRestart(facts, member) ||
      isInherited
    )
  }),
)

export const lastBatchOf = (nodes: readonly WatchedNode[]): WatchedNode[] =>
  nodes.filter(({ claimedAt }) => claimedAt === nodes.at(-1)?.claimedAt)

/** Returns the changed nodes of the last batch, and those that have left a window last. */
export function lastFinished(facts: RunFacts): WatchedNode[] {
  const returned = returnedNodes(facts)
  const ofWindow = new Set(facts.lock.finished?.map(({ name }) => name))
  // New nodes have other names than the nodes that they replace, so as many of the latest are taken.
  const isRecent = ({ name }: WatchedNode, at: number): boolean =>
    facts.profile.fate === 'Returns' ? ofWindow.has(name) : at >= returned.length - ofWindow.size
  return [...new Set([...lastBatchOf(returned), ...returned.filter(isRecent)])]
}

/**
 * Returns the changed nodes that repel pods with a new taint or condition, or lack a resource. A node that was verified once counts only
 * until the change is proven, because somebody else may taint it later.
 */
export const closedNodes = (facts: RunFacts): WatchedNode[] =>
  returnedNodes(facts).filter((one) => (!one.verified || lacksProof(facts)) && isClosed(facts, one))

export const closedProblem = (facts: RunFacts): Problem | undefined => problemOfClosed(facts, closedNodes(facts))

/** Describes the new taints and conditions of the nodes that have failed after their change, because those may be the cause. */
export function describeClosedFailures(facts: RunFacts): string[] {
  const failed = (facts.batch?.nodes ?? []).filter((one) => one.failed && (one.stopRequestedAt ?? one.upgrade))
  const names = failed.map(({ name }) => name)
  return describeIfClosed(facts, names)
}

/** Describes how these nodes are closed, if they are. That may be why a DaemonSet has no pod there. */
export function describeIfClosed(facts: RunFacts, names: readonly string[]): string[] {
  const closed = watchedNodes(facts).filter((one) => names.includes(one.name) && isClosed(facts, one))
  return [problemOfClosed(facts, closed)?.message ?? []].flat()
}

function problemOfClosed(facts: RunFacts, closed: readonly WatchedNode[]): Problem | undefined {
  const barriers = [
    ...new Map(closed.flatMap((one) => newBarriers(facts, one)).map((one) => [barrierId(one), one])).values(),
  ]
  if (barriers[0] === undefined) {
    const losses = closed.map((one) => `since the change, ${one.name} ${describeLoss(missingResources(facts, one))}`)
    return closed.length === 0 ? undefined : { reason: NodeReason.NodeLacksResources, message: someOf(losses) }
  }
  const causes = barriers.map((one) =>
    one.condition ? `the condition ${one.condition}` : `the taint ${barrierId(one)}`,
  )
  const advice = barriers[0].condition ? '' : ` (if that is intended, add --allow-taint ${barriers[0].key})`
  const message = `${named(closed)} ${closed.length === 1 ? 'takes' : 'take'} no pods since the change, because of ${someOf(causes)}${advice}`
  return { reason: NodeReason.NodeTakesNoPods, message }
}

/** Returns the per-node health checks that the node has not passed yet, with their results. */
export function openNodeChecks(
  facts: RunFacts,
  { name, verified }: WatchedNode,
): { check: NodeHealthCheck; result: HealthFacts }[] {
  // A staying node has had no change that its checks could confirm.
  return (verified || facts.profile.fate === 'Removed' ? [] : nodeChecks(facts))
    .map((check) => ({ check, result: { ...resultOfCheck(facts, check, name), node: name } }))
    .filter(({ result }) => result.passes === 0)
}

const isSound = (facts: RunFacts, watched: WatchedNode): boolean =>
  !isClosed(facts, watched) && openNodeChecks(facts, watched).length === 0

export const isOutOfService = (member: ClusterNode): boolean =>
  isSuspect(member) || !isServing(member) || member.node?.keepsCordon === true

/** Returns true if the node's last change has failed or has not finished, so its current taints may be a result of that change. */
export const isUnsettled = (member: ClusterNode): boolean => isOutOfService(member) || isRetried(member)

/**
 * Returns the watched nodes of earlier batches that a new batch keeps watching. Those that accept pods and pass their
 * checks are marked as verified.
 */
function stillWatched(facts: RunFacts): WatchedNode[] {
  const returned = returnedNodes(facts)
  const sound = new Set(returned.filter((one) => one.verified || isSound(facts, one)))
  const recent = new Set([...lastFinished(facts), ...(lacksProof(facts) ? returned.slice(-MAX_EARLIER_NODES) : [])])
  return watchedNodes(facts).flatMap((one) => {
    if (sound.has(one)) return recent.has(one) ? { ...one, verified: true } : []
    const member = facts.byName.get(one.name)
    return returned.includes(one) || facts.entries.has(one.name) || (member !== undefined && isUnsettled(member))
      ? one
      : []
  })
}

type NodeBaseline = Pick<WatchedNode, 'taints' | 'offer' | 'failedControllers'>

const stateBefore = ({ observed }: RunFacts, node: NodeFacts | undefined): NodeBaseline =>
  omitUndefined<NodeBaseline>({
    taints: bounded(barrierIdsOf(node ?? {}), MAX_TAINTS),
    offer: offerBefore(observed.scheduling, node),
  })

/**
 * Returns `status.operation.watched` for a new batch of these nodes, which records their state before the change. A
 * node that a user's command replaces is recorded too, because its replacement has to offer as much.
 */
export function watchedWith(facts: RunFacts, members: readonly ClusterNode[]): WatchedNode[] {
  const { fate, launchesMachines } = facts.profile
  const earlier = stillWatched(facts).filter(({ name }) => !members.some((member) => member.name === name))
  const claimed = (fate === 'Removed' || launchesMachines ? [] : members).flatMap((member) => {
    const { name, node } = member
    if (node === undefined) return []
    const previous = isUnsettled(member) ? watchedNodes(facts).find((one) => one.name === name) : undefined
    const { taints, offer, failedControllers } = node.beforeChange ?? previous ?? stateBefore(facts, node)
    if (fate === 'Replaced' && offer === undefined) return []
    return omitUndefined<WatchedNode>({ name, claimedAt: formatTimestamp(facts.now), taints, offer, failedControllers })
  })
  return [...earlier.slice(-MAX_RECORDED), ...claimed]
}

/** Returns the `status.operation.watched` with these new or staying nodes, whose present taints and resources are accepted. */
export function watchedWithNew(facts: RunFacts, members: readonly ClusterNode[]): WatchedNode[] {
  const earlier = watchedNodes(facts).filter(({ name }) => !members.some((one) => one.name === name))
  const claimedAt = facts.batch?.startedAt ?? facts.lock.startedAt
  const added = members.map(({ name, node }) => ({ name, claimedAt, ...stateBefore(facts, node) }))
  return [...earlier, ...added].slice(-MAX_EVICTED)
}

/** Returns the staying nodes that have taken a pod from the running batch, and are not watched yet. */
export function newHosts(facts: RunFacts): ClusterNode[] {
  const { profile, batch, lock } = facts
  if (profile.fate !== 'Removed' || batch === undefined || (lock.watched?.length ?? 0) >= MAX_EVICTED) return []
  const moved = movedPodsOnTargets(facts).filter((pod) => createdAt(pod) >= momentOf(batch.startedAt, 0))
  const names = [...new Set(moved.map(nodeNameOf))].filter((name) => !lock.watched?.some((one) => one.name === name))
  return names.flatMap((name) => facts.byName.get(name) ?? [])
}

/** Returns the `status.unverifiedNodes` to write when the operation ends. */
export function unverifiedNodesAfter(facts: RunFacts): WatchedNode[] | undefined {
  const blamed = blamedNodes(facts.lock)
  // If the cluster has health checks with a role, the changed nodes stay unverified, so that a resumed operation waits
  // for those checks even if it has no node left to change.
  const hasChecks = activeChecks(facts).some(({ role }) => role !== undefined)
  const isUnconfirmed = (one: WatchedNode): boolean => hasChecks && returnedNodes(facts).includes(one)
  // A driver may fail only after the operation has stopped, and nothing else records what the node offered.
  const mayLoseResources = (one: WatchedNode): boolean =>
    facts.profile.fate === 'Returns' &&
    one.offer !== undefined &&
    (!one.verified || lacksProof(facts)) &&
    returnedNodes(facts).includes(one)
  const open = watchedNodes(facts).filter((one) => {
    const member = facts.byName.get(one.name)
    if (member === undefined) return false
    if (isUnsettled(member) || blamed.includes(one.name)) return true
    if (facts.lock.outcome?.phase === 'Succeeded') return false
    return (!one.verified && (isUnconfirmed(one) || !isSound(facts, one))) || mayLoseResources(one)
  })
  return bounded(open.map(({ verified: _inDoubt, ...one }) => one))
}

/** Describes the changed nodes that are uncordoned, but take no pods or have not passed their own checks. */
export function describeUnsoundNodes(facts: RunFacts): string[] {
  const unchecked = returnedNodes(facts).flatMap((one) => {
    const checks = named(openNodeChecks(facts, one).map(({ check }) => check))
    return checks ? `${one.name}: it takes pods, but has not passed ${checks}, and stays out of the load balancers` : []
  })
  return [...unchecked, ...[closedProblem(facts)?.message ?? []].flat()]
}

/** Returns the changed nodes of the last batch that began at or before `moment`. */
export function changedLastBefore(facts: RunFacts, moment: number): string[] {
  const before = returnedNodes(facts).filter(({ claimedAt }) => momentOf(claimedAt, 0) <= moment)
  return lastBatchOf(before).map(({ name }) => name)
}
