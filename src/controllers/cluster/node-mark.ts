/**
 * Builds and reads a Node's mark: the annotation in which an operation records the node's boot ID before it cordons the
 * node. A second annotation names the cluster and operation that own the mark.
 */

import type { Node } from '../../api/builtin/node.ts'
import { formatTimestamp } from '../../api/timestamp.ts'
import { Annotation } from '../../api/v1alpha1/labels.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import { memoize } from '../../base/memoize.ts'
import type { NodesObserved } from '../../core/nodes/model.ts'
import { isMaintenanceOwner, MAINTENANCE_OWNER, runsCommands } from '../../core/nodes/state/command.ts'
import { lockOf } from '../../core/nodes/state/held-cluster.ts'
import { restartIdOf } from '../../core/nodes/state/restart.ts'
import { momentOf, nodeTimeoutMs } from '../../core/nodes/state/run-facts.ts'
import { objectKey } from '../../kube/object-key.ts'

interface MarkOwner {
  /** `namespace/name` of the ManagedCluster. */
  readonly cluster: string
  /** UID of the ManagedCluster. */
  readonly uid: string
  readonly operation: string
  /** Deadline of the batch. After it the owner has given up, and any rollout may take the node over. */
  readonly until: string
  readonly restartId?: string | undefined
}

/**
 * The names of the annotations that record a node's boot ID (`mark`) and Kobe's cordon, and the key of the
 * ManagedCluster that owns them.
 */
export type Marks = Readonly<Record<'mark' | 'cordon' | 'owner', string>>

export const RUN_MARKS = {
  mark: Annotation.maintenanceBootId,
  cordon: Annotation.maintenanceCordon,
  owner: MAINTENANCE_OWNER,
}

export const marksOf = memoize((cluster: ManagedCluster): Marks => {
  const isCloudStack = cluster.spec.provider.type === 'cloudstack'
  const mark = isCloudStack ? Annotation.cloudstackRolloutBootId : Annotation.rolloutBootId
  return runsCommands(cluster) ? RUN_MARKS : { mark, cordon: Annotation.cordonedBy, owner: objectKey(cluster) }
})

export const isInMaintenance = ({ metadata }: Node, cluster: ManagedCluster): boolean =>
  !runsCommands(cluster) && metadata.annotations?.[Annotation.maintenanceBootId] !== undefined

export function renderMark(observed: NodesObserved, bootId: string): Record<string, string> {
  const { cluster, operation } = observed
  const { batch } = lockOf(cluster) ?? {}
  const until = formatTimestamp(
    momentOf(batch?.nodes.at(-1)?.startedAt ?? batch?.startedAt, 0) + nodeTimeoutMs(cluster),
  )
  const owner: MarkOwner = {
    cluster: objectKey(cluster),
    uid: cluster.metadata.uid,
    operation: operation.metadata.name,
    until,
    // `kobe node maintain` records no restart ID, because a reboot does not prove that its command has run.
    restartId: runsCommands(cluster) ? undefined : restartIdOf({ observed }),
  }
  return { [marksOf(cluster).mark]: bootId, [Annotation.rolloutOwner]: JSON.stringify(owner) }
}

/**
 * Returns the cluster and operation that marked a Node, or undefined if the owner annotation is missing or malformed.
 * Every ManagedCluster treats a mark without an owner as its own.
 */
export function markOwnerOf({ metadata }: Node): MarkOwner | undefined {
  const text = metadata.annotations?.[Annotation.rolloutOwner]
  if (text === undefined) return undefined
  try {
    const { cluster, uid, operation, until, restartId } = JSON.parse(text)
    const isValid = [cluster, uid, operation, until, restartId ?? ''].every((value) => typeof value === 'string')
    return isValid ? { cluster, uid, operation, until, restartId } : undefined
  } catch {
    return undefined
  }
}

/** Returns the owner of a Node's mark if that is another ManagedCluster whose deadline has not passed. */
export function foreignOwnerOf(node: Node, cluster: ManagedCluster, now: number): MarkOwner | undefined {
  const owner = markOwnerOf(node)
  // A Lease allows only one `kobe node maintain` at a time, so a mark from that command belongs to the run that this one resumes.
  if (owner !== undefined && runsCommands(cluster) && isMaintenanceOwner(owner)) return undefined
  return owner?.uid !== cluster.metadata.uid && now < momentOf(owner?.until, 0) ? owner : undefined
}
