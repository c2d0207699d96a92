/** Predicts what draining these nodes would run into. Some findings block a drain; the others are warnings. */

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
import { UNREADY_ADVICE, zeroBudgetAdvice } from './blockers.ts'
import { budgetFailure, budgetName, budgetState, budgetsOf, exemptsUnready } from './budgets.ts'
import { verdictOf } from './filters.ts'
import { describeMemberBudget, isMemberBudget } from './member-budgets.ts'
import type { DrainPolicy } from './model.ts'
import { hasEmptyDirOnDisk, hasOperator, ownerName, podName, podsByController, toleratesCordon } from './pod.ts'

export const FINDINGS = {
  /** The budget can never allow an eviction of this pod. */
  ZeroBudget: 'ZeroBudget',
  /** The budget allows no eviction now. */
  ClosedBudget: 'ClosedBudget',
  /** The eviction API refuses to evict a pod that has more than one budget. */
  SeveralBudgets: 'SeveralBudgets',
  Unmanaged: 'Unmanaged',
  EmptyDir: 'EmptyDir',
  DaemonSetUnknown: 'DaemonSetUnknown',
  /** The drain waits for the pod to finish. */
  LongJob: 'LongJob',
  /** It asks not to be disrupted. */
  DoNotDisrupt: 'DoNotDisrupt',
  /** It may take longer to stop than the drain waits. */
  LongGracePeriod: 'LongGracePeriod',
  /** It keeps a majority, or its successor would be refused or would fail. */
  MustStay: 'MustStay',
  /** No node would have room for it. */
  NoRoom: 'NoRoom',
  /** Its replacement may be scheduled on the cordoned node again. */
  ToleratesCordon: 'ToleratesCordon',
  /** An admission webhook denies its eviction, or does not support dry runs. */
  Denied: 'Denied',
  /** The operator may not evict it. */
  Forbidden: 'Forbidden',
  /** The API server returned an error for the eviction. */
  ServerError: 'ServerError',
} as const
export type FindingKind = keyof typeof FINDINGS

type DrainFindingKind = Exclude<FindingKind, 'NoRoom' | 'MustStay'>

export interface Finding {
  readonly kind: FindingKind
  readonly node: string
  /** `namespace/name`, sorted. */
  readonly pods: readonly string[]
  readonly budgets: readonly string[]
  /** A drain with this policy would fail on it. */
  readonly blocks: boolean
  readonly message: string
}

export interface PreviewInput {
  /** Nodes to be drained. */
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
}

export interface NodePreview {
  readonly node: string
  /** Pods that would be evicted. */
  readonly evicts: readonly TrimmedPod[]
  /** The number of pods that stay: mirror pods, DaemonSet pods and pods labelled `skip`. */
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

/** The status of a budget lags behind its pods, so they are counted. */
const isStuck = ({ status }: DisruptionBudget, pods: readonly TrimmedPod[], now: number): boolean =>
  pods.filter(hasReadyCondition).length <= (status?.desiredHealthy ?? 0) && !pods.some((pod) => isChanging(pod, now))

const STARTING_MS = 300_000

/** Whether the pod is stopping, or may be about to become Ready. */
function isChanging(pod: TrimmedPod, now: number): boolean {
  if (isDeleting(pod)) return true
  if (hasReadyCondition(pod) || isFinished(pod)) return false
  const fails = causesOf(pod).some((cause) => cause.exit ?? isFailure(cause))
  const since =
    pod.status?.conditions?.find(({ type }) => type === 'Ready')?.lastTransitionTime ?? pod.metadata.creationTimestamp
  return !fails && now - (parseTimestamp(since) ?? now) < STARTING_MS
}

/** What all nodes share. */
interface PreviewContext extends PreviewInput {
  readonly now: number
  /** The names of the pods that keep each closed budget closed. */
  readonly unready: ReadonlyMap<DisruptionBudget, readonly string[]>
  /** Closed budgets that nothing is about to open. */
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
  // A pod that is replaced by a rolling update loses its data too.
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

const DEFAULT_GRACE_SECONDS = 30

/** Mirrors the eviction API: budgets do not apply to Pending pods, and only in part to pods that are not Ready. */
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
 * The operators of databases and storage move such a pod, or lift its budget, when they see the cordon. A budget that singles out one
 * member of a StatefulSet follows a role, which its operator hands to another member.
 */
function mayBeReleased(pod: TrimmedPod, { pods, budgets }: PreviewContext): boolean {
  const { kind, uid = '' } = controllerOf(pod) ?? {}
  if (kind !== 'StatefulSet') return hasOperator(pod)
  const own = budgetsOf(pod, budgets)
  const siblings =
    podsByController(pods)
      .get(uid)
      ?.filter((one) => one !== pod) ?? []
  const isByName = own.some(({ spec }) => Object.values(spec.selector?.matchLabels ?? {}).includes(pod.metadata.name))
  return !isByName && siblings.length > 0 && siblings.every((one) => budgetsOf(one, own).length === 0)
}

/** Undefined where the kind's own remedy fits. */
function adviceOf(kind: DrainFindingKind, pod: TrimmedPod, input: PreviewContext): string | undefined {
  if (kind === 'EmptyDir' && input.policy.deleteEmptyDirData) return ''
  const [budget] = isOfBudget(kind) ? budgetsOf(pod, input.budgets) : []
  if (budget === undefined) return undefined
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
  return `its pods are not all healthy${unready.length === 0 ? '' : `, so repair ${someOf(unready)}`}`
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
  // An operator may lift such a budget, and that of a member ends with its lease.
  const mayOpen = !blocks || group.some((pod) => budgetsOf(pod, input.budgets).some(isMemberBudget))
  const reason = kind === 'ZeroBudget' && mayOpen ? 'ClosedBudget' : kind
  const message = describeDrainCause({ reason, objects: pods, budgets: names, advice }, input.policy.driver)
  return { kind, node, pods, budgets: ofBudget ? names : [], blocks, message }
}
