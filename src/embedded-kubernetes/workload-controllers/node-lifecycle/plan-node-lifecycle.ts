/**
 * Plans what happens to a node that is not Ready or has stopped reporting [k8s node lifecycle controller, taint
 * eviction]:
 *
 * 1. If its Lease is not renewed within the grace period, the conditions that the kubelet reports become Unknown.
 * 2. It gets the taints that match its state: unschedulable, not-ready (Ready=False) or unreachable (Ready=Unknown).
 * 3. If it is not Ready, its pods are marked not Ready too.
 * 4. Pods are deleted at once if they do not tolerate a NoExecute taint, or else after their `tolerationSeconds`. On a
 *    dead node they stay Terminating until the kubelet is back or the Node is deleted.
 */

import { isDeepStrictEqual } from 'node:util'
import type { CoreCondition } from '../../../api/builtin/common.ts'
import { NODES, type Node, type Taint } from '../../../api/builtin/node.ts'
import { PODS, type Pod } from '../../../api/builtin/pod.ts'
import { isDeleting } from '../../../api/resource.ts'
import { formatTimestamp, parseTimestamp } from '../../../api/timestamp.ts'
import { earliest } from '../../../base/earliest.ts'
import {
  NO_EXECUTE,
  NO_SCHEDULE,
  NOT_READY_TAINT,
  tolerates,
  UNREACHABLE_TAINT,
  UNSCHEDULABLE_TAINT,
} from '../../../core/placement/taints.ts'
import type { Action, Note, Plan } from '../engine/plan.ts'
import { withCondition } from '../objects/conditions.ts'
import { conditionOf, isFinished, isReady } from '../objects/pods.ts'

export interface ObservedNode {
  readonly node: Node
  /** The pods that are bound to the node. */
  readonly pods: readonly Pod[]
  /** The time at which the node's Lease was last seen to change, in epoch milliseconds. */
  readonly heardAt: number
  readonly graceMs: number
}

export function planNodeLifecycle({ node, pods, heardAt, graceMs }: ObservedNode, now: number): Plan<'Pod'> {
  const silentInMs = heardAt + graceMs - now
  const lost = silentInMs <= 0 && conditionOf(node.status?.conditions, 'Ready')?.status !== 'Unknown'
  const conditions = lost ? unknownConditions(node, now) : (node.status?.conditions ?? [])
  const ready = conditionOf(conditions, 'Ready')?.status
  const taints = taintsFor(node, ready, now).map((taint) => withStart(taint, pods, now))
  const evictions = planTaintEvictions(taints, pods, now)
  const going = new Set(evictions.going)
  const unready = ready === 'True' ? [] : pods.filter((pod) => isReady(pod) && !going.has(pod))
  return {
    actions: [
      ...(lost ? [markUnknown(node, conditions)] : []),
      ...retaint(node, taints),
      ...unready.map((pod) => markUnready(pod, now)),
      ...evictions.going.map((object): Action<'Pod'> => ({ kind: 'Delete', type: PODS, object })),
    ],
    notes: [
      ...(lost ? [notReadyNote(node)] : []),
      ...evictions.going.map((pod): Note => {
        const message = `Marking for deletion Pod ${pod.metadata.namespace}/${pod.metadata.name}`
        return { type: 'Normal', reason: 'TaintManagerEviction', message, about: pod }
      }),
    ],
    requeueAfterMs: earliest(silentInMs > 0 ? silentInMs : undefined, evictions.nextInMs),
  }
}

function notReadyNote({ metadata }: Node): Note {
  const message = `Node ${metadata.name} status is now: NodeNotReady`
  return { type: 'Normal', reason: 'NodeNotReady', message }
}

const HEARD_OF = ['MemoryPressure', 'DiskPressure', 'PIDPressure', 'Ready']

function unknownConditions({ status }: Node, now: number): readonly CoreCondition[] {
  return HEARD_OF.reduce<readonly CoreCondition[]>(
    (conditions, type) =>
      withCondition(
        conditions,
        {
          ...conditionOf(conditions, type),
          type,
          status: 'Unknown',
          reason: 'NodeStatusUnknown',
          message: 'Kubelet stopped posting node status.',
        },
        now,
      ),
    status?.conditions ?? [],
  )
}

function markUnknown(node: Node, conditions: readonly CoreCondition[]): Action {
  return { kind: 'PatchStatus', type: NODES, object: node, status: { ...node.status, conditions } }
}

function markUnready(pod: Pod, now: number): Action {
  const ready = { type: 'Ready', status: 'False', reason: 'NodeNotReady', message: '' }
  const conditions = withCondition(pod.status?.conditions, ready, now)
  return { kind: 'PatchStatus', type: PODS, object: pod, status: { ...pod.status, conditions } }
}

/**
 * Returns a patch that sets the node's taints, if they differ. If no taints remain, the field is removed instead of
 * being set to an empty list.
 */
function retaint(node: Node, taints: readonly Taint[]): Action[] {
  if (isDeepStrictEqual(taints, node.spec?.taints ?? [])) return []
  const spec = { ...node.spec, taints: taints.length === 0 ? undefined : taints }
  return [{ kind: 'Patch', type: NODES, object: node, spec }]
}

const OURS: ReadonlySet<string> = new Set([NOT_READY_TAINT, UNREACHABLE_TAINT, UNSCHEDULABLE_TAINT])

/**
 * Returns the taints that the node should have. Taints that this controller does not manage are kept, and so is the
 * `timeAdded` of its own taints that still apply.
 */
function taintsFor({ spec }: Node, ready: string | undefined, now: number): Taint[] {
  const wanted: Taint[] = [
    ...(spec?.unschedulable ? [{ key: UNSCHEDULABLE_TAINT, effect: NO_SCHEDULE }] : []),
    ...troubleTaints(ready),
  ]
  const present = spec?.taints ?? []
  const isOurs = ({ key }: Taint): boolean => OURS.has(key)
  const isWanted = (taint: Taint): boolean => wanted.some((one) => same(one, taint))
  const kept = present.filter((taint) => !isOurs(taint) || isWanted(taint))
  const added = wanted.filter((taint) => !present.some((one) => same(one, taint)))
  return [...kept, ...added.map((taint) => ({ ...taint, timeAdded: formatTimestamp(now) }))]
}

/**
 * Sets `timeAdded` on a NoExecute taint that lacks it, if a pod tolerates the taint for a limited time. `kubectl taint`
 * sets no time, and without one `tolerationSeconds` would never run out.
 */
function withStart(taint: Taint, pods: readonly Pod[], now: number): Taint {
  const isTimed = taint.effect === NO_EXECUTE && !taint.timeAdded && pods.some((pod) => evictedInMs(pod, [taint], now))
  return isTimed ? { ...taint, timeAdded: formatTimestamp(now) } : taint
}

function troubleTaints(ready: string | undefined): Taint[] {
  if (ready === 'True') return []
  const key = ready === 'Unknown' ? UNREACHABLE_TAINT : NOT_READY_TAINT
  return [
    { key, effect: NO_SCHEDULE },
    { key, effect: NO_EXECUTE },
  ]
}

function same(a: Taint, b: Taint): boolean {
  return a.key === b.key && a.effect === b.effect
}

function planTaintEvictions(taints: readonly Taint[], pods: readonly Pod[], now: number) {
  const driving = taints.filter(({ effect }) => effect === NO_EXECUTE)
  const staying = pods.filter((pod) => !isDeleting(pod) && !isFinished(pod))
  const waits = staying.map((pod) => ({ pod, wait: evictedInMs(pod, driving, now) }))
  const later = waits.map(({ wait }) => wait).filter((wait) => wait !== undefined && wait > 0)
  return {
    going: waits.filter(({ wait }) => wait !== undefined && wait <= 0).map(({ pod }) => pod),
    nextInMs: earliest(...later),
  }
}

/** Returns the time until the NoExecute taints evict the pod, or undefined if it may stay indefinitely. */
function evictedInMs({ metadata, spec }: Pod, taints: readonly Taint[], now: number): number | undefined {
  const waits = taints.flatMap((taint) => {
    const matching = (spec.tolerations ?? []).filter((toleration) => tolerates(toleration, taint))
    if (matching.length === 0) return [0]
    const seconds = matching.flatMap(({ tolerationSeconds }) => tolerationSeconds ?? [])
    if (seconds.length === 0) return []
    // For a pod that is newer than the taint, the time counts from the pod's creation. Otherwise each replacement on
    // the same node would be evicted at once, and its controller would recreate it in a tight loop.
    const since = Math.max(parseTimestamp(taint.timeAdded) ?? now, parseTimestamp(metadata.creationTimestamp) ?? 0)
    return [since + Math.min(...seconds) * 1000 - now]
  })
  return earliest(...waits)
}
