/**
 * Reads and writes Nodes for `kobe node maintain` and `kobe node retire`, outside of their NodeOperation. It keeps the
 * owner annotation that stops Kobe operators from starting a rollout, and cleans up the nodes at the end.
 */

import { NODES, type Node } from '../api/builtin/node.ts'
import { PODS, type TrimmedPod } from '../api/builtin/pod.ts'
import { RESOURCE_SLICES } from '../api/builtin/resource-slice.ts'
import { parseDuration } from '../api/duration.ts'
import type { NodeCause } from '../api/node-outcomes.ts'
import { formatTimestamp } from '../api/timestamp.ts'
import { Annotation } from '../api/v1alpha1/labels.ts'
import { idleFacts } from '../controllers/cluster/members.ts'
import { markOwnerOf, RUN_MARKS } from '../controllers/cluster/node-mark.ts'
import { trimNode, trimSlice } from '../controllers/cluster/trim.ts'
import { changeOf, isRefusal, type NodeChange, patchNode } from '../controllers/cluster/write-node.ts'
import { planLeftCordon, planRetiredMark, planRunEnd, type RunEnd } from '../core/maintain/end/plan-run-end.ts'
import type { Receipt } from '../core/maintain/receipts/receipts.ts'
import type { RunRecord } from '../core/maintain/record/record.ts'
import { isRetired } from '../core/maintain/retire/retired-nodes.ts'
import { takeOverCordon } from '../core/maintain/turns/left-cordon.ts'
import { isSuspectOfRun } from '../core/maintain/turns/node-changes.ts'
import { accusedNodes, isClosedByRun, watchedBy } from '../core/maintain/turns/unsettled-change.ts'
import { isFlapping, isUnready } from '../core/nodes/availability/pod-health.ts'
import { hasRotationTaint } from '../core/nodes/neighbours/node-labels.ts'
import { isMaintenanceOwner, MAINTENANCE_OWNER } from '../core/nodes/state/command.ts'
import { withDevices } from '../core/nodes/state/offer.ts'
import { momentOf } from '../core/nodes/state/run-facts.ts'
import { cordonAsSuspect } from '../core/nodes/state/suspect.ts'
import type { KubeClient } from '../kube/client/client.ts'
import { isKubeError } from '../kube/errors.ts'
import { ignoreNotFound } from '../kube/get-if-present.ts'
import { listInPages } from '../kube/list-in-pages.ts'

export const listNodes = (client: KubeClient): Promise<Node[]> => listInPages(client, NODES, trimNode, { slim: true })

/**
 * Returns the nodes with the devices of their ResourceSlices, if the run has recorded devices to compare them with.
 * @throws KubeError if the list fails, unless the account lacks the right
 */
export async function withRecordedDevices(
  client: KubeClient,
  record: RunRecord,
  nodes: readonly Node[],
): Promise<readonly Node[]> {
  if (!watchedBy(record).some(({ offer }) => offer?.devices)) return nodes
  const slices = await listInPages(client, RESOURCE_SLICES, trimSlice).catch((error: unknown) => {
    if (!isKubeError(error, 'Forbidden', 'NotFound')) throw error
    return undefined
  })
  return withDevices(nodes, slices)
}

/**
 * Returns when the node's owner annotation expires, or 0 if it has none from the kind of owner in `by`: a maintenance
 * run or an operator.
 */
function markedUntil(node: Node, by: 'run' | 'operator'): number {
  const owner = markOwnerOf(node)
  return owner !== undefined && isMaintenanceOwner(owner) === (by === 'run') ? momentOf(owner.until, 0) : 0
}

export const isOperatorAtWork = (nodes: readonly Node[], now: number): boolean =>
  nodes.some((node) => markedUntil(node, 'operator') > now)

/** Reports whether the node keeps its protection from autoscalers although no operation is running. */
const staysGuarded = (node: Node): boolean =>
  isRetired(node) || node.metadata.annotations?.[Annotation.suspectedBy] !== undefined

/** Reports whether the node has taints or annotations from a rollout. These remain between batches, when no owner annotation is set. */
export const hasTraces = (node: Node): boolean =>
  hasRotationTaint(idleFacts(node)) ||
  [...(staysGuarded(node) ? [] : [Annotation.scaleDownDisabledBy]), RUN_MARKS.cordon, RUN_MARKS.mark].some(
    (key) => node.metadata.annotations?.[key] !== undefined,
  )

const patch = (client: KubeClient, { metadata }: Node, change: NodeChange): Promise<unknown> =>
  ignoreNotFound(patchNode({ client }, { resourceVersion: '', ...metadata, node: metadata.name }, change))

const mergeChanges = (changes: readonly NodeChange[]): NodeChange =>
  changes.reduce((all, { labels, annotations, spec }) => ({
    labels: { ...all.labels, ...labels },
    annotations: { ...all.annotations, ...annotations },
    spec: { ...all.spec, ...spec },
  }))

/**
 * Keeps an owner annotation on one node, so that Kobe operators also stay away between batches. A node outside of the
 * current batch is preferred. The annotation is renewed when less than `commandTimeout` plus `nodeTimeout` is left, so
 * that it outlasts a command that this process leaves running.
 * @throws KubeError if the node cannot be patched
 */
export async function keepOwnerMark(
  client: KubeClient,
  nodes: readonly Node[],
  record: RunRecord,
  now: number,
): Promise<void> {
  const { commandTimeout, nodeTimeout } = record.options
  const neededMs = (parseDuration(commandTimeout) ?? 0) + (parseDuration(nodeTimeout) ?? 0)
  const batch = new Set(record.cluster?.operation?.batch?.nodes.map(({ name }) => name))
  const outside = nodes.filter(({ metadata }) => !batch.has(metadata.name))
  const candidates = outside.length > 0 ? outside : nodes
  if (candidates.some((node) => markedUntil(node, 'run') >= now + neededMs) || isOperatorAtWork(nodes, now)) return
  // Never overwrite an operator's owner annotation. Even after it has expired, it tells that operator which restart the node belongs to.
  const node = candidates.findLast((one) => markedUntil(one, 'operator') === 0)
  const until = formatTimestamp(now + neededMs + MARK_RENEWAL_MS)
  const owner = { cluster: MAINTENANCE_OWNER, uid: record.id, operation: record.id, until }
  if (node !== undefined)
    await patch(client, node, { annotations: { [Annotation.rolloutOwner]: JSON.stringify(owner) } })
}

const MARK_RENEWAL_MS = 300_000

/**
 * Removes the restart ID annotation from nodes that are retried. With the annotation from its first attempt, a node
 * would count as finished before Kobe has checked it.
 * @throws KubeError if a node cannot be patched
 */
export async function reopenNodes(client: KubeClient, names: readonly string[]): Promise<void> {
  const body = { metadata: { annotations: { [Annotation.restartId]: null } } }
  for (const name of names) await ignoreNotFound(client.patch(NODES, { name }, { type: 'merge', body }))
}

/**
 * Takes over the cordons that an earlier run of the same change has left, or this run when another change went ahead of it.
 * @throws KubeError if a node cannot be patched
 */
export async function takeOverCordons(client: KubeClient, record: RunRecord, nodes: readonly Node[]): Promise<void> {
  for (const node of nodes) {
    const { name, uid } = node.metadata
    const annotations = takeOverCordon(record, node)
    if (annotations === undefined) continue
    await ignoreNotFound(client.patch(NODES, { name }, { type: 'merge', body: { metadata: { uid, annotations } } }))
  }
}

/**
 * Writes the receipts that `planReceipts` has planned.
 * @throws KubeError if a write fails, unless the cluster refuses it
 */
export async function leaveReceipts(client: KubeClient, planned: readonly [Node, Receipt[]][]): Promise<void> {
  for (const [node, receipts] of planned)
    await patch(client, node, { annotations: { [Annotation.receipts]: JSON.stringify(receipts) } }).catch((error) => {
      if (!isRefusal(error)) throw error
    })
}

/**
 * Returns the names of the nodes that the run would probably have found suspect if it had gone on.
 * @throws KubeError if the pods of a node cannot be listed
 */
export async function findBrokenNodes(
  client: KubeClient,
  record: RunRecord | undefined,
  nodes: readonly Node[],
  now: number,
): Promise<string[]> {
  if (record === undefined) return []
  const accused = accusedNodes(record)
  const fails = (pod: TrimmedPod): boolean => isUnready(pod, now) || isFlapping(pod, now)
  // The record may be days old, so its finding counts only while a pod still fails on the node.
  const hasFailingPod = async (name: string): Promise<boolean> =>
    (await listInPages(client, PODS, fails, { fieldSelector: `spec.nodeName=${name}` })).includes(true)
  const broken: string[] = []
  const unsuspected = nodes.filter((one) => !isSuspectOfRun(one))
  for (const node of (await withRecordedDevices(client, record, unsuspected)).map(idleFacts))
    if (isClosedByRun(record, node) || (node.ready && accused.includes(node.name) && (await hasFailingPod(node.name))))
      broken.push(node.name)
  return broken
}

/**
 * Cordons nodes as suspect before an abort, which deletes the only record of what they had before their command.
 * @throws KubeError if a node cannot be patched
 */
export async function suspectNodes(
  client: KubeClient,
  record: RunRecord,
  names: readonly string[],
  now: number,
): Promise<void> {
  const known = { ...record.lastBatch, ...record.cluster?.operation, watched: [...watchedBy(record)] }
  for (const node of (await listNodes(client)).filter(({ metadata }) => names.includes(metadata.name)))
    await patch(client, node, changeOf(RUN_MARKS, cordonAsSuspect(known, idleFacts(node)), now))
}

/**
 * Removes the run's cordons, taints and annotations with one write for each node, so that a crash leaves no node half
 * released. Returns the nodes whose write the API server refused.
 * @throws KubeError if a write fails for another reason
 */
export async function releaseNodes(client: KubeClient, nodes: readonly Node[], end: RunEnd): Promise<NodeCause[]> {
  const refused: NodeCause[] = []
  const isAlone = !isOperatorAtWork(nodes, end.now)
  for (const node of nodes) {
    const writes = planRunEnd({ node, facts: idleFacts(node), isOwner: markedUntil(node, 'run') > 0, isAlone }, end)
    const changes = [
      ...writes.map((one) => changeOf(RUN_MARKS, one, end.now)),
      planRetiredMark(node, end) ?? [],
      planLeftCordon(node, end) ?? [],
    ].flat()
    if (changes.length === 0) continue
    await patch(client, node, mergeChanges(changes)).catch((error: unknown) => {
      if (!isRefusal(error)) throw error
      refused.push({ node: node.metadata.name, why: error.details.message ?? error.message })
    })
  }
  return refused
}
