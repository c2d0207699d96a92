/**
 * Takes charge of the host namespace. Its owner ConfigMap names the guest's store and the one syncer that leads.
 *
 * The syncer that started last leads, and an earlier one stops when it sees that. Unlike a Lease, this needs no renewals and
 * no wait after a restart. The moment in which both run is safe, as every write is fenced and host names are fixed.
 */
import { CONFIG_MAPS, type ConfigMap } from '../../../api/builtin/core.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { getIfPresent } from '../../../kube/get-if-present.ts'
import { dataLost, SyncerError } from './frame.ts'

export interface Claim {
  readonly namespace: string
  readonly name: string
  readonly storeUid: string
  /** Unique for each process. */
  readonly leader: string
}

/** @throws SyncerError if the namespace belongs to another store */
export async function claimNamespace(host: KubeClient, claim: Claim): Promise<ConfigMap> {
  const { namespace, name, storeUid, leader } = claim
  const owner = await getIfPresent(host, CONFIG_MAPS, { namespace, name })
  const data = { storeUid, leader }
  if (owner === undefined) return await host.create(CONFIG_MAPS, { metadata: { namespace, name }, data })
  const known = owner.data?.['storeUid'] ?? storeUid
  if (known !== storeUid) throw dataLost(known, storeUid)
  return await host.replace(CONFIG_MAPS, { ...owner, data })
}

/** Says why the syncer has to stop, if `current` is no longer the owner that it claimed. */
export function lostClaim(claimed: ConfigMap, current: ConfigMap | undefined): SyncerError | undefined {
  const { namespace, name, uid } = claimed.metadata
  if (current?.metadata.uid !== uid) {
    return new SyncerError('Replaced', `The ConfigMap ${namespace}/${name}, which owns the guest's pods, was deleted.`)
  }
  const leader = current.data?.['leader']
  if (leader === claimed.data?.['leader']) return undefined
  return new SyncerError('Replaced', `Another syncer, ${leader}, has taken over the namespace ${namespace}.`)
}
