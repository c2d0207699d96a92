/**
 * Sets and removes guards: the labels and annotations with which Kobe keeps other controllers away from a node that it
 * works on.
 *
 * - `loadBalancers` stops traffic to the node. It normally begins with the cordon, and lasts until the node is released,
 *   its DaemonSet pods are back, and its checks pass. A node that is left cordoned, because its command has failed or
 *   it is suspect, keeps the guard until it is uncordoned.
 * - `scaleDown` keeps the cluster autoscaler from removing the node although it is empty. It normally lasts until the
 *   operation ends. A suspect node keeps it, and so does one that a retirement with `--make-room` has emptied.
 * - `karpenter` does the same for Karpenter, which ignores both the cordon and the cluster autoscaler's annotation.
 * - `repair` keeps Karpenter from replacing the node as unhealthy, for example while it builds a driver.
 *
 * A guard is set only if it is absent, and in the same write as an annotation that records it as Kobe's. Kobe removes
 * only its own guards.
 */

import type { Node } from '../../../api/builtin/node.ts'
import { formatDuration, parseDuration } from '../../../api/duration.ts'
import { parseTimestamp } from '../../../api/timestamp.ts'
import type { BatchNode } from '../../../api/v1alpha1/batch-status.ts'
import { Annotation, Label, OPERATOR_NAME } from '../../../api/v1alpha1/labels.ts'
import { DEFAULT_LOAD_BALANCER_DELAY } from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { DaemonSet } from '../../placement/model.ts'
import { absentDaemons, awaitedDaemonSets, lostDaemons } from '../availability/daemons.ts'
import { isNeededByLoadBalancer } from '../availability/load-balancers.ts'
import type { ClusterNode, Cordon, NodeFacts, NodeGuards } from '../model.ts'
import { type Guard, type GuardChange, type NodeWrite, nodeFence } from '../state/action.ts'
import { nodeChecks } from '../state/checks.ts'
import type { RunFacts } from '../state/run-facts.ts'
import type { NextStep } from '../state/step-view.ts'

export const AUTOSCALER_GUARDS: readonly Guard[] = ['scaleDown', 'karpenter', 'repair']
const GUARDS: readonly Guard[] = ['loadBalancers', ...AUTOSCALER_GUARDS]
const KARPENTER_POOL = 'karpenter.sh/nodepool'

const RECORDS = {
  loadBalancers: Annotation.excludedAt,
  scaleDown: Annotation.scaleDownDisabledBy,
  karpenter: Annotation.karpenterGuardBy,
  repair: Annotation.repairGuardBy,
}

type Entries<Value> = Readonly<Record<string, Value>>

/** This value of `excludedFor` keeps a node out of the load balancers for as long as it is cordoned, by whomever. */
const UNCORDON = 'cordon'

export function guardsOf({ metadata: { labels = {}, annotations = {} }, spec }: Node): NodeGuards {
  const excludedFor = annotations[Annotation.excludedFor]
  const owner = (value: string | undefined, record: string): Cordon => {
    if (value === undefined) return 'none'
    return annotations[record] === undefined ? 'foreign' : 'ours'
  }
  return {
    loadBalancers: owner(labels[Label.excludeFromLoadBalancers], RECORDS.loadBalancers),
    scaleDown: owner(annotations[Annotation.scaleDownDisabled], RECORDS.scaleDown),
    ...(KARPENTER_POOL in labels && {
      karpenter: owner(annotations[Annotation.karpenterDoNotDisrupt], RECORDS.karpenter),
      repair: owner(annotations[Annotation.karpenterDoNotRepair], RECORDS.repair),
    }),
    excludedAt: parseTimestamp(annotations[Annotation.excludedAt]),
    excludedFor: excludedFor === UNCORDON && !spec?.unschedulable ? undefined : excludedFor?.split(','),
  }
}

/** Returns the labels and annotations of the merge patch that adds and removes the given guards. */
export function renderGuards({ add = [], remove = [], excludeFor }: GuardChange, now: number) {
  const entry = (guard: Guard, key: string, value: string): Entries<string | null> => {
    if (add.includes(guard)) return { [key]: value }
    return remove.includes(guard) ? { [key]: null } : {}
  }
  return {
    labels: entry('loadBalancers', Label.excludeFromLoadBalancers, 'true'),
    annotations: {
      // The timestamp includes milliseconds, because `drain.loadBalancerDelay` could otherwise end up to a second early.
      ...entry('loadBalancers', Annotation.excludedAt, new Date(now).toISOString()),
      ...(remove.includes('loadBalancers') && { [Annotation.excludedFor]: null }),
      ...(excludeFor && { [Annotation.excludedFor]: excludeFor.join() }),
      ...entry('scaleDown', Annotation.scaleDownDisabled, 'true'),
      ...entry('scaleDown', Annotation.scaleDownDisabledBy, OPERATOR_NAME),
      ...entry('karpenter', Annotation.karpenterDoNotDisrupt, 'true'),
      ...entry('karpenter', Annotation.karpenterGuardBy, OPERATOR_NAME),
      ...entry('repair', Annotation.karpenterDoNotRepair, 'true'),
      ...entry('repair', Annotation.repairGuardBy, OPERATOR_NAME),
    },
  }
}

/**
 * Returns the guards that a node in progress should have by now. A node that a load balancer needs stays in it until its
 * pod has a successor elsewhere, and at most until the drain ends (`awaitLoadBalancers`).
 */
export const dueGuards = (facts: RunFacts, { name }: NodeFacts): readonly Guard[] =>
  isNeededByLoadBalancer(facts, name) ? AUTOSCALER_GUARDS : GUARDS

/** Returns the wanted guards that the node lacks, or undefined if it has them all. */
export function missingGuards({ guards }: NodeFacts, wanted: readonly Guard[]): { add: Guard[] } | undefined {
  const add = wanted.filter((guard) => guards?.[guard] === 'none')
  return add.length === 0 ? undefined : { add }
}

export function guardNode(node: NodeFacts, wanted: readonly Guard[]): NodeWrite | undefined {
  const missing = missingGuards(node, wanted)
  return missing && { kind: 'GuardNode', ...nodeFence(node), ...missing }
}

/**
 * Returns the write that removes Kobe's own guards from the node, if it has any. If a guard was removed by hand, the
 * annotation that records it as Kobe's is still removed. Otherwise, if someone else set that guard later, Kobe would
 * mistake it for its own.
 */
export function unguardNode(node: NodeFacts, guards = GUARDS): NodeWrite | undefined {
  const isRecorded = (guard: Guard): boolean => node.annotations?.[RECORDS[guard]] !== undefined
  const remove = guards.filter((guard) => node.guards?.[guard] === 'ours' || isRecorded(guard))
  return remove.length === 0 ? undefined : { kind: 'GuardNode', ...nodeFence(node), remove }
}

/**
 * Returns the guards that a node loses when an operation ends. It stays out of the load balancers while it waits for
 * DaemonSets or checks, and while its command is unfinished. An autoscaler must not remove a suspect node, which is to be
 * inspected, nor a retired one that is kept as the way back.
 */
export function spentGuards({ guards, annotations, suspect, cordon, keepsCordon }: NodeFacts): Guard[] {
  const isKept = suspect === 'Cordoned' || (cordon !== 'none' && annotations?.[Annotation.retired] !== undefined)
  const staysExcluded = guards?.excludedFor !== undefined || keepsCordon
  return [...(staysExcluded ? [] : (['loadBalancers'] as const)), ...(isKept ? [] : AUTOSCALER_GUARDS)]
}

export const awaitsUncordon = ({ guards }: NodeFacts): boolean => guards?.excludedFor?.includes(UNCORDON) === true

/** Returns the write that keeps a cordoned node out of the load balancers until somebody uncordons it. */
export function excludeUntilUncordoned(node: NodeFacts): NodeWrite | undefined {
  if (node.guards === undefined || node.guards.loadBalancers === 'foreign' || awaitsUncordon(node)) return undefined
  return { kind: 'GuardNode', ...nodeFence(node), ...missingGuards(node, ['loadBalancers']), excludeFor: [UNCORDON] }
}

/**
 * Returns the write that keeps a node out of the load balancers if its DaemonSet pods did not come back. Such a node
 * takes pods again, but would drop the traffic that load balancers send to it.
 */
export function excludeForDaemons(
  facts: RunFacts,
  { failed }: BatchNode,
  node: NodeFacts | undefined,
): NodeWrite | undefined {
  if (
    failed?.reason !== NodeReason.DaemonSetsNotReady ||
    node?.guards?.loadBalancers !== 'ours' ||
    node.guards.excludedFor
  )
    return undefined
  const excludeFor = lostDaemons(facts, (name) => name === node.name).map(({ set }) => set.metadata.uid)
  return excludeFor.length === 0 ? undefined : { kind: 'GuardNode', ...nodeFence(node), excludeFor }
}

/** This value of `excludedFor` keeps a node out of the load balancers until the checks that judge single nodes have passed for it. */
const NODE_CHECKS = 'checks'

export const awaitsNodeChecks = ({ guards }: NodeFacts): boolean => guards?.excludedFor?.includes(NODE_CHECKS) === true

/**
 * Returns the write that keeps the node out of the load balancers until its health checks pass. It has to precede the
 * uncordon, which would otherwise return the node to the load balancers.
 */
export function excludeForNodeChecks(facts: RunFacts, node: NodeFacts | undefined): NodeWrite | undefined {
  if (node?.guards?.loadBalancers !== 'ours' || awaitsNodeChecks(node) || nodeChecks(facts).length === 0)
    return undefined
  return { kind: 'GuardNode', ...nodeFence(node), excludeFor: [NODE_CHECKS] }
}

/** Returns the DaemonSets whose pods must be Ready on the node before it returns to the load balancers. */
export function excludingDaemons(facts: RunFacts, { name, node }: ClusterNode): DaemonSet[] {
  const uids = node?.guards?.excludedFor
  if (uids === undefined) return []
  const awaited = awaitedDaemonSets(facts).filter(({ metadata }) => uids.includes(metadata.uid))
  return absentDaemons(facts, name, awaited)
}

/**
 * Returns the step that takes a drained node out of the load balancers, or waits for them to stop sending it traffic.
 * Returns undefined once the delay is over. A node that is not Ready does not wait, because it gets no traffic anyway.
 */
export function awaitLoadBalancers({ spec, observed, now }: RunFacts, { node }: ClusterNode): NextStep | undefined {
  const action = node && guardNode(node, ['loadBalancers'])
  if (action !== undefined) return { step: 'Draining', action }
  const { loadBalancers, excludedAt } = node?.guards ?? {}
  if (!node?.ready || loadBalancers !== 'ours' || excludedAt === undefined) return undefined
  const byDefault = observed.scheduling?.services?.some((one) => one.spec?.type === 'LoadBalancer')
    ? DEFAULT_LOAD_BALANCER_DELAY
    : '0s'
  const delayMs = parseDuration(spec.drain.loadBalancerDelay ?? byDefault) ?? 0
  if (delayMs === 0 || now >= excludedAt + delayMs) return undefined
  const waits = `load balancers get ${formatDuration(delayMs)} to take it out (drain.loadBalancerDelay)`
  return { step: 'Draining', waits }
}
