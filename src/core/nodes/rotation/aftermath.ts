/**
 * Removes the traces of a failed operation once the affected workload or node has recovered. The traces are records of
 * unhealthy workloads (`status.damage`), ongoing gaps, exclusions from load balancers, and the annotation of suspect
 * nodes. The check runs on each reconcile, so that even a brief recovery counts.
 */

import type { Damage } from '../../../api/v1alpha1/inherited-status.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import type { NodeOperation, NodeOperationStatus } from '../../../api/v1alpha1/node-operation.ts'
import { remainingDamage } from '../availability/records/damage.ts'
import { followedGaps, lastingGaps } from '../gaps/lasting-gaps.ts'
import type { ManagedClusterObserved, NodeFacts, NodesObserved } from '../model.ts'
import {
  AUTOSCALER_GUARDS,
  awaitsNodeChecks,
  awaitsUncordon,
  excludingDaemons,
  unguardNode,
} from '../neighbours/guards.ts'
import { dryRun } from '../preview/dry-run.ts'
import type { NodeWrite } from '../state/action.ts'
import { lockOf } from '../state/held-cluster.ts'
import { hasEnded } from '../state/operation.ts'
import { bounded } from '../state/stored-lists.ts'
import { forgetUncordoned } from '../state/suspect.ts'

/** Returns true if `planAftermath` has anything to check. The caller asks first, because that check needs the cluster's pods. */
export const hasAftermath = ({ cluster, members, operations }: ManagedClusterObserved): boolean =>
  operations.some((operation) => lastingGaps(operation).length > 0) ||
  (lockOf(cluster) === undefined && cluster.status?.damage !== undefined) ||
  members.some(({ node }) => mayReturnToLoadBalancers(node) || node?.suspect === 'UncordonedByHand')

/** A node that waits for health checks stays excluded, because only its run of `kobe node maintain` knows when they have passed. */
const mayReturnToLoadBalancers = (node: NodeFacts | undefined): boolean =>
  node !== undefined &&
  (node.guards?.excludedFor ?? node.annotations?.[Annotation.excludedFor]) !== undefined &&
  !awaitsNodeChecks(node) &&
  !awaitsUncordon(node)

interface Aftermath {
  readonly damage: Damage[] | undefined
  /** The writes that return nodes to the load balancers, or remove the suspect annotation from nodes that somebody has uncordoned. */
  readonly writes: readonly NodeWrite[]
}

/** Returns the new statuses of the ended operations whose workloads have come back, or have gone down since. */
export function planGapRecords(
  observed: Omit<NodesObserved, 'operation'>,
  operations: readonly NodeOperation[],
  now: number,
  lookedAt: number | undefined,
): { readonly operation: NodeOperation; readonly status: NodeOperationStatus }[] {
  const facts = dryRun(observed, { type: 'Rollout' }, now)
  const { cluster } = observed
  // While an operation runs, it records new gaps itself.
  const last = lockOf(cluster) === undefined ? cluster.status?.lastOperation : undefined
  return operations.filter(hasEnded).flatMap((operation) => {
    const damage = operation.metadata.uid === last?.uid ? remainingDamage(facts) : []
    const gaps = followedGaps(facts, operation, damage, lookedAt)
    return gaps === undefined ? [] : { operation, status: { ...operation.status, gaps } }
  })
}

export function planAftermath(observed: Omit<NodesObserved, 'operation'>, now: number): Aftermath {
  const { cluster, members, scheduling } = observed
  const lock = lockOf(cluster)
  const facts = dryRun(observed, { type: 'Rollout' }, now)
  const writes = members.flatMap((member) => {
    const { name, node } = member
    const isIdle = scheduling !== undefined && !lock?.batch?.nodes.some((entry) => entry.name === name)
    const isBack =
      isIdle && node?.ready && mayReturnToLoadBalancers(node) && excludingDaemons(facts, member).length === 0
    return (isBack && unguardNode(node, ['loadBalancers'])) || []
  })
  if (lock !== undefined) return { damage: cluster.status?.damage, writes }
  const unguarded = members.flatMap(
    ({ node }) => (node?.suspect === 'UncordonedByHand' && unguardNode(node, AUTOSCALER_GUARDS)) || [],
  )
  return {
    damage: bounded(remainingDamage(facts)),
    writes: [writes, unguarded].find(({ length }) => length > 0) ?? forgetUncordoned(members),
  }
}
