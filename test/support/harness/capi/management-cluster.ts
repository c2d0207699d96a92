/** A management cluster: a real API server with its garbage collector, the real Cluster API manager, and the stand-in provider. */
import { networkInterfaces } from 'node:os'
import type { ManagerName } from '../../../../scripts/assets/cluster-api.ts'
import { clusterApiKinds } from '../../../../src/api/cluster-api.ts'
import { createKubeClient } from '../../../../src/kube/client/kube-client.ts'
import { systemClock } from '../../../../src/kube/clock.ts'
import { installCustomResources } from '../../../../src/kube/install-custom-resources.ts'
import { kubectl } from '../../run.ts'
import { startRealPair } from '../real-pair.ts'
import { installManager } from './manager.ts'
import { STAND_IN_DEFINITIONS } from './stand-in-kinds.ts'
import { startStandInProvider } from './stand-in-provider.ts'

export const CAPI = clusterApiKinds('v1beta2')

export type ManagementCluster = Awaited<ReturnType<typeof startManagementCluster>>

/** Its tests need the tools `cluster-api`, `controller-manager` and `kubectl`. `providers` are further real managers. */
export async function startManagementCluster(cleanup: AsyncDisposableStack, providers: readonly ManagerName[] = []) {
  if (Object.keys(networkInterfaces()).join() !== 'lo') {
    throw new Error('Cluster API listens on every address, so it needs a network namespace: use `npm run e2e -- NAME`')
  }
  const flags = ['--advertise-address=127.0.0.1', '--endpoint-reconciler-type=none']
  const pair = await startRealPair({ controllers: 'garbagecollector,namespace', flags })
  cleanup.defer(pair.stop)
  const { kubeconfigPath } = pair
  const client = cleanup.adopt(createKubeClient({ kubeconfigPath }), (it) => it.close())
  await installCustomResources(client, STAND_IN_DEFINITIONS, systemClock)
  const managers = []
  for (const name of ['core', ...providers] as const) {
    managers.push(await installManager(cleanup, name, { client, kubeconfigPath }))
  }
  await Promise.all(managers.map((manager) => manager.start()))
  return {
    pair,
    client,
    kubeconfigPath,
    /** The core manager. */
    manager: managers[0]!,
    standIn: await startStandInProvider(cleanup, client),
    kubectl: (...args: string[]) => kubectl(kubeconfigPath, args),
    apply: (...items: object[]) =>
      kubectl(kubeconfigPath, ['apply', '--server-side', '--force-conflicts', '-f', '-'], {
        input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
      }),
  }
}
