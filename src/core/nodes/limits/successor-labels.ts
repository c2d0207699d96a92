/**
 * Predicts the labels of replacements that have not joined yet. A replacement is assumed to equal its predecessor,
 * until the replacements of other nodes show that they lack a label.
 */

import type { NodeConstraints, TrimmedPod } from '../../../api/builtin/pod.ts'
import type { OperationLock } from '../../../api/v1alpha1/managed-cluster-status.ts'
import { memoize } from '../../../base/memoize.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { someOf } from '../../../base/some-of.ts'
import { needsPlaceIn } from '../../drain/filters.ts'
import { podsByController } from '../../drain/pod.ts'
import { identifies, nodeOf, successorOf } from '../../placement/future-nodes.ts'
import type { PlacementNode, SchedulingFacts } from '../../placement/model.ts'
import { snapshotOf } from '../../placement/snapshot.ts'
import type { ClusterNode } from '../model.ts'
import { barrierId } from '../state/in-service.ts'
import { inheritanceOf } from '../state/inheritance.ts'
import { isServing, type RunFacts } from '../state/run-facts.ts'
import { isSpareMember, letsPodsWait } from '../state/surge.ts'
import { isWork } from './work.ts'

type NeededLabel = NonNullable<OperationLock['neededLabels']>[number]

/** Matches the keys that name a zone or region. They differ among the new nodes of a group, so one says nothing about the next. */
const PLACE_KEY = /zone|region|topology/i

const keysSelectedBy = ({ nodeSelector = {}, affinity }: NodeConstraints = {}): string[] => [
  ...Object.keys(nodeSelector),
  ...(affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [])
    .flatMap(({ matchExpressions = [] }) => matchExpressions)
    .map(({ key }) => key),
]

/** Returns the label keys that any workload selects. A DaemonSet's template is read, because its pods select only their node's name. */
const selectedKeys = memoize(
  ({ pods, daemonSets }: SchedulingFacts): ReadonlySet<string> =>
    new Set([
      ...[...podsByController(pods).values()].flatMap(([pod]) => keysSelectedBy(pod?.spec)),
      ...daemonSets.flatMap(({ spec }) => keysSelectedBy(spec?.template?.spec)),
    ]),
)

export const neededLabelsOf = ({ lock, observed }: RunFacts): NeededLabel[] | undefined =>
  lock.neededLabels ?? observed.cluster.status?.neededLabels

const hasNodeWithUid = ({ observed }: RunFacts, uid: string): boolean =>
  observed.members.some(({ node }) => node?.uid === uid)

/** Returns `status.operation.neededLabels` for a new batch of these nodes, whose labels cannot be read once they are gone. */
export function neededLabelsWith(facts: RunFacts, members: readonly ClusterNode[]): NeededLabel[] {
  const { scheduling } = facts.observed
  const stored = neededLabelsOf(facts) ?? []
  if (facts.profile.fate !== 'Replaced' || scheduling === undefined) return stored
  const added = members.flatMap(({ name, group }) => {
    const node = nodeOf(scheduling, name)
    if (node === undefined) return []
    return Object.entries(node.metadata.labels ?? {})
      .filter(([key]) => selectedKeys(scheduling).has(key) && !PLACE_KEY.test(key) && !identifies(node, key))
      .map(([key, value]) => ({
        label: `${key}=${value}`,
        group,
        node: node.metadata.uid,
        since: facts.lock.startedAt,
      }))
  })
  // The entry of a node that is gone wins, because only that node's replacement can have shown anything yet.
  const replaced = stored.filter(({ node }) => !hasNodeWithUid(facts, node))
  return [...new Map([...added, ...replaced].map((one) => [`${one.group} ${one.label}`, one])).values()]
}

/** Returns the nodes of the group that have joined since this time, and are not due themselves. */
const joinedSince = (facts: RunFacts, group: string, since: string): ClusterNode[] =>
  (facts.byGroup.get(group) ?? []).filter(
    (one) => (one.node?.createdAt ?? '') >= since && isServing(one) && !isWork(facts, one),
  )

/**
 * Returns the node's labels that its replacement is expected to lack, each with the value that new nodes have instead,
 * if any. The machines of a scaling group share their launch settings, so there any new node shows which labels were
 * set by hand.
 */
function lostLabels(facts: RunFacts, member: ClusterNode): Map<string, string | undefined> {
  const { group, node } = member
  const byHand = facts.observed.capabilities.scalingGroups ? (inheritanceOf(member).labels ?? {}) : {}
  const candidates = [
    ...Object.entries(byHand).map(([key, value]) => ({ label: `${key}=${value}`, since: facts.lock.startedAt })),
    ...(neededLabelsOf(facts) ?? []).filter((one) => one.group === group && !hasNodeWithUid(facts, one.node)),
  ]
  const lost = candidates.flatMap(({ label, since }) => {
    const [key = '', value] = label.split('=')
    const values =
      node?.labels?.[key] === value ? joinedSince(facts, group, since).map((one) => one.node?.labels?.[key]) : []
    return values.length === 0 || values.includes(value) ? [] : [[key, values.at(-1)] as const]
  })
  return new Map(lost)
}

/** Returns models of the replacements that these nodes have yet to get. */
export function expectedSuccessors(facts: RunFacts, going: readonly ClusterNode[]): PlacementNode[] {
  const { scheduling } = facts.observed
  if (scheduling === undefined || facts.profile.fate !== 'Replaced' || !letsPodsWait(facts)) return []
  return going.flatMap((member) => {
    const node = nodeOf(scheduling, member.name)
    if (node === undefined || isSpareMember(facts, member)) return []
    const labels = omitUndefined<Record<string, string>>({
      ...node.metadata.labels,
      ...Object.fromEntries(lostLabels(facts, member)),
    })
    return successorOf(node, { labels })
  })
}

/** Returns what to add to a message about pods without a place, if the new nodes lack labels of these nodes, or else ''. */
export function describeLostLabels(facts: RunFacts, going: readonly ClusterNode[]): string {
  const labels = (facts.profile.fate === 'Replaced' ? going : []).flatMap((member) =>
    [...lostLabels(facts, member).keys()].map((key) => `${key}=${member.node?.labels?.[key]}`),
  )
  return labels.length === 0 ? '' : `, and the new nodes so far lack the label ${someOf([...new Set(labels)])}`
}

export interface Need {
  readonly pod: TrimmedPod
  /** The label or taint, as in `label disk=ssd`. */
  readonly what: string
}

const copiesLabels = ({ profile, observed }: RunFacts): boolean =>
  profile.launchesMachines && !observed.capabilities.scalingGroups

/**
 * Returns the node's labels that were set by hand and that its pods select, with the taints that keep their room free.
 * The list is empty if Kobe copies them to the replacement. A node that has such labels is replaced late, so that
 * the replacements of other nodes first show whether new nodes come with them.
 */
export function labelsAtRisk(facts: RunFacts, member: ClusterNode): Need[] {
  const { scheduling } = facts.observed
  if (scheduling === undefined || facts.profile.fate !== 'Replaced' || copiesLabels(facts)) return []
  const { labels = {}, taints = [] } = inheritanceOf(member)
  const pods =
    snapshotOf(scheduling)
      .host(member.name)
      ?.residents.map(({ pod }) => pod) ?? []
  return pods
    .filter((pod) => needsPlaceIn(scheduling, pod))
    .flatMap((pod) => {
      const keys = keysSelectedBy(pod.spec).filter((key) => Object.hasOwn(labels, key))
      if (keys.length === 0) return []
      const needs = [
        ...keys.map((key) => `label ${key}=${labels[key]}`),
        ...taints.map((one) => `taint ${barrierId(one)}`),
      ]
      return needs.map((what) => ({ pod, what }))
    })
}
