/** Keeps a drained node up if pods that tolerate its cordon have come back, and their workload would go down with it. */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { podName } from '../../drain/pod.ts'
import { mustStay } from '../availability/blocking-pods.ts'
import { healthOfPod } from '../availability/workload-health.ts'
import { leavingNodes, nodeNameOf, podsOn } from '../availability/workloads.ts'
import type { ClusterNode } from '../model.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { isForced } from '../state/run-facts.ts'
import type { NextStep } from '../state/step-view.ts'
import { failStep } from '../state/step-view.ts'
import { fitsElsewhere } from './suspicion.ts'

/**
 * Returns a step that keeps the node up if it has the only Ready pods of a workload of two or more. The node waits while
 * another pod may still become Ready elsewhere, and otherwise fails. Pods that fit on no other node do not keep it.
 */
export function keepForReturnedPods(facts: RunFacts, { name, drain }: ClusterNode): NextStep | undefined {
  const { returned = [] } = drain ?? {}
  if (returned.length === 0 || isForced(facts) || facts.entries.get(name)?.upgrade !== undefined) return undefined
  const leaving = new Set(leavingNodes(facts).keys())
  const isLeaving = (pod: TrimmedPod): boolean => leaving.has(nodeNameOf(pod))
  const isLast = (pod: TrimmedPod): boolean => {
    const { mayBlock, workload, ready = [] } = healthOfPod(facts, pod) ?? {}
    return mayBlock === true && (workload?.wanted ?? 0) > 1 && ready.includes(pod) && ready.every(isLeaving)
  }
  const pod = podsOn(facts, name).find(
    (one) => returned.includes(podName(one)) && isLast(one) && fitsElsewhere(facts, one, leaving),
  )
  const health = pod && healthOfPod(facts, pod)
  if (pod === undefined || health === undefined) return undefined
  const why = `has come back despite the cordon, and ${health.workload.name} has no Ready pod on another node`
  if (health.uncreated > 0 || !health.unready.every(isLeaving))
    return { step: 'Draining', waits: mustStay(pod, why).message, forPods: true }
  const advice = `remove its toleration of the cordon, or annotate it with ${Annotation.waitForReady}=false`
  return failStep(NodeReason.PodMustStay, mustStay(pod, `${why}: ${advice}`).message)
}
