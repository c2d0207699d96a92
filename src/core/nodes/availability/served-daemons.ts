/** Keeps a Service from losing the last pod of a DaemonSet for good, when the machines that run those pods go. */

import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { servicesOf } from '../../drain/services.ts'
import { daemonRunsOn } from '../../placement/daemons.ts'
import { isRolledBack } from '../limits/repair.ts'
import { expectedSuccessors } from '../limits/successor-labels.ts'
import type { ClusterNode } from '../model.ts'
import { isNotChosen } from '../state/command.ts'
import { overridesOf } from '../state/overrides.ts'
import { named, type Problem } from '../state/problem.ts'
import { keepsEmptiedNodes } from '../state/profile.ts'
import { isServing, type RunFacts } from '../state/run-facts.ts'
import { awaitedDaemonSets } from './daemons.ts'
import { isReadyPod, nameWithKind, nodeNameOf, podsOfController } from './workloads.ts'

/** Returns a test for whether a node is certain to go: with these nodes, before them, or later in a retirement. */
function leavingWith(facts: RunFacts, going: readonly ClusterNode[]): (name: string) => boolean {
  const { profile, byName, entries, observed } = facts
  return (name) => {
    const member = byName.get(name)
    if (member === undefined) return observed.retired?.some((one) => one.name === name) === true
    return going.includes(member) || entries.has(name) || (keepsEmptiedNodes(profile) && !isNotChosen(member))
  }
}

/**
 * Returns a problem if a DaemonSet behind a Service has Ready pods only on nodes that go for good. Nodes whose
 * replacements are still to come may go, unless those are expected not to run the DaemonSet.
 */
export function lastDaemonsProblem(facts: RunFacts, members: readonly ClusterNode[]): Problem | undefined {
  if (facts.profile.fate === 'Returns' || !facts.requires.readyPods) return undefined
  const going = members.filter((one) => one.type === 'worker' && isServing(one) && !isRolledBack(facts, one))
  const isLeaving = leavingWith(facts, going)
  const stranded = (going.length === 0 ? [] : awaitedDaemonSets(facts)).flatMap((set) => {
    const pods = podsOfController(facts, set.metadata.uid)
    const [service] = pods[0] ? servicesOf(pods[0], facts.observed.scheduling?.services) : []
    if (service === undefined || pods.some((pod) => isReadyPod(facts, pod) && !isLeaving(nodeNameOf(pod)))) return []
    const hosts = pods.filter((pod) => isReadyPod(facts, pod)).map(nodeNameOf)
    const goingHosts = going.filter(({ name }) => hosts.includes(name))
    const successors = expectedSuccessors(facts, goingHosts)
    if (hosts.length === 0 || successors.some((node) => daemonRunsOn(set.spec?.template?.spec ?? {}, node))) return []
    return `${nameWithKind('DaemonSet', set)} serves ${nameWithKind('Service', service)}, and has Ready pods only on ${named(hosts.sort())}`
  })
  const advice = `let it run on a ${facts.profile.words.target}, or annotate it with ${Annotation.waitForReady}=false`
  return stranded.length === 0
    ? undefined
    : { reason: NodeReason.DaemonSetsNotReady, message: `${stranded.join('; ')}: ${advice}` }
}

/**
 * Returns the problem of `lastDaemonsProblem` while these nodes are still to be cordoned, so that they are not drained
 * in vain. With `allowNoRoom`, an autoscaler may yet add the nodes on which the DaemonSet will run.
 */
export function foreseenDaemonsProblem(facts: RunFacts, going: readonly ClusterNode[]): Problem | undefined {
  if (facts.profile.fate === 'Removed' && overridesOf(facts.observed).allowNoRoom) return undefined
  const isAhead = facts.batch === undefined || going.every(({ node }) => node?.mark === undefined)
  return isAhead ? lastDaemonsProblem(facts, going) : undefined
}
