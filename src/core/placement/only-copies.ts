/**
 * Finds the data that is on a single machine, and its node. That is the data of bound or retained PersistentVolumes,
 * and the `hostPath` folders and `emptyDir` volumes of a StatefulSet's pods:
 *
 *   `local` or `hostPath`  -> the node that its affinity selects; if that leaves a choice, the node where it is or was used
 *   any other kind         -> the node whose name or ID its affinity requires, unless the affinity also names another node
 *
 * The volume of a pod's ephemeral claim is deleted with the pod anyway, so it does not count.
 */

import type { NodeSelectorTerm, TrimmedPod } from '../../api/builtin/pod.ts'
import type { PersistentVolume } from '../../api/builtin/storage.ts'
import { controllerOf } from '../../api/resource.ts'
import { memoize } from '../../base/memoize.ts'
import { someOf } from '../../base/some-of.ts'
import { occupiesNode } from '../drain/filters.ts'
import { claimsOf, ephemeralClaimsOf, podFilter, podName } from '../drain/pod.ts'
import { describeDataDirs, guardedDataDirs, podsWithDataDirs } from './empty-dirs.ts'
import { identifies } from './future-nodes.ts'
import { hostFoldersOf } from './host-folders.ts'
import type { PlacementNode, SchedulingFacts } from './model.ts'
import { HOSTNAME_LABEL, NAME_FIELD, termMatches } from './node-affinity.ts'
import { append } from './pod-index.ts'
import { boundClaimOf } from './snapshot.ts'
import { isPinnedToItsNode } from './successor-fits.ts'

/** The annotation with which the scheduler records, on a PersistentVolumeClaim, the node that its volume is provisioned for. */
export const SELECTED_NODE = 'volume.kubernetes.io/selected-node'

/** The annotations that remain on a PersistentVolume after its `claimRef` is removed, and can show that it had a claim. */
export const BOUND_BY_CONTROLLER = 'pv.kubernetes.io/bound-by-controller'
export const PROVISIONED_BY = 'pv.kubernetes.io/provisioned-by'

export interface OnlyCopy {
  /** The name by which the user can give up the data: that of the PersistentVolume, or the `namespace/name` of the StatefulSet. */
  readonly volume: string
  /** What the data is, for messages. */
  readonly title: string
  readonly node: string
  /** Set if nothing says which node has the data, so that it may be any. */
  readonly isUnlocated?: true
  /** Set if the data is in an `emptyDir`, and so ends with its pod. */
  readonly isEmptyDir?: true
}

interface Located extends Omit<OnlyCopy, 'node'> {
  /** The nodes that may have the volume's data. The list is empty if it may be on any node. */
  readonly nodes: readonly string[]
  /** Whether each of the nodes has a copy of the data. If not, any one of them may have the only copy. */
  readonly replicated: boolean
  /** Set for a retained volume without a claim. A `Spare` one shows no sign of an earlier claim, and so may be empty. */
  readonly unclaimed?: 'Used' | 'Spare'
}

/**
 * Returns the volumes that would be lost with this node, if the nodes in `alsoLeaving` go at the same time. Returns
 * undefined if the volumes could not be listed.
 */
export function onlyCopiesOn(
  facts: SchedulingFacts,
  node: string,
  alsoLeaving: readonly string[] = [],
): OnlyCopy[] | undefined {
  if (facts.volumes === undefined) return undefined
  return locatedOn(facts, node)
    .filter(({ unclaimed }) => unclaimed !== 'Spare')
    .filter(({ nodes, replicated }) => !replicated || nodes.every((one) => one === node || alsoLeaving.includes(one)))
    .map(({ volume, title, nodes }) => ({ volume, title, node, ...(nodes.length === 0 && { isUnlocated: true }) }))
}

/** Describes the retained volumes without a claim whose data, if they have any, would end with this node's machine. */
export const unclaimedVolumesOn = (facts: SchedulingFacts, node: string): string[] =>
  locatedOn(facts, node)
    .filter(({ unclaimed, replicated, nodes }) => unclaimed !== undefined && (!replicated || nodes.length === 1))
    .map(({ title, nodes }) => `${title} on ${nodes.length === 1 ? node : 'an unknown node'}`)

const membersWithFolders = podFilter((pod) => foldersOfMember(pod).length > 0)

/**
 * Returns the folders that a drain of this node would separate from their StatefulSet's pod, even if the node returns.
 * A pod that can run on no other node waits for this one, and so finds its folder again.
 */
export const foldersLostByDrain = (facts: SchedulingFacts, node: string): OnlyCopy[] =>
  membersWithFolders(facts.pods)
    .filter((pod) => pod.spec?.nodeName === node && occupiesNode(pod) && !isPinnedToItsNode(facts, pod))
    .flatMap(foldersOfMember)
    .map(({ volume, title }) => ({ volume, title, node }))

/** Returns the data that would end with the pods of this node. A pod that the drain skips keeps it, unless the machine ends too. */
export const emptyDirsOn = (facts: SchedulingFacts, node: string, endsMachine: boolean): OnlyCopy[] =>
  podsWithDataDirs(facts, node).flatMap((pod) => {
    const dirs = endsMachine || occupiesNode(pod) ? guardedDataDirs(facts, pod) : []
    return dirs.length === 0 ? [] : { volume: setOf(pod), title: describeDataDirs(pod, dirs), node, isEmptyDir: true }
  })

const setOf = (pod: TrimmedPod): string => `${pod.metadata.namespace}/${controllerOf(pod)?.name}`

export function describeOnlyCopies(copies: readonly OnlyCopy[]): string {
  const subjectOf = ({ node, isUnlocated }: OnlyCopy): string => `${node} ${isUnlocated ? 'may hold' : 'holds'}`
  return [...Map.groupBy(copies, subjectOf)]
    .map(([subject, own]) => `${subject} the only copy of ${someOf(own.map(({ title }) => title))}`)
    .join('; ')
}

/** The volumes by the name of the node that has their data. Volumes of unknown location are under `undefined`. */
type Locations = ReadonlyMap<string | undefined, readonly Located[]>

const locationsOf = memoize(locateAll)

function locatedOn(facts: SchedulingFacts, node: string): Located[] {
  const locations = locationsOf(facts)
  return [...(locations.get(node) ?? []), ...(locations.get(undefined) ?? [])]
}

function locateAll(facts: SchedulingFacts): Locations {
  const byNode = new Map<string | undefined, Located[]>()
  for (const located of [...locateVolumes(facts), ...facts.pods.flatMap(foldersOfMember)])
    for (const node of located.nodes.length === 0 ? [undefined] : located.nodes) append(byNode, node, located)
  return byNode
}

/** Returns the data that a StatefulSet's pod keeps in folders of its node. Other workloads expect to start anywhere without theirs. */
function foldersOfMember(pod: TrimmedPod): Located[] {
  const folders = controllerOf(pod)?.kind === 'StatefulSet' ? hostFoldersOf(pod) : []
  if (folders.length === 0 || !pod.spec?.nodeName) return []
  const title = `the hostPath ${folders.join(' and ')} of pod ${podName(pod)}`
  return [{ volume: setOf(pod), title, nodes: [pod.spec.nodeName], replicated: false }]
}

function locateVolumes(facts: SchedulingFacts): Located[] {
  const candidates = (facts.volumes ?? []).filter(({ spec }) => spec?.local ?? spec?.hostPath ?? spec?.nodeAffinity)
  if (candidates.length === 0) return []
  const locate = createLocator(facts)
  return candidates.toSorted((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1)).flatMap((one) => locate(one) ?? [])
}

/** Returns a volume without a claim, if its owner has asked to keep the data beyond a claim's deletion. */
function locateRetained(volume: PersistentVolume, nodesOf: NodeFinder): Located | undefined {
  const { metadata, spec, status } = volume
  const place = spec?.persistentVolumeReclaimPolicy === 'Retain' ? placeOf(volume, nodesOf, []) : undefined
  const title = `volume ${metadata.name} (${status?.phase ?? 'Pending'}, with the reclaim policy Retain)`
  return place && { ...place, volume: metadata.name, title, unclaimed: hadClaim(volume) ? 'Used' : 'Spare' }
}

function hadClaim({ metadata: { annotations = {} }, status }: PersistentVolume): boolean {
  // The static provisioner for local volumes annotates every disk that it finds, before any claim exists.
  const isMadeForClaim = annotations[PROVISIONED_BY]?.startsWith('local-volume-provisioner') === false
  return status?.phase === 'Released' || BOUND_BY_CONTROLLER in annotations || isMadeForClaim
}

function createLocator(facts: SchedulingFacts): (volume: PersistentVolume) => Located | undefined {
  const users = new Map<string, TrimmedPod[]>()
  for (const pod of facts.pods) for (const claim of claimsOf(pod)) append(users, claim, pod)
  const claims = new Map(facts.claims?.map((claim) => [podName(claim), claim]))
  const nodesOf = createNodeFinder(facts.nodes)
  return (volume) => {
    const claim = boundClaimOf(volume)
    if (claim === undefined) return locateRetained(volume, nodesOf)
    const pods = users.get(claim) ?? []
    const object = claims.get(claim)
    if (pods.flatMap(ephemeralClaimsOf).includes(claim) || (object && controllerOf(object)?.kind === 'Pod'))
      return undefined
    const used = [...pods.map(({ spec }) => spec?.nodeName), object?.metadata.annotations?.[SELECTED_NODE]]
    const place = placeOf(volume, nodesOf, used)
    const [pod] = pods.map(podName).toSorted()
    const { name } = volume.metadata
    return place && { ...place, volume: name, title: `volume ${name} (claim ${claim}${pod ? `, pod ${pod}` : ''})` }
  }
}

function placeOf(
  { spec }: PersistentVolume,
  nodesOf: NodeFinder,
  used: readonly (string | undefined)[],
): Pick<Located, 'nodes' | 'replicated'> | undefined {
  const terms = spec?.nodeAffinity?.required?.nodeSelectorTerms ?? []
  const isOnDisk = (spec?.local ?? spec?.hostPath) !== undefined
  const existing = terms.flatMap((term) => nodesOf(term, !isOnDisk))
  // If no existing Node matches, the names in the affinity are used, because a machine can outlive its Node.
  const selected = [...new Set(existing.length > 0 ? existing : terms.flatMap(namesIn))]
  if (!isOnDisk) return selected.length === 0 ? undefined : { nodes: selected, replicated: true }
  const usedOn = [...new Set(used.flatMap((node) => node || []))]
  // An affinity that matches no node shows that the data's node is gone. Without an affinity, the data may be on any node.
  if (terms.length > 0 && selected.length + usedOn.length === 0) return undefined
  return { nodes: selected.length === 1 || usedOn.length === 0 ? selected : usedOn, replicated: false }
}

const namesIn = ({ matchExpressions = [], matchFields = [] }: NodeSelectorTerm): readonly string[] =>
  [...matchFields, ...matchExpressions].find(
    ({ key, operator }) => operator === 'In' && (key === NAME_FIELD || key === HOSTNAME_LABEL),
  )?.values ?? []

/** Returns the names of the nodes that match the term. With `byIdentity`, a node counts only if the term asks for its name or ID. */
type NodeFinder = (term: NodeSelectorTerm, byIdentity: boolean) => readonly string[]

/**
 * Creates a NodeFinder that caches its results, because many volumes share a term such as that of a zone. It also
 * indexes the nodes by label, so that a term that names a node needs no scan.
 */
function createNodeFinder(nodes: readonly PlacementNode[]): NodeFinder {
  const byKey = new Map<string, Map<string | undefined, PlacementNode[]>>()
  const withValues = (key: string, values: readonly string[] = []): PlacementNode[] => {
    const byValue = byKey.getOrInsertComputed(key, () =>
      Map.groupBy(nodes, ({ metadata }) => (key === NAME_FIELD ? metadata.name : metadata.labels?.[key])),
    )
    return values.flatMap((value) => byValue.get(value) ?? [])
  }
  const find: NodeFinder = (term, byIdentity) => {
    const listed = [...(term.matchFields ?? []), ...(term.matchExpressions ?? [])].filter(
      (one) => one.operator === 'In',
    )
    const isNamed = (node: PlacementNode): boolean =>
      listed.some(({ key }) => key === NAME_FIELD || identifies(node, key))
    return (listed[0] === undefined ? nodes : withValues(listed[0].key, listed[0].values))
      .filter((node) => termMatches(term, node) && (!byIdentity || isNamed(node)))
      .map(({ metadata }) => metadata.name)
  }
  const found = new Map<string, readonly string[]>()
  return (term, byIdentity) => {
    const key = JSON.stringify([term, byIdentity])
    return found.getOrInsertComputed(key, () => find(term, byIdentity))
  }
}
