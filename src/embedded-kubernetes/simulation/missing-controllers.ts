/**
 * Finds the controllers that must be simulated for an API server. A real kube-controller-manager or kube-scheduler that
 * holds its leader election Lease is not simulated, because the two would conflict.
 */

import { LEASES } from '../../api/builtin/coordination.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import { NODES_ONLY, WORLD_CONTROLLERS, type WorldControllerName } from './world.ts'

/** The time after which a leader that has not renewed its Lease counts as gone. A live leader renews every few seconds. */
const GONE_AFTER_MS = 60_000

/**
 * Returns the names of the controllers to simulate.
 * @throws KubeError if the leader election Leases cannot be read
 */
export async function missingControllers(client: KubeClient, now: number): Promise<readonly WorldControllerName[]> {
  const [manager, scheduler] = await Promise.all(
    ['kube-controller-manager', 'kube-scheduler'].map((name) => isLed(client, name, now)),
  )
  const wanted = manager ? NODES_ONLY : WORLD_CONTROLLERS
  return scheduler ? wanted.filter((name) => name !== 'scheduler') : wanted
}

async function isLed(client: KubeClient, name: string, now: number): Promise<boolean> {
  const lease = await getIfPresent(client, LEASES, { namespace: 'kube-system', name })
  const renewedAt = Date.parse(lease?.spec?.renewTime ?? '')
  return (lease?.spec?.holderIdentity ?? '') !== '' && now - renewedAt < GONE_AFTER_MS
}
