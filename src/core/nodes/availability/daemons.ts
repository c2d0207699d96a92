/**
 * Tracks DaemonSet pods across node restarts and upgrades. A node counts as back once the DaemonSet pods that were
 * Ready on it, and that it should still run, are Ready again.
 */

import { containerStatusesOf, type TrimmedPod } from '../../../api/builtin/pod.ts'
import { controllerOf, isDeleting } from '../../../api/resource.ts'
import { type DaemonNode, MAX_RECORDED } from '../../../api/v1alpha1/availability-status.ts'
import { Label, OPERATOR_NAME } from '../../../api/v1alpha1/labels.ts'
import type { OperationLock } from '../../../api/v1alpha1/managed-cluster-status.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { memoize } from '../../../base/memoize.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { someOf } from '../../../base/some-of.ts'
import { optsOut } from '../../drain/do-not-disrupt.ts'
import { belongsToNode, podName } from '../../drain/pod.ts'
import { daemonRunsOn } from '../../placement/daemons.ts'
import { nodeOf, restartedNode } from '../../placement/future-nodes.ts'
import type { DaemonSet } from '../../placement/model.ts'
import { isRolledBack } from '../limits/repair.ts'
import { writtenOffNodes } from '../limits/set-aside.ts'
import type { ClusterNode } from '../model.ts'
import { isDue, isResumed } from '../state/command.ts'
import type { Problem } from '../state/problem.ts'
import { isServing, momentOf, podsOn, type RunFacts } from '../state/run-facts.ts'
import { createdAt, failureOf, isFlapping, isStarting, isUnready, lacksNode } from './pod-health.ts'
import {
  isLive,
  isNodeDown,
  isReadyPod,
  nameWithKind,
  nodeNameOf,
  podsOfController,
  REVISION_HASH,
} from './workloads.ts'

/** The maximum number of nodes from earlier batches whose DaemonSet pods are still watched. */
export const KEPT_NODES = 50

/**
 * Returns the DaemonSets whose pods an operation waits for. Kobe's own are left out, because their pods use readiness
 * as a signal and serve no traffic.
 */
export const awaitedDaemonSets = ({ observed }: RunFacts): DaemonSet[] =>
  (observed.scheduling?.daemonSets ?? []).filter(
    (set) => !isDeleting(set) && !optsOut(set) && set.metadata.labels?.[Label.managedBy] !== OPERATOR_NAME,
  )

const podsOfSet = (pods: readonly TrimmedPod[], { metadata }: DaemonSet): TrimmedPod[] =>
  pods.filter((pod) => controllerOf(pod)?.uid === metadata.uid && isLive(pod))

const startsOf = ({ status }: TrimmedPod): string[] =>
  (status?.containerStatuses ?? []).flatMap(({ state }) => state?.running?.startedAt ?? [])

/** Returns the DaemonSets among `sets` that should run on the node but have no pod there that passes `works`. */
export function absentDaemons(
  facts: RunFacts,
  name: string,
  sets: readonly DaemonSet[],
  works = (pod: TrimmedPod): boolean => isReadyPod(facts, pod),
): DaemonSet[] {
  const { scheduling } = facts.observed
  const node = sets.length === 0 ? undefined : scheduling && nodeOf(scheduling, name)
  if (node === undefined) return []
  const pods = podsOn(facts, name)
  return sets.filter((set) => {
    const own = podsOfSet(pods, set)
    // The node is judged without the temporary taints that it has right after a boot, which keep new DaemonSet pods away.
    return own.length > 0 ? !own.some(works) : daemonRunsOn(set.spec?.template?.spec ?? {}, restartedNode(node))
  })
}

/** Returns `status.operation.daemons` for a new batch of these nodes, which records the state of their DaemonSet pods before the change. */
export function daemonsWith(facts: RunFacts, members: readonly ClusterNode[]): OperationLock['daemons'] {
  const { daemons } = facts.lock
  const awaited = awaitedDaemonSets(facts)
  const { fate, endedBy } = facts.profile
  if ((fate === 'Removed' && endedBy === 'Provider') || awaited.length === 0) return daemons
  const sets = new Set(daemons?.sets)
  const nodes = members.filter(isServing).map(({ name, node }) => {
    // A suspect node has to get back the DaemonSets that it had before the change that broke it.
    const { beforeChange } = node ?? {}
    // So does a node whose first command has failed.
    const former = node?.keepsCordon ? daemons?.nodes.find((one) => one.name === name) : undefined
    const pods = podsOn(facts, name).filter((pod) => belongsToNode(pod) && (beforeChange || isReadyPod(facts, pod)))
    for (const set of awaited) if (podsOfSet(pods, set).length > 0) sets.add(set.metadata.uid)
    const isSteady = (pod: TrimmedPod): boolean => isReadyPod(facts, pod) && !isFlapping(pod, facts.now)
    const unready = absentDaemons(facts, name, awaited, isSteady)
      .map(({ metadata }) => metadata.uid)
      .filter((uid) => beforeChange === undefined || beforeChange.unreadyDaemons?.includes(uid))
      .filter((uid) => former === undefined || former.unready?.includes(uid))
    const lastStart = pods.flatMap(startsOf).sort().at(-1)
    return omitUndefined<DaemonNode>({ name, lastStart, unready: unready.length === 0 ? undefined : unready })
  })
  const earlier = daemons?.nodes.filter((one) => !members.some(({ name }) => name === one.name)) ?? []
  const kept = earlier.filter(({ name }, at) => at >= earlier.length - KEPT_NODES || facts.entries.has(name))
  const revised = awaited.filter((set) => hasNewGeneration(facts, set)).map(({ metadata }) => metadata.uid)
  const excused = (node: DaemonNode): DaemonNode =>
    revised.length === 0
      ? node
      : { ...node, unready: [...new Set([...(node.unready ?? []), ...revised])].slice(-MAX_RECORDED) }
  // Generations are also recorded for DaemonSets that run only on later nodes, because their owners may change them in the meantime.
  const generations = awaited
    .toSorted((a, b) => Number(sets.has(a.metadata.uid)) - Number(sets.has(b.metadata.uid)))
    .map((set) => provenGeneration(facts, set))
  return {
    sets: [...sets].slice(-MAX_RECORDED),
    generations: generations.slice(-MAX_RECORDED),
    nodes: [...kept.map((node) => (facts.entries.has(node.name) ? node : excused(node))), ...nodes],
  }
}

/**
 * Returns the generation to record for a DaemonSet. The recorded one is kept until a rollout has reached every node,
 * because a DaemonSet updates the pods of restarting nodes first, before the new generation is known to work.
 */
function provenGeneration({ lock }: RunFacts, set: DaemonSet) {
  const { uid, generation = 0 } = set.metadata
  return (isRollingOut(set) && lock.daemons?.generations?.find((one) => one.uid === uid)) || { uid, generation }
}

const isRollingOut = ({ status }: DaemonSet): boolean =>
  (status?.updatedNumberScheduled ?? 0) < (status?.desiredNumberScheduled ?? 0)

const hasNewGeneration = ({ lock }: RunFacts, { metadata }: DaemonSet): boolean =>
  lock.daemons?.generations?.some(
    ({ uid, generation }) => uid === metadata.uid && generation !== (metadata.generation ?? 0),
  ) === true

/**
 * Returns true if the operation does not wait for the DaemonSet on this node. That is so if its pod was not Ready
 * before, or if the DaemonSet has a new generation, which may fail for reasons of its own. On a node of the running
 * batch, a new generation counts only once its pod fails.
 */
function isExcused(facts: RunFacts, set: DaemonSet, { name, unready }: DaemonNode): boolean {
  if (unready?.includes(set.metadata.uid)) return true
  if (!hasNewGeneration(facts, set)) return false
  return !facts.entries.has(name) || podsOfSet(podsOn(facts, name), set).some((pod) => failureOf(pod, facts.now))
}

/** Returns the pod without the container exits that the node's shutdown caused, so that they do not count as crashes. */
function withoutShutdown({ lastStart = '' }: DaemonNode, pod: TrimmedPod): TrimmedPod {
  const containerStatuses = containerStatusesOf(pod).map(({ lastState = {}, ...container }) =>
    (lastState.terminated?.startedAt ?? '') > lastStart ? { ...container, lastState } : container,
  )
  return { ...pod, status: { ...pod.status, containerStatuses, initContainerStatuses: [] } }
}

function isBack(facts: RunFacts, record: DaemonNode, pod: TrimmedPod): boolean {
  const { name, lastStart = '' } = record
  const entry = facts.entries.get(name)
  // A node leaves its batch only with Ready DaemonSet pods. A pod that is starting after that replaces one that
  // somebody else deleted, so it is not waited for.
  if (isUnready(withoutShutdown(record, pod), facts.now))
    return (
      entry === undefined &&
      isStarting(pod, facts.now) &&
      createdAt(pod) > momentOf(facts.batch?.startedAt ?? facts.lock.lastBatchAt, facts.now)
    )
  if (entry === undefined || entry.bootId === facts.byName.get(name)?.node?.bootId) return true
  // A kubelet reports its new boot ID before it updates its pods, so Ready is trusted only if the containers have
  // started since the reboot.
  const stoppedAt = entry.stopRequestedAt ?? facts.batch?.startedAt ?? ''
  return startsOf(pod).every((startedAt) => startedAt > lastStart || startedAt >= stoppedAt)
}

export interface LostDaemon {
  readonly set: DaemonSet
  readonly node: DaemonNode
}

/** Returns the DaemonSet's pods on the node, without the container exits that the node's shutdown caused. */
export const podsOfDaemon = (facts: RunFacts, { set, node }: LostDaemon): TrimmedPod[] =>
  podsOfSet(podsOn(facts, node.name), set).map((pod) => withoutShutdown(node, pod))

/** Returns the DaemonSets that have to be Ready on the node, because they were before and nothing excuses them. */
export const expectedDaemons = (facts: RunFacts, record: DaemonNode): DaemonSet[] =>
  facts.byName.get(record.name)?.node?.ready && !writtenOffNodes(facts).has(record.name)
    ? awaitedDaemonSets(facts).filter(
        (set) => facts.lock.daemons?.sets.includes(set.metadata.uid) && !isExcused(facts, set, record),
      )
    : []

export const daemonsLostOn = (facts: RunFacts, node: DaemonNode): LostDaemon[] =>
  absentDaemons(facts, node.name, expectedDaemons(facts, node), (pod) => isBack(facts, node, pod)).map((set) => ({
    set,
    node,
  }))

/** Returns true if the node was in progress when its run stopped, and the resumed run has not taken it again yet. */
function awaitsTurn({ byName, entries }: RunFacts, name: string): boolean {
  const member = byName.get(name)
  return member !== undefined && isResumed(member) && isDue(member) && !entries.has(name)
}

/**
 * Returns the DaemonSets that are not Ready again on the recorded nodes that `concerns` selects. A rotation records its
 * old nodes only to know what the new ones have to run.
 */
export const lostDaemons = (facts: RunFacts, concerns: (node: string) => boolean): LostDaemon[] =>
  ((!facts.profile.launchesMachines && facts.lock.daemons?.nodes) || [])
    .filter(({ name }) => concerns(name) && !awaitsTurn(facts, name))
    .flatMap((record) => daemonsLostOn(facts, record))

/** Says why the DaemonSet has no live pod on the node. A pod that has ended is named, because kubectl still shows it. */
function describeAbsence(facts: RunFacts, { set, node }: LostDaemon): string {
  const pod = podsOfController(facts, set.metadata.uid).find((one) => nodeNameOf(one) === node.name)
  if (pod === undefined) return 'it has no pod there'
  if (isDeleting(pod)) return `${podName(pod)} is terminating`
  return `${podName(pod)} has ${pod.status?.phase === 'Failed' ? 'failed' : 'completed'}, and was not replaced`
}

export function problemOfDaemons(facts: RunFacts, lost: readonly LostDaemon[]): Problem | undefined {
  const again = facts.profile.fate === 'Returns' ? ' again' : ''
  const causes = lost.map(({ set, node }) => {
    const [pod] = podsOfDaemon(facts, { set, node })
    const why =
      pod === undefined
        ? describeAbsence(facts, { set, node })
        : `${podName(pod)}: ${failureOf(pod, facts.now) ?? 'not Ready'}`
    return `${nameWithKind('DaemonSet', set)} is not Ready${again} on ${node.name} (${why})`
  })
  return lost.length === 0 ? undefined : { reason: NodeReason.DaemonSetsNotReady, message: someOf(causes) }
}

/**
 * Returns a problem if a DaemonSet is not Ready again on a node that `concerns` selects. By default, those are the
 * nodes of earlier batches.
 */
export function daemonsProblem(
  facts: RunFacts,
  concerns = (node: string): boolean => !facts.entries.has(node),
): Problem | undefined {
  return facts.requires.readyPods ? problemOfDaemons(facts, lostDaemons(facts, concerns)) : undefined
}

const generationOfPod = ({ metadata }: TrimmedPod): number => Number(metadata.labels?.['pod-template-generation'] ?? 0)

/**
 * Returns the Ready DaemonSet pods that a restart of their node would replace with a revision that fails everywhere,
 * each with an explanation. A DaemonSet updates a pod that is not Ready at once, whatever its `maxUnavailable` says, so
 * each restart would break one more node.
 */
export const doomedDaemons = memoize((facts: RunFacts): ReadonlyMap<TrimmedPod, string> => {
  const { profile, now } = facts
  if (profile.fate === 'Removed' || !facts.requires.readyPods) return new Map()
  const isUpdating = (set: DaemonSet): boolean =>
    isRollingOut(set) && (set.spec?.updateStrategy?.type !== 'OnDelete' || profile.fate === 'Replaced')
  const doomed = awaitedDaemonSets(facts)
    .filter(isUpdating)
    .flatMap((set) => {
      const pods = podsOfController(facts, set.metadata.uid).filter(isLive)
      const revisionOf = (pod: TrimmedPod | undefined): string | undefined => pod?.metadata.labels?.[REVISION_HASH]
      const newest = revisionOf(pods.toSorted((a, b) => generationOfPod(b) - generationOfPod(a))[0])
      const updated = pods.filter((pod) => revisionOf(pod) === newest)
      const witness = updated.find(
        (pod) => !lacksNode(pod) && !isNodeDown(facts, nodeNameOf(pod)) && !isStarting(pod, now),
      )
      if (witness === undefined || updated.some((pod) => isReadyPod(facts, pod))) return []
      const cause = `${podName(witness)}: ${failureOf(witness, now) ?? 'not Ready'}`
      const why = `would be replaced by a revision of ${nameWithKind('DaemonSet', set)} that fails (${cause}): repair it, or roll it back`
      return pods.filter((pod) => isReadyPod(facts, pod)).map((pod) => [pod, why] as const)
    })
  const isUpdated = (member: ClusterNode | undefined): boolean => member !== undefined && !isRolledBack(facts, member)
  return new Map(doomed.filter(([pod]) => isUpdated(facts.byName.get(nodeNameOf(pod)))))
})
