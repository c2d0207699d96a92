/**
 * Keeps placeholders from preempting pods. A pod without a PriorityClass gets the cluster's default class, and with a
 * high default, a placeholder would take the place of other pods instead of waiting for a new node.
 */

import type { PriorityClass, TrimmedPod } from '../../api/builtin/pod.ts'
import { checkIn, fitsByPreemption, priorityOf, type Search } from './find-place.ts'
import type { SchedulingFacts } from './model.ts'
import { snapshotOf } from './snapshot.ts'

/** Returns the priority below which pods of this class preempt others. */
const reachOf = ({ value = 0, preemptionPolicy }: PriorityClass): number => (preemptionPolicy === 'Never' ? 0 : value)

/**
 * Returns the class that placeholders name: the one that preempts least, if the cluster's default class preempts at all.
 * Kobe may not create a class. Those of negative value are no choice, because autoscalers may add no node for their pods.
 */
export function placeholderClass({ priorityClasses = [] }: SchedulingFacts): PriorityClass | undefined {
  if (!priorityClasses.some((one) => one.globalDefault && reachOf(one) > 0)) return undefined
  return priorityClasses
    .filter(({ value = 0 }) => value >= 0)
    .sort((a, b) => reachOf(a) - reachOf(b) || (a.value ?? 0) - (b.value ?? 0))[0]
}

/**
 * Returns true if the pod's placeholder could preempt pods on an existing node. If the classes cannot be listed, the
 * default class is assumed to be the pod's own.
 */
export function placeholderPreempts(facts: SchedulingFacts, pod: TrimmedPod, search: Search): boolean {
  const own = placeholderClass(facts)
  const priority = facts.priorityClasses === undefined ? priorityOf(pod) : own && reachOf(own)
  if (priority === undefined || priority <= 0) return false
  const snapshot = snapshotOf(facts)
  const placeholder = { ...pod, spec: { ...pod.spec, priority, preemptionPolicy: 'PreemptLowerPriority' } }
  const check = checkIn(snapshot, placeholder, search)
  return snapshot.hosts.some((host) => host.exists && fitsByPreemption(placeholder, host, check))
}
