/**
 * Keeps placeholders from preempting pods. A pod without a PriorityClass gets the cluster's default class, or the
 * priority 0. A placeholder would take the place of pods below that instead of waiting for a new node.
 */

import type { PriorityClass, TrimmedPod } from '../../api/builtin/pod.ts'
import { checkIn, fitsByPreemption, priorityOf, type Search } from './find-place.ts'
import type { SchedulingFacts } from './model.ts'
import { harmlessPriority, isPlaceholder } from './preemption.ts'
import { type Resident, snapshotOf } from './snapshot.ts'

/** Returns the priority below which pods of this class preempt others. Classes that harm no pod all have the same reach. */
function reachOf(facts: SchedulingFacts, { value = 0, preemptionPolicy }: Partial<PriorityClass> = {}): number {
  const harmless = harmlessPriority(facts)
  return preemptionPolicy === 'Never' ? harmless : Math.max(harmless, value)
}

const defaultClass = ({ priorityClasses = [] }: SchedulingFacts): PriorityClass | undefined =>
  priorityClasses.find(({ globalDefault }) => globalDefault)

/**
 * Returns the class that placeholders name: the one that preempts least, if they could preempt a pod without it. Kobe
 * may not create a class. Those of negative value are no choice, because autoscalers may add no node for their pods.
 */
export function placeholderClass(facts: SchedulingFacts): PriorityClass | undefined {
  const byDefault = reachOf(facts, defaultClass(facts))
  if (byDefault === harmlessPriority(facts)) return undefined
  return (facts.priorityClasses ?? [])
    .filter((one) => (one.value ?? 0) >= 0 && reachOf(facts, one) <= byDefault)
    .sort((a, b) => reachOf(facts, a) - reachOf(facts, b) || (a.value ?? 0) - (b.value ?? 0))[0]
}

/**
 * Returns true if the pod's placeholder could preempt pods on an existing node. If the classes cannot be listed, the
 * default class is assumed to be the pod's own, unless that is negative.
 */
export function placeholderPreempts(facts: SchedulingFacts, pod: TrimmedPod, search: Search): boolean {
  const priority =
    facts.priorityClasses === undefined
      ? Math.max(0, priorityOf(pod))
      : reachOf(facts, placeholderClass(facts) ?? defaultClass(facts))
  if (priority <= harmlessPriority(facts)) return false
  const snapshot = snapshotOf(facts)
  const placeholder = { ...pod, spec: { ...pod.spec, priority, preemptionPolicy: 'PreemptLowerPriority' } }
  const check = checkIn(snapshot, placeholder, search)
  const isVictim = (one: Resident): boolean => priorityOf(one.pod) < priority && !isPlaceholder(one.pod, facts.budgets)
  return snapshot.hosts.some(
    (host) => host.exists && host.residents.some(isVictim) && fitsByPreemption(placeholder, host, check),
  )
}
