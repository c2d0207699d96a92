/**
 * The rules that keep pods while Kobe moves them off changed nodes, to test whether the change makes a service check
 * fail. These pods are Ready and are not on a node of the batch, so the rules for drains do not see them.
 */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { isProtected } from '../../drain/do-not-disrupt.ts'
import { podsByService } from '../../drain/services.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { irreplaceableMembers, mustStay } from './blocking-pods.ts'
import { type Kept, notKept, type Rule } from './eviction-rules.ts'
import { type PodSet, setsOf } from './pod-sets.ts'
import { optsIn } from './start-first.ts'
import { podWebhooks } from './webhooks.ts'
import { disturbedWorkloads, healthOfPod, shortfall } from './workload-health.ts'
import { isReadyPod, workloadOfPod } from './workloads.ts'

const goesLater = (pod: TrimmedPod): Kept => ({ pod, problem: undefined })

export const hasShortWorkload = (facts: RunFacts): boolean =>
  facts.requires.readyPods && disturbedWorkloads(facts).some((health) => shortfall(health, health.baseline) > 0)

export const protectedPods: Rule = ({ now }, _earlier, pods) =>
  pods
    .filter((pod) => isProtected(pod, now))
    .map((pod) => ({ pod, problem: mustStay(pod, 'is annotated do-not-disrupt') }))

export const lastStartFirstPods: Rule = (facts, _earlier, pods) =>
  pods.flatMap((pod) => {
    const { workload, ready = [] } = healthOfPod(facts, pod) ?? {}
    const isLast = workload !== undefined && optsIn(facts, workload) && ready.length === 1 && ready[0] === pod
    return isLast ? { pod, problem: mustStay(pod, 'must not stop before its successor has started') } : []
  })

export const laterMembers: Rule = (facts, _earlier, pods) =>
  pods
    .filter((pod) => {
      const workload = workloadOfPod(facts, pod)
      return workload !== undefined && irreplaceableMembers(facts, workload).includes(pod)
    })
    .map(goesLater)

/**
 * Keeps the pods of admission webhooks until the other pods have moved and are Ready. Their successors would otherwise
 * be refused, or be created without their sidecars.
 */
export const webhooksLast: Rule = (facts, earlier, pods) => {
  const { scheduling } = facts.observed
  const serving = new Set(
    scheduling &&
      podWebhooks(scheduling).flatMap(({ service }) => (service && podsByService(scheduling).get(service)) ?? []),
  )
  const othersMove = notKept(pods, earlier).some((pod) => !serving.has(pod)) || hasShortWorkload(facts)
  return othersMove ? pods.filter((pod) => serving.has(pod)).map(goesLater) : []
}

/**
 * Lets at most one Ready pod of each workload and Service go at a time, and only once the previous one has a Ready
 * successor. Pods that are not Ready have no such limit.
 */
export const oneAtATime: Rule = (facts, earlier, pods) => {
  const taken = new Set<PodSet>()
  const isBusy = (set: PodSet): boolean =>
    taken.has(set) || set.expected > 0 || set.available <= (set.floor?.count ?? 0)
  return notKept(pods, earlier).flatMap((pod) => {
    const sets = isReadyPod(facts, pod) ? setsOf(facts, pod) : []
    const isLast = (workloadOfPod(facts, pod)?.wanted ?? 0) > 1 && sets[0]?.available === 1
    if (isLast || sets.some(isBusy)) return goesLater(pod)
    for (const set of sets) taken.add(set)
    return []
  })
}
