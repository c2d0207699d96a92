/**
 * Chooses one pod of each untried workload on the later nodes of a retirement. Those nodes are cordoned already, so
 * these pods can move along with the running batch, and all workloads share one soak before the first machine goes.
 */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { MAX_RECORDED } from '../../../api/v1alpha1/availability-status.ts'
import { budgetState } from '../../drain/budgets.ts'
import { needsNewPlace } from '../../drain/filters.ts'
import { controllerKey, podName } from '../../drain/pod.ts'
import type { PodPlacement } from '../../placement/model.ts'
import { placePods } from '../../placement/place-pods.ts'
import { isPrimary } from '../availability/members.ts'
import { isUntried, witnessesOf } from '../availability/proof/untried.ts'
import { creationRefusal } from '../availability/refusals/refusals.ts'
import { optsIn } from '../availability/start-first.ts'
import { workloadHealth } from '../availability/workload-health.ts'
import { allWorkloads, budgetsCovering, leavingNodes, nodeNameOf, type Workload } from '../availability/workloads.ts'
import { upcomingNodes } from '../batches/pick-batch.ts'
import { placementRequest } from '../limits/room.ts'
import { setLock } from '../state/held-cluster.ts'
import { isForced, type RunFacts } from '../state/run-facts.ts'
import type { Step } from '../state/step.ts'

/** The most later nodes whose pods are placed to find out which of them have room. */
const MAX_NODES = 50

/** Returns true if the workload is whole, can spare a pod, and has none that the running batch moves anyway. */
function canGoEarly(facts: RunFacts, workload: Workload): boolean {
  if (workload.wanted < 2 || !isUntried(facts, workload) || witnessesOf(facts, workload).length > 0) return false
  const { ready, unready } = workloadHealth(facts, workload)
  return (
    ready.length >= workload.wanted &&
    unready.length === 0 &&
    !workload.pods.some((pod) => leavingNodes(facts).has(nodeNameOf(pod))) &&
    !optsIn(facts, workload) &&
    !creationRefusal(facts, workload)
  )
}

const hasFreeRoom = ({ verdict, needsRoom, preemption, placeholders }: PodPlacement): boolean =>
  verdict === 'Fits' && !needsRoom && !preemption && !placeholders?.length

function choosePods(facts: RunFacts): TrimmedPod[] {
  const { scheduling } = facts.observed
  const later = new Map(upcomingNodes(facts).flatMap((one) => (one.node?.cordon === 'none' ? [] : [[one.name, one]])))
  const mayMove = (pod: TrimmedPod): boolean =>
    later.has(nodeNameOf(pod)) &&
    needsNewPlace(pod) &&
    // A placeholder keeps this pod's room until its own node is drained, so the pod would find none.
    !facts.observed.placeholders?.has(pod.metadata.uid) &&
    !isPrimary(facts, pod) &&
    budgetsCovering(facts, pod).every((budget) => budgetState(budget) === 'open')
  const pods = allWorkloads(facts).flatMap((one) => (canGoEarly(facts, one) && one.pods.find(mayMove)) || [])
  const nodes = [...new Set(pods.map(nodeNameOf))].slice(0, MAX_NODES).flatMap((name) => later.get(name) ?? [])
  if (scheduling === undefined || nodes.length === 0) return []
  const placements = placePods(scheduling, placementRequest(facts, [...leavingNodes(facts).values(), ...nodes]))
  // The pods of the running batch must not lose their room to those that go early.
  if (placements.some((one) => leavingNodes(facts).has(one.from) && one.verdict === 'DoesNotFit')) return []
  const fitting = new Set(placements.filter(hasFreeRoom).map(({ pod }) => pod))
  return pods.filter((pod) => fitting.has(podName(pod))).slice(0, MAX_RECORDED)
}

/** Stores the batch's early trials in place of its first evictions after the proof. `records.ts` then evicts those pods too. */
export function withEarlyTrials(facts: RunFacts, step: Step): Step {
  const { lock, batch, observed } = facts
  const evicts = step.actions?.some(({ kind }) => kind === 'DrainNode')
  if (!evicts || !lock.proven || batch === undefined || batch.earlyTrials !== undefined || isForced(facts)) return step
  const earlyTrials = choosePods(facts).map((pod) => ({ pod: pod.metadata.uid, controller: controllerKey(pod) }))
  return { ...step, actions: [setLock(observed.cluster, { ...lock, batch: { ...batch, earlyTrials } })] }
}
