/**
 * Decides which pods a drain evicts now. The usual order is:
 *
 *   pods expected to block   first, so that a drain which fails on them has not disrupted the others
 *   the trial pod            alone, to show that a changed node can run pods
 *   pods without volumes     all at once
 *   pods with volumes        one at a time, each after the volumes of the previous one are detached
 *   critical pods            after the ordinary pods have left
 *
 * An ordinary pod whose eviction is waiting for a retry delays the critical pods, but normally not the other ordinary
 * ones.
 */

import type { TrimmedPod } from '../../api/builtin/pod.ts'
import { hasReadyCondition } from '../../api/node-facts.ts'
import { controllerOf } from '../../api/resource.ts'
import { budgetsOf } from './budgets.ts'
import { hasBudgetOpened, isPermanent } from './memory.ts'
import type { DrainObserved } from './model.ts'
import { claimsOf, isCritical, podName } from './pod.ts'
import { workloadOf } from './returning-pods.ts'

export interface Pending {
  /** The pods to evict. */
  readonly evict: readonly TrimmedPod[]
  /** The pods that the drain only waits for: terminating pods, long jobs, and pods that ask not to be disrupted. */
  readonly wait: readonly TrimmedPod[]
}

type Comparator = (a: TrimmedPod, b: TrimmedPod) => number

interface OrderOptions {
  /** Orders two pods that are both critical or both ordinary. */
  readonly prefer?: Comparator
  /** Returns true for a pod that need not wait for the ordinary pods, even if it is critical. */
  readonly skipsQueue?: (pod: TrimmedPod) => boolean
}

/**
 * Returns a comparator for the order of evictions: critical pods go last, then `prefer` decides, and then the pod's
 * name.
 *
 * IMPORTANT: code that chooses which pods a drain keeps must use this order too. If it kept an ordinary pod so that a
 * critical one could be evicted, the drain would wait for the ordinary pod and never reach the critical one. Sorting by
 * name makes a reconcile whose cache has not seen the last eviction yet choose the same pods again.
 */
export function evictionOrder({ prefer, skipsQueue }: OrderOptions): Comparator {
  const tierOf = (pod: TrimmedPod): number => Number(isCritical(pod) && !skipsQueue?.(pod))
  return (a, b) => tierOf(a) - tierOf(b) || prefer?.(a, b) || (podName(a) < podName(b) ? -1 : 1)
}

export function dueNow(observed: DrainObserved, pending: Pending, now: number): readonly TrimmedPod[] {
  const { evict, wait } = pending
  const { first, last, trial } = observed.successorWait ?? {}
  const isLast = ({ metadata }: TrimmedPod): boolean => last?.has(metadata.uid) === true
  const urgent = urgentPods(
    observed,
    evict.filter((pod) => !isLast(pod)),
  )
  const isUrgent = (pod: TrimmedPod): boolean => urgent.includes(pod) || first?.has(pod.metadata.uid) === true
  const isNext = (pod: TrimmedPod): boolean =>
    trial === undefined || pod.metadata.uid === trial || isUrgent(pod) || !observed.node.reachable
  const due = evict
    .filter(urgent.length > 0 ? isUrgent : isNext)
    .filter((pod) => mayAsk(observed, pod, now) && !isKept(observed, pod))
    .toSorted(evictionOrder({ skipsQueue: (pod) => observed.node.machineOff || isUrgent(pod) }))
  // Nothing runs on a machine that is off, so the order does not matter.
  if (observed.node.machineOff) return due
  const othersLeft = [...evict, ...wait].some((pod) => !isCritical(pod) && !isLast(pod))
  const free = due.filter((pod) => isUrgent(pod) || !(othersLeft && isCritical(pod)))
  const plain = free.filter((pod) => claimsOf(pod).length === 0)
  const withVolumes = free.filter((pod) => claimsOf(pod).length > 0)
  return [...plain, ...(volumeUnderWay(observed, pending) ? [] : withVolumes.slice(0, 1))]
}

/** Returns true if the pod must not be evicted yet, because it waits for a replacement pod. */
export const isKept = ({ successorWait }: DrainObserved, pod: TrimmedPod): boolean =>
  successorWait?.kept.has(pod.metadata.uid) === true

/** Returns the pods to evict before all others: those whose eviction is expected to be refused, and those that must leave before them. */
function urgentPods(observed: DrainObserved, pods: readonly TrimmedPod[]): readonly TrimmedPod[] {
  const { policy, budgets, node } = observed
  if (node.machineOff) return []
  const known = pods.filter((pod) => policy.blockedPods?.includes(podName(pod)))
  const blocked = known.length === 0 && policy.blockedFirst ? underTightBudgets(pods, budgets) : known
  // A blocked pod may belong to a storage operator, which relaxes its PodDisruptionBudget only after the pods that use
  // its volumes have left.
  const mayBeStorage = blocked.some((pod) => !controllerOf(pod)?.apiVersion.startsWith('apps/'))
  const keptForSiblings = new Set(blocked.filter((pod) => isKept(observed, pod)).map(workloadOf))
  return pods.filter(
    (pod) =>
      blocked.includes(pod) || keptForSiblings.has(workloadOf(pod)) || (mayBeStorage && claimsOf(pod).length > 0),
  )
}

function underTightBudgets(pods: readonly TrimmedPod[], budgets: DrainObserved['budgets']): TrimmedPod[] {
  const byBudget = Map.groupBy(
    pods.filter((pod) => hasReadyCondition(pod) && !isCritical(pod)),
    (pod) => budgetsOf(pod, budgets)[0],
  )
  const tight = [...byBudget].filter(([budget, own]) => budget && own.length > (budget.status?.disruptionsAllowed ?? 0))
  const closed = tight.filter(([budget]) => !budget?.status?.disruptionsAllowed)
  return (closed.length > 0 ? closed : tight).flatMap(([, own]) => own)
}

function mayAsk({ memory, budgets }: DrainObserved, pod: TrimmedPod, now: number): boolean {
  const known = memory.get(pod.metadata.uid)
  return (
    (known === undefined || known.notBefore <= now || hasBudgetOpened(known, pod, budgets)) &&
    !isPermanent(known, pod, budgets)
  )
}

/**
 * Returns true while the next pod with volumes has to wait for an earlier one. The earlier pod may still be on the node
 * (evicted or waited for), its volumes may still be attached, or its replacement may not be Ready.
 */
function volumeUnderWay(observed: DrainObserved, { evict, wait }: Pending): boolean {
  if ((observed.holdingClaims ?? observed.unservedClaims)?.length) return true
  const accepted = evict.filter(({ metadata }) => observed.memory.get(metadata.uid)?.last.answer === 'Accepted')
  return [...wait, ...accepted].some((pod) => claimsOf(pod).length > 0) || detaching(observed).length > 0
}

/** Returns the claims whose volumes are still attached to the node although no pod on it uses them. */
export function detaching({ attachedClaims, pods, node }: DrainObserved): readonly string[] {
  if (node.machineOff) return []
  const used = new Set(pods.flatMap(claimsOf))
  return [...attachedClaims].filter((claim) => !used.has(claim)).toSorted()
}
