/** Finds the DaemonSets, workloads and pods that still depend on the nodes that `kobe node retire` is about to remove. */

import { hasReadyCondition } from '../../../api/node-facts.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { someOf } from '../../../base/some-of.ts'
import { occupiesNode } from '../../drain/filters.ts'
import { podName, toleratesCordon } from '../../drain/pod.ts'
import { servicesOf } from '../../drain/services.ts'
import { nodeOf } from '../../placement/future-nodes.ts'
import { awaitedDaemonSets } from '../availability/daemons.ts'
import { isFlapping } from '../availability/pod-health.ts'
import { disturbedWorkloads } from '../availability/workload-health.ts'
import { isReadyPod, nameWithKind, nodeNameOf, podsOfController, podsOn } from '../availability/workloads.ts'
import { isStaying } from '../state/command.ts'
import { named, type Problem } from '../state/problem.ts'
import { keepsEmptiedNodes } from '../state/profile.ts'
import type { RunFacts } from '../state/run-facts.ts'

/** Returns a problem if a DaemonSet behind a Service has Ready pods, but none on a node that remains after the retirement. */
export function strandedDaemons(facts: RunFacts): Problem | undefined {
  if (!keepsEmptiedNodes(facts.profile) || !facts.requires.readyPods) return undefined
  const services = facts.observed.scheduling?.services
  const stranded = awaitedDaemonSets(facts).flatMap((set) => {
    const ready = podsOfController(facts, set.metadata.uid).filter((pod) => isReadyPod(facts, pod))
    const [service] = ready[0] ? servicesOf(ready[0], services) : []
    const hosts = ready.flatMap((pod) => facts.byName.get(nodeNameOf(pod)) ?? [])
    return service === undefined || hosts.some(isStaying)
      ? []
      : `${nameWithKind('DaemonSet', set)} serves ${nameWithKind('Service', service)}, and has Ready pods only on chosen nodes`
  })
  const advice = `let it run on a staying node, or annotate it with ${Annotation.waitForReady}=false`
  return stranded.length === 0
    ? undefined
    : { reason: NodeReason.DaemonSetsNotReady, message: `${stranded.join('; ')}: ${advice}` }
}

/**
 * Returns a problem if the successor of an evicted pod is still starting, and a flapping pod (one that has failed
 * repeatedly) hides that. A workload counts as recovered once it has as many Ready pods as before the drain. That
 * earlier count leaves flapping pods out, so a flapping pod that happens to be Ready can make up the number.
 */
export function startingSuccessors(facts: RunFacts): Problem | undefined {
  if (!facts.requires.readyPods) return undefined
  const causes = disturbedWorkloads(facts).flatMap(({ workload, ready, baseline, expected, uncreated }) => {
    const steady = ready.filter((pod) => !isFlapping(pod, facts.now)).length
    const isMasked = steady < ready.length && steady < baseline && !workload.optsOut
    return isMasked && expected + uncreated > 0 ? `${workload.name} has a successor that is not Ready yet` : []
  })
  return causes.length === 0 ? undefined : { reason: NodeReason.PodsNotReady, message: someOf(causes) }
}

/**
 * Returns the names of the retired nodes that are still Ready. If a current node of the cluster has the same name, it
 * is a replacement and does not count.
 */
export const runningRetiredNodes = ({ observed: { retired = [], scheduling }, byName }: RunFacts): string[] =>
  retired.flatMap(({ name }) => {
    const node = scheduling && nodeOf(scheduling, name)
    return node !== undefined && hasReadyCondition(node) && !byName.has(name) ? name : []
  })

/** Returns a problem if these drained nodes have pods again. With `--force`, pods that tolerate the cordon are ignored. */
export function notEmptyProblem(facts: RunFacts, nodes: readonly string[]): Problem | undefined {
  const pods = nodes
    .flatMap((name) => podsOn(facts, name))
    .filter((pod) => occupiesNode(pod) && !(facts.spec.drain.force && toleratesCordon(pod)))
  if (pods.length === 0) return undefined
  const hosts = [...new Set(pods.map(nodeNameOf))]
  const advice = pods.every(toleratesCordon)
    ? 'they tolerate the cordon, so remove that toleration, or add --force to let them go down with the node'
    : `the node was probably uncordoned for a while, so resume with ${hosts.map((name) => `--retry ${name}`).join(' ')}`
  const message = `pods have come back to ${named(hosts)} after the drain (${someOf(pods.map(podName))}): ${advice}`
  return { reason: NodeReason.NodeNotEmpty, message }
}
