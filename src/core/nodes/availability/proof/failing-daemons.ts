/**
 * Finds the changed and new nodes on which a DaemonSet fails that ran before the change. No pod has to move for that to
 * show, so it is the only sign of a change that breaks just an agent.
 */

import { containerStatusesOf, type TrimmedPod } from '../../../../api/builtin/pod.ts'
import { formatTimestamp } from '../../../../api/timestamp.ts'
import type { DaemonNode } from '../../../../api/v1alpha1/availability-status.ts'
import type { OperationLock } from '../../../../api/v1alpha1/managed-cluster-status.ts'
import { memoize } from '../../../../base/memoize.ts'
import { omitUndefined } from '../../../../base/omit-undefined.ts'
import type { DaemonSet } from '../../../placement/model.ts'
import type { ClusterNode } from '../../model.ts'
import { replacementRecordOf, surgeOf } from '../../state/ledger.ts'
import { hasRestarted, isGoingDown, isStaying } from '../../state/node-progress.ts'
import { lostResources } from '../../state/offer.ts'
import { overridesOf } from '../../state/overrides.ts'
import type { Problem } from '../../state/problem.ts'
import { momentOf, type RunFacts } from '../../state/run-facts.ts'
import { bounded } from '../../state/stored-lists.ts'
import { isSuspect } from '../../state/suspect.ts'
import { isAtVersion } from '../../state/version.ts'
import {
  daemonsLostOn,
  expectedDaemons,
  KEPT_NODES,
  type LostDaemon,
  podsOfDaemon,
  problemOfDaemons,
} from '../daemons.ts'
import { createdAt, failureOf, hasCrashedBefore, isFlapping, isUnready } from '../pod-health.ts'
import { isLive, isNodeDown, nodeNameOf, podsOfController, REVISION_HASH } from '../workloads.ts'
import { lateReplacements, targetNodes } from './targets.ts'

/** Returns true once the node's change is complete. While a command or an upgrade still runs, its agents may well fail. */
function hasChange(facts: RunFacts, member: ClusterNode): boolean {
  const entry = facts.entries.get(member.name)
  if (entry === undefined) return targetNodes(facts).has(member.name) && !isSuspect(member)
  if (!isGoingDown(entry) || isStaying(entry) || member.machine?.state !== 'Running') return false
  const { version = '' } = facts.observed.operation.spec
  return facts.profile.changesVersion ? isAtVersion(member, version) : hasRestarted(entry, member)
}

/** Returns what each changed or new node has to run. A new node is compared with the last one that was replaced. */
const changedNodes = memoize((facts: RunFacts): DaemonNode[] => {
  const { nodes = [] } = (facts.requires.readyPods && facts.lock.daemons) || {}
  const memberOf = (name: string): ClusterNode[] => [facts.byName.get(name) ?? []].flat()
  if (nodes.length === 0 || facts.profile.fate === 'Removed') return []
  if (facts.profile.fate === 'Returns')
    return nodes.filter(({ name }) => memberOf(name).some((member) => hasChange(facts, member)))
  return [...new Set([...targetNodes(facts), ...lateReplacements(facts)])]
    .flatMap(memberOf)
    .filter((member) => !facts.entries.has(member.name) && !isSuspect(member))
    .sort((a, b) => (a.node?.createdAt ?? '').localeCompare(b.node?.createdAt ?? ''))
    .slice(-KEPT_NODES)
    .map(({ name }) => omitUndefined<DaemonNode>({ name, unready: nodes.at(-1)?.unready }))
})

/** Returns true if the DaemonSet does no better on the unchanged nodes, so that its failure says nothing about the change. */
function failsEverywhere(facts: RunFacts, { metadata }: DaemonSet): boolean {
  const isUnchanged = (node: string): boolean =>
    !targetNodes(facts).has(node) && !isNodeDown(facts, node) && !changedNodes(facts).some(({ name }) => name === node)
  const others = podsOfController(facts, metadata.uid).filter((pod) => isLive(pod) && isUnchanged(nodeNameOf(pod)))
  return others.length > 0 && others.every((pod) => isUnready(pod, facts.now) || isFlapping(pod, facts.now))
}

/**
 * Returns true if the node's pod comes from an edit of the DaemonSet that works on no other node. A rolling update stops
 * at its first failing pod, so the other nodes keep their working pods whether or not the edit is sound.
 */
function hasUntriedEdit(facts: RunFacts, lost: LostDaemon): boolean {
  const revisionOf = ({ metadata }: TrimmedPod): string | undefined => metadata.labels?.[REVISION_HASH]
  const [own] = podsOfDaemon(facts, lost)
  if (own === undefined) return false
  const { same = [], other = [] } = Object.groupBy(
    podsOfController(facts, lost.set.metadata.uid).filter(isLive),
    (pod) => (revisionOf(pod) === revisionOf(own) ? 'same' : 'other'),
  )
  const isNewer = other.some((pod) => createdAt(pod) <= createdAt(own))
  return isNewer && same.every((pod) => isUnready(pod, facts.now) || isFlapping(pod, facts.now))
}

/** Returns the DaemonSets that are not Ready on a changed or new node. A node that has just joined may have no pod yet. */
const lostAfterChange = memoize((facts: RunFacts): LostDaemon[] =>
  changedNodes(facts)
    .flatMap((node) => daemonsLostOn(facts, node))
    .filter((lost) => facts.profile.fate === 'Returns' || podsOfDaemon(facts, lost).length > 0),
)

const failing = memoize((facts: RunFacts): LostDaemon[] =>
  lostAfterChange(facts).filter((lost) => podsOfDaemon(facts, lost).some((pod) => failureOf(pod, facts.now))),
)

/** Returns a problem, which keeps any node from beginning or going down, while a DaemonSet's pod fails after the change. */
export const failingDaemonsProblem = (facts: RunFacts): Problem | undefined => problemOfDaemons(facts, failing(facts))

/** Returns true if the node lacks a resource or is starting another DaemonSet's pod, as it does while a driver is being built. */
function mayBeBuilding(facts: RunFacts, record: DaemonNode): boolean {
  const { observed, lock, now } = facts
  const member = facts.byName.get(record.name)
  if (member === undefined) return false
  const ofPredecessor =
    facts.profile.fate === 'Replaced' &&
    (replacementRecordOf(observed, member) ?? surgeOf(observed, member.group) ?? lock.watched?.at(-1))
  const { offer } = lock.watched?.find(({ name }) => name === member.name) || ofPredecessor || {}
  const pods = expectedDaemons(facts, record).flatMap((set) => podsOfDaemon(facts, { set, node: record }))
  return (
    lostResources(offer, member.node?.offer, overridesOf(observed)).length > 0 ||
    pods.some((pod) => isUnready(pod, now) && failureOf(pod, now) === undefined && !isFlapping(pod, now))
  )
}

/**
 * Returns the lock with the time since which a DaemonSet's pod fails on each node. That time is kept while the pod is
 * Ready between two crashes.
 */
export function withFailingDaemons(facts: RunFacts, lock: OperationLock): OperationLock {
  if (lock.suspicion !== undefined) return lock
  const timers = changedNodes(facts).flatMap((node) => {
    const known = lock.failingDaemons?.find(({ name }) => name === node.name)
    const isFailing = failing(facts).some((lost) => lost.node === node)
    const isInDoubt = (set: DaemonSet): boolean =>
      podsOfDaemon(facts, { set, node }).some((pod) => isFlapping(pod, facts.now) || isUnready(pod, facts.now))
    const isTimed = isFailing || (known !== undefined && expectedDaemons(facts, node).some(isInDoubt))
    return isTimed && !mayBeBuilding(facts, node)
      ? (known ?? { name: node.name, since: formatTimestamp(facts.now) })
      : []
  })
  return omitUndefined<OperationLock>({ ...lock, failingDaemons: bounded(timers) })
}

/**
 * Returns true if the pod has failed anew since that time. After a repair, a pod stays in the kubelet's back-off from
 * its earlier failures for up to five minutes.
 */
function hasFailedSince(facts: RunFacts, pod: TrimmedPod, since: string): boolean {
  const crashed = containerStatusesOf(pod).filter(hasCrashedBefore)
  if (crashed.length > 0) return crashed.some(({ lastState }) => (lastState?.terminated?.finishedAt ?? '') > since)
  return facts.byName.get(nodeNameOf(pod))?.node?.suspect === undefined
}

/**
 * Returns the DaemonSets that the change has probably broken: those that have failed on a node for `patienceMs`, and
 * those that are still not Ready on a node whose time is up.
 */
export function brokenDaemons(facts: RunFacts, patienceMs: number, isOverdue: (node: string) => boolean): LostDaemon[] {
  const hasLasted = (lost: LostDaemon): boolean => {
    const { since } = facts.lock.failingDaemons?.find(({ name }) => name === lost.node.name) ?? {}
    if (since === undefined || facts.now < momentOf(since, 0) + patienceMs) return false
    return failing(facts).includes(lost) && podsOfDaemon(facts, lost).some((pod) => hasFailedSince(facts, pod, since))
  }
  return lostAfterChange(facts).filter(
    (lost) =>
      (hasLasted(lost) || isOverdue(lost.node.name)) &&
      !failsEverywhere(facts, lost.set) &&
      !hasUntriedEdit(facts, lost),
  )
}
