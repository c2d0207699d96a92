/**
 * Finds sick workloads: those that want two or more pods, and have one Ready pod and another that is not Ready although
 * its node is. A replacement of the Ready pod would probably fail in the same way, so that pod is not evicted.
 */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { podName } from '../../drain/pod.ts'
import { isPinnedToItsNode } from '../../placement/successor-fits.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { isFlapping } from './pod-health.ts'
import { podState } from './pod-state.ts'
import { creationRefusal } from './refusals/refusals.ts'
import type { WorkloadHealth } from './workload-health.ts'
import { isNodeDown, nodeNameOf, workloadRecords } from './workloads.ts'

export interface Sickness {
  /** Whether the unready pods may only be starting. A drain can then begin, and wait for them. */
  readonly mayPass: boolean
  /** Why the Ready pod is not evicted, as the rest of a sentence that begins with that pod's name. */
  readonly why: string
}

const unreadyOnReadyNodes = (facts: RunFacts, { unreadyOnNodes }: WorkloadHealth): TrimmedPod[] =>
  unreadyOnNodes.filter((pod) => !isNodeDown(facts, nodeNameOf(pod)))

/**
 * Returns true if a pod of the workload has failed to become Ready on a working node. The operation remembers that,
 * because the pod's replacement looks like any starting pod.
 */
export function hasSickPod(facts: RunFacts, health: WorkloadHealth): boolean {
  const { workload, ready } = health
  if (workloadRecords(facts.lock).get(workload.uid)?.sick && ready.length < workload.wanted) return true
  return unreadyOnReadyNodes(facts, health).some((pod) => podState(facts, pod).kind !== 'Starting')
}

/**
 * Returns true if all of these pods can run on only one node. The workload has an outage then in any case, and
 * restarting the node may repair it.
 */
function arePinnedTogether(facts: RunFacts, last: TrimmedPod, others: readonly TrimmedPod[]): boolean {
  const { scheduling } = facts.observed
  const home = nodeNameOf(last)
  if (scheduling === undefined || others.some((pod) => ![home, ''].includes(nodeNameOf(pod)))) return false
  return isPinnedToItsNode(scheduling, last)
}

/** Returns true if a replacement pod has yet to be created, or to be tried by the scheduler. */
const isRecreating = (facts: RunFacts, { workload, uncreated, unready }: WorkloadHealth): boolean =>
  (uncreated > 0 && !creationRefusal(facts, workload)) || unready.some((pod) => podState(facts, pod).kind === 'Pending')

export function sicknessOf(facts: RunFacts, health: WorkloadHealth): Sickness | undefined {
  const { workload, ready, unready, mayBlock } = health
  const last = ready.length === 1 ? ready[0] : undefined
  if (last === undefined || workload.wanted < 2 || !mayBlock || isFlapping(last, facts.now)) return undefined
  const [sick] = unreadyOnReadyNodes(facts, health)
  const hasFailed = hasSickPod(facts, health)
  if (sick === undefined && health.writtenOff.length === 0 && !(hasFailed && isRecreating(facts, health)))
    return undefined
  if (arePinnedTogether(facts, last, unready)) return undefined
  const optOut = `annotate the workload with ${Annotation.waitForReady}=false to accept its outage`
  const override = '--allow-pending-pods also lets it go, but turns off the check that changed nodes run pods'
  return {
    mayPass: !hasFailed && health.writtenOff.length === 0,
    why: `is the last Ready pod of ${workload.name}, and ${describeSick(facts, health, sick)}: repair that, or ${optOut} (${override})`,
  }
}

function describeSick(facts: RunFacts, { writtenOff }: WorkloadHealth, pod: TrimmedPod | undefined): string {
  if (writtenOff.length > 0) return 'another pod needs a node that is set aside'
  if (pod === undefined) return 'another pod is being recreated'
  const state = podState(facts, pod)
  return `${podName(pod)} ${state.kind === 'Failing' ? `fails with ${state.message}` : 'is not Ready'}`
}
