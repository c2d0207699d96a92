/** Predicts what draining these nodes would run into. Some findings block a drain; the others are warnings. */

import { isFinished, type TrimmedPod } from '../../api/builtin/pod.ts'
import type { DisruptionBudget } from '../../api/builtin/policy.ts'
import { hasReadyCondition } from '../../api/node-facts.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { append } from '../placement/pod-index.ts'
import { someOf } from '../some-of.ts'
import { budgetName, budgetState, budgetsOf } from './budgets.ts'
import { verdictOf } from './filters.ts'
import { describeMemberBudget, isMemberBudget } from './member-budgets.ts'
import type { DrainPolicy } from './model.ts'
import { hasEmptyDir, podName, toleratesCordon } from './pod.ts'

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

type DrainFindingKind = Exclude<FindingKind, 'NoRoom'>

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

export function previewDrain(input: PreviewInput, now: number): readonly NodePreview[] {
  const byNode = Map.groupBy(input.pods, ({ spec }) => spec?.nodeName ?? '')
  const cluster = { ...input, now }
  return input.nodes.map((node) => previewNode(cluster, node, byNode.get(node) ?? []))
}

/** What all nodes share. */
interface PreviewContext extends PreviewInput {
  readonly now: number
}

function previewNode(input: PreviewContext, node: string, pods: readonly TrimmedPod[]): NodePreview {
  const context = { ...input, node: { name: node, reachable: true, machineOff: false } }
  const judged = pods.map((pod) => ({ pod, verdict: verdictOf(pod, context) }))
  const evicted = judged
    .filter(({ pod, verdict }) => verdict.kind === 'evict' && !input.startsFirst?.(pod))
    .map(({ pod }) => pod)
  const found: PodsByFinding = new Map()
  for (const { pod, verdict } of judged) {
    if (verdict.kind === 'block') append(found, verdict.cause, pod)
    if (verdict.kind === 'wait' && verdict.cause !== 'Terminating') append(found, verdict.cause, pod)
  }
  const running = evicted.filter((pod) => !isFinished(pod))
  for (const pod of running) noteEviction(found, pod, input)
  const findings = [...found].flatMap(([kind, pods]) =>
    [...Map.groupBy(pods, (pod) => whyOf(kind, pod, input))].map(([why, group]) =>
      finding(input, { kind, node, group, why }),
    ),
  )
  return { node, evicts: evicted, stays: judged.length - evicted.length, findings }
}

type PodsByFinding = Map<DrainFindingKind, TrimmedPod[]>

function noteEviction(found: PodsByFinding, pod: TrimmedPod, input: PreviewContext): void {
  const blocker = budgetFinding(pod, budgetsOf(pod, input.budgets))
  if (blocker !== undefined) append(found, blocker, pod)
  if (hasEmptyDir(pod)) append(found, 'EmptyDir', pod)
  if (toleratesCordon(pod)) append(found, 'ToleratesCordon', pod)
}

/** Mirrors the eviction API: budgets do not apply to Pending pods, and only in part to pods that are not Ready. */
function budgetFinding(pod: TrimmedPod, [budget, ...more]: readonly DisruptionBudget[]): DrainFindingKind | undefined {
  if (budget === undefined || pod.status?.phase === 'Pending') return undefined
  if (more.length > 0) return 'SeveralBudgets'
  if (!hasReadyCondition(pod) && allowsUnready(budget)) return undefined
  const state = budgetState(budget)
  if (state === 'never') return 'ZeroBudget'
  return state === 'closed' ? 'ClosedBudget' : undefined
}

function allowsUnready({ spec, status }: DisruptionBudget): boolean {
  const { currentHealthy = 0, desiredHealthy = 0 } = status ?? {}
  return spec?.unhealthyPodEvictionPolicy === 'AlwaysAllow' || (desiredHealthy > 0 && currentHealthy >= desiredHealthy)
}

const WHY: Readonly<Record<DrainFindingKind, string>> = {
  ZeroBudget: 'never allows an eviction: raise the replicas or relax it, or let a Deployment start its new pod first',
  ClosedBudget: 'allows no eviction now: its pods are not all healthy',
  SeveralBudgets: 'more than one PodDisruptionBudget covers it, which the eviction API refuses: leave one',
  Unmanaged: 'no controller would recreate it: allow it with drain.force',
  EmptyDir: 'its emptyDir data will be lost',
  DaemonSetUnknown: 'its DaemonSet could not be read',
  LongJob: 'the drain waits for it to finish',
  DoNotDisrupt: 'asks not to be disrupted: the drain waits until it ends or its annotation is removed',
  ToleratesCordon: 'tolerates the cordon: if it is recreated on this node, it stays and goes down with the node',
  Denied: 'a dry-run eviction was denied',
  Forbidden: 'the operator may not evict it',
  ServerError: 'the API server returned an error for its eviction',
}

function whyOf(kind: DrainFindingKind, pod: TrimmedPod, input: PreviewContext): string {
  const isHeld = kind === 'ZeroBudget' || kind === 'ClosedBudget'
  const own = isHeld ? budgetsOf(pod, input.budgets).find(isMemberBudget) : undefined
  return own === undefined ? WHY[kind] : describeMemberBudget(own, input.leases ?? [])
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
  { kind, node, group, why }: { kind: DrainFindingKind; node: string; why: string; group: readonly TrimmedPod[] },
): Finding {
  const pods = [...new Set(group.map(podName))].toSorted()
  const names = [...new Set(group.flatMap((pod) => budgetsOf(pod, input.budgets)).map(budgetName))].toSorted()
  const { policy } = input
  const blocks =
    policy.onTimeout !== 'Force' && (ALWAYS_BLOCKS.has(kind) || (kind === 'EmptyDir' && !policy.deleteEmptyDirData))
  const ofBudget = kind === 'ZeroBudget' || kind === 'ClosedBudget' || kind === 'SeveralBudgets'
  const subject = ofBudget ? `${someOf(pods)} (PodDisruptionBudget ${names.join(', ')})` : someOf(pods)
  return { kind, node, pods, budgets: ofBudget ? names : [], blocks, message: `${subject}: ${why}` }
}
