/**
 * Makes this syncer the leader of its host namespace. The ConfigMap that owns the host objects records the UID of the
 * guest's store and the leading syncer.
 *
 * The syncer that started last leads, and an earlier one stops when it sees that. Unlike a Lease, this needs no
 * renewals and no wait after a restart. Both may run for a moment, but they cannot create duplicates, because the names
 * of host objects are deterministic.
 */
import { CONFIG_MAPS, type ConfigMap } from '../../../api/builtin/core.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { getIfPresent } from '../../../kube/get-if-present.ts'
import { dataLost, SyncerError } from './frame.ts'

export interface Claim {
  readonly namespace: string
  readonly name: string
  readonly storeUid: string
  /** The identity of this syncer, which is unique for each process. */
  readonly leader: string
}

/**
 * Records this syncer as the leader in the owner ConfigMap, which it creates if needed, and returns that ConfigMap.
 * @throws SyncerError if the namespace belongs to another store, which means that the guest has lost its data.
 */
export async function claimNamespace(host: KubeClient, claim: Claim): Promise<ConfigMap> {
  const { namespace, name, storeUid, leader } = claim
  const owner = await getIfPresent(host, CONFIG_MAPS, { namespace, name })
  const data = { storeUid, leader }
  if (owner === undefined) return await host.create(CONFIG_MAPS, { metadata: { namespace, name }, data })
  const known = owner.data?.['storeUid'] ?? storeUid
  if (known !== storeUid) throw dataLost(known, storeUid)
  return await host.replace(CONFIG_MAPS, { ...owner, data })
}

/** Returns the error with which the syncer must stop if the owner ConfigMap was deleted or names another leader. */
export function lostClaim(claimed: ConfigMap, current: ConfigMap | undefined): SyncerError | undefined {
  const { namespace, name, uid } = claimed.metadata
  if (current?.metadata.uid !== uid) {
    return new SyncerError('Replaced', `The ConfigMap ${namespace}/${name}, which owns the guest's pods, was deleted.`)
  }
  const leader = current.data?.['leader']
  if (leader === claimed.data?.['leader']) return undefined
  return new SyncerError('Replaced', `Another syncer, ${leader}, has taken over the namespace ${namespace}.`)
}
