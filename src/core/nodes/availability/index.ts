/**
 * Decides whether a pod may be evicted now. The pod that a controller creates in place of an evicted one is its
 * successor.
 *
 * `pod-state.ts` gives each pod a state, and `workload-health.ts` counts the states of a workload. `pod-sets.ts` turns
 * those counts into two limits for each set, which is a workload or a Service: `mustStay` Ready pods remain while more
 * are expected to become Ready, and the `floor` is a number of Ready pods that always remain. What an operation must
 * remember, such as each workload's Ready pods before the evictions, is stored in `facts.lock` (`records/`).
 *
 * No batch starts until the workloads of earlier batches (`recovery.ts`) and operations (`records/damage.ts`) are Ready
 * again. A node is not cordoned if its drain would break a floor (`blocking-pods.ts`). During a drain, a pod stays if
 * one of these rules keeps it:
 *
 * 1. The last pod of an admission webhook that selects this pod is moving, or this pod serves such a webhook and has to
 *    go last (`webhook-order.ts`).
 * 2. Its Deployment has opted to start the new pod first, so a rolling update replaces the pod (`start-first.ts`).
 * 3. Its StatefulSet has no PodDisruptionBudget and would not recreate it, because a pod with a lower ordinal on
 *    another node is not Ready.
 * 4. Its budget allowed evictions earlier in the operation, and now allows no disruption at all (`closed-budgets.ts`).
 * 5. Its eviction would leave one of its sets with fewer Ready pods than the table demands. A pod that its successor
 *    will preempt counts as evicted too (`kept-by-sets.ts`).
 * 6. Its workload is served or replicated and has not been tried on a target, and another of its pods moves or soaks (`proof/`).
 * 7. Moved pods fail on targets, or the first of them has yet to stay Ready there for the soak time.
 * 8. The room that Kobe has asked an autoscaler for does not exist yet (`kept-for-room.ts`).
 *
 *   set                                      `mustStay`, while pods are expected     `floor`, always
 *   a workload that wants one pod            none
 *   a workload under a budget                one pod; the budget decides the rest
 *   members, as of a StatefulSet             all but one                             the majority of three or more (`majorityFloor`)
 *   any other workload                       all but what its own update takes down: 25% by default, and at least one pod
 *   also, if its new pods would be refused                                           one pod (`refusals/`)
 *   also, if a scheduled sibling is unready                                          one pod (`sick-workloads.ts`)
 *   a Service over several workloads         one endpoint
 *   the Service of a webhook                                                         the pod that must admit its own successor
 *
 * A group of a LeaderWorkerSet counts as one pod (`groups.ts`).
 *
 * Rules 2 to 7 keep only Ready pods. No set keeps the pods of Jobs, or of workloads that opt out. A drain evicts
 * whatever no rule keeps, and the API server still enforces budgets. These are the exceptions:
 *
 * - A forced drain cordons despite floors, and skips rule 4 and the soak.
 * - Repairs and rollbacks go ahead even if an earlier operation has left workloads with too few Ready pods.
 * - `allowNoRoom` clears `facts.requires.room`, so an Unschedulable successor is waited for only as long as an
 *   autoscaler may still add a node (`records/records.ts`).
 * - `allowPendingPods` clears all of `facts.requires`. A Failing successor is not waited for either, and the wait for
 *   recovery, the floors, and rules 1, 3, 6 and 7 are off.
 * - The plain drain of `kobe node drill` also clears `facts.requires` and skips all of the rules, so that the drill shows
 *   the outage that a missing budget causes.
 *
 * Example: a Deployment without a budget wants two pods, and both run on the node that is drained. One must stay, so
 * pod A is evicted and pod B is kept. While A's successor is Pending, Starting or Failing, it is expected, and B stays.
 * Once it is Ready, B is evicted. If the successor fits only on the drained node, it is not expected: B is evicted, and
 * the plan has warned of that outage.
 */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { memoize } from '../../../base/memoize.ts'
import { podName, refOfPod } from '../../drain/pod.ts'
import type { ClusterNode } from '../model.ts'
import type { NodeAction } from '../state/action.ts'
import type { Problem } from '../state/problem.ts'
import type { RunFacts } from '../state/run-facts.ts'
import {
  type Kept,
  keptByClosedBudgets,
  keptForEarlierMembers,
  keptForRollingUpdates,
  keptForWebhooks,
  notKept,
  type Rule,
} from './eviction-rules.ts'
import { groupOf } from './groups.ts'
import { keptBySets } from './kept-by-sets.ts'
import { keptForRoom } from './kept-for-room.ts'
import { setsOf } from './pod-sets.ts'
import { keptForProof, keptWhileUntried } from './proof/kept-pods.ts'
import { soakingPod } from './proof/proof.ts'
import { dueEarlyTrials } from './proof/untried.ts'
import { hasRestartUnderWay, keptByDrain } from './start-first.ts'
import { lastStartFirstPods, laterMembers, oneAtATime, protectedPods, webhooksLast } from './test-rules.ts'
import { isEndpoint, leavingWorkloads, nodeNameOf, podsOfTestedControllers, workloadOfPod } from './workloads.ts'

type Purpose = 'Drain' | 'EarlyTrial' | 'TestChange' | 'MoveFailingPod' | 'StopDaemon'

const EXEMPT: Rule = () => []

/** A failing pod serves nobody, and a DaemonSet's pod goes down with its machine anyway. Only their budgets protect them. */
const rule = (Drain: Rule, TestChange: Rule): Record<Purpose, Rule> => ({
  Drain,
  // Like the test of a change, an early trial moves Ready pods from nodes outside of the batch.
  EarlyTrial: TestChange,
  TestChange,
  MoveFailingPod: EXEMPT,
  StopDaemon: EXEMPT,
})

/**
 * What protects a pod, by the purpose of its eviction. The rules are applied in this order. If several keep the same
 * pod, the last one gives the reason.
 */
const RULES: readonly Record<Purpose, Rule>[] = [
  // A drain's own filters wait for a pod that is annotated do-not-disrupt (`core/drain/filters.ts`).
  rule(EXEMPT, protectedPods),
  rule(keptForWebhooks, webhooksLast),
  rule(keptForRollingUpdates, lastStartFirstPods),
  rule(keptForEarlierMembers, laterMembers),
  // The test does not fail over a refused eviction, so it leaves a closed budget to the API server.
  rule(keptByClosedBudgets, EXEMPT),
  rule(keptBySets, oneAtATime),
  // Pods that move back must not wait for a proof of the very change that they leave.
  rule(keptWhileUntried, EXEMPT),
  rule(keptForProof, EXEMPT),
]

/** Returns the pods that must not be evicted yet for this purpose. Every eviction is judged here. */
export const keptFrom = (facts: RunFacts, purpose: Purpose, pods: readonly TrimmedPod[]): readonly Kept[] =>
  RULES.reduce<readonly Kept[]>((earlier, rules) => earlier.concat(rules[purpose](facts, earlier, pods)), [])

/** Returns the actions that evict those of the pods that may go now. A drain sends its evictions itself, by `keptPods`. */
export function evictions(
  facts: RunFacts,
  purpose: Exclude<Purpose, 'Drain'>,
  pods: readonly TrimmedPod[],
): NodeAction[] {
  return notKept(pods, keptFrom(facts, purpose, pods)).map((pod) => ({ kind: 'EvictPod', pod: refOfPod(pod) }))
}

/** Returns the pods that the drains of the batch must not evict yet, by UID. */
export const keptPods = memoize((facts: RunFacts): ReadonlyMap<string, Kept> => {
  if (facts.profile.drainsPlainly) return new Map()
  const kept = keptFrom(facts, 'Drain', [])
  // A start-first pod that takes its room makes its predecessor look as if it had none, so the rolling update gives the reason then.
  const all = hasRestartUnderWay(facts) ? [...keptForRoom(facts), ...kept] : [...kept, ...keptForRoom(facts)]
  return new Map(all.map((one) => [one.pod.metadata.uid, one]))
})

/** Returns true if a rule keeps the pod, and its node's drain confirms that it neither has evicted the pod nor is about to. */
export function isKeptNow(facts: RunFacts, pod: TrimmedPod): boolean {
  const member = facts.byName.get(nodeNameOf(pod))
  return member !== undefined && keptByDrain(member).includes(podName(pod)) && keptPods(facts).has(pod.metadata.uid)
}

/** Returns true if the drains are waiting for replacement pods or another condition, rather than for their own evictions. */
export const awaitsSuccessors = (facts: RunFacts): boolean =>
  [...keptPods(facts).values()].some(({ problem }) => problem)

/** Returns what the node's drain is waiting for, or undefined if no pod on the node is waiting. */
export function keptProblem(facts: RunFacts, member: ClusterNode): Problem | undefined {
  // `member.drain` is undefined if the operator has just started and has not planned this drain yet. The pod's node decides then.
  const isKept = (pod: TrimmedPod): boolean =>
    member.drain === undefined ? nodeNameOf(pod) === member.name : keptByDrain(member).includes(podName(pod))
  return [...keptPods(facts).values()].find(({ pod, problem }) => problem && isKept(pod))?.problem
}

/**
 * Returns the pods that must still be Ready for the eviction of the pods with these UIDs to be safe. The API server
 * does not check them during an eviction, so Kobe's view of them must be recent.
 */
export function podsReliedOn(facts: RunFacts, evicted: ReadonlySet<string>): TrimmedPod[] {
  const isEvicted = ({ metadata }: TrimmedPod): boolean => evicted.has(metadata.uid)
  const going = evicted.size === 0 ? [] : leavingWorkloads(facts).flatMap(({ pods }) => pods.filter(isEvicted))
  const staying = [...new Set(going.flatMap((pod) => setsOf(facts, pod)))].flatMap(({ ready, mustStay, floor }) =>
    ready
      .map((pod) => groupOf(facts, pod))
      .filter((group) => !group.some(isEvicted))
      .slice(0, Math.max(mustStay, floor?.count ?? 0))
      .flat(),
  )
  // The test of a changed node and an early trial evict Ready pods outside of any drain, and rely on the other replicas meanwhile.
  const early = dueEarlyTrials(facts).flatMap((pod) => workloadOfPod(facts, pod)?.pods ?? [])
  const siblings = [...podsOfTestedControllers(facts), ...early].filter(isEndpoint)
  return [...new Set([...staying, ...siblings].concat(soakingPod(facts) ?? []))]
}
