/** Keeps the newest ended operations as the history of their cluster, and deletes the others. */

import { parseTimestamp } from '../../api/timestamp.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import { MANAGED_CLUSTERS, NODE_OPERATIONS } from '../../api/v1alpha1/resources.ts'
import { earliest } from '../../base/earliest.ts'
import { hasEnded, isRefused } from '../../core/nodes/state/operation.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { deleteExact } from '../../kube/delete-exact.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import type { ControllerDeps } from '../deps.ts'
import { operationsOf } from './operations-of.ts'

/** Deletes the ended operations of a cluster that is being deleted, except the given one. */
export async function forgetHistory(
  deps: Pick<ControllerDeps, 'client' | 'caches'>,
  except: NodeOperation,
): Promise<void> {
  const { metadata, spec } = except
  const all = operationsOf(deps, { namespace: metadata.namespace, name: spec.clusterRef.name })
  await remove(deps, endedOf(all.filter((one) => one.metadata.uid !== metadata.uid)))
}

/** How long a successful Destroy operation is kept after its end, although its cluster is gone. */
const DESTROY_KEPT_MS = 86_400_000
/** How long an unsuccessful operation is kept if its cluster does not exist, so that the user can read why it failed. */
const FAILURE_KEPT_MS = 300_000

/** Deletes the expired operations of a ManagedCluster that does not exist. Returns the time until the next operation expires. */
export async function forgetOrphans(
  deps: Pick<ControllerDeps, 'client' | 'clock'>,
  operations: readonly NodeOperation[],
): Promise<number | undefined> {
  const leftMs = (operation: NodeOperation): number => keptUntil(operation) - deps.clock.now()
  const ended = endedOf(operations)
  const due = ended.filter((operation) => leftMs(operation) <= 0)
  const later = ended.filter((operation) => !due.includes(operation))
  if (due[0] !== undefined && (await isClusterGone(deps, due[0]))) await remove(deps, due)
  return earliest(...later.map((operation) => Math.max(1, leftMs(operation))))
}

function keptUntil({ metadata, spec, status }: NodeOperation): number {
  const endedAt = parseTimestamp(status?.finishedAt ?? metadata.creationTimestamp) ?? 0
  if (status?.phase !== 'Succeeded') return endedAt + FAILURE_KEPT_MS
  return spec.type === 'Destroy' ? endedAt + DESTROY_KEPT_MS : 0
}

/**
 * Reports whether the operation's ManagedCluster does not exist. It asks the API server, because the cache may not show
 * a new cluster yet.
 */
async function isClusterGone({ client }: Pick<ControllerDeps, 'client'>, operation: NodeOperation): Promise<boolean> {
  const ref = { ...refOf(operation), name: operation.spec.clusterRef.name }
  return (await getIfPresent(client, MANAGED_CLUSTERS, ref)) === undefined
}

/**
 * How many ended operations are kept for each cluster. Refused operations have a separate limit of the same size, so
 * that mistyped requests do not push real operations out of the history.
 */
export const HISTORY_LIMIT = 10

/** Returns the operations to delete: those that have ended, have no finalizer, and are beyond the limit. */
export function outdated(operations: readonly NodeOperation[]): readonly NodeOperation[] {
  const endOf = ({ metadata, status }: NodeOperation): string => status?.finishedAt ?? metadata.creationTimestamp ?? ''
  const newestFirst = endedOf(operations).toSorted((a, b) => (endOf(a) < endOf(b) ? 1 : -1))
  return [...Map.groupBy(newestFirst, isRefused).values()].flatMap((kind) => kind.slice(HISTORY_LIMIT))
}

export async function trimHistory(
  deps: Pick<ControllerDeps, 'client'>,
  operations: readonly NodeOperation[],
): Promise<void> {
  await remove(deps, outdated(operations))
}

const endedOf = (operations: readonly NodeOperation[]): readonly NodeOperation[] =>
  operations.filter(
    (operation) =>
      hasEnded(operation) &&
      (operation.metadata.finalizers ?? []).length === 0 &&
      operation.metadata.deletionTimestamp === undefined,
  )

async function remove({ client }: Pick<ControllerDeps, 'client'>, operations: readonly NodeOperation[]): Promise<void> {
  for (const operation of operations) {
    await deleteExact(client, NODE_OPERATIONS, refOf(operation), operation.metadata.uid)
  }
}
