/**
 * No batch starts, and no operation succeeds, while pods that it evicted have no node or fail on it. Their successors are recognized by their
 * controller, which is stored in the claim before the eviction, so an operator that takes over knows them too.
 */

import { type ContainerStatus, containerStatusesOf, type TrimmedPod } from '../../../api/builtin/pod.ts'
import { hasReadyCondition } from '../../../api/node-facts.ts'
import { isDeleting } from '../../../api/resource.ts'
import { parseTimestamp } from '../../../api/timestamp.ts'
import { MAX_EVICTED, type OperationHolder } from '../../../api/v1alpha1/managed-cluster-status.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { memoize } from '../../../base/memoize.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { controllerOf, isFinished, podName } from '../../drain/pod.ts'
import type { SchedulingFacts } from '../../placement/model.ts'
import { judgePod, schedulingFailureOf } from '../../placement/pending-pods.ts'
import { someOf } from '../../some-of.ts'
import { setHolder } from '../cluster/held-cluster.ts'
import { overridesOf } from '../run/overrides.ts'
import { isServing, type RunFacts } from '../run/run-facts.ts'
import type { Step } from '../run/step.ts'
import { podsGivenUp } from './local-data.ts'
import type { Problem } from './problem.ts'

type Evicted = NonNullable<OperationHolder['evicted']>[number]

/** A pod that the scheduler has not tried yet counts too. One with a scheduling gate does not, because it is not asking for a node. */
const lacksNode = (pod: TrimmedPod): boolean =>
  !pod.spec?.nodeName &&
  !isFinished(pod) &&
  !isDeleting(pod) &&
  !pod.status?.conditions?.some(({ reason }) => reason === 'SchedulingGated')

/** Reasons for which the kubelet keeps retrying a container. A pod that is only slow to become Ready has none of them. */
const FAILURES: ReadonlySet<unknown> = new Set([
  'CrashLoopBackOff',
  'ErrImagePull',
  'ImagePullBackOff',
  'CreateContainerConfigError',
  'CreateContainerError',
  'RunContainerError',
])

/** A container without a readiness probe is Ready between two crashes, so it must run this long to count as recovered. */
const RECOVERY_MS = 30_000
/** The kubelet reports this exit code for a container that went down with its node. */
const NODE_RESTARTED = 255

type Container = Partial<ContainerStatus>

const hasCrashedBefore = ({ lastState }: Container): boolean =>
  ![0, NODE_RESTARTED].includes(lastState?.terminated?.exitCode ?? 0)

const isRecovering = (container: Container, now: number): boolean =>
  hasCrashedBefore(container) && now - (parseTimestamp(container.state?.running?.startedAt) ?? 0) < RECOVERY_MS

/** A container in a crash loop waits only part of the time: in between, it runs again and exits again. */
function containerFailure(container: Container, now: number): string | undefined {
  const { ready, state, lastState } = container
  if (FAILURES.has(state?.waiting?.reason)) return state?.waiting?.reason
  const { exitCode = 0 } = state?.terminated ?? lastState?.terminated ?? {}
  return exitCode === 0 || (ready && !isRecovering(container, now)) ? undefined : `exit code ${exitCode}`
}

const failureOf = (pod: TrimmedPod, now: number): string | undefined =>
  containerStatusesOf(pod)
    .map((container) => containerFailure(container, now))
    .find((failure) => failure !== undefined)

const isUnready = (pod: TrimmedPod, now: number): boolean =>
  Boolean(pod.spec?.nodeName) &&
  !isFinished(pod) &&
  !isDeleting(pod) &&
  (!hasReadyCondition(pod) || containerStatusesOf(pod).some((container) => isRecovering(container, now)))

/** The rules below concern only pods that are not simply Ready on a node. One scan of each observation finds them. */
const unsettledIn = memoize(({ pods }: SchedulingFacts) =>
  pods.filter(
    (pod) =>
      !pod.spec?.nodeName ||
      isDeleting(pod) ||
      !hasReadyCondition(pod) ||
      pod.status?.containerStatuses?.some(hasCrashedBefore),
  ),
)

const unsettledPods = ({ observed: { scheduling } }: RunFacts): readonly TrimmedPod[] =>
  scheduling === undefined ? [] : unsettledIn(scheduling)

const byController = (facts: RunFacts, matches: (pod: TrimmedPod) => boolean) =>
  Map.groupBy(unsettledPods(facts).filter(matches), (pod) => controllerOf(pod)?.uid)

/** If the step would evict pods whose controllers are not recorded yet, returns the write that records them instead. */
export function recordBeforeEvicting(facts: RunFacts, step: Step): Step {
  if (!step.actions?.some(({ kind }) => kind === 'DrainNode')) return step
  const { holder, entries, byName, observed } = facts
  const known = new Map(holder.evicted?.map((record) => [record.uid, record]))
  // The pods of a node that is down were not running, so the operation takes nothing from them.
  const serving = [...entries.keys()].flatMap((name) => byName.get(name) ?? []).filter(isServing)
  const onNodes = serving.flatMap(({ workload }) => workload?.controllers ?? [])
  const needed = new Set([...new Set(onNodes)].slice(0, MAX_EVICTED))
  if ([...needed].every((uid) => known.has(uid))) return step
  const waiting = byController(facts, lacksNode)
  const unready = byController(facts, (pod) => isUnready(pod, facts.now))
  const recordOf = (uid: string): Evicted =>
    omitUndefined<Evicted>({ uid, pending: waiting.get(uid)?.length, unready: unready.get(uid)?.length })
  const evicted = [
    ...[...known.values()].filter(({ uid }) => !needed.has(uid)),
    ...[...needed].map((uid) => known.get(uid) ?? recordOf(uid)),
  ].slice(-MAX_EVICTED)
  return { ...step, actions: [setHolder(observed.cluster, { ...holder, evicted })] }
}

/** Controllers of earlier batches whose pods are still watched. It keeps the claim small in a large cluster. */
const KEPT = 500

/** Returns the claim with which a new batch starts. */
export function beforeBatch({ holdSince: _over, evicted, ...holder }: OperationHolder): OperationHolder {
  return evicted === undefined ? holder : { ...holder, evicted: evicted.slice(-KEPT) }
}

/** Pods are counted, not matched by age: an older pod of the same controller may take the place that a successor needs. */
function displacedPods(facts: RunFacts): TrimmedPod[] {
  const { evicted = [] } = facts.holder
  if (evicted.length === 0) return []
  const waiting = byController(facts, lacksNode)
  const newestLast = (a: TrimmedPod, b: TrimmedPod): number =>
    (a.metadata.creationTimestamp ?? '').localeCompare(b.metadata.creationTimestamp ?? '')
  return evicted.flatMap(({ uid, pending = 0 }) => (waiting.get(uid) ?? []).toSorted(newestLast).slice(pending))
}

/** Only the end of the running batch can give these pods a node again. */
export const hasDisplacedPods = (facts: RunFacts): boolean =>
  facts.batch !== undefined && displacedPods(facts).length > 0

/** Pods that the running batch evicted are still shutting down. */
export function isEvicting(facts: RunFacts): boolean {
  const { holder, entries } = facts
  const evicted = new Set<string | undefined>(holder.evicted?.map(({ uid }) => uid))
  return unsettledPods(facts).some(
    (pod) => isDeleting(pod) && entries.has(pod.spec?.nodeName ?? '') && evicted.has(controllerOf(pod)?.uid),
  )
}

/** Nothing that the operation does would give such a pod a node. */
function isBehindForeignCordon(scheduling: SchedulingFacts, uncordoned: ReadonlySet<string>, pod: TrimmedPod): boolean {
  return (
    uncordoned.size > 0 &&
    judgePod(scheduling, pod).verdict === 'DoesNotFit' &&
    judgePod(scheduling, pod, { uncordoned }).verdict === 'Fits'
  )
}

/** Checked before the operation ends, or before a scale-down removes `leaving`. With `allowNoRoom`, pending pods are expected. */
export const strandedProblem = (facts: RunFacts, leaving: readonly string[] = []): Problem | undefined =>
  (overridesOf(facts.observed).allowNoRoom ? undefined : pendingProblem(facts, leaving)) ?? failingProblem(facts)

/** A bad node image often shows only in pods that are scheduled and then crash. What was broken before does not count. */
export function failingProblem(facts: RunFacts): Problem | undefined {
  const { evicted = [] } = facts.holder
  if (evicted.length === 0 || overridesOf(facts.observed).allowPendingPods) return undefined
  const givenUp = podsGivenUp(facts.observed)
  const failing = byController(
    facts,
    (pod) => isUnready(pod, facts.now) && failureOf(pod, facts.now) !== undefined && !givenUp.has(podName(pod)),
  )
  const pods = evicted.flatMap(({ uid, pending = 0, unready = 0 }) => (failing.get(uid) ?? []).slice(pending + unready))
  if (pods[0] === undefined) return undefined
  const message = `evicted pods fail on their new nodes: ${someOf(pods.map(podName))} (${failureOf(pods[0], facts.now)})`
  return { reason: NodeReason.PodsFailing, message }
}

/** With `leaving`, pods that will find a node once those nodes are gone do not count. */
export function pendingProblem(facts: RunFacts, leaving: readonly string[] = []): Problem | undefined {
  const { scheduling } = facts.observed
  if (scheduling === undefined || overridesOf(facts.observed).allowPendingPods) return undefined
  const later = leaving.length === 0 ? undefined : withoutNodes(scheduling, leaving)
  const givenUp = podsGivenUp(facts.observed)
  const cordoned = scheduling.nodes.filter(({ spec }) => spec?.unschedulable).map(({ metadata }) => metadata.name)
  const foreign = new Set(cordoned.filter((name) => facts.byName.get(name)?.node?.cordon !== 'ours'))
  const pods = displacedPods(facts)
    .filter((pod) => !givenUp.has(podName(pod)) && !isBehindForeignCordon(scheduling, foreign, pod))
    .filter((pod) => later === undefined || !waitsForRemoval(scheduling, later, pod))
  if (pods.length === 0) return undefined
  const [why = 'the scheduler has not placed them yet'] = pods.flatMap((pod) => schedulingFailureOf(pod) ?? [])
  const message = `evicted pods have no node: ${someOf(pods.map(podName))} (${why})`
  return { reason: NodeReason.PodsPending, message }
}

const withoutNodes = (scheduling: SchedulingFacts, names: readonly string[]): SchedulingFacts => ({
  ...scheduling,
  nodes: scheduling.nodes.filter(({ metadata }) => !names.includes(metadata.name)),
})

/** An empty, cordoned node still counts as a domain of a spread constraint. */
const waitsForRemoval = (now: SchedulingFacts, later: SchedulingFacts, pod: TrimmedPod): boolean =>
  judgePod(now, pod).verdict === 'DoesNotFit' && judgePod(later, pod).verdict === 'Fits'
