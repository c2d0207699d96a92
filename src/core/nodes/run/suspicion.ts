/** Contains the helpers that both tests of suspect nodes share: the test for failing pods, and the test for a failing service check. */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { MAX_RECORDED } from '../../../api/v1alpha1/availability-status.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { Suspicion } from '../../../api/v1alpha1/proof-status.ts'
import { toleratesCordon } from '../../drain/pod.ts'
import { successorFits } from '../../placement/successor-fits.ts'
import { evictions } from '../availability/index.ts'
import { createdAt } from '../availability/pod-health.ts'
import { nodeNameOf } from '../availability/workloads.ts'
import type { NodeFacts } from '../model.ts'
import { taintOnly } from '../neighbours/node-labels.ts'
import type { NodeAction } from '../state/action.ts'
import { setLock } from '../state/held-cluster.ts'
import { named } from '../state/problem.ts'
import { momentOf, type RunFacts } from '../state/run-facts.ts'
import { holding, POLL_MS, report, type Step } from '../state/step.ts'
import { cordonAsSuspect } from '../state/suspect.ts'

/**
 * How long pods may fail on changed nodes before the nodes become suspect. It applies while the change or their
 * workload is on trial, or while other pods wait for a drained node. It applies to the pods of DaemonSets too. It is also how long the eviction of the failing pods is then retried
 * against a PodDisruptionBudget.
 */
export const PATIENCE_MS = 120_000

export const unique = (values: readonly string[]): string[] => [...new Set(values)].sort().slice(0, MAX_RECORDED)

/**
 * Returns a singular noun phrase for what is suspected, such as "the change of node-1". A retirement changes no node,
 * so it says "the state of".
 */
export const subjectOfDoubt = (facts: RunFacts, nodes: readonly string[]): string =>
  `${facts.profile.fate === 'Returns' ? 'the change' : 'the state'} of ${named(nodes)}`

export function storeSuspicion(facts: RunFacts, suspicion: Suspicion): Step {
  return {
    ...report(NodeReason.NodeSuspect, suspicion.cause, 'Warning'),
    actions: [setLock(facts.observed.cluster, { ...facts.lock, suspicion })],
  }
}

export const waitingFor = ({ now }: RunFacts, message: string): Step => ({
  ...holding('Waiting', { reason: NodeReason.NodeSuspect, message }),
  wakeAt: [now + POLL_MS],
})

export const suspectedNodes = ({ byName }: RunFacts, { nodes }: Suspicion): NodeFacts[] =>
  nodes.flatMap((name) => byName.get(name)?.node ?? [])

export function fitsElsewhere(
  { observed: { scheduling } }: RunFacts,
  pod: TrimmedPod,
  excluded: ReadonlySet<string>,
): boolean {
  const others = scheduling?.nodes.map(({ metadata }) => metadata.name).filter((name) => !excluded.has(name)) ?? []
  return scheduling !== undefined && successorFits(scheduling, pod, others)
}

/** Returns true if cordoning the excluded nodes and evicting the pod would move it to another node. */
export const fitsOutside = (facts: RunFacts, pod: TrimmedPod, excluded: ReadonlySet<string>): boolean =>
  !toleratesCordon(pod) && fitsElsewhere(facts, pod, excluded)

interface Move {
  readonly purpose: 'MoveFailingPod' | 'TestChange'
  readonly movable: readonly TrimmedPod[]
  /** The pods that could run nowhere else. Their nodes are not cordoned. */
  readonly pinned: readonly TrimmedPod[]
  readonly targets: ReadonlySet<string>
}

/** Returns the next actions that move pods off the suspect nodes: their cordons, the targets' taints, and then evictions. */
export function moveOff(
  facts: RunFacts,
  suspicion: Suspicion,
  { purpose, movable, pinned, targets }: Move,
): NodeAction[] {
  const cordons = suspectedNodes(facts, suspicion)
    .filter(({ name, cordon, suspect }) => cordon === 'none' && !suspect && !pinned.map(nodeNameOf).includes(name))
    .map((node) => cordonAsSuspect(facts.lock, node))
  // On a node that is not cordoned, only pods from before the test are evicted. Their replacements can land on the same
  // node, and would otherwise be evicted over and over.
  const since = momentOf(suspicion.movingSince, 0)
  const due = movable.filter(
    (pod) => createdAt(pod) < since || facts.byName.get(nodeNameOf(pod))?.node?.cordon !== 'none',
  )
  return [cordons, taintOnly(facts, targets), evictions(facts, purpose, due)].find(({ length }) => length > 0) ?? []
}
