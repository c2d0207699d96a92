/**
 * Finds the controllers that an API server lacks. A real one that holds its leader election Lease is not simulated,
 * because the two would conflict.
 */

import { LEASES } from '../../api/builtin/coordination.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import { NODES_ONLY, WORLD_CONTROLLERS, type WorldControllerName } from './world.ts'

/** A leader renews every few seconds, so one that has not renewed for this long is gone. */
const GONE_AFTER_MS = 60_000

/** @throws KubeError when the Leases cannot be read. */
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
