/** The mark that an operation puts on a Node before it cordons it, and the annotation that names the mark's owner. */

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

/** The annotations that record a mark and a cordon, and the key of the ManagedCluster that owns them. */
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
  const until = formatTimestamp(momentOf(lockOf(cluster)?.batch?.startedAt, 0) + nodeTimeoutMs(cluster))
  const owner: MarkOwner = {
    cluster: objectKey(cluster),
    uid: cluster.metadata.uid,
    operation: operation.metadata.name,
    until,
    // A reboot does not prove that a command has run.
    restartId: runsCommands(cluster) ? undefined : restartIdOf({ observed }),
  }
  return { [marksOf(cluster).mark]: bootId, [Annotation.rolloutOwner]: JSON.stringify(owner) }
}

/** Returns undefined if there is no mark, or its owner cannot be read. Such a mark counts as this cluster's own. */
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

/** The owner, if another ManagedCluster still holds the node. */
export function foreignOwnerOf(node: Node, cluster: ManagedCluster, now: number): MarkOwner | undefined {
  const owner = markOwnerOf(node)
  // Such runs exclude each other by a Lease, so the mark is that of the run which this one resumes.
  if (owner !== undefined && runsCommands(cluster) && isMaintenanceOwner(owner)) return undefined
  return owner?.uid !== cluster.metadata.uid && now < momentOf(owner?.until, 0) ? owner : undefined
}
