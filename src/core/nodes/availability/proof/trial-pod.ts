/** Chooses the pod that a batch moves first while its change is not proven. */

import type { TrimmedPod } from '../../../../api/builtin/pod.ts'
import type { Batch } from '../../../../api/v1alpha1/managed-cluster-status.ts'
import { NodeReason } from '../../../../api/v1alpha1/node-reasons.ts'
import { needsNewPlace } from '../../../drain/filters.ts'
import type { BlockCause } from '../../../drain/model.ts'
import { isCritical, podName, toleratesCordon } from '../../../drain/pod.ts'
import { successorFits } from '../../../placement/successor-fits.ts'
import type { Problem } from '../../state/problem.ts'
import { emptiesNodes } from '../../state/retirement.ts'
import { isForced, type RunFacts } from '../../state/run-facts.ts'
import { keptPods } from '../index.ts'
import { hasMembers } from '../members.ts'
import { isFlapping } from '../pod-health.ts'
import { type WorkloadHealth, workloadHealth } from '../workload-health.ts'
import { findWorkload, isLive, leavingWorkloads, nodeNameOf } from '../workloads.ts'
import { changedNodeNoun } from './moved-pods.ts'
import { hasPodsWaitingForBatch, lacksProof, nodesAwaitingProof, pendingTrial, provingNodes } from './proof.ts'

/** With any other cause, the pod's eviction was refused or has to wait, and the whole drain would wait with it. */
const UNHINDERED: ReadonlySet<BlockCause> = new Set(['NotTried', 'Terminating', 'AwaitsSuccessor'])

/** Each pass of a drain without a trial pod checks its pods against this many of the latest changed nodes. */
const MAX_CHECKED_NODES = 50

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

/** The lowest goes first. Nobody misses a replica, whereas a member moves slowly, and a single pod leaves a gap. */
const riskOf = ({ workload, ready }: WorkloadHealth): number => (ready.length < 2 ? 2 : Number(hasMembers(workload)))

/** Returns `batch.trial` for a pass that evicts. */
export function trialPodOf(facts: RunFacts): Batch['trial'] {
  const { scheduling } = facts.observed
  const stored = facts.batch?.trial
  const pending = pendingTrial(facts)
  const isEvicted = stored !== undefined && (pending === undefined || causeOf(facts, pending) === 'Terminating')
  if (scheduling === undefined || isEvicted || !lacksProof(facts) || isForced(facts)) return stored
  const from = new Set(nodesAwaitingProof(facts).map(({ name }) => name))
  const to = [...provingNodes(facts)].slice(-MAX_CHECKED_NODES)
  const candidates = leavingWorkloads(facts)
    .map((workload) => workloadHealth(facts, workload))
    // Beside a pod that is unready already, a failing successor would say nothing about its node.
    .filter(({ mayBlock, unready }) => mayBlock && unready.length === 0)
    .sort((a, b) => riskOf(a) - riskOf(b))
    .flatMap(({ workload, ready }) =>
      ready.filter((pod) => from.has(nodeNameOf(pod)) && canGoFirst(facts, pod)).map((pod) => ({ pod, workload })),
    )
  const chosen =
    candidates.find(({ pod }) => pod === pending) ??
    candidates.find(({ pod }) => successorFits(scheduling, pod, to)) ??
    // An autoscaler is expected to add a node for it.
    (emptiesNodes(facts) ? candidates[0] : undefined)
  return chosen && { pod: chosen.pod.metadata.uid, workload: chosen.workload.uid }
}

/** An empty node is drained at once, but has to wait for the trial pod of another node of its batch. */
export function dueTrialProblem(facts: RunFacts): Problem | undefined {
  const trial = lacksProof(facts) && !hasPodsWaitingForBatch(facts) ? trialPodOf(facts) : undefined
  const pod = findWorkload(facts, trial?.workload)?.pods.find(({ metadata }) => metadata.uid === trial?.pod)
  if (pod === undefined || !isLive(pod)) return undefined
  return {
    reason: NodeReason.PodsNotReady,
    message: `${podName(pod)} moves first, to show that a ${changedNodeNoun(facts)} runs pods`,
  }
}
