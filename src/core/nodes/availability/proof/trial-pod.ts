/** Chooses the trial pod, which a batch evicts first and alone to test whether the nodes that were already changed can run pods. */

import type { TrimmedPod } from '../../../../api/builtin/pod.ts'
import type { Batch } from '../../../../api/v1alpha1/batch-status.ts'
import { NodeReason } from '../../../../api/v1alpha1/node-reasons.ts'
import { budgetState } from '../../../drain/budgets.ts'
import { needsNewPlace } from '../../../drain/filters.ts'
import type { BlockCause } from '../../../drain/model.ts'
import { isCritical, podName, toleratesCordon } from '../../../drain/pod.ts'
import type { ClusterNode } from '../../model.ts'
import type { Problem } from '../../state/problem.ts'
import { isForced, podsOn, type RunFacts } from '../../state/run-facts.ts'
import { keptPods } from '../index.ts'
import { hasMembers } from '../members.ts'
import { isFlapping } from '../pod-health.ts'
import { optsIn } from '../start-first.ts'
import { type WorkloadHealth, workloadHealth } from '../workload-health.ts'
import { budgetsCovering, leavingWorkloads, nodeNameOf, type Workload, workloadOfPod } from '../workloads.ts'
import { hasPodsWaitingForBatch, lacksProof, nodesAwaitingProof, pendingTrial } from './proof.ts'
import { fitsOnTarget } from './untried.ts'

const STOPPING: readonly BlockCause[] = ['Terminating', 'LongGracePeriod']

/**
 * The drain states in which a pod may be the trial pod. In any other, its eviction was refused or has to wait, and the
 * whole drain would wait with it.
 */
const UNHINDERED: ReadonlySet<BlockCause> = new Set(['NotTried', ...STOPPING, 'AwaitsSuccessor'])

function causeOf({ byName }: RunFacts, pod: TrimmedPod): BlockCause {
  const blockers = byName.get(nodeNameOf(pod))?.drain?.blockers
  return blockers?.find(({ pods }) => pods?.includes(podName(pod)))?.cause ?? 'NotTried'
}

const canGoFirst = (facts: RunFacts, pod: TrimmedPod): boolean =>
  needsNewPlace(pod) &&
  !isCritical(pod) &&
  !toleratesCordon(pod) &&
  !isFlapping(pod, facts.now) &&
  !keptPods(facts).has(pod.metadata.uid) &&
  UNHINDERED.has(causeOf(facts, pod))

/**
 * Ranks workloads by the risk of moving one of their pods, lowest first: interchangeable replicas (0), members of a
 * database, which move slowly (1), and a single pod, whose move is an outage (2).
 */
const riskOf = ({ workload, ready }: WorkloadHealth): number => (ready.length < 2 ? 2 : Number(hasMembers(workload)))

/** Returns the pods of these workloads that could leave these nodes first, those with the lowest risk ahead. */
const trialCandidates = (facts: RunFacts, workloads: readonly Workload[], from: ReadonlySet<string>) =>
  workloads
    .map((workload) => workloadHealth(facts, workload))
    // Workloads that already have an unready pod are skipped, because the failure of another would say nothing about its node.
    .filter(({ mayBlock, unready }) => mayBlock && unready.length === 0)
    .sort((a, b) => riskOf(a) - riskOf(b))
    .flatMap(({ workload, ready }) =>
      ready
        .filter((pod) => from.has(nodeNameOf(pod)) && canGoFirst(facts, pod))
        .map((pod) => ({ pod, workload, isOutage: ready.length < 2 })),
    )

/** Returns the trial pod that a node would probably give if it were drained next. A closed budget or a rolling update would keep a pod. */
export function foreseenTrial(facts: RunFacts, { name }: ClusterNode): { readonly isOutage: boolean } | undefined {
  if (isForced(facts)) return undefined
  const workloads = new Set(podsOn(facts, name).flatMap((pod) => workloadOfPod(facts, pod) ?? []))
  return trialCandidates(facts, [...workloads], new Set([name])).find(
    ({ pod, workload }) =>
      !optsIn(facts, workload) &&
      budgetsCovering(facts, pod).every((budget) => budgetState(budget) === 'open') &&
      fitsOnTarget(facts, pod),
  )
}

/** Returns the trial pod to store in `batch.trial` before pods are evicted, or undefined if no pod is suitable. */
export function trialPodOf(facts: RunFacts): Batch['trial'] {
  const { scheduling } = facts.observed
  const stored = facts.batch?.trial
  const pending = pendingTrial(facts)
  const isEvicted = stored !== undefined && (pending === undefined || STOPPING.includes(causeOf(facts, pending)))
  if (scheduling === undefined || isEvicted || !lacksProof(facts) || isForced(facts)) return stored
  const from = new Set(nodesAwaitingProof(facts).map(({ name }) => name))
  const candidates = trialCandidates(facts, leavingWorkloads(facts), from)
  const chosen =
    candidates.find(({ pod }) => pod === pending) ??
    candidates.find(({ pod }) => fitsOnTarget(facts, pod)) ??
    // When nodes are removed without replacements, a pod that fits nowhere is acceptable, because an autoscaler is expected to add a node.
    (facts.profile.fate === 'Removed' ? candidates[0] : undefined)
  return chosen && { pod: chosen.pod.metadata.uid, workload: chosen.workload.uid }
}

/**
 * Returns a problem while the batch's trial pod has yet to be evicted. An empty node is drained at once, but must not
 * go down before the trial pod of another node in its batch has moved.
 */
export function dueTrialProblem(facts: RunFacts): Problem | undefined {
  const trial = lacksProof(facts) && !hasPodsWaitingForBatch(facts) ? trialPodOf(facts) : undefined
  const pod = trial && pendingTrial(facts, trial)
  if (pod === undefined) return undefined
  return {
    reason: NodeReason.PodsNotReady,
    message: `${podName(pod)} moves first, to show that a ${facts.profile.words.target} runs pods`,
  }
}
