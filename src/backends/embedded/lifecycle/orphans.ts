/** Finds and destroys orphans, which are members in the state folder whose ClusterInstance was deleted while no operator was watching. */
import { CLUSTER_INSTANCES } from '../../../api/v1alpha1/resources.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { isKubeError } from '../../../kube/errors.ts'
import type { Log } from '../../../kube/log.ts'
import type { EmbeddedBackend } from '../embedded-backend.ts'

interface OrphanSweep {
  readonly backend: Pick<EmbeddedBackend, 'members' | 'destroyMember'>
  readonly client: KubeClient
  /** The namespace of the ClusterInstances. */
  readonly namespace: string
  readonly log: Log
}

/**
 * Starts destroying the orphans and returns their names. The launcher finishes the removal in the background.
 * IMPORTANT: the members must be listed before the ClusterInstances. A ClusterInstance exists before its member, so in
 * this order a member that is created meanwhile cannot be mistaken for an orphan.
 */
export async function destroyOrphans({ backend, client, namespace, log }: OrphanSweep): Promise<readonly string[]> {
  const members = await backend.members()
  if (members.length === 0) return []
  const { items } = await client.list(CLUSTER_INSTANCES)
  const known = new Set(items.map(({ metadata }) => metadata.uid))
  const orphans: string[] = []
  for (const orphan of members.filter(({ uid }) => !known.has(uid))) {
    if (await isUnreadable(client, { name: orphan.name, namespace })) {
      log.error({ member: orphan.name }, 'keeping a member whose ClusterInstance cannot be read')
      continue
    }
    log.warn({ member: orphan.name, uid: orphan.uid }, 'destroying a member that no ClusterInstance stands for')
    await backend.destroyMember(orphan)
    orphans.push(orphan.name)
  }
  return orphans
}

/**
 * Reports whether the state folder has members and the host cluster has a ClusterInstance for none of them. That
 * includes a host that Kobe has never used, which lacks the CRD.
 */
export async function hasOnlyOrphans({ backend, client }: OrphanSweep): Promise<boolean> {
  const uids = new Set((await backend.members()).map(({ uid }) => uid))
  if (uids.size === 0) return false
  try {
    const { items } = await client.list(CLUSTER_INSTANCES)
    return !items.some(({ metadata }) => uids.has(metadata.uid))
  } catch (error) {
    if (isKubeError(error, 'NotFound')) return true
    throw error
  }
}

/**
 * Reports whether reading a ClusterInstance fails with an error other than NotFound. A corrupt ClusterInstance is
 * missing from lists, but its cluster may still be in use.
 */
async function isUnreadable(client: KubeClient, ref: { name: string; namespace: string }): Promise<boolean> {
  try {
    await client.get(CLUSTER_INSTANCES, ref)
    return false
  } catch (error) {
    return !isKubeError(error, 'NotFound')
  }
}
