/**
 * Works out where a placeholder must be scheduled, so that its pod can later take its place. A placeholder runs in
 * another namespace and lacks the pod's labels and volumes, so the pod's rules have to be translated.
 *
 * It never selects a node by name, which Karpenter refuses. Nor does it select on a label of Kobe's, because the cluster
 * autoscaler copies a node's labels into its template, and would then not grow the group.
 */

import type {
  NodeConstraints,
  NodeSelectorTerm,
  PodAffinityTerm,
  PodSpec,
  Toleration,
  TrimmedPod,
} from '../../api/builtin/pod.ts'
import type { PersistentVolume } from '../../api/builtin/storage.ts'
import { Label } from '../../api/v1alpha1/labels.ts'
import { GROUP } from '../../api/v1alpha1/resources.ts'
import { isMet } from '../../base/label-selector.ts'
import { controllerKey } from '../drain/pod.ts'
import { withoutChosenNode } from './kueue.ts'
import type { SchedulingFacts } from './model.ts'
import { HOSTNAME_LABEL } from './node-affinity.ts'
import { type Rivalry, rivalryOf } from './placeholder-rivals.ts'
import { affinityOf, refersTo } from './pod-affinity.ts'
import { antiAffinityOf } from './pod-index.ts'
import { hostPortsOf, shareHostPort } from './requests.ts'
import type { Snapshot } from './snapshot.ts'
import { snapshotOf } from './snapshot.ts'
import { CORDON_TAINT, isTolerated, tolerates } from './taints.ts'
import { hardSpreadOf } from './topology-spread.ts'
import { volumesOf, ZONE_LABELS } from './volume-filters.ts'

type Requirement = NonNullable<NodeSelectorTerm['matchExpressions']>[number]

/** Alternatives, each of which is a list of requirements that a node must meet. */
type Choices = readonly (readonly Requirement[])[]

/** The node labels, with their values, that all nodes of the pool that is being retired have. */
export type PoolLabels = Readonly<Record<string, readonly string[]>>

const among = (key: string, values: readonly string[]): Requirement => ({ key, operator: 'In', values: [...values] })

const both = (left: Choices, right: Choices): Choices => left.flatMap((one) => right.map((other) => [...one, ...other]))

/** Returns the choices of a node affinity. A term that selects nodes by name or matches none is dropped. */
const choicesOf = (terms: readonly NodeSelectorTerm[] | undefined): Choices =>
  terms
    ?.filter(({ matchFields = [], matchExpressions = [] }) => matchFields.length + matchExpressions.length > 0)
    .filter(({ matchFields = [] }) => matchFields.every(({ operator }) => operator === 'NotIn'))
    .map(({ matchExpressions = [] }) => matchExpressions) ?? [[]]

function volumeChoices({ metadata, spec }: PersistentVolume): Choices {
  if (spec.local ?? spec.hostPath) return []
  const zones = Object.entries(ZONE_LABELS).flatMap(([key, current]) =>
    metadata.labels?.[key] === undefined ? [] : among(current, metadata.labels[key].split('__')),
  )
  return both([zones], choicesOf(spec.nodeAffinity?.required?.nodeSelectorTerms))
}

const topologyKeysOf = (pod: TrimmedPod): string[] =>
  [...affinityOf(pod), ...antiAffinityOf(pod), ...hardSpreadOf(pod)].map(({ topologyKey }) => topologyKey)

/** A rule by zone holds after a move if the pod stays in its zone, so the placeholder takes that zone instead of the rule. */
function ownDomains(snapshot: Snapshot, pod: TrimmedPod, oldPool: PoolLabels): Requirement[] {
  const { labels = {} } = snapshot.host(pod.spec?.nodeName ?? '')?.node.metadata ?? {}
  return [...new Set(topologyKeysOf(pod))].flatMap((key) =>
    key === HOSTNAME_LABEL || key in oldPool || labels[key] === undefined ? [] : among(key, [labels[key]]),
  )
}

/** Returns true if two of the requirements exclude each other, as when a pod selects the very pool that is being retired. */
const isImpossible = (requirements: readonly Requirement[]): boolean =>
  requirements.some(
    ({ key, operator, values = [] }) =>
      operator === 'In' &&
      !values.some((value) => requirements.every((other) => other.key !== key || isMet(other, { [key]: value }))),
  )

/** Returns the labels that a new node needs for the pod. The list is empty if only nodes that exist can run it. */
function nodeChoices(snapshot: Snapshot, pod: TrimmedPod, oldPool: PoolLabels): Choices {
  if (affinityOf(pod).some(({ topologyKey }) => topologyKey === HOSTNAME_LABEL)) return []
  const { nodeSelector = {}, affinity } = withoutChosenNode(pod).spec ?? {}
  const selected = Object.entries(nodeSelector).map(([key, value]) => among(key, [value]))
  const outside = Object.entries(oldPool).map(([key, values]) => [{ ...among(key, values), operator: 'NotIn' }])
  // Storage drivers pin a volume with a label of their own, whose value is the name of the node.
  const namesNode = ({ key, values = [] }: Requirement): boolean =>
    key === HOSTNAME_LABEL || values.some((value) => snapshot.host(value))
  return [
    choicesOf(affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms),
    ...volumesOf(pod, snapshot).map(volumeChoices),
    outside.length === 0 ? [[]] : outside,
  ]
    .reduce<Choices>(both, [[...selected, ...ownDomains(snapshot, pod, oldPool)]])
    .filter((all) => !isImpossible(all) && !all.some((one) => one.operator === 'In' && namesNode(one)))
    .map((all) => all.filter((one) => !namesNode(one) && !one.key.startsWith(`${GROUP}/`)))
}

/** Returns true if a node that an autoscaler adds outside of `oldPool` could run the pod. */
export const mayRunOnNewNode = (facts: SchedulingFacts, pod: TrimmedPod, oldPool: PoolLabels = {}): boolean =>
  nodeChoices(snapshotOf(facts), pod, oldPool).length > 0

/** Returns true if the pod's placeholder may run only in certain zones. Storage drivers name a zone with labels of their own. */
export const isTiedToZones = (facts: SchedulingFacts, pod: TrimmedPod, oldPool: PoolLabels): boolean =>
  nodeChoices(snapshotOf(facts), pod, oldPool).every((all) =>
    all.some(({ key, operator }) => operator === 'In' && key.endsWith('/zone')),
  )

/** Returns true if a rule by zone, or by another label that nodes share, may keep a second pod from running beside this one. */
export const hasRuleByZone = (pod: TrimmedPod): boolean => topologyKeysOf(pod).some((key) => key !== HOSTNAME_LABEL)

/** The labels that differ between the pods of one StatefulSet. */
const OWN_LABELS: ReadonlySet<string> = new Set(['statefulset.kubernetes.io/pod-name', 'apps.kubernetes.io/pod-index'])

const awayFromPodsLike = ({ metadata: { namespace = '', labels = {} } }: TrimmedPod): PodAffinityTerm => ({
  topologyKey: HOSTNAME_LABEL,
  namespaces: [namespace],
  labelSelector: { matchLabels: Object.fromEntries(Object.entries(labels).filter(([key]) => !OWN_LABELS.has(key))) },
})

/** Returns the terms for the pods with which this pod cannot share a node, with explicit namespaces. */
function repulsions(snapshot: Snapshot, pod: TrimmedPod, { mostPerNode }: Rivalry): PodAffinityTerm[] {
  const isByNode = ({ topologyKey }: { readonly topologyKey: string }): boolean => topologyKey === HOSTNAME_LABEL
  // The API server has already merged the label keys into the selector of a running pod.
  const own = antiAffinityOf(pod)
    .filter(isByNode)
    .map(({ matchLabelKeys: _merged, mismatchLabelKeys: _mergedToo, ...term }) =>
      term.namespaceSelector || term.namespaces?.length
        ? term
        : { ...term, namespaces: [pod.metadata.namespace ?? ''] },
    )
  const repelling = snapshot.index
    .repelling(pod)
    .filter(({ owner, term }) => isByNode(term) && refersTo(snapshot, term, owner.pod, pod))
    .map(({ owner }) => owner.pod)
  const keepsApart = mostPerNode === 1 || hostPortsOf(pod).length > 0
  return [...own, ...[...repelling, ...(keepsApart ? [pod] : [])].map(awayFromPodsLike)]
}

const awayFromPlaceholders = (label: string, values: readonly string[]): PodAffinityTerm[] =>
  values.length === 0
    ? []
    : [{ topologyKey: HOSTNAME_LABEL, labelSelector: { matchExpressions: [among(label, [...new Set(values)])] } }]

/** Returns the terms that keep the placeholder off the nodes which would not take its pod. No node may be named, so a pod on each is. */
function awayFromRivals({ rivals }: Rivalry, others: readonly TrimmedPod[]): PodAffinityTerm[] {
  const { coming = [], present = [] } = Object.groupBy(rivals.values(), (rival) =>
    others.includes(rival) ? 'coming' : 'present',
  )
  const uids = coming.map(({ metadata }) => metadata.uid)
  return [...present.map(awayFromPodsLike), ...awayFromPlaceholders(Label.placeholderFor, uids)]
}

/**
 * Returns the constraint that puts at most `mostPerNode` placeholders of the pod's workload on a node. The cordoned
 * nodes count as domains without any placeholder, so the skew is that number.
 */
function spreadOf(pod: TrimmedPod, { mostPerNode }: Rivalry): Pick<PodSpec, 'topologySpreadConstraints'> {
  if (mostPerNode === 1 || !Number.isFinite(mostPerNode)) return {}
  const constraint = {
    topologyKey: HOSTNAME_LABEL,
    maxSkew: mostPerNode,
    whenUnsatisfiable: 'DoNotSchedule',
    nodeAffinityPolicy: 'Ignore',
    labelSelector: { matchLabels: { [Label.placeholderGroup]: controllerKey(pod) } },
  }
  return { topologySpreadConstraints: [constraint] }
}

/** Returns the pod's tolerations, except for the cordon, with which the placeholder could land on a node that is to be drained. */
function tolerationsOf(
  snapshot: Snapshot,
  { spec: { tolerations = [], nodeName = '' } = {} }: TrimmedPod,
): Toleration[] {
  const { broad = [], exact = [] } = Object.groupBy(tolerations, (one) =>
    tolerates(one, CORDON_TAINT) ? 'broad' : 'exact',
  )
  const needed = (snapshot.host(nodeName)?.node.spec?.taints ?? []).filter(
    (taint) => taint.key !== CORDON_TAINT.key && taint.effect !== 'PreferNoSchedule' && isTolerated(taint, broad),
  )
  return [...exact, ...needed.map(({ key, effect }) => ({ key, effect, operator: 'Exists' }))]
}

interface Neighbours {
  /** The other pods that have or get placeholders. */
  readonly others: readonly TrimmedPod[]
  readonly oldPool: PoolLabels
}

/** Returns the constraints of the pod's placeholder. `mayRunOnNewNode` must hold for the pod. */
export function placeholderPlace(
  facts: SchedulingFacts,
  pod: TrimmedPod,
  { others, oldPool }: Neighbours,
): NodeConstraints & Pick<PodSpec, 'topologySpreadConstraints'> {
  const snapshot = snapshotOf(facts)
  const choices = nodeChoices(snapshot, pod, oldPool)
  const nodeSelectorTerms = choices.map((matchExpressions) => ({ matchExpressions: [...matchExpressions] }))
  const rivalry = rivalryOf(facts, pod, others)
  const terms = repulsions(snapshot, pod, rivalry)
  const apart = [pod, ...others].filter(
    (other) => shareHostPort(pod, other) || terms.some((term) => refersTo(snapshot, term, pod, other)),
  )
  const all = [
    ...terms,
    ...awayFromPlaceholders(Label.placeholderGroup, apart.map(controllerKey)),
    ...awayFromRivals(rivalry, others),
  ]
  const repelled = [...new Map(all.map((term) => [JSON.stringify(term), term])).values()]
  return {
    ...spreadOf(pod, rivalry),
    tolerations: tolerationsOf(snapshot, pod),
    affinity: {
      ...(choices.every(({ length }) => length > 0) && {
        nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } },
      }),
      ...(repelled.length > 0 && { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: repelled } }),
    },
  }
}
