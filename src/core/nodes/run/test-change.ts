/**
 * Tests whether the change to the nodes is the reason why a service health check keeps failing. The moved pods are
 * Ready, so only an experiment can tell:
 *
 * 1. The batch uncordons its drained nodes.
 * 2. The changed nodes with moved pods are cordoned, and those pods are evicted, a few at a time.
 * 3. If the check then passes for a whole soak time, the nodes stay cordoned as suspect. Otherwise they are uncordoned.
 */

import { formatTimestamp } from '../../../api/timestamp.ts'
import type { Suspicion } from '../../../api/v1alpha1/proof-status.ts'
import { plural } from '../../../base/plural.ts'
import { controllerKey, podName } from '../../drain/pod.ts'
import { keptFrom } from '../availability/index.ts'
import { soakMs } from '../availability/proof/proof.ts'
import { hasFailedSoaks, hasPassedSoak, movedPodsOnTargets } from '../availability/proof/service-soak.ts'
import { targetNodes } from '../availability/proof/targets.ts'
import { witnessesOf, workloadsOnTrial } from '../availability/proof/untried.ts'
import { hasShortWorkload } from '../availability/test-rules.ts'
import { nodeNameOf } from '../availability/workloads.ts'
import { isCancelled } from '../state/cancellation.ts'
import { serviceChecks } from '../state/checks.ts'
import { named } from '../state/problem.ts'
import { momentOf, type RunFacts } from '../state/run-facts.ts'
import type { Step } from '../state/step.ts'
import { truncate } from '../state/step-view.ts'
import { fitsOutside, moveOff, storeSuspicion, unique, waitingFor } from './suspicion.ts'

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
  const held = protectedIn(facts, suspicion).map(({ pod }) => pod)
  const pods = movedPodsOnTargets(facts, suspicion.controllers).filter((pod) => !held.includes(pod))
  const { movable = [], pinned = [] } = Object.groupBy(
    pods.toSorted((a, b) => (podName(a) < podName(b) ? -1 : 1)),
    (pod) => (fitsOutside(facts, pod, changed) ? 'movable' : 'pinned'),
  )
  // The replacement of an evicted pod may land on another changed node, which then has to be tested too.
  const nodes = unique([...suspicion.nodes, ...movable.map(nodeNameOf)])
  if (nodes.length > suspicion.nodes.length) return update(facts, { ...suspicion, nodes })
  if (movable.length === 0 && !hasShortWorkload(facts)) return undefined
  return {
    ...waitingFor(facts, `${suspicion.cause}; moving pods off ${named(nodes)}, to see whether that helps`),
    actions:
      movable.length === 0
        ? []
        : moveOff(facts, suspicion, { purpose: 'TestChange', movable, pinned, targets: changed }),
  }
}

/** Returns the moved pods that are protected from the test for as long as it lasts. */
const protectedIn = (facts: RunFacts, { controllers }: Suspicion) =>
  keptFrom(facts, 'TestChange', movedPodsOnTargets(facts, controllers)).filter(({ problem }) => problem)

function judge(facts: RunFacts, suspicion: Suspicion): Step {
  const { cause, nodes, pods = 0 } = suspicion
  const conclude = (culprit: 'Nodes' | 'Workloads', finding: string): Step =>
    update(facts, { ...suspicion, culprit, concluded: true, cause: truncate(`${finding} (${cause})`) })
  const left = movedPodsOnTargets(facts, suspicion.controllers).length
  const where = named(nodes)
  const [held] = protectedIn(facts, suspicion)
  const because = held?.problem === undefined ? '' : `, because ${held.problem.message}`
  if (left >= pods)
    return conclude(
      'Workloads',
      `the service suffers, and the pods on ${where} could not be moved to test whether the change is the cause${because}`,
    )
  const movedAt = momentOf(suspicion.movedAt, 0)
  const suffered = `the service suffered while moved pods ran on ${where}`
  // A run may be resumed without its checks.
  const hasChecks = serviceChecks(facts).length > 0
  if (hasChecks && hasPassedSoak(facts, movedAt))
    return conclude('Nodes', `${suffered}, and recovered once they had left`)
  if (!hasChecks || isCancelled(facts.observed))
    return conclude('Nodes', `${suffered}, and the test of that was cancelled`)
  if (facts.now < movedAt + Math.max(TEST_MS, 2 * soakMs(facts)))
    return waitingFor(facts, `the moved pods have left ${where}; the service checks now show whether that has helped`)
  const remainder = left === 0 ? '' : `, although ${plural(left, 'pod')} could not leave${because}`
  return conclude('Workloads', `the service suffers, and moving the pods off ${where} did not help${remainder}`)
}
