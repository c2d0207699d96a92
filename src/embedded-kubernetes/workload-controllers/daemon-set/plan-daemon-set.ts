/**
 * Plans a DaemonSet, which needs one pod on every node that its template matches [k8s daemon controller]. The steps
 * are:
 *
 * 1. Create a pod on each node that should have one and has none. Finished pods are replaced.
 * 2. Delete duplicate pods, and pods on nodes that should have none.
 * 3. Replace the pods of older templates. Unavailable pods are replaced first, and available ones within
 *    `maxUnavailable`. With `maxSurge`, that many nodes get their new pod before the old one is deleted.
 */

import { type ControllerRevision, DAEMON_SETS, type DaemonSet } from '../../../api/builtin/apps.ts'
import type { Node } from '../../../api/builtin/node.ts'
import { PODS, type Pod } from '../../../api/builtin/pod.ts'
import { resolveIntOrPercent } from '../../../api/quantity.ts'
import { isDeleting } from '../../../api/resource.ts'
import { earliest } from '../../../base/earliest.ts'
import type { Action, Plan } from '../engine/plan.ts'
import { availableInMs, isActive, isFinished, isReady } from '../objects/pods.ts'
import { planRevision, REVISION_HASH_LABEL, surplusRevisions } from '../revisions/plan-revision.ts'
import { fitOf, pinnedNode, renderDaemonPod } from './daemon-pod.ts'

export interface ObservedDaemonSet {
  readonly daemonSet: DaemonSet
  readonly nodes: readonly Node[]
  /** The pods that the DaemonSet controls. */
  readonly pods: readonly Pod[]
  readonly revisions: readonly ControllerRevision[]
  /**
   * Returns how much longer a failed pod on the node is kept before it is replaced. Without this delay, a kubelet that
   * rejects the pod would reject each replacement in a tight loop.
   */
  readonly backoffMs?: (node: string) => number
}

interface NodeView {
  readonly name: string
  readonly shouldRun: boolean
  readonly shouldContinue: boolean
  /** The DaemonSet's pods on this node. Scheduled pods come first, and older ones before newer ones. */
  readonly pods: readonly Pod[]
}

export function planDaemonSet(observed: ObservedDaemonSet, now: number): Plan<'ControllerRevision' | 'Pod'> {
  const { daemonSet, revisions } = observed
  if (isDeleting(daemonSet)) return { actions: [], notes: [] }
  const revision = planRevision({ type: DAEMON_SETS, object: daemonSet, revisions })
  const update = { daemonSet, views: viewNodes(observed, revision.hash), hash: revision.hash, now }
  const { create, remove } = podSteps(update)
  const waitOf = (pod: Pod): number => (pod.status?.phase === 'Failed' && observed.backoffMs?.(nodeOf(pod))) || 0
  const going = remove.filter((pod) => waitOf(pod) === 0)
  const { requeueAfterMs, ...status } = statusOf(update)
  const creates = create.map((node) => createOn(daemonSet, node, revision.hash))
  const inUse = revisions.filter(({ metadata }) =>
    observed.pods.some((pod) => isUpdated(pod, metadata.labels?.[REVISION_HASH_LABEL] ?? '')),
  )
  const keptOld = inUse.map(({ metadata }) => metadata.name).filter((name) => name !== revision.name)
  const limit = daemonSet.spec.revisionHistoryLimit ?? 10
  return {
    actions: [
      ...revision.actions,
      ...creates,
      ...going.map((object) => ({ kind: 'Delete', type: PODS, object }) as const),
      ...surplusRevisions(revisions, new Set([revision.name, ...keptOld]), Math.max(0, limit - keptOld.length)),
    ],
    notes: going.map(({ metadata }) => ({
      type: 'Normal',
      reason: 'SuccessfulDelete',
      message: `Deleted pod: ${metadata.name}`,
    })),
    ...status,
    requeueAfterMs: earliest(requeueAfterMs, ...remove.map(waitOf).filter((wait) => wait > 0)),
  }
}

export const nodeOf = (pod: Pod): string => pod.spec.nodeName ?? pinnedNode(pod) ?? ''

function viewNodes({ daemonSet, nodes, pods: all }: ObservedDaemonSet, hash: string): NodeView[] {
  const pods = all.filter((pod) => !isDeleting(pod) || !isFinished(pod))
  const byNode = Map.groupBy(pods, nodeOf)
  const known = nodes.map((node) => {
    const name = node.metadata.name
    const mine = (byNode.get(name) ?? []).toSorted(
      (a, b) => byAge(a, b) || Number(isUpdated(a, hash)) - Number(isUpdated(b, hash)),
    )
    byNode.delete(name)
    return { name, ...fitOf(daemonSet, node), pods: mine }
  })
  const orphans = [...byNode].map(([name, left]) => ({ name, shouldRun: false, shouldContinue: false, pods: left }))
  return [...known, ...orphans]
}

function byAge(a: Pod, b: Pod): number {
  return (
    Number(!a.spec.nodeName) - Number(!b.spec.nodeName) ||
    (a.metadata.creationTimestamp ?? '').localeCompare(b.metadata.creationTimestamp ?? '')
  )
}

interface Steps {
  /** The names of the nodes on which to create a pod. */
  readonly create: readonly string[]
  readonly remove: readonly Pod[]
}

function podSteps(update: Update): Steps {
  const { type = 'RollingUpdate', rollingUpdate } = update.daemonSet.spec.updateStrategy ?? {}
  const wanted = update.views.filter(({ shouldRun }) => shouldRun).length
  const surge = type === 'RollingUpdate' ? resolveIntOrPercent(rollingUpdate?.maxSurge ?? 0, wanted, 'up') : 0
  // Without `maxSurge`, a node gets no new pod while its old one is still terminating, so that two never run on one node.
  const empty = update.views.filter(
    ({ shouldRun, pods }) => shouldRun && !pods.some((pod) => surge === 0 || isActive(pod)),
  )
  const remove = update.views.flatMap((view) => surplusOn(view, update, surge > 0))
  if (empty.length + remove.length > 0 || type !== 'RollingUpdate')
    return { create: empty.map(({ name }) => name), remove }
  if (surge > 0) return { create: surgeSteps(update, surge), remove: withoutSuccessor(update, wanted) }
  const budget = Math.max(1, resolveIntOrPercent(rollingUpdate?.maxUnavailable ?? 1, wanted, 'up'))
  return { create: [], remove: updateSteps(update, budget) }
}

function surplusOn({ shouldContinue, pods }: NodeView, update: Update, surges: boolean): Pod[] {
  const staying = surges ? stayingInSurge(pods, update) : [pods.find(isActive)]
  return pods.filter((pod) => !isDeleting(pod) && !(shouldContinue && staying.includes(pod)))
}

/** Returns the pods to keep on a node during a surge update. The old pod is kept while it is Ready and the new one is not yet available. */
function stayingInSurge(pods: readonly Pod[], update: Update): (Pod | undefined)[] {
  const { old, updated } = generationsOf(pods, update)
  return old && updated && (!isReady(old) || isAvailable(updated, update)) ? [updated] : [old, updated]
}

const generationsOf = (pods: readonly Pod[], { hash }: Update) => ({
  old: pods.find((pod) => isActive(pod) && !isUpdated(pod, hash)),
  updated: pods.find((pod) => isActive(pod) && isUpdated(pod, hash)),
})

function createOn(daemonSet: DaemonSet, node: string, hash: string): Action<'Pod'> {
  return { kind: 'Create', type: PODS, object: renderDaemonPod(daemonSet, node, hash) }
}

interface Update {
  readonly daemonSet: DaemonSet
  readonly views: readonly NodeView[]
  readonly hash: string
  readonly now: number
}

const isUpdated = (pod: Pod, hash: string): boolean => pod.metadata.labels?.[REVISION_HASH_LABEL] === hash

const isAvailable = (pod: Pod | undefined, { daemonSet, now }: Update): boolean =>
  pod !== undefined && availableInMs(pod, daemonSet.spec.minReadySeconds ?? 0, now) === 0

function updateSteps(update: Update, budget: number): Pod[] {
  const places = update.views
    .filter(({ shouldRun, pods }) => shouldRun || pods.length > 0)
    .map(({ pods }) => pods.find(isActive))
  const unavailable = places.filter((pod) => !isAvailable(pod, update)).length
  const old = places.flatMap((pod) => (pod && !isUpdated(pod, update.hash) ? pod : []))
  return brokenAndSome(old, (pod) => isAvailable(pod, update), budget - unavailable)
}

function surgeSteps(update: Update, surge: number): string[] {
  const nodes = update.views
    .filter(({ shouldRun }) => shouldRun)
    .map(({ name, pods }) => ({ name, ...generationsOf(pods, update) }))
  const surging = nodes.filter(({ old, updated }) => old && updated).length
  const waiting = nodes.filter(({ updated }) => updated === undefined)
  return brokenAndSome(waiting, ({ old }) => isAvailable(old, update), surge - surging).map(({ name }) => name)
}

/**
 * Returns the old pods to delete from nodes that will get no new pod. An available pod is deleted only if enough others
 * remain available.
 */
function withoutSuccessor(update: Update, wanted: number): Pod[] {
  const nodes = update.views.map(({ shouldRun, pods }) => ({ shouldRun, ...generationsOf(pods, update) }))
  const available = nodes.filter(({ old, updated }) => isAvailable(old ?? updated, update)).length
  const left = nodes.flatMap(({ shouldRun, old, updated }) => (!shouldRun && old && !updated ? old : []))
  return brokenAndSome(left, (pod) => isAvailable(pod, update), available - wanted)
}

/**
 * Returns all items that do not work, and up to `count` that do. Replacing a broken pod is not limited, because it does
 * not reduce availability.
 */
const brokenAndSome = <T>(all: readonly T[], works: (one: T) => boolean, count: number): T[] => [
  ...all.filter((one) => !works(one)),
  ...all.filter(works).slice(0, Math.max(0, count)),
]

function statusOf({ daemonSet, views, hash, now }: Update): Omit<Plan, 'actions' | 'notes'> {
  const minReadySeconds = daemonSet.spec.minReadySeconds ?? 0
  const wanted = views.filter(({ shouldRun }) => shouldRun)
  const firsts = wanted.flatMap(({ pods }) => pods.slice(0, 1))
  const waits = firsts.map((pod) => availableInMs(pod, minReadySeconds, now))
  const available = waits.filter((wait) => wait === 0).length
  const later = waits.filter((wait) => wait !== undefined && wait > 0)
  const status = {
    ...daemonSet.status,
    observedGeneration: daemonSet.metadata.generation ?? 0,
    desiredNumberScheduled: wanted.length,
    currentNumberScheduled: firsts.length,
    numberMisscheduled: views.filter(({ shouldRun, pods }) => !shouldRun && pods.length > 0).length,
    numberReady: firsts.filter(isReady).length,
    numberAvailable: available,
    numberUnavailable: wanted.length - available,
    updatedNumberScheduled: firsts.filter((pod) => isUpdated(pod, hash)).length,
  }
  return { status, statusIfRefused: () => status, requeueAfterMs: earliest(...later) }
}
