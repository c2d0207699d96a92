/** Judges from the pods that have left the suspect nodes whether those nodes or the workloads are at fault. */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import type { Suspicion } from '../../../api/v1alpha1/proof-status.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { controllerKey } from '../../drain/pod.ts'
import { schedulingFailureOf } from '../../placement/pending-pods.ts'
import { secondsBeforeCrash } from '../availability/pod-health.ts'
import { unreadySuccessors } from '../availability/proof/moved-pods.ts'
import { soakMs } from '../availability/proof/proof.ts'
import { testedTargets } from '../availability/proof/targets.ts'
import { shortfall, workloadHealth } from '../availability/workload-health.ts'
import { findWorkload, nodeNameOf } from '../availability/workloads.ts'
import { isCancelled } from '../state/cancellation.ts'
import { momentOf, nodeDeadline, type RunFacts } from '../state/run-facts.ts'
import { PATIENCE_MS, unique } from './suspicion.ts'

/**
 * The minimum time for which the verdict on nodes or workloads must stay the same, unless the test times out or is
 * cancelled. A pod without a readiness probe is Ready until its first crash, so an earlier verdict could be wrong.
 */
const MIN_FINDING_MS = 10_000

/**
 * Pods that crashed on the suspect nodes must run this many times as long elsewhere before the nodes are blamed. A
 * workload that crashes after a minute on any node would otherwise seem to run there.
 */
const OUTLAST_FACTOR = 1.5

/** Returns the field of a suspicion that says how long its pods ran before they crashed, if any did. */
export function longestRun(pods: readonly TrimmedPod[], known = 0): Pick<Suspicion, 'crashedAfterSeconds'> {
  const seconds = pods.flatMap(secondsBeforeCrash).reduce((longest, one) => Math.max(longest, one), known)
  return seconds === 0 ? {} : { crashedAfterSeconds: seconds }
}

/** Returns the field of a suspicion that says whose pods have failed on which node, with these pods added. */
export function failuresWith(
  pods: readonly TrimmedPod[],
  known: Suspicion['failures'] = [],
): Pick<Suspicion, 'failures'> {
  const byNode = Map.groupBy(pods, nodeNameOf)
  const stored = new Map(known.map(({ name, controllers }) => [name, controllers]))
  const failures = unique([...stored.keys(), ...byNode.keys()]).map((name) => ({
    name,
    controllers: unique([...(stored.get(name) ?? []), ...(byNode.get(name) ?? []).map(controllerKey)]),
  }))
  return { failures }
}

/** Returns the controllers whose pods also fail outside of the nodes in doubt. A pod that is only unready counts once the test is overdue. */
function failingElsewhere(facts: RunFacts, suspicion: Suspicion, isOverdue: boolean): string[] {
  const inDoubt = suspicion.lacksUnchangedNode ? new Set(suspicion.nodes) : testedTargets(facts)
  return suspicion.controllers.filter((uid) =>
    unreadySuccessors(facts, uid)[isOverdue ? 'unready' : 'failing'].some((pod) => !inDoubt.has(nodeNameOf(pod))),
  )
}

/**
 * Clears the nodes against which there is only a pod that fails wherever it runs. Another workload's failure on another
 * node would otherwise keep them cordoned.
 */
function withoutSoundNodes(facts: RunFacts, suspicion: Suspicion, isOverdue: boolean): Suspicion {
  const broken = failingElsewhere(facts, suspicion, isOverdue)
  const cleared = (suspicion.failures ?? []).flatMap(({ name, controllers }) =>
    controllers.every((uid) => broken.includes(uid)) ? name : [],
  )
  const nodes = suspicion.nodes.filter((name) => !cleared.includes(name))
  return cleared.length === 0 || nodes.length === 0 ? suspicion : { ...suspicion, nodes, cleared }
}

/**
 * Returns `Workloads` if every affected workload also fails on unchanged nodes, `Unclear` if it could be tried only
 * on other changed ones and fails there, and otherwise `Nodes`. Returns
 * undefined while replacement pods are still starting, unless `isOverdue` is set.
 */
function culpritOf(facts: RunFacts, suspicion: Suspicion, isOverdue: boolean): Suspicion['culprit'] {
  const { controllers, nodes, lacksUnchangedNode } = suspicion
  const isOnItsWay = (uid: string): boolean => {
    const workload = findWorkload(facts, uid)
    const { unready, failing } = unreadySuccessors(facts, uid)
    const stuck = unready.filter((pod) => failing.includes(pod) || nodes.includes(nodeNameOf(pod)))
    const health = workload && workloadHealth(facts, workload)
    if (stuck.length < unready.length) return true
    return (
      health !== undefined &&
      shortfall(health, health.baseline, (pod) => stuck.includes(pod) || schedulingFailureOf(pod) !== undefined) > 0
    )
  }
  if (failingElsewhere(facts, suspicion, isOverdue).length === controllers.length)
    return lacksUnchangedNode ? 'Unclear' : 'Workloads'
  return !isOverdue && controllers.some(isOnItsWay) ? undefined : 'Nodes'
}

/** Returns the suspicion with the current verdict, which is final once it has lasted long enough. */
export function withCulprit(facts: RunFacts, suspicion: Suspicion): Suspicion {
  const { now, observed } = facts
  const isOverdue = now >= nodeDeadline(facts, suspicion.movingSince)
  const culprit = culpritOf(facts, suspicion, isOverdue)
  const since = culprit === suspicion.culprit ? momentOf(suspicion.culpritSince, now) : now
  const usualMs = Math.min(PATIENCE_MS, Math.max(MIN_FINDING_MS, soakMs(facts)))
  const outlastMs = culprit === 'Nodes' ? (suspicion.crashedAfterSeconds ?? 0) * 1000 * OUTLAST_FACTOR : 0
  const hasLasted = culprit !== undefined && now - since >= Math.max(usualMs, outlastMs)
  if (hasLasted || isOverdue || isCancelled(observed)) {
    const final: Suspicion = { ...suspicion, culprit: culprit ?? 'Nodes', concluded: true }
    return final.culprit === 'Nodes' ? withoutSoundNodes(facts, final, isOverdue) : final
  }
  return omitUndefined<Suspicion>({ ...suspicion, culprit, culpritSince: culprit && formatTimestamp(since) })
}
