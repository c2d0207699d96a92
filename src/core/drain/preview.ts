/** Predicts the problems that draining a set of nodes would run into. Some findings block a drain, and the others are warnings. */

import { isFinished, type TrimmedPod } from '../../api/builtin/pod.ts'
import type { DisruptionBudget } from '../../api/builtin/policy.ts'
import { describeDrainCause } from '../../api/causes.ts'
import { hasReadyCondition } from '../../api/node-facts.ts'
import { causesOf, isFailure } from '../../api/pod-causes.ts'
import { controllerOf, isDeleting } from '../../api/resource.ts'
import { parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { Annotation } from '../../api/v1alpha1/labels.ts'
import { someOf } from '../../base/some-of.ts'
import { atOnce, mapInSteps, type Steps } from '../../base/steps.ts'
import { append } from '../placement/pod-index.ts'
import { forcedAdvice, UNREADY_ADVICE, zeroBudgetAdvice } from './blockers.ts'
import { budgetFailure, budgetName, budgetState, budgetsOf, exemptsUnready } from './budgets.ts'
import { verdictOf } from './filters.ts'
import { describeMemberBudget, isMemberBudget } from './member-budgets.ts'
import type { DrainPolicy } from './model.ts'
import {
  controllerKey,
  DEFAULT_GRACE_SECONDS,
  hasEmptyDirOnDisk,
  hasOperator,
  ownerName,
  podName,
  podsByController,
  toleratesCordon,
} from './pod.ts'

export const FINDINGS = {
  /** The pod's PodDisruptionBudget can never allow its eviction. */
  ZeroBudget: 'ZeroBudget',
  /** The pod's PodDisruptionBudget allows no eviction at the moment. */
  ClosedBudget: 'ClosedBudget',
  /** The eviction API refuses to evict a pod that has more than one budget. */
  SeveralBudgets: 'SeveralBudgets',
  Unmanaged: 'Unmanaged',
  EmptyDir: 'EmptyDir',
  DaemonSetUnknown: 'DaemonSetUnknown',
  /** The drain waits for the pod to finish. */
  LongJob: 'LongJob',
  /** The pod is annotated to ask that it not be disrupted. */
  DoNotDisrupt: 'DoNotDisrupt',
  /** The pod's grace period is longer than the drain's timeout. */
  LongGracePeriod: 'LongGracePeriod',
  /** The pod must not be evicted, because its database needs it for a majority, or its replacement would be refused or would fail. */
  MustStay: 'MustStay',
  /** No node would have room for the pod's replacement. */
  NoRoom: 'NoRoom',
  /** The pod tolerates the cordon, so its replacement may be scheduled on the same node again. */
  ToleratesCordon: 'ToleratesCordon',
  /** An admission webhook denies the pod's eviction, or does not support dry runs. */
  Denied: 'Denied',
  /** Kobe lacks the permission to evict the pod. */
  Forbidden: 'Forbidden',
  /** The API server returned an error for the eviction. */
  ServerError: 'ServerError',
} as const
export type FindingKind = keyof typeof FINDINGS

type DrainFindingKind = Exclude<FindingKind, 'NoRoom' | 'MustStay'>

export interface Finding {
  readonly kind: FindingKind
  readonly node: string
  /** The sorted `namespace/name` of the pods that the finding concerns. */
  readonly pods: readonly string[]
  readonly budgets: readonly string[]
  /** Whether the finding is expected to make a drain with the given policy fail. */
  readonly blocks: boolean
  readonly message: string
}

export interface PreviewInput {
  /** The names of the nodes to drain. */
  readonly nodes: readonly string[]
  /** All pods of the cluster. */
  readonly pods: readonly TrimmedPod[]
  readonly budgets: readonly DisruptionBudget[]
  readonly daemonSets: ReadonlySet<string> | undefined
  readonly policy: DrainPolicy
  /** The leases of the pool members that run on this cluster. */
  readonly leases?: readonly ClusterLease[]
  /** Whether the pod is replaced by a rolling update instead of being evicted. */
  readonly startsFirst?: (pod: TrimmedPod) => boolean
  /** Returns what to do about the budget of this name, if it is closed because of somebody else's cordon. */
  readonly cordonAdvice?: (budget: string) => string | undefined
}

export interface NodePreview {
  readonly node: string
  /** Pods that would be evicted. */
  readonly evicts: readonly TrimmedPod[]
  /** The number of pods that are not evicted, such as mirror pods, DaemonSet pods, and pods that the drain skips or waits for. */
  readonly stays: number
  readonly findings: readonly Finding[]
}

export const previewDrain = (input: PreviewInput, now: number): readonly NodePreview[] =>
  atOnce(previewDrainInSteps(input, now))

export function* previewDrainInSteps(input: PreviewInput, now: number): Steps<readonly NodePreview[]> {
  const byNode = Map.groupBy(input.pods, ({ spec }) => spec?.nodeName ?? '')
  const closed = input.budgets.filter((budget) => budgetState(budget) === 'closed')
  const covered = Map.groupBy(closed.length === 0 ? [] : input.pods, (pod) => budgetsOf(pod, closed)[0])
  const isUnready = (pod: TrimmedPod): boolean => !hasReadyCondition(pod) && !isFinished(pod)
  const unready = new Map(closed.map((one) => [one, (covered.get(one) ?? []).filter(isUnready).map(podName)]))
  const cluster = {
    ...input,
    now,
    unready,
    stuck: new Set(closed.filter((one) => isStuck(one, covered.get(one) ?? [], now))),
  }
  return yield* mapInSteps(input.nodes, (node) => previewNode(cluster, node, byNode.get(node) ?? []))
}

/**
 * Returns true if the budget has no Ready pod to spare and none of its pods is starting or stopping. It counts the
 * pods, because the budget's status lags behind them.
 */
const isStuck = ({ status }: DisruptionBudget, pods: readonly TrimmedPod[], now: number): boolean =>
  pods.filter(hasReadyCondition).length <= (status?.desiredHealthy ?? 0) && !pods.some((pod) => isChanging(pod, now))

const STARTING_MS = 300_000

/** Returns true if the pod is terminating, or may be about to become Ready. */
function isChanging(pod: TrimmedPod, now: number): boolean {
  if (isDeleting(pod)) return true
  if (hasReadyCondition(pod) || isFinished(pod)) return false
  const fails = causesOf(pod).some((cause) => cause.exit ?? isFailure(cause))
  const since =
    pod.status?.conditions?.find(({ type }) => type === 'Ready')?.lastTransitionTime ?? pod.metadata.creationTimestamp
  return !fails && now - (parseTimestamp(since) ?? now) < STARTING_MS
}

/** The input and the derived data that the previews of all nodes share. */
interface PreviewContext extends PreviewInput {
  readonly now: number
  /** The names of the pods that are not Ready, for each PodDisruptionBudget that allows no eviction at the moment. */
  readonly unready: ReadonlyMap<DisruptionBudget, readonly string[]>
  /** The PodDisruptionBudgets that allow no eviction and are not expected to, because none of their pods is starting or stopping. */
  readonly stuck: ReadonlySet<DisruptionBudget>
}

function previewNode(input: PreviewContext, node: string, pods: readonly TrimmedPod[]): NodePreview {
  const context = { ...input, node: { name: node, reachable: true, machineOff: false } }
  const judged = pods.map((pod) => ({ pod, verdict: verdictOf(pod, context) }))
  const leaving = judged.filter(({ verdict }) => verdict.kind === 'evict').map(({ pod }) => pod)
  const evicted = leaving.filter((pod) => !input.startsFirst?.(pod))
  const found: PodsByFinding = new Map()
  for (const { pod, verdict } of judged) {
    if (verdict.kind === 'block') append(found, verdict.cause, pod)
    if (verdict.kind === 'wait' && verdict.cause !== 'Terminating') append(found, verdict.cause, pod)
  }
  const running = evicted.filter((pod) => !isFinished(pod))
  for (const pod of running) noteEviction(found, pod, input)
  // This checks all leaving pods, not only the evicted ones, because a pod that a rolling update replaces also loses its emptyDir data.
  for (const pod of leaving.filter((one) => !isFinished(one) && hasEmptyDirOnDisk(one))) append(found, 'EmptyDir', pod)
  const findings = [...found].flatMap(([kind, pods]) =>
    [...Map.groupBy(pods, (pod) => adviceOf(kind, pod, input))].map(([advice, group]) =>
      finding(input, { kind, node, group, advice }),
    ),
  )
  return { node, evicts: evicted, stays: judged.length - evicted.length, findings }
}

type PodsByFinding = Map<DrainFindingKind, TrimmedPod[]>

function noteEviction(found: PodsByFinding, pod: TrimmedPod, input: PreviewContext): void {
  const blocker = budgetFinding(pod, budgetsOf(pod, input.budgets))
  if (blocker !== undefined) append(found, blocker, pod)
  if (mayOutlastDrain(pod, input.policy)) append(found, 'LongGracePeriod', pod)
  if (toleratesCordon(pod)) append(found, 'ToleratesCordon', pod)
}

function mayOutlastDrain(
  { spec }: TrimmedPod,
  { gracePeriodSeconds, timeoutMs, maxTimeoutMs = timeoutMs }: DrainPolicy,
): boolean {
  const seconds = gracePeriodSeconds < 0 ? (spec?.terminationGracePeriodSeconds ?? 0) : gracePeriodSeconds
  return timeoutMs > 0 && seconds > DEFAULT_GRACE_SECONDS && seconds * 1000 > maxTimeoutMs
}

/**
 * Returns the finding that the pod's PodDisruptionBudgets cause, if any. As in the eviction API, budgets do not apply
 * to Pending pods, and apply only in part to pods that are not Ready.
 */
function budgetFinding(pod: TrimmedPod, [budget, ...more]: readonly DisruptionBudget[]): DrainFindingKind | undefined {
  if (budget === undefined || pod.status?.phase === 'Pending') return undefined
  if (more.length > 0) return 'SeveralBudgets'
  if (exemptsUnready(budget, pod)) return undefined
  const state = budgetState(budget)
  if (state === 'never' || budgetFailure(budget)) return 'ZeroBudget'
  return state === 'closed' ? 'ClosedBudget' : undefined
}

const isOfBudget = (kind: DrainFindingKind): boolean => kind === 'ZeroBudget' || kind === 'ClosedBudget'

/**
 * Returns true if an operator may move the pod or relax its PodDisruptionBudget when it sees the cordon, as database
 * and storage operators do. That is assumed if a custom resource owns the pod, or if the budget covers only this member
 * of a StatefulSet without naming it. Such a budget follows a role, such as primary, that the operator hands to another
 * member.
 */
function mayBeReleased(pod: TrimmedPod, { pods, budgets }: PreviewContext): boolean {
  if (controllerOf(pod)?.kind !== 'StatefulSet') return hasOperator(pod)
  const own = budgetsOf(pod, budgets)
  const siblings =
    podsByController(pods)
      .get(controllerKey(pod))
      ?.filter((one) => one !== pod) ?? []
  const isByName = own.some(({ spec }) => Object.values(spec.selector?.matchLabels ?? {}).includes(pod.metadata.name))
  return !isByName && siblings.length > 0 && siblings.every((one) => budgetsOf(one, own).length === 0)
}

/** Returns advice that is specific to this pod, or undefined if the standard remedy for the kind of finding applies. */
function adviceOf(kind: DrainFindingKind, pod: TrimmedPod, input: PreviewContext): string | undefined {
  if (kind === 'EmptyDir' && input.policy.deleteEmptyDirData) return ''
  const [budget] = isOfBudget(kind) ? budgetsOf(pod, input.budgets) : []
  if (budget === undefined) return forcedAdvice(kind, input.policy)
  if (isMemberBudget(budget)) return `it ${describeMemberBudget(budget, input.leases ?? [])}`
  return budgetFailure(budget) ?? budgetAdvice(budget, pod, input)
}

function budgetAdvice(budget: DisruptionBudget, pod: TrimmedPod, input: PreviewContext): string {
  if (mayBeReleased(pod, input))
    return `the drain waits for the operator of ${ownerName(pod)} to move the pod or to lift the budget`
  if (!hasReadyCondition(pod)) return UNREADY_ADVICE
  if (budgetState(budget) === 'never')
    return (
      zeroBudgetAdvice(budget) +
      (controllerOf(pod)?.kind === 'ReplicaSet'
        ? `, or annotate the Deployment with ${Annotation.startFirst}=true`
        : '')
    )
  const unready = input.unready.get(budget) ?? []
  return (
    input.cordonAdvice?.(budgetName(budget)) ??
    `its pods are not all healthy${unready.length === 0 ? '' : `, so repair ${someOf(unready)}`}`
  )
}

function isBlocking(kind: DrainFindingKind, pod: TrimmedPod, input: PreviewContext): boolean {
  const { policy, budgets, stuck } = input
  if (policy.onTimeout === 'Force') return false
  if (kind === 'ZeroBudget' && mayBeReleased(pod, input)) return budgetsOf(pod, budgets).some(budgetFailure)
  if (kind === 'ClosedBudget') return budgetsOf(pod, budgets).some((budget) => stuck.has(budget))
  return ALWAYS_BLOCKS.has(kind) || (kind === 'EmptyDir' && !policy.deleteEmptyDirData)
}

const ALWAYS_BLOCKS: ReadonlySet<DrainFindingKind> = new Set([
  'ZeroBudget',
  'SeveralBudgets',
  'Unmanaged',
  'DaemonSetUnknown',
  'Forbidden',
])

function finding(
  input: PreviewContext,
  {
    kind,
    node,
    group,
    advice,
  }: { kind: DrainFindingKind; node: string; advice: string | undefined; group: readonly TrimmedPod[] },
): Finding {
  const pods = [...new Set(group.map(podName))].toSorted()
  const names = [...new Set(group.flatMap((pod) => budgetsOf(pod, input.budgets)).map(budgetName))].toSorted()
  const blocks = group.some((pod) => isBlocking(kind, pod, input))
  const ofBudget = isOfBudget(kind) || kind === 'SeveralBudgets'
  // A budget that allows no eviction is not reported as permanent if an operator may relax it, or if it protects a pool
  // member and so ends with that member's lease.
  const mayOpen = !blocks || group.some((pod) => budgetsOf(pod, input.budgets).some(isMemberBudget))
  const reason = kind === 'ZeroBudget' && mayOpen ? 'ClosedBudget' : kind
  const message = describeDrainCause({ reason, objects: pods, budgets: names, advice }, input.policy.driver)
  return { kind, node, pods, budgets: ofBudget ? names : [], blocks, message }
}
