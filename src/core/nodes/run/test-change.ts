/**
 * Tests whether the change to the nodes is the reason why a service health check keeps failing. The moved pods are
 * Ready, so only an experiment can tell:
 *
 * 1. The batch uncordons its drained nodes.
 * 2. The changed nodes with moved pods are cordoned, and those pods are evicted, a few at a time.
 * 3. If the check then passes for a whole soak time, the nodes stay cordoned as suspect. Otherwise they are uncordoned.
 */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import type { Suspicion } from '../../../api/v1alpha1/proof-status.ts'
import { plural } from '../../../base/plural.ts'
import { controllerKey, podName, refOfPod } from '../../drain/pod.ts'
import { podsByService } from '../../drain/services.ts'
import { createdAt } from '../availability/pod-health.ts'
import { type PodSet, setsOf } from '../availability/pod-sets.ts'
import { soakMs } from '../availability/proof/proof.ts'
import { hasFailedSoaks, hasPassedSoak, movedPodsOnTargets } from '../availability/proof/service-soak.ts'
import { targetNodes } from '../availability/proof/targets.ts'
import { witnessesOf, workloadsOnTrial } from '../availability/proof/untried.ts'
import { podWebhooks } from '../availability/webhooks.ts'
import { disturbedWorkloads, shortfall } from '../availability/workload-health.ts'
import { isReadyPod, nodeNameOf, workloadOfPod } from '../availability/workloads.ts'
import { taintOnly } from '../neighbours/node-labels.ts'
import type { NodeAction } from '../state/action.ts'
import { isCancelled } from '../state/cancellation.ts'
import { serviceChecks } from '../state/checks.ts'
import { named } from '../state/problem.ts'
import { momentOf, type RunFacts } from '../state/run-facts.ts'
import type { Step } from '../state/step.ts'
import { truncate } from '../state/step-view.ts'
import { cordonSuspects, fitsOutside, storeSuspicion, unique, waitingFor } from './suspicion.ts'

/**
 * How long the pods get to leave the changed nodes. The service checks then get as long again, or two soak times if
 * that is longer, to pass.
 */
const TEST_MS = 600_000

export function suspectForService(facts: RunFacts): Step | undefined {
  if (!hasFailedSoaks(facts)) return undefined
  // Workloads that have passed their soak with these checks are not in doubt, so only the pods on trial move back.
  const onTrial = facts.lock.proven ? workloadsOnTrial(facts).flatMap((workload) => witnessesOf(facts, workload)) : []
  const pods = onTrial.length > 0 ? onTrial : movedPodsOnTargets(facts)
  if (pods.length === 0) return undefined
  return storeSuspicion(facts, {
    raisedBy: 'ServiceCheck',
    nodes: unique(pods.map(nodeNameOf)),
    controllers: unique(pods.map(controllerKey)),
    pods: pods.length,
    cause: facts.lock.serviceFailures?.cause ?? '',
  })
}

export function testChange(facts: RunFacts, suspicion: Suspicion): Step {
  if (suspicion.movingSince === undefined)
    return update(facts, { ...suspicion, movingSince: formatTimestamp(facts.now) })
  if (suspicion.movedAt !== undefined) return judge(facts, suspicion)
  const isOver = facts.now >= momentOf(suspicion.movingSince, 0) + TEST_MS || isCancelled(facts.observed)
  const moving = isOver ? undefined : movePods(facts, suspicion)
  return moving ?? update(facts, { ...suspicion, movedAt: new Date(facts.now).toISOString() })
}

const update = (facts: RunFacts, suspicion: Suspicion): Step => ({ ...storeSuspicion(facts, suspicion), notes: [] })

/**
 * Returns the next step in moving pods off the changed nodes, or undefined once every pod that can leave has left and
 * its workload is Ready.
 */
function movePods(facts: RunFacts, suspicion: Suspicion): Step | undefined {
  const changed = targetNodes(facts)
  const { movable = [], pinned = [] } = Object.groupBy(movedPodsOnTargets(facts, suspicion.controllers), (pod) =>
    fitsOutside(facts, pod, changed) ? 'movable' : 'pinned',
  )
  // The replacement of an evicted pod may land on another changed node, which then has to be tested too.
  const nodes = unique([...suspicion.nodes, ...movable.map(nodeNameOf)])
  if (nodes.length > suspicion.nodes.length) return update(facts, { ...suspicion, nodes })
  const isShort = disturbedWorkloads(facts).some(
    (health) => facts.requires.readyPods && shortfall(health, health.baseline) > 0,
  )
  if (movable.length === 0 && !isShort) return undefined
  // On a node that is not cordoned, only pods from before the test are evicted. Their replacements can land on the same
  // node, and would otherwise be evicted over and over.
  const due = movable.filter(
    (pod) =>
      createdAt(pod) < momentOf(suspicion.movingSince, 0) || facts.byName.get(nodeNameOf(pod))?.node?.cordon !== 'none',
  )
  const steps = [
    cordonSuspects(facts, suspicion, pinned),
    taintOnly(facts, changed),
    nextEvictions(facts, webhooksLast(facts, due, isShort)),
  ]
  return {
    ...waitingFor(facts, `${suspicion.cause}; moving pods off ${named(nodes)}, to see whether that helps`),
    actions: movable.length === 0 ? [] : (steps.find(({ length }) => length > 0) ?? []),
  }
}

/**
 * Leaves out the pods of admission webhooks until the other pods have moved and are Ready. Their successors would
 * otherwise be refused, or be created without their sidecars.
 */
function webhooksLast(
  { observed: { scheduling } }: RunFacts,
  pods: readonly TrimmedPod[],
  isShort: boolean,
): readonly TrimmedPod[] {
  const serving = new Set(
    scheduling &&
      podWebhooks(scheduling).flatMap(({ service }) => (service && podsByService(scheduling).get(service)) ?? []),
  )
  const others = pods.filter((pod) => !serving.has(pod))
  return others.length > 0 || isShort ? others : pods
}

/**
 * Evicts at most one Ready pod of each workload and Service at a time, and only once the previous one has a Ready
 * successor. Pods that are not Ready are evicted without that limit.
 */
function nextEvictions(facts: RunFacts, pods: readonly TrimmedPod[]): NodeAction[] {
  const taken = new Set<PodSet>()
  const isBusy = (set: PodSet): boolean =>
    taken.has(set) || set.expected > 0 || set.available <= (set.floor?.count ?? 0)
  return pods
    .toSorted((a, b) => (podName(a) < podName(b) ? -1 : 1))
    .flatMap((pod): NodeAction[] => {
      const sets = isReadyPod(facts, pod) ? setsOf(facts, pod) : []
      const isLast = (workloadOfPod(facts, pod)?.wanted ?? 0) > 1 && sets[0]?.available === 1
      if (isLast || sets.some(isBusy)) return []
      for (const set of sets) taken.add(set)
      return [{ kind: 'EvictPod', pod: refOfPod(pod) }]
    })
}

function judge(facts: RunFacts, suspicion: Suspicion): Step {
  const { cause, nodes, pods = 0 } = suspicion
  const conclude = (culprit: 'Nodes' | 'Workloads', finding: string): Step =>
    update(facts, { ...suspicion, culprit, concluded: true, cause: truncate(`${finding} (${cause})`) })
  const left = movedPodsOnTargets(facts, suspicion.controllers).length
  const where = named(nodes)
  if (left >= pods)
    return conclude(
      'Workloads',
      `the service suffers, and the pods on ${where} could not be moved to test whether the change is the cause`,
    )
  const movedAt = momentOf(suspicion.movedAt, 0)
  // A run may be resumed without its checks.
  const hasChecks = serviceChecks(facts).length > 0
  if (hasChecks && hasPassedSoak(facts, movedAt))
    return conclude('Nodes', `the service suffered while moved pods ran on ${where}, and recovered once they had left`)
  if (!hasChecks || isCancelled(facts.observed))
    return conclude(
      'Nodes',
      `the service suffered while moved pods ran on ${where}, and the test of that was cancelled`,
    )
  if (facts.now < movedAt + Math.max(TEST_MS, 2 * soakMs(facts)))
    return waitingFor(facts, `the moved pods have left ${where}; the service checks now show whether that has helped`)
  const remainder = left === 0 ? '' : `, although ${plural(left, 'pod')} could not leave`
  return conclude('Workloads', `the service suffers, and moving the pods off ${where} did not help${remainder}`)
}
