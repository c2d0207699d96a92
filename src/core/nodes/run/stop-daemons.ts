/**
 * Evicts a node's DaemonSet pods once, right before its machine is ended. A machine that is terminated gives them no
 * signal, so a log shipper would lose what it has not sent yet. Their successors are not waited for.
 */

import { isFinished, type TrimmedPod } from '../../../api/builtin/pod.ts'
import { controllerOf } from '../../../api/resource.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { type BatchNode, MAX_STOPPED_DAEMONS } from '../../../api/v1alpha1/batch-status.ts'
import { Annotation, Label, OPERATOR_NAME } from '../../../api/v1alpha1/labels.ts'
import { someOf } from '../../../base/some-of.ts'
import { hasDrainLabel } from '../../drain/filters.ts'
import { isCritical, isOverdue, podName } from '../../drain/pod.ts'
import { evictions } from '../availability/index.ts'
import { isLive } from '../availability/workloads.ts'
import type { ClusterNode } from '../model.ts'
import { isGoingDown } from '../state/node-progress.ts'
import { isServing, MAX_DAEMON_STOP_MS, momentOf, podsOn, type RunFacts } from '../state/run-facts.ts'
import type { NextStep } from '../state/step-view.ts'

/** The pod annotations that opt a pod in with `true`, and out with `false`. The second is the cluster autoscaler's. */
export const DAEMON_EVICTION_ANNOTATIONS = [
  Annotation.evictDaemon,
  'cluster-autoscaler.kubernetes.io/enable-ds-eviction',
]

/** Critical pods stay by default, because the other pods may need them to send their last data, as they need the network plugin. */
function isToBeStopped(pod: TrimmedPod): boolean {
  if (controllerOf(pod)?.kind !== 'DaemonSet' || !isLive(pod) || hasDrainLabel(pod, 'skip')) return false
  const [choice] = DAEMON_EVICTION_ANNOTATIONS.flatMap((key) => pod.metadata.annotations?.[key] ?? [])
  if (choice !== undefined) return choice.toLowerCase() === 'true'
  return !isCritical(pod) && pod.metadata.labels?.[Label.managedBy] !== OPERATOR_NAME
}

/** Returns the next step of stopping the node's DaemonSet pods, or undefined once they are gone or their time is over. */
export function stopDaemons(facts: RunFacts, member: ClusterNode, entry: BatchNode): NextStep | undefined {
  const { profile, observed, now } = facts
  if (profile.endedBy === 'Nobody' || member.type !== 'worker' || !isServing(member)) return undefined
  const step = 'Draining'
  const { stoppingDaemons } = entry
  const onNode = podsOn(facts, member.name)
  if (stoppingDaemons === undefined) {
    // The pods are stored first, so that they can be told from their successors on the same node.
    const pods = onNode.filter(isToBeStopped).map(({ metadata }) => metadata.uid)
    const since = formatTimestamp(now)
    if (pods.length === 0 || isGoingDown(entry)) return undefined
    return { step, change: { stoppingDaemons: { pods: pods.slice(0, MAX_STOPPED_DAEMONS), since } } }
  }
  const left = onNode
    .filter(({ metadata: { uid } }) => stoppingDaemons.pods.includes(uid) && !observed.refusedEvictions?.has(uid))
    .filter((pod) => !isFinished(pod) && !isOverdue(pod, now))
  if (left.length === 0 || now >= momentOf(stoppingDaemons.since, 0) + MAX_DAEMON_STOP_MS) return undefined
  const waits = `its DaemonSet pods are stopping: ${someOf(left.map(podName))}`
  const [action] = evictions(facts, 'StopDaemon', left.filter(isLive))
  return { step, waits, ...(action && { action }) }
}
