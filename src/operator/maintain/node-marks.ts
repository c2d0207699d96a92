/** What a run reads and writes on Nodes outside of its operation: the mark that keeps operators away, and the final cleanup. */
import { NODES, type Node } from '../../api/builtin/node.ts'
import { parseDuration } from '../../api/duration.ts'
import { formatTimestamp } from '../../api/timestamp.ts'
import { Annotation, Label } from '../../api/v1alpha1/labels.ts'
import { markOwnerOf } from '../../controllers/cluster/node-mark.ts'
import { trimNode } from '../../controllers/cluster/trim.ts'
import { currentBootId } from '../../core/maintain/node-changes.ts'
import { isFinished, type RunRecord } from '../../core/maintain/record.ts'
import { renderGuards } from '../../core/nodes/neighbours/guards.ts'
import type { Guard } from '../../core/nodes/state/action.ts'
import { isMaintenanceOwner, MAINTENANCE_OWNER } from '../../core/nodes/state/command.ts'
import { momentOf } from '../../core/nodes/state/run-facts.ts'
import { suspicionOf } from '../../core/nodes/state/suspect.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { ignoreNotFound } from '../../kube/get-if-present.ts'
import { listInPages } from '../../kube/list-in-pages.ts'

export const listNodes = (client: KubeClient): Promise<Node[]> => listInPages(client, NODES, trimNode)

const has = ({ metadata }: Node, annotation: string): boolean => metadata.annotations?.[annotation] !== undefined

const isTainted = ({ spec }: Node): boolean => spec?.taints?.some(({ key }) => key === Label.rotation) === true

/** Until when the node is marked by that side; 0 if it is not. */
function markedUntil(node: Node, by: 'run' | 'operator'): number {
  const owner = markOwnerOf(node)
  return owner !== undefined && isMaintenanceOwner(owner) === (by === 'run') ? momentOf(owner.until, 0) : 0
}

const isOperatorAtWork = (nodes: readonly Node[], now: number): boolean =>
  nodes.some((node) => markedUntil(node, 'operator') > now)

/** Between two batches, an operator's rollout has no owner mark, but its taints and annotations are still there. */
export const hasTraces = (node: Node): boolean =>
  isTainted(node) ||
  has(node, Annotation.scaleDownDisabledBy) ||
  has(node, Annotation.maintenanceCordon) ||
  has(node, Annotation.maintenanceBootId)

async function patch(client: KubeClient, node: Node, metadata: object, spec: object = {}): Promise<void> {
  const { name, uid, resourceVersion } = node.metadata
  const body = { metadata: { uid, resourceVersion, ...metadata }, spec }
  await ignoreNotFound(client.patch(NODES, { name }, { type: 'merge', body }))
}

/**
 * Keeps an owner mark on a node outside of the batch, so that operators also stay away between batches. It outlasts any command that
 * this process could leave behind. @throws KubeError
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
  // An expired mark still tells its operator which restart the node belongs to.
  const node = candidates.findLast((one) => markedUntil(one, 'operator') === 0)
  const until = formatTimestamp(now + neededMs + MARK_RENEWAL_MS)
  const owner = { cluster: MAINTENANCE_OWNER, uid: record.id, operation: record.id, until }
  if (node !== undefined)
    await patch(client, node, { annotations: { [Annotation.rolloutOwner]: JSON.stringify(owner) } })
}

const MARK_RENEWAL_MS = 300_000

/** With the annotation of its first turn, a retried node would count as finished before Kobe has checked it. @throws KubeError */
export async function reopenNodes(client: KubeClient, names: readonly string[]): Promise<void> {
  const body = { metadata: { annotations: { [Annotation.restartId]: null } } }
  for (const name of names) await ignoreNotFound(client.patch(NODES, { name }, { type: 'merge', body }))
}

/** Without a record, nothing is known of the node's command. */
export function staysCordoned(node: Node, record: RunRecord | undefined): boolean {
  if (!node.spec?.unschedulable) return false
  if (record === undefined) return has(node, Annotation.maintenanceCordon)
  const command = record.commands.get(node.metadata.name)
  return command !== undefined && !isFinished(command)
}

interface Cleanup {
  readonly record: RunRecord | undefined
  /** The run will not be resumed. */
  readonly isFinal: boolean
  readonly now: number
}

/** A node whose DaemonSets did not come back stays out of the load balancers until the run that caused it is over. */
function guardsToRemove(node: Node, { record, isFinal }: Cleanup): Guard[] {
  const staysOut = has(node, Annotation.excludedFor) && !(isFinal && record?.commands.has(node.metadata.name))
  return [
    ...(has(node, Annotation.excludedAt) && !staysOut ? (['loadBalancers'] as const) : []),
    ...(has(node, Annotation.scaleDownDisabledBy) ? (['scaleDown'] as const) : []),
    ...(has(node, Annotation.karpenterGuardBy) ? (['karpenter'] as const) : []),
  ]
}

function annotationChanges(node: Node, { record, isFinal }: Cleanup): Record<string, string | null> {
  const keepsMark = !isFinal && staysCordoned(node, record)
  const removed = [
    ...(keepsMark ? [] : [Annotation.maintenanceBootId, Annotation.maintenanceCordon]),
    ...(isFinal && suspicionOf(node, MAINTENANCE_OWNER) ? [Annotation.suspectedBy] : []),
    ...(markedUntil(node, 'run') > 0 ? [Annotation.rolloutOwner] : []),
    ...(node.metadata.annotations?.[Annotation.restartId] === record?.id ? [Annotation.restartId] : []),
  ].filter((key) => has(node, key))
  // A node that somebody else had cordoned has no mark yet, and operators must leave it out too.
  const needsMark = keepsMark && !has(node, Annotation.maintenanceBootId)
  return {
    ...Object.fromEntries(removed.map((key) => [key, null])),
    ...(needsMark && { [Annotation.maintenanceBootId]: currentBootId(node) }),
  }
}

/** Takes off what the run has set, and uncordons the nodes that no command has touched. @throws KubeError */
export async function cleanUpNodes(client: KubeClient, nodes: readonly Node[], cleanup: Cleanup): Promise<void> {
  // Operators set the same taints and guards, and remove them all when they finish.
  const isAlone = !isOperatorAtWork(nodes, cleanup.now)
  for (const node of nodes) {
    const changes = annotationChanges(node, cleanup)
    const remove = isAlone ? guardsToRemove(node, cleanup) : []
    const uncordons = has(node, Annotation.maintenanceCordon) && !staysCordoned(node, cleanup.record)
    const spec = {
      ...(uncordons && { unschedulable: null }),
      ...(isAlone && isTainted(node) && { taints: node.spec?.taints?.filter(({ key }) => key !== Label.rotation) }),
    }
    if (Object.keys(changes).length + remove.length + Object.keys(spec).length === 0) continue
    const { labels, annotations } = renderGuards({ remove }, cleanup.now)
    await patch(client, node, { labels, annotations: { ...annotations, ...changes } }, spec)
  }
}
